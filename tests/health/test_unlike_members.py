"""Clusters whose members differ: some do not vote, or their sidecars have other settings."""

from itertools import permutations

import pytest

from raft_exporter.cluster.evidence import WriteResult
from tests.cluster.story import examples, refused, unreachable
from tests.health.restarts import PAGE, sent
from tests.health.sidecars import ProbingSidecars, Sidecars

VOTERS = {"n1", "n2", "n3"}


def tolerances(sidecars):
    return {verdict.quorum.failure_tolerance for verdict in sidecars.verdicts()}


@examples(
    ("dead", "tolerance", "alerts", "released"),
    {
        "a non-voter": ({"n4"}, 1, {"peer_offline n4"}, {*VOTERS, "n4", "n5"}),
        "both non-voters": ({"n4", "n5"}, 1, {"peer_offline n4", "peer_offline n5"}, {*VOTERS, "n4", "n5"}),
        "a voter": ({"n3"}, 0, PAGE, {"n3", "n4", "n5"}),
    },
)
def test_only_voters_count_for_the_failure_tolerance(dead, tolerance, alerts, released):
    sidecars = Sidecars(non_voters=2)
    sidecars.dead = dead
    assert sent(sidecars, 18) == alerts
    assert (tolerances(sidecars), sidecars.released()) == ({tolerance}, released)


def test_a_majority_of_the_members_is_no_quorum():
    sidecars = Sidecars(non_voters=2)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert "quorum_lost" in sent(sidecars, 8)
    assert {verdict.writes for verdict in sidecars.verdicts()} == {False}
    assert "n1" not in sidecars.released()


@pytest.mark.parametrize("result", [refused, unreachable])
def test_a_non_voter_that_cannot_reach_a_voter_forbids_no_restart(result):
    sidecars = Sidecars(non_voters=1)
    sidecars.blocked["n4", "n3"] = result
    assert sidecars.run(4).advice("n2", "n2").reasons == ()


def test_a_voter_and_a_non_voter_are_too_few_to_reserve_a_restart():
    sidecars = Sidecars(non_voters=1)
    sidecars.stopped = {"n1", "n3"}
    sidecars.maintain("n2")
    assert sidecars.run(8).advice("n2", "n2").not_reserved.startswith("The restart is not reserved")
    sidecars.stopped = {"n3"}
    assert sidecars.run(8).advice("n2", "n2").reserved


def test_failed_writes_through_non_voters_alone_are_no_outage():
    sidecars = ProbingSidecars(non_voters=2)
    sidecars.results = dict.fromkeys(("n3", "n4", "n5"), WriteResult.FAILED)
    assert {verdict.writes for verdict in sidecars.run(12).verdicts()} == {True}
    sidecars.results = dict.fromkeys(("n2", "n3"), WriteResult.FAILED)
    assert {verdict.writes for verdict in sidecars.run(12).verdicts()} == {False}


@pytest.mark.parametrize("impatient", sorted(VOTERS))
def test_of_different_restart_times_the_shortest_one_applies_at_each_sidecar(impatient):
    sidecars = Sidecars().configure(restart_time=120.0).configure(impatient, restart_time=25.0)
    sidecars.dead = {"n3"}
    assert sent(sidecars, 22) == set()
    assert sidecars.run(6).answers() == {("n1", True, "quorum_at_risk", "peer_offline n3")}


def test_a_maintenance_lasts_while_its_member_answers_but_does_not_follow():
    sidecars = Sidecars()
    sidecars.maintain("n3")
    sidecars.dead = {"n3"}
    sidecars.run(5).dead, sidecars.not_following = set(), {"n3"}
    assert sent(sidecars, 60) == set()
    assert "n3" in sidecars["n3"].table.overrides


def test_a_sidecar_without_an_expected_size_reports_that_the_setting_is_off():
    sidecars = Sidecars()
    sidecars["n2"].table.roster.configured = 3
    reports = sidecars.run(1)["n1"].table.reports.latest()
    assert {node: each.assessment.expected_voters for node, each in reports.items()} == {"n2": 3, "n3": 0}


def test_without_reports_the_restart_of_a_non_voter_assumes_nothing():
    sidecars = Sidecars(non_voters=1).configure(uses_reports=False)
    sidecars.never_heard(deaf=permutations(sidecars.stories, 2))
    advice = sidecars.run(8).advice("n4", "n4")
    assert (advice.safe, advice.unchecked) == (True, "")
    assert sidecars.advice("n2", "n2").unchecked
