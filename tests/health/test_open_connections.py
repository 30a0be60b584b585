"""Firewalls spare the open connections. The page comes, but no text contradicts the writes that work."""

import pytest

from raft_exporter.health.history.write_periods import impact
from raft_exporter.health.outages import last_outage
from tests.cluster.story import refused, unreachable
from tests.health.faults import FAILS
from tests.health.probing import running
from tests.health.sidecars import ProbingSidecars, Sidecars

LOST, UNRESPONSIVE = ("quorum_lost", ""), ("leader_unresponsive", "n1")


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
    return [last_outage(story.health.second.past).spans for story in running(sidecars)]


@pytest.mark.parametrize("kind", [Busy, Probing])
def test_isolated_sidecars_page_but_do_not_call_the_quorum_lost(kind):
    sidecars = firewalled(kind()).run(45)
    pages = [each.problem for story in running(sidecars) for each in story.series.values()]
    assert {story.verdict().quorum.lost for story in running(sidecars)} == {False}
    assert (sidecars.statuses(), sidecars.released()) == ({"critical"}, set())
    assert pages
    assert all("can't connect to the Raft port" in each.title for each in pages)
    assert not any("recovery-plan" in each.step for each in pages)


def test_the_commits_of_isolated_nodes_leave_no_gap_in_the_report():
    sidecars = firewalled(Busy()).run(20)
    record = sidecars["n1"].health.writes
    assert impact(record.inferred, 8, sidecars.now, record.measured) == ([], [])


def test_a_commit_from_just_before_a_crash_proves_no_quorum():
    sidecars = Busy().run(5)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    assert page(sidecars.run(5), "n1").problem.title.startswith("No writes are possible.")
    assert sidecars.view("n1").quorum.lost


def test_rare_commits_refute_a_lost_quorum_in_the_page_and_in_the_numbers():
    sidecars = Probing()
    sidecars.every = 5
    firewalled(sidecars, refused, reports=False).run(25)
    assert page(sidecars, "n1", UNRESPONSIVE).problem.title.startswith("Writes work, but may stop. ")
    for _ in range(10):
        for story in running(sidecars.run(1)):
            verdict = story.health.verdict(story.table, sidecars.now)
            assert (verdict.quorum.lost, verdict.suspected_quorum.lost) == (False, False)
            assert verdict.if_it_fails("n1") == ""


def writes(sidecars):
    return {each.writes for each in sidecars.verdicts()}


def behind_the_leaders_firewall():
    sidecars = Sidecars().run(5)
    sidecars.block("n1", unreachable, ways=["in"])
    return sidecars.run(20)


def test_without_the_probe_a_firewall_at_the_leader_pages_but_is_no_proven_outage():
    sidecars = behind_the_leaders_firewall()
    assert page(sidecars, "n2", UNRESPONSIVE).problem.title.startswith("Forwarded writes may fail. ")
    assert writes(sidecars) == {None}
    assert sidecars.released().isdisjoint({"n2", "n3"})
    sidecars.blocked = {}
    assert page(sidecars.run(15), "n2", UNRESPONSIVE).resolution == "Writes work. All voters work."
    assert outages(sidecars) == [()] * 3


def test_the_outage_begins_when_the_forwarded_requests_fail():
    sidecars = behind_the_leaders_firewall()
    sidecars.evidence |= {"n2": [FAILS], "n3": [FAILS]}
    assert writes(sidecars.run(3)) == {False}


def test_the_outage_begins_when_the_followers_probes_fail():
    sidecars = ProbingSidecars().run(10)
    sidecars.block("n1", unreachable, ways=["in"])
    sidecars.results = dict.fromkeys(("n2", "n3"))
    assert writes(sidecars.run(20)) == {False}
