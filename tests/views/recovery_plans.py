"""The view of a cluster that has lost voters, and the steps of its recovery plan."""

from msgspec.structs import replace

from raft_exporter.cluster.states import Reason, State
from raft_exporter.views.recovery import advice, plan_of
from tests.web.fake_sidecar import cluster, member


def lost(peer, entries=100):
    return replace(member(peer, State.OFFLINE, Reason.REFUSED), last_log_index=entries, process_runs=False)


def view(*members, system=None):
    made = cluster(*members)
    return replace(made, node=replace(made.node, system=system))


def steps(found, *lost):
    return advice(plan_of(found, lost), found.node)[1]
