"""How much a sidecar knows. In Prometheus, one that knows more overrules a suspicion."""

from __future__ import annotations

from enum import IntEnum

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.leader import WRITES_UNKNOWN
from raft_exporter.health.verdict.verdict import Verdict


class Witness(IntEnum):
    """How much a sidecar knows about its cluster: the value of ``raft_cluster_witness``."""

    NO_MEMBER = 0
    ALONE = 1
    STARTING = 2
    """It starts, does not know the members, or has no proof that the cluster works."""
    FEW_REPORTS = 3
    MOST_REPORTS = 4


def witness_of(state: ClusterState, verdict: Verdict, *, started: bool, has_suspected: bool) -> Witness:
    """Return how much this sidecar knows. Before it has ``started``, its problems stay pending.

    If it ``has_suspected`` an outage just now, its leader may last only a moment, as on slow links.
    """
    if state.is_member is False or state.was_removed or state.identities.is_outsider:
        return Witness.NO_MEMBER
    if verdict.quorum is None or not started:
        return Witness.STARTING
    if verdict.alone:
        return Witness.ALONE
    if any(problem.check is WRITES_UNKNOWN for problem in verdict.suspected):
        return Witness.STARTING
    has_most = len(verdict.vote.credible.keys() & verdict.voters.keys()) >= majority(verdict.quorum.voters)
    if has_most:
        return Witness.MOST_REPORTS
    return Witness.STARTING if has_suspected else Witness.FEW_REPORTS
