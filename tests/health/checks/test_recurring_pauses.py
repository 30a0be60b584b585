"""Leaders that work for some seconds, and then pause. No single pause is long enough for another check."""

import pytest

from raft_exporter.cluster.evidence import WriteResult
from tests.health.sidecars import ProbingSidecars, Sidecars


class Pausing(Sidecars):
    """A leader that is frozen reports no status."""

    def _observed(self, node):
        self.status[node] = None if node in self.frozen else {}
        return super()._observed(node)


def series(sidecars):
    return {key: each for story in sidecars.stories.values() for key, each in story.series.items()}


def pause(sidecars, times, *, replaced, seconds=4):
    for _ in range(times):
        sidecars.frozen = {sidecars.leader}
        sidecars.run(seconds)
        if replaced:
            successor, sidecars.leader = f"n{int(sidecars.leader[1]) % len(sidecars.stories) + 1}", ""
            sidecars.frozen = set()
            sidecars.run(3).leader = successor
        sidecars.frozen = set()
        sidecars.run(8)
    return sidecars


@pytest.mark.parametrize("replaced", [False, True], ids=["the same leader", "new leaders"])
def test_they_page_without_the_probe_when_restarts_no_longer_explain_them(replaced):
    sidecars = pause(Pausing(), 4, replaced=replaced)
    assert ("no_leader", "") not in series(sidecars)
    page = series(pause(sidecars, 1, replaced=replaced))["no_leader", ""].problem
    assert page.title == "Writes fail or hang much of the time. The leader keeps pausing or changing."


@pytest.mark.slow
def test_the_page_stays_between_the_pauses_and_forbids_restarts_although_writes_work():
    sidecars = pause(Pausing(), 5, replaced=True)
    assert (sidecars.leader, True, "no_leader") in {each[:3] for each in sidecars.run(30).answers()}
    assert {sidecars.view(node).health.effect for node in sidecars.stories} == {"at_risk"}
    assert sidecars.released() == set()
    pause(sidecars, 1, replaced=False).run(60)
    assert series(sidecars)["no_leader", ""].resolution == "Writes work again. All voters work."


def starve(sidecars, times):
    """n1 and n2 take turns: the leader hangs until it counts as offline, and then the other one leads."""
    for _ in range(times):
        sidecars.frozen = {sidecars.leader}
        successor, sidecars.run(4).leader = "n2" if sidecars.leader == "n1" else "n1", ""
        sidecars.run(5).leader = successor
        sidecars.run(5).frozen = set()
        sidecars.run(10)
    return sidecars


@pytest.mark.slow
def test_after_the_page_leaders_that_kept_going_offline_count_as_missing():
    sidecars = starve(Pausing(), 8)
    assert ("no_leader", "") in series(sidecars)
    assert series(sidecars.run(135)).keys() == {("quorum_at_risk", "")}
    assert (sidecars.released(), sidecars.statuses()) == (set(), {"critical"})


@pytest.mark.slow
def test_the_page_about_a_voter_that_keeps_going_offline_outlasts_a_later_outage():
    sidecars = Pausing()
    for _ in range(4):
        sidecars.frozen = {"n3"}
        sidecars.run(12).frozen = set()
        sidecars.run(10)
    pause(sidecars.run(30), 5, replaced=False)
    assert ("no_leader", "") in series(sidecars)
    for _ in range(12):
        assert not series(sidecars.run(10))["quorum_at_risk", ""].has_ended


@pytest.mark.slow
def test_a_pause_that_lasts_becomes_an_ordinary_outage():
    sidecars = pause(Pausing(), 5, replaced=True)
    sidecars.leader = ""
    assert {verdict.writes for verdict in sidecars.run(3).verdicts()} == {False}
    assert series(sidecars.run(10))["no_leader", ""].problem.title.startswith("No writes are possible.")


@pytest.mark.slow
def test_a_follower_that_keeps_pausing_interrupts_no_writes():
    sidecars = Pausing()
    for _ in range(8):
        sidecars.frozen = {"n3"}
        sidecars.run(7).frozen = set()
        assert not any("no_leader" in story.names() for story in sidecars.run(8).stories.values())


@pytest.mark.parametrize(
    ("probing", "result"),
    [(None, None), (["n1"], WriteResult.FAILED)],
    ids=["all are slow", "the only one fails"],
)
def test_probes_that_keep_failing_page_although_raft_looks_healthy(probing, result):
    sidecars = ProbingSidecars(probing=probing)
    for _ in range(5):
        assert not series(sidecars)
        sidecars.all_probes(result).run(4.5).results = {}
        sidecars.run(6)
    assert sidecars.answers() == {("n1", True, "no_leader")}


@pytest.mark.slow
def test_pauses_that_have_their_own_page_send_no_other_one_after_the_repair():
    sidecars, found = Pausing(), set()
    for _ in range(7):
        found |= series(pause(sidecars, 1, replaced=False, seconds=7)).keys()
    for _ in range(7):
        found |= series(sidecars.run(10)).keys()
    assert found == {("leader_stalled", "n1")}


def test_leaders_through_which_no_probe_works_end_no_outage():
    sidecars = ProbingSidecars().all_probes(WriteResult.FAILED)
    for turn in range(4):
        sidecars.leader = ""
        sidecars.run(2).leader = f"n{turn % 2 + 1}"
        sidecars.run(12)
    assert series(sidecars).keys() == {("leader_unresponsive", "n1")}
