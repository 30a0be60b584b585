"""Rates how much this sidecar knows about its cluster.

The level is exported as ``raft_cluster_witness``, and is the whole part of the value of most alert series.
The rules compare the sidecars by it: one that knows more overrules the suspicion of one that knows less.
"""

from enum import IntEnum

from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.verdict.verdict import Verdict


class Witness(IntEnum):
    """How much a sidecar knows about its cluster: the value of ``raft_cluster_witness``."""

    NO_MEMBER = 0
    """The node is not a member of the cluster."""
    ALONE = 1
    """The sidecar finds no working majority, and too few other sidecars report to confirm that."""
    STARTING = 2
    """The sidecar is starting, does not know the members, or has no proof that the cluster works."""
    FEW_REPORTS = 3
    """The sidecar can judge the cluster, but has usable reports from only a minority of the voters.

    A report is usable if it is recent, and not from an isolated node.
    """
    MOST_REPORTS = 4
    """The sidecar has recent reports from a majority of the voters, its own included.

    Reports from isolated nodes do not count.
    """


def witness_of(state: ClusterState, verdict: Verdict, *, started: bool, has_suspected: bool) -> Witness:
    """Return how much this sidecar knows about its cluster.

    ``started`` is whether the sidecar has finished waiting for the cluster to start.

    ``has_suspected`` is whether the sidecar has lately suspected an outage. If so, and if it lacks the
    reports of most voters, its level is only ``STARTING``, which overrules no other sidecar. The reason is
    that on slow links, each sidecar sees a leader for a moment now and then. Such a moment must not overrule
    the other sidecars, which still suspect the outage.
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
