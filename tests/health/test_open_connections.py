"""Firewalls spare the open connections. The page comes, but no text contradicts the writes that work."""

import pytest

from raft_exporter.health.history.write_periods import impact
from tests.cluster.story import refused, unreachable
from tests.health.probing import running
from tests.health.sidecars import ProbingSidecars, Sidecars

LOST, UNRESPONSIVE = ("quorum_lost", ""), ("leader_unresponsive", "n1")
STILL_COMMITS = "Too few voters answer, but entries are still committed."


class OpenConnections:
    """Raft keeps working behind any firewall, and commits an entry ``every`` so many seconds."""

    every, applies = 0.5, True

    def _follows(self, node):
        return bool(self.leader) and node not in self.dead

    def _replicate(self):
        if self.now % self.every == 0:
            super()._replicate()
        for node in self.stories if self.applies else ():
            self.status[node]["applied_index"] = self.logs[node]


class Busy(OpenConnections, Sidecars):
    def __init__(self):
        super().__init__(writes=True)


class Probing(OpenConnections, ProbingSidecars):
    applies = False  # so only the probes show the commits


def firewalled(sidecars, result=unreachable, *, reports=True):
    sidecars.heartbeat_age = None
    sidecars.run(5)
    for node in sidecars.stories:
        sidecars.block(node, result, reports=reports)
    return sidecars


def page(sidecars, node, key=LOST):
    return sidecars[node].series[key]


def outages(sidecars):
    return [story.health.writes.outages.last for story in running(sidecars)]


@pytest.mark.parametrize("kind", [Busy, Probing])
def test_isolated_sidecars_page_as_early_as_for_dead_hosts_but_do_not_call_the_quorum_lost(kind):
    sidecars, idle = firewalled(kind()).run(15), firewalled(Sidecars()).run(15)
    assert page(sidecars, "n1").since == page(idle, "n1").since
    problem, health = page(sidecars, "n1").problem, sidecars.view("n1").health
    assert problem.title == health.suspected.title == f"Forwarded writes may fail. {STILL_COMMITS}"
    assert problem.text == "The sidecar gets no answer from n2 and n3."
    assert "recovery-plan" not in problem.step
    assert health.unknown.startswith(STILL_COMMITS)
    assert (health.writes, outages(sidecars), sidecars.released()) == (None, [None] * 3, set())
    sidecars.blocked, sidecars.deaf = {}, set()
    assert page(sidecars.run(15), "n1").resolution == "Writes work. All voters work."


@pytest.mark.parametrize("probes_lag", [0, 1.5])
def test_the_first_commits_after_an_outage_are_not_taken_for_a_firewall(probes_lag):
    sidecars = Busy().run(5)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    sidecars.blocked = {("n1", "n2"): refused, ("n1", "n3"): refused}
    sidecars.run(10).dead, sidecars.leader = set(), "n1"
    for step in range(10):
        sidecars.blocked = sidecars.blocked if step / 2 < probes_lag else {}
        story = sidecars.run(0.5)["n1"]
        assert not story.health.verdict(story.table, story.now).writes.inference.refutes_lost_quorum


def test_the_commits_of_isolated_nodes_leave_no_gap_in_the_report():
    sidecars = firewalled(Busy()).run(20)
    record = sidecars["n1"].health.writes
    assert impact(record.inferred, 8, sidecars.now, record.measured) == ([], [])


def test_the_page_calls_the_quorum_lost_when_the_commits_stop():
    sidecars = firewalled(Busy()).run(15)
    sidecars.writes = False
    assert page(sidecars.run(16), "n1").problem.title.endswith("The quorum is lost.")


def test_entries_that_are_not_applied_prove_no_quorum():
    """A program's commit index can count each write that the leader stores, even without a majority."""
    sidecars = Busy()
    sidecars.applies = False
    assert page(firewalled(sidecars).run(15), "n1").problem.title.endswith("The quorum is lost.")


def test_a_commit_from_just_before_a_crash_proves_no_quorum():
    sidecars = Busy().run(5)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert page(sidecars.run(5), "n1").problem.title.startswith("No writes are possible.")
    assert sidecars.view("n1").quorum.lost


def test_rare_commits_refute_a_lost_quorum_in_the_page_and_in_the_numbers():
    sidecars = Probing()
    sidecars.every = 5
    firewalled(sidecars, refused, reports=False).run(4)
    assert page(sidecars, "n1").problem.title == f"Writes work, but may stop. {STILL_COMMITS}"
    for _ in range(10):
        for story in running(sidecars.run(1)):
            verdict = story.health.verdict(story.table, sidecars.now)
            assert (verdict.quorum.lost, verdict.suspected_quorum.lost) == (False, False)
            assert verdict.if_it_fails(story.table, "n1") == ""


def forwarding(sidecars, seconds, *, worked_at=None):
    """Run with a test of the forwarding that keeps working, or that last worked at a time."""
    for _ in range(seconds):
        age = 3.0 if worked_at is None else sidecars.now - worked_at
        sidecars.status |= {node: {"forwarded_age": age} for node in ("n2", "n3")}
        sidecars.run(1)
    return sidecars


def behind_the_leaders_firewall():
    sidecars = forwarding(Sidecars(), 10)
    sidecars.block("n1", unreachable, ways=["in"])
    return sidecars


def writes(sidecars):
    return {each.writes for each in sidecars.verdicts()}


def test_without_the_probe_a_firewall_is_no_outage_while_requests_reach_the_leader():
    sidecars = forwarding(behind_the_leaders_firewall(), 20)
    assert page(sidecars, "n2", UNRESPONSIVE).problem.title.startswith("Writes work, but may stop. ")
    assert {sidecars.view(node).health.effect for node in sidecars.stories} == {"at_risk"}
    assert sidecars.released().isdisjoint({"n2", "n3"})
    sidecars.blocked = {}
    assert page(forwarding(sidecars, 15), "n2", UNRESPONSIVE).resolution == "Writes work. All voters work."
    assert outages(sidecars) == [None] * 3
    assert impact(sidecars["n2"].health.writes.inferred, 10, sidecars.now) == ([], [])


def test_a_test_from_before_the_firewall_proves_nothing():
    sidecars = behind_the_leaders_firewall()
    began = sidecars.now
    assert writes(forwarding(sidecars, 15, worked_at=began)) == {None}
    assert page(sidecars, "n2", UNRESPONSIVE).problem.title.startswith("Forwarded writes may fail. ")
    assert writes(forwarding(sidecars, 15, worked_at=began)) == {False}
    assert outages(sidecars)[1].start == pytest.approx(began, abs=3)


def test_the_outage_begins_when_the_open_connections_close():
    sidecars = forwarding(behind_the_leaders_firewall(), 30)
    closed_at = sidecars.now
    assert writes(forwarding(sidecars, 30, worked_at=closed_at)) == {False}
    assert outages(sidecars)[1].start == pytest.approx(closed_at, abs=1)
    blocked, unknown = impact(sidecars["n2"].health.writes.inferred, 10, sidecars.now)
    assert min(blocked + unknown)[0] == pytest.approx(closed_at - 8, abs=2)  # a leader can fail unnoticed


def test_failing_probes_overrule_the_test_of_the_forwarding():
    sidecars = ProbingSidecars().run(10)
    sidecars.block("n1", unreachable, ways=["in"])
    sidecars.results = dict.fromkeys(("n2", "n3"))
    assert writes(forwarding(sidecars, 20)) == {False}
