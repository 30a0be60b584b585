"""A cluster of ten nodes: each sidecar uses only some reports, and probes less often."""

import pytest

from lab.raftnodes.cluster import Settings
from raft_exporter.cluster.reports import MAX_REPORTERS
from tests.integration.scrape import until_healthy, until_reason, until_state

_SIZE = MAX_REPORTERS + 2


@pytest.mark.part("other")
def test_every_sidecar_of_ten_detects_a_dead_and_a_frozen_node(home, raftnodes):
    cluster = home.cluster(Settings(), size=_SIZE)
    until_healthy(cluster)
    dead, frozen, *_ = cluster.followers()
    dead.kill()
    frozen.freeze()
    until_state(cluster.sidecars, dead.id, "offline")
    until_state(cluster.sidecars, frozen.id, "offline")
    until_reason(cluster.sidecars, frozen.id, "offline", "process_silent")
    until_reason(dict(cluster.others(dead)), dead.id, "offline", "refused")
    dead.start()
    frozen.thaw()
    for metrics in until_healthy(cluster).values():
        for peer in cluster.nodes:
            failures = metrics.value("raft_peer_transitions_total", peer=peer, to="offline")
            assert failures == (peer in {dead.id, frozen.id}), peer
