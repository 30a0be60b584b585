"""The leader n1 loses large packets. The symptoms keep changing, but the person has one thing to do."""

from functools import partial
from itertools import product

import pytest

from lab.delivery.setups import SETUPS
from raft_exporter.cluster.evidence import Outcome, WriteResult
from raft_exporter.health.write_sentences import WriteEffect
from tests.cluster.story import fetched, greeted, unreachable
from tests.health.alerts.watched import WatchedWithProbes

PROMPT = [each for each in SETUPS if each.group_wait == 1]
LARGE_PACKETS = "n1 may be losing large packets."
no_handshake = partial(greeted, outcome=Outcome.TIMEOUT, waiting=0.5)


class LosingPackets(WatchedWithProbes):
    """No Raft port finishes a handshake, no report passes to or from n1, and the outage has paged."""

    def __init__(self, hung_api=None):
        super().__init__()
        self.blocked = dict.fromkeys(product(self.stories, ("n2", "n3")), no_handshake)
        self.lose_reports("n2", "n3").run(9)
        self.blocked = dict.fromkeys(product(self.stories, repeat=2), no_handshake)
        self.leader, self.not_following = "", {"n1"}
        self.status |= {hung_api: None} if hung_api else {}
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
        self.status["n3"] = {}
        self.leader, self.results = "n3", {"n2": WriteResult.FAILED}
        return self

    def recover(self):
        self.blocked, self.results, self.not_following = {}, {}, set()
        return self.lose_reports()

    def page(self, node="n2"):
        return self[node].series["no_leader", ""].problem


@pytest.mark.slow
def test_a_new_leader_whose_api_hangs_in_a_handshake_is_not_blamed_for_a_lost_quorum():
    sidecars = LosingPackets()
    sidecars.status["n3"] = None
    sidecars.run(70)
    for node in ("n2", "n3"):
        assert ("quorum_lost", "") in sidecars[node].health.ledger.fired
        assert LARGE_PACKETS in sidecars.page(node).title
        assert "must return" not in sidecars.page(node).text
    for setup in PROMPT:
        assert sidecars.sent(setup) == ["RaftNoLeader"], setup


@pytest.mark.slow
def test_the_page_stays_until_the_fault_is_over_and_always_tells_the_present_effect():
    sidecars = LosingPackets().elect().run(100)
    assert sidecars.page().title.startswith(WriteEffect.ONE_MORE_STOPS)
    sidecars.lose_reports().run(60)  # after the repair, the handshakes are still stuck
    assert sidecars.page().title.startswith(WriteEffect.MOST_FAIL)
    sidecars.recover().run(110)
    for setup in PROMPT:
        first, last = sidecars.heard(setup)
        assert (first.name, LARGE_PACKETS in first.summary, last.firing) == ("RaftNoLeader", True, False), (
            setup
        )
        assert last.resolution.endswith("All voters work."), setup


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
    assert sidecars.run(70).sent() == ["RaftNoLeader"]
    assert LARGE_PACKETS in sidecars.page().title


@pytest.mark.parametrize(("hung_api", "page"), [(None, "RaftNoLeader"), ("n3", "RaftQuorumLost")])
@pytest.mark.slow
def test_a_voter_that_dies_meanwhile_pages_again(hung_api, page):
    sidecars = LosingPackets(hung_api).elect().run(25)
    sidecars.blocked = {way: result for way, result in sidecars.blocked.items() if way[1] != "n2"}
    sidecars.dead, sidecars.leader = {"n2"}, ""
    first, second = (each for each in sidecars.run(35).heard() if each.firing)
    assert (first.name, LARGE_PACKETS in first.summary) == (page, True)
    assert (second.name, "n2 is down" in second.summary) == ("RaftQuorumLost", True)


@pytest.mark.slow
def test_a_maintenance_of_that_host_ends_the_page_once_writes_work():
    sidecars = LosingPackets().elect().run(25)
    sidecars.maintain("n1", at="n2")
    assert [each.firing for each in sidecars.run(90).heard()] == [True, False]
