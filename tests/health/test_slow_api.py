"""The servers' APIs answer, but too late for the polls."""

import pytest

from raft_exporter.cluster.evidence import Role
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.node import LATE_VALID
from tests.cluster.story import status
from tests.health.sidecars import Sidecars

LATE = {"age": 6.0, "late_by": 3.0}


def slow(sidecars, *nodes, answers=LATE):
    for node in nodes or sidecars.stories:
        sidecars.status[node] = answers
        sidecars[node].table.inputs.up["node"] = False
    return sidecars


def problems(sidecars):
    return {each.check.name for story in sidecars.stories.values() for each in story.active}


@pytest.mark.slow
@pytest.mark.parametrize("writes", [False, True])
def test_slow_apis_on_all_hosts_open_only_a_ticket(writes):
    sidecars = slow(Sidecars(writes=writes).run(30)).run(120)
    assert problems(sidecars) == {"source_down"}
    assert {leadership(story.table, sidecars.now).id for story in sidecars.stories.values()} == {"n1"}


@pytest.mark.slow
def test_apis_that_stop_answering_still_page():
    sidecars = slow(Sidecars().run(30)).run(30)
    assert "writes_unknown" in problems(slow(sidecars, answers=None).run(65))


def test_late_answers_allow_no_restart_and_no_ok():
    sidecars = slow(Sidecars(writes=True).run(30)).run(20)
    assert (sidecars.released(), sidecars.statuses()) == (set(), {"unknown"})


def test_late_answers_open_a_ticket():
    assert slow(Sidecars().run(30)).run(65).statuses() == {"warning"}


def test_a_report_has_no_role_or_leader_from_a_late_answer_and_the_true_age_of_the_log():
    sidecars = slow(Sidecars().run(30)).run(10)
    for story in sidecars.stories.values():
        report = story.health.report(story.table, sidecars.now)
        assert not any((report.leads, report.follows, report.has_leader, report.leader))
        assert (report.assessment.leader, report.log.age) == ("", 6.0)


def test_a_late_status_is_dropped_as_soon_as_another_sidecar_sees_the_leader_in_time():
    sidecars = slow(Sidecars().run(30)).run(20)
    assert sidecars["n2"].table.node_up(sidecars.now)
    sidecars.status["n1"] = {}
    assert not sidecars.run(1)["n2"].table.node_up(sidecars.now)
    assert not sidecars.run(5)["n2"].table.node_up(sidecars.now)


def test_a_late_status_does_not_replace_a_timely_one():
    story = Sidecars()["n2"]
    story.take(status(Role.CANDIDATE, "", None, **LATE))
    assert story.table.role(story.now) is Role.FOLLOWER


def test_a_late_status_expires_by_the_age_of_its_request():
    sidecars = slow(Sidecars().run(30)).run(10)
    expiry = sidecars.now - LATE["age"] + LATE_VALID
    assert [leadership(sidecars["n2"].table, at).id for at in (expiry - 0.1, expiry)] == ["n1", None]


def test_a_frozen_leader_pages_only_if_a_request_after_the_time_for_an_election_still_names_it():
    sidecars = slow(Sidecars().run(10)).run(10)
    sidecars.frozen.add("n1")
    slow(sidecars, "n1", answers=None)
    assert "leader_stalled" not in problems(sidecars.run(12))
    assert "leader_stalled" in problems(sidecars.run(8))


def test_an_election_pages_only_if_a_request_after_the_time_for_it_still_finds_no_leader():
    sidecars = slow(Sidecars().run(10)).run(10)
    sidecars.leader = ""
    assert "no_leader" not in problems(sidecars.run(12))
    assert "no_leader" in problems(sidecars.run(6))
