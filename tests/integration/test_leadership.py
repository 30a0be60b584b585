"""After a change of the leader, the evidence of the old leader causes no false reports."""

import socket

import pytest
from msgspec.structs import replace

from lab.home import QUICK
from lab.raftnodes.cluster import Settings
from raft_exporter.demo.cluster import until
from tests.integration.kernel import connections, connections_of
from tests.integration.observer_lines import hello, observation
from tests.integration.scrape import PATIENCE, scrape, try_scrape, until_healthy, until_probed, until_state

pytestmark = pytest.mark.lab


def all_failure_transitions(cluster, survivors):
    """Return how often each sidecar reported the ``survivors`` as failed."""
    return {
        each: scrape(sidecar).failure_transitions(survivors) for each, sidecar in cluster.sidecars.items()
    }


def until_heartbeats_received(cluster, leader):
    """Wait until the sidecar of the leader has received heartbeats of the followers."""
    survivors = set(cluster.nodes) - {leader.id}
    sidecar = cluster.sidecars[leader.id]
    until(
        "the sidecar has heartbeats of both followers",
        lambda: scrape(sidecar).peers_with_contact("heartbeat") == survivors,
        PATIENCE,
    )


def send_stale_failure(sidecar, node, peer):
    """Report a failed heartbeat that the node sent when it was still leader.

    A leader that resumes reports this itself in about one of three cases, because of a race. The connection
    replaces that of the observer, which reconnects.
    """

    def failures():
        return scrape(sidecar).value("raft_peer_heartbeat_failures_total", peer=peer)

    before = failures()
    with socket.socket(socket.AF_UNIX) as stream:
        stream.connect(str(node.observer_socket))
        stream.sendall(hello(node_id=node.id, address=node.address, heartbeat_timeout_ms=500))
        stream.sendall(observation("failed_heartbeat", peer=peer, last_contact_age_ms=1300))
        until("the failed heartbeat is counted", lambda: failures() > before, PATIENCE)


def until_new_leader(sidecars, old):
    """Wait until the sidecars report the same new leader, and its own sidecar too. Return its id."""

    def find_leader():
        scrapes = {each: try_scrape(sidecar) for each, sidecar in sidecars.items()}
        leaders = {metrics.leader if metrics else "" for metrics in scrapes.values()}
        leader = leaders.pop()
        metrics = scrapes.get(leader)
        agreed = not leaders and leader not in {"", old} and metrics is not None and metrics.role == "leader"
        return leader if agreed else None

    return until("the remaining sidecars report a new leader", find_leader, PATIENCE)


def test_a_killed_leader_causes_no_false_reports_about_the_others(home, raftnodes):
    cluster = home.cluster(Settings())
    until_healthy(cluster)
    old = cluster.leader()
    until_heartbeats_received(cluster, old)
    survivors = set(cluster.nodes) - {old.id}
    before = all_failure_transitions(cluster, survivors)
    terms = {each: scrape(cluster.sidecars[each]).value("raft_node_term") for each in survivors}
    old.kill()

    new = until_new_leader(dict(cluster.others(old)), old.id)
    until_state(cluster.sidecars, old.id, "offline")
    after = until_probed(cluster.sidecars, survivors, 10)  # five seconds and more
    assert all_failure_transitions(cluster, survivors) == before
    for each in survivors:
        assert after[each].leader == new
        assert after[each].value("raft_node_term") > terms[each]
        assert after[each].value("raft_node_leader_changes_total") >= 1
        assert after[each].value("raft_cluster_voters_online") == 2
        assert not after[each].peers_with_contact("heartbeat") & {each, old.id}
    assert after[old.id].states == dict.fromkeys(survivors, "online") | {old.id: "offline"}

    other = (survivors - {new}).pop()
    heartbeats = after[new].by("peer", "raft_peer_heartbeats_total")
    until(
        "the sidecar of the new leader counts its heartbeats",
        lambda: (
            scrape(cluster.sidecars[new]).by("peer", "raft_peer_heartbeats_total")[other]
            > heartbeats[other]
            > 0
        ),
    )
    assert scrape(cluster.sidecars[other]).by("peer", "raft_peer_heartbeats_total") == dict.fromkeys(
        cluster.nodes, 0
    )


def has_unread_request(sender, receiver):
    """Return whether ``receiver`` has not yet read data that ``sender`` sent to its Raft port."""
    from_sender = {each.local for each in connections_of(sender.pid) if each.remote == receiver.address}
    return any(
        each.unread and each.local == receiver.address and each.remote in from_sender
        for each in connections()
    )


@pytest.mark.parametrize("in_flight", [False, True], ids=["between heartbeats", "with a heartbeat in flight"])
def test_a_leader_that_resumes_causes_no_false_reports(home, raftnodes, in_flight):
    cluster = home.cluster(replace(QUICK, transport_timeout="1s"))
    until_healthy(cluster)
    old = cluster.leader()
    until_heartbeats_received(cluster, old)
    survivors = set(cluster.nodes) - {old.id}
    before = all_failure_transitions(cluster, survivors)
    if in_flight:  # freeze a follower, so that the leader waits for a response
        late = cluster.followers()[0]
        late.freeze()
        until("the leader waits for a response", lambda: has_unread_request(old, late))
        old.freeze()
        late.thaw()
    else:
        old.freeze()

    new = until_new_leader(dict(cluster.others(old)), old.id)
    until_state(dict(cluster.others(old)), old.id, "stalled")
    old.thaw()
    until(
        "the old leader follows the new one",
        lambda: (metrics := scrape(cluster.sidecars[old.id])).role == "follower" and metrics.leader == new,
        PATIENCE,
    )
    send_stale_failure(cluster.sidecars[old.id], old, (survivors - {new}).pop())
    until_healthy(cluster)
    until_probed(cluster.sidecars, survivors, 12)  # longer than a transport timeout
    assert all_failure_transitions(cluster, survivors) == before
    assert scrape(cluster.sidecars[old.id]).peers_with_contact("heartbeat") == {new}
