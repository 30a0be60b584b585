"""A voter that stays too far behind to count for the failure tolerance opens one ticket."""

import re

import pytest

from raft_exporter.health.verdict.effect import Effect
from tests.health.alerts.raised import firing
from tests.health.probing import raised_names
from tests.health.sidecars import ProbingSidecars, Sidecars

TICKET = "follower_lagging n3"


def lag(sidecars, seconds, read=raised_names, **behind):
    """Keep the logs of members so many seconds behind. Return what ``read`` finds in each second."""
    alerts = []
    for _ in range(seconds):
        # The leader appends two entries per second.
        logs = {peer: {"last_log_index": sidecars.logs["n1"] - 2 * late} for peer, late in behind.items()}
        for node in sidecars.stories:
            sidecars.status[node] = sidecars.answers_with[node] = logs.get(node, {})
        alerts.append(read(sidecars.run(1)))
        assert not any(story.health.errors for story in sidecars.stories.values())
    return alerts


def busy(size=3, **others):
    return Sidecars(size, writes=True, **others).run(10)


def effects(sidecars):
    return {sidecars.view(node).health.effect for node in sidecars.stories}


def tolerance(sidecars):
    return sidecars["n1"].verdict().quorum.failure_tolerance


@pytest.mark.parametrize("size", [3, pytest.param(5, marks=pytest.mark.slow)])
def test_a_voter_that_stays_behind_opens_a_ticket_after_about_a_minute(size):
    sidecars = busy(size)
    assert not any(lag(sidecars, 70, n3=5))
    assert (tolerance(sidecars), effects(sidecars)) == (size // 2 - 1, {Effect.HEALTHY})
    assert lag(sidecars, 20, n3=5)[-1] == {TICKET}
    assert effects(sidecars) == {Effect.NEEDS_ATTENTION}
    (problem,) = sidecars.view("n1").health.checks
    assert re.fullmatch(r"n3 is lagging behind the leader. Its log is [56] s behind.", problem.summary)
    assert lag(sidecars, 30, firing, n3=5)[-1] == {TICKET}
    lag(sidecars, 25)
    assert (tolerance(sidecars), effects(sidecars)) == (size // 2, {Effect.HEALTHY})


@pytest.mark.slow
def test_a_minute_of_heavy_load_sends_nothing():
    sidecars = busy()
    for seconds, behind in ((60, 8), (10, 4), (30, 0)):
        assert not any(lag(sidecars, seconds, n2=behind, n3=behind))
        assert (effects(sidecars), sidecars.statuses()) == ({Effect.HEALTHY}, {"ok"})


def test_a_new_sidecar_does_not_take_a_lag_for_a_brief_one():
    sidecars = busy()
    lag(sidecars, 10, n3=5)
    lag(sidecars.restart("n2"), 20, n3=5)
    assert [sidecars.view(node).health.status for node in ("n1", "n2")] == ["ok", "unknown"]


def test_without_failure_tolerance_a_voter_that_is_far_behind_is_never_healthy():
    sidecars = busy().run(10)
    lag(sidecars, 5, n3=18)
    assert effects(sidecars) == {Effect.UNKNOWN}


@pytest.mark.slow
def test_short_lags_do_not_add_up_to_a_ticket():
    sidecars = busy()
    for _ in range(6):
        assert not any(lag(sidecars, 15, n3=5) + lag(sidecars, 35))


@pytest.mark.slow
def test_a_lag_that_hovers_around_the_limit_is_one_problem():
    sidecars = busy()
    for _ in range(15):
        lag(sidecars, 7, n3=4), lag(sidecars, 3, n3=2)
    lag(sidecars, 3, n3=4), lag(sidecars, 15, n3=2)
    began = [problem.key for problems, _ in sidecars.events["n1"] for problem in problems]
    assert (began, effects(sidecars)) == ([("follower_lagging", "n3")], {Effect.NEEDS_ATTENTION})


@pytest.mark.slow
def test_the_ticket_outlasts_a_restart_of_the_leaders_sidecar():
    sidecars = busy()
    lag(sidecars, 120, n3=5)
    assert all(alerts == {TICKET} for alerts in lag(sidecars.restart("n1"), 100, firing, n3=5))
    assert not any(ended for _, ended in sidecars.events["n2"])


@pytest.mark.slow
def test_a_non_voter_may_stay_a_few_seconds_behind():
    assert not any(lag(busy(non_voters=1), 100, n4=5))


def restarted(down_for=10):
    sidecars = busy()
    sidecars.dead.add("n3")
    sidecars.run(down_for).dead.clear()
    return sidecars


@pytest.mark.slow
def test_a_voter_that_catches_up_after_a_restart_opens_no_ticket():
    sidecars = restarted(down_for=55)
    alerts = [each for behind in range(55, -1, -1) for each in lag(sidecars, 3, n3=behind)]
    assert not any(TICKET in each for each in alerts + lag(sidecars, 10))


@pytest.mark.slow
def test_a_voter_that_returns_and_stays_behind_only_pages():
    """The page covers the ticket, and the ticket's problem ends with the page's."""
    sidecars = restarted()
    assert not any(lag(sidecars, 80, firing, n3=5))
    lag(sidecars, 10, n3=5)
    assert all(each == {"quorum_at_risk"} for each in lag(sidecars, 110, firing, n3=5))
    lag(sidecars, 5)
    assert sidecars.answers() == {("n1", True)}


@pytest.mark.slow
def test_a_voter_that_received_no_entries_is_not_slow_when_it_catches_up():
    sidecars = busy()
    sidecars.without_entries.add("n3")
    sidecars.run(100).without_entries.clear()
    assert not any(TICKET in each for each in lag(sidecars, 10, n3=5))


@pytest.mark.slow
def test_a_slow_voter_does_not_delay_the_page_about_another_voter():
    paged_after = []
    for behind in (0, 5):
        sidecars = busy()
        lag(sidecars, 90, n3=behind)
        sidecars.dead.add("n2")
        paged_after.append(
            ["quorum_at_risk" in each for each in lag(sidecars, 40, firing, n3=behind)].index(True)
        )
    assert paged_after[0] == paged_after[1]


@pytest.mark.slow
@pytest.mark.parametrize(("write_takes", "was_slow"), [(3.0, False), (3.0, True), (10.0, False)])
def test_slow_writes_neither_open_nor_end_the_ticket(write_takes, was_slow):
    """If all disks are slow, all followers are behind. That is one fault, and not one of each follower."""
    sidecars = ProbingSidecars().run(10)
    lag(sidecars, 90 * was_slow, n3=5)
    sidecars.write_takes = write_takes
    lag(sidecars, 100, n2=5, n3=5)
    lagging = {problem.peer for problem in sidecars["n1"].active if problem.check.name in TICKET}
    assert lagging == ({"n3"} if was_slow else set())


@pytest.mark.slow
def test_the_lag_of_writes_that_have_paged_opens_a_ticket_only_if_it_stays():
    sidecars = ProbingSidecars().run(10)
    sidecars.run(20).write_takes = 10.0
    during = lag(sidecars, 120, firing, n2=5, n3=5) + lag(sidecars, 90, firing, n2=20, n3=20)
    sidecars.write_takes = 0.0
    after = lag(sidecars, 30, firing, n2=20, n3=20) + lag(sidecars, 10, firing, n3=20)
    assert set().union(*during, *after) == {"leader_unresponsive n1"}
    assert lag(sidecars, 50, firing, n3=20)[-1] == {TICKET}
