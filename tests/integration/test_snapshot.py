"""A follower that installs a snapshot is not reported as failed."""

import pytest
from msgspec.structs import replace

from lab.home import QUICK
from raft_exporter.demo.cluster import until
from tests.integration.scrape import PATIENCE, member, until_each, until_healthy, until_probed, until_reason

pytestmark = pytest.mark.lab

ENTRIES = 8


def test_a_follower_stays_online_while_it_installs_a_snapshot(home, raftnodes):
    cluster = home.cluster(replace(QUICK, store="bolt", snapshot_threshold=ENTRIES))
    until_healthy(cluster)
    leader, (victim, other) = cluster.leader(), cluster.followers()
    assert victim.stop() == 0
    for number in range(4 * ENTRIES):
        assert leader.put(f"key-{number}", "value")

    def has_snapshot():
        stats = leader.ask("/stats")
        return stats is not None and int(stats["last_snapshot_index"]) > 3 * ENTRIES

    until("the leader has a snapshot instead of the old log entries", has_snapshot, PATIENCE)
    leader.freeze()
    other.freeze()  # no node can send the snapshot before the FSM of the follower hangs
    victim.start()
    until("the follower answers", lambda: victim.ask("/healthz"), PATIENCE)
    victim.fault("fsm", "stall")
    leader.thaw()
    other.thaw()

    own = cluster.sidecars[victim.id]
    until_reason({victim.id: own}, victim.id, "online", "installing_snapshot")

    def online():
        current = member(own.cluster(), victim.id)
        assert (current.state, current.reason) == ("online", "installing_snapshot")
        return current

    # The installation can begin just after an answered probe.
    until("its main loop is silent for a second", lambda: (online().silence_seconds.raft or 0) >= 1, PATIENCE)
    until_probed({victim.id: own}, [victim.id], 10, lambda *_: online())
    until_each(
        "the other sidecars report the snapshot",
        dict(cluster.others(victim)),
        lambda view: member(view, victim.id).reason == "installing_snapshot",
    )

    victim.fault("fsm", "release")
    until_healthy(cluster)
    until(
        "the follower has the data of the snapshot",
        lambda: victim.ask(f"/kv/key-{4 * ENTRIES - 1}"),
        PATIENCE,
    )
