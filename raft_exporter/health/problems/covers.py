"""Which alert hides which. The sidecar, ``raft_part_of`` and the inhibit rules all follow this table."""

from __future__ import annotations

from enum import Enum, auto
from typing import Final, NamedTuple


class Reach(Enum):
    """Whose alerts a row hides."""

    CLUSTER = auto()
    SAME_MEMBER = auto()
    MISSING_VOTERS = auto()
    """Alertmanager can't compare the labels ``missing`` and ``peer``, so it applies this to the cluster."""


class Cover(NamedTuple):
    """While ``alert`` fires, the alerts that it ``hides`` send nothing."""

    alert: str
    reach: Reach
    hides: tuple[str, ...]
    are_parts: bool = False
    """They are consequences or milder forms, which a sidecar does not export. Other hidden alerts fire."""
    source_matcher: str = ""
    target_matcher: str = ""
    """Further conditions for Alertmanager. The sidecar ignores a row that has one."""


_BEHIND: Final = "RaftReplicationStalled", "RaftFollowerLagging"
_ABSENCE: Final = "RaftPeerOffline", "RaftNodeStalled", "RaftNodeIsolated"
_OF_ABSENCE: Final = (
    *("RaftPartialPartition", *_BEHIND, "RaftTermRunaway"),
    *("RaftVotersMissing", "RaftNotInConfiguration", "RaftDiskFull"),
)
_OF_MISSING_VOTER: Final = *_ABSENCE, *_OF_ABSENCE, "RaftPeerFlapping", "RaftAddressChanged"
_OF_SIDECAR: Final = "RaftSourceDown", "RaftExporterDown"
_BLIND: Final = "RaftTokenRefused", "RaftStateUnknown"

_PARTS: Final = (
    Cover(
        "RaftQuorumLost",
        Reach.CLUSTER,
        (
            *("RaftQuorumAtRisk", "RaftNoLeader", "RaftLeaderStalled", "RaftLeaderUnresponsive"),
            *("RaftLeaderDeposed", "RaftApplyStalled", "RaftCommitStalled", *_ABSENCE),
        ),
    ),
    Cover("RaftNoLeader", Reach.CLUSTER, ("RaftCommitStalled", "RaftLeaderChurn")),
    Cover(
        "RaftLeaderStalled",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk", "RaftLeaderUnresponsive", "RaftCommitStalled", "RaftNodeStalled", *_BEHIND),
    ),
    Cover("RaftLeaderUnresponsive", Reach.CLUSTER, ("RaftCommitStalled", "RaftPartialPartition")),
    Cover(
        "RaftTwoClusters",
        Reach.SAME_MEMBER,
        ("RaftPeerOffline", "RaftPartialPartition", *_BEHIND, "RaftTokenRefused"),
    ),
    Cover("RaftPeerFlapping", Reach.SAME_MEMBER, ("RaftPeerOffline", "RaftSourceDown")),
    Cover(
        "RaftPeerOffline",
        Reach.SAME_MEMBER,
        ("RaftNodeStalled", "RaftPartialPartition", *_BEHIND, "RaftTermRunaway", "RaftSourceDown"),
    ),
    Cover("RaftNodeStalled", Reach.SAME_MEMBER, ("RaftPartialPartition", *_BEHIND, "RaftSourceDown")),
    Cover("RaftPartialPartition", Reach.SAME_MEMBER, ("RaftSourceDown",)),
    Cover("RaftReplicationStalled", Reach.SAME_MEMBER, ("RaftFollowerLagging",)),
    Cover("RaftDiskFull", Reach.SAME_MEMBER, ("RaftDiskFullSoon",)),
)

COVERS: Final = (
    *(row._replace(are_parts=True) for row in _PARTS),
    # Without a leader, a server can neither check nor renew a token.
    Cover(
        "RaftQuorumLost",
        Reach.CLUSTER,
        (
            *("RaftQuorumUnknown", "RaftWritesUnknown", "RaftNoReporters", *_OF_ABSENCE, *_OF_SIDECAR),
            *(*_BLIND, "RaftTokenExpiring", "RaftLeaderChurn", "RaftCommitSlow", "RaftStaleLeader"),
        ),
    ),
    Cover("RaftQuorumLost", Reach.MISSING_VOTERS, ("RaftCertificateExpiring",)),
    Cover(
        "RaftNoLeader",
        Reach.CLUSTER,
        ("RaftLeaderUnresponsive", "RaftQuorumAtRisk", *_OF_MISSING_VOTER, *_OF_SIDECAR, "RaftStateUnknown"),
    ),
    # The election after its first step can be slow.
    Cover("RaftLeaderStalled", Reach.CLUSTER, ("RaftNoLeader",)),
    # Its API can hang too. RaftLeaderUnresponsive would hide that ticket, but is a part of this page.
    Cover("RaftLeaderStalled", Reach.SAME_MEMBER, ("RaftSourceDown",)),
    # A leader that gossip can't reach removes its followers.
    Cover("RaftLeaderUnresponsive", Reach.CLUSTER, ("RaftQuorumAtRisk",)),
    Cover("RaftLeaderUnresponsive", Reach.SAME_MEMBER, ("RaftSourceDown", "RaftCertificateExpiring")),
    # Their advice can destroy the only copy of some writes.
    Cover("RaftTwoClusters", Reach.CLUSTER, ("RaftQuorumAtRisk", "RaftVotersMissing")),
    Cover("RaftTwoClusters", Reach.SAME_MEMBER, ("RaftStaleLeader",)),
    # Without a term, the servers are each alone in a cluster.
    Cover(
        "RaftSplitBrain",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk", "RaftTooManyReporters", "RaftVotersMissing", *_BLIND, "RaftWritesUnknown"),
        source_matcher='term = ""',
    ),
    Cover("RaftQuorumAtRisk", Reach.MISSING_VOTERS, _OF_MISSING_VOTER),
    Cover("RaftQuorumAtRisk", Reach.CLUSTER, ("RaftStateUnknown",)),
    # If the member is known, its own ticket hides these.
    Cover("RaftQuorumAtRisk", Reach.CLUSTER, _OF_SIDECAR, target_matcher='peer = ""'),
    # A sidecar that is old, or has just started, can't name the missing voters.
    Cover(
        "RaftQuorumAtRisk",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk",),
        source_matcher='missing =~ ".+"',
        target_matcher='missing = ""',
    ),
    Cover("RaftWritesUnknown", Reach.CLUSTER, ("RaftSourceDown", *_BLIND)),
    Cover("RaftNoReporters", Reach.CLUSTER, ("RaftExporterDown",)),
    Cover("RaftPeerOffline", Reach.CLUSTER, ("RaftVotersMissing",)),
    Cover(
        "RaftPeerOffline",
        Reach.SAME_MEMBER,
        ("RaftNodeIsolated", "RaftReportersDisagree", "RaftExporterDown"),
    ),
    Cover("RaftPeerFlapping", Reach.SAME_MEMBER, ("RaftExporterDown",)),
    Cover("RaftNodeStalled", Reach.SAME_MEMBER, ("RaftReportersDisagree", "RaftExporterDown")),
    Cover("RaftPartialPartition", Reach.SAME_MEMBER, _BEHIND),
    Cover("RaftReplicationStalled", Reach.SAME_MEMBER, _OF_SIDECAR),
    Cover("RaftDiskFull", Reach.SAME_MEMBER, ("RaftPeerOffline", "RaftPeerFlapping", *_BEHIND)),
)
