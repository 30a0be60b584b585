"""Small cluster states, and the surroundings of a sidecar, as the input of a view."""

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.views.diagnostics import DiagnosticsInput


def around(**facts):
    nothing = {
        "kind": None,
        "hints": {},
        "node_error": "",
        "missing_sources": {},
        "sources": (),
        "probes": True,
        "sidecars": {},
        "clocks": {},
        "silent_sidecars": {},
        "store": None,
        "store_errors": 0,
        "lag": 0.0,
    }
    return DiagnosticsInput(**nothing | facts)


def table(*peers):
    made = ClusterState(Thresholds.of(1.0), (), 0.0)
    if peers:
        made.take(NodeIdentity("n1", "a:1"), 0.0)
        made.take(Configuration(tuple(Server(peer, f"{peer}:1") for peer in peers)), 0.0)
    return made


def empty() -> ClusterState:
    return ClusterState(Thresholds.of(1.0), (), 0.0)
