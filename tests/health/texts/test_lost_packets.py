"""The leader n1 loses large packets. The symptoms keep changing, but the person has one thing to do."""

from functools import partial
from itertools import product

import pytest

from raft_exporter.cluster.evidence import Outcome, WriteResult
from raft_exporter.health.write_sentences import WriteEffect
from tests.cluster.story import fetched, greeted, unreachable
from tests.health.alerts.watched import WatchedWithProbes

LARGE_PACKETS = "n1 may be losing large packets."
no_handshake = partial(greeted, outcome=Outcome.TIMEOUT, waiting=0.5)


class LosingPackets(WatchedWithProbes):
    """No Raft port finishes a handshake, no report passes to or from n1, and the outage has paged."""

    def __init__(self):
        super().__init__()
        self.blocked = dict.fromkeys(product(self.stories, ("n2", "n3")), no_handshake)
        self.lose_reports("n2", "n3").run(9)
        self.blocked = dict.fromkeys(product(self.stories, repeat=2), no_handshake)
        self.leader, self.not_following = "", {"n1"}
        self.run(26)

    def lose_reports(self, *others):
        self.deaf = {way for other in others for way in (("n1", other), (other, "n1"))}
        self.evidence = {
            node: [fetched(peer, Outcome.TIMEOUT) for source, peer in self.deaf if source == node]
            for node in self.stories
        }
        return self

    def _follows(self, node):
        """Connections that were open before still work."""
        return bool(self.leader) and node not in self.not_following | self.dead

    def elect(self):
        """n3 leads. n2 follows it, but can't open the connection that forwards requests."""
        self.leader, self.results = "n3", {"n2": WriteResult.FAILED}
        return self

    def recover(self):
        self.blocked, self.results, self.not_following = {}, {}, set()
        return self.lose_reports()

    def page(self, node="n2"):
        (page,) = (each.problem for each in self[node].series.values() if not each.has_ended)
        return page

    def pages(self):
        """Return the name of each page that was sent, and whether it names the lost packets."""
        return [(each.name, LARGE_PACKETS in each.summary) for each in self.heard() if each.firing]


@pytest.mark.slow
def test_a_new_leader_whose_api_hangs_in_a_handshake_is_not_blamed_for_a_lost_quorum():
    sidecars = LosingPackets()
    sidecars.status["n3"] = None
    sidecars.run(70)
    for node in ("n2", "n3"):
        assert LARGE_PACKETS in sidecars.page(node).title
        assert "must return" not in sidecars.page(node).text
    assert sidecars.pages() == [("RaftNoLeader", True), ("RaftQuorumLost", True)]


@pytest.mark.slow
def test_each_page_names_the_lost_packets_until_the_fault_is_over():
    sidecars = LosingPackets().elect().run(100)
    assert sidecars.page().title.startswith(WriteEffect.BLOCKED)
    sidecars.lose_reports().run(30)  # after the repair, the handshakes are still stuck
    sidecars.recover().run(110)
    assert sidecars.pages() == [("RaftNoLeader", True), ("RaftLeaderUnresponsive", True)]
    assert sidecars.heard()[-1].resolution.endswith("All voters work.")


@pytest.mark.slow
def test_the_host_whose_reports_return_last_is_not_blamed():
    sidecars = LosingPackets().lose_reports("n3").run(3)
    titles = [each.title for each in sidecars["n1"].verdict().problems]
    assert any(LARGE_PACKETS in title for title in titles)
    assert not any("n3 may be losing" in title for title in titles)


@pytest.mark.slow
def test_a_full_queue_at_the_port_of_that_host_is_no_new_cause():
    sidecars = LosingPackets().elect().run(25)
    sidecars.blocked |= {(node, "n1"): unreachable for node in sidecars.stories}
    assert sidecars.run(70).pages() == [("RaftNoLeader", True), ("RaftLeaderUnresponsive", True)]
    assert LARGE_PACKETS in sidecars.page().title


@pytest.mark.slow
def test_a_voter_that_dies_meanwhile_pages_again():
    sidecars = LosingPackets().elect().run(25)
    sidecars.blocked = {way: result for way, result in sidecars.blocked.items() if way[1] != "n2"}
    sidecars.dead, sidecars.leader = {"n2"}, ""
    first, second = (each for each in sidecars.run(35).heard() if each.firing)
    assert (first.name, LARGE_PACKETS in first.summary) == ("RaftNoLeader", True)
    assert (second.name, "n2 is down" in second.summary) == ("RaftQuorumLost", True)


@pytest.mark.slow
def test_a_maintenance_of_that_host_ends_the_page_once_writes_work():
    sidecars = LosingPackets().elect().run(25)
    sidecars.results = {}
    sidecars.maintain("n1", at="n2")
    assert [each.firing for each in sidecars.run(90).heard()] == [True, False]
