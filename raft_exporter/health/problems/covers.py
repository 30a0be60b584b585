"""The table of which alert inhibits which, so that one incident sends one notification.

Three things are made from it: Alertmanager's inhibit rules, the label ``raft_part_of``, and the sidecar's own
decisions about which series to export and for how long. In the names of this package, an alert that inhibits
another one "covers" it.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import Final, NamedTuple


class Reach(Enum):
    """Which instances of the target alerts a row inhibits."""

    CLUSTER = auto()
    """All alerts with those names in the same cluster."""
    SAME_MEMBER = auto()
    """Only the alerts about the member that the inhibiting alert is about."""
    MISSING_VOTERS = auto()
    """Only the alerts about the voters that are missing.

    Alertmanager can't compare the labels ``missing`` and ``peer``, so it applies such a row to the whole
    cluster.
    """


class Cover(NamedTuple):
    """One inhibit rule: while ``alert`` fires, the alerts in ``hides`` send no notification."""

    alert: str
    reach: Reach
    hides: tuple[str, ...]
    are_parts: bool = False
    """Whether the alerts in ``hides`` are "parts": consequences or milder forms of ``alert``.

    A sidecar does not export a new part at all. Other inhibited alerts fire, and only Alertmanager holds them
    back.
    """
    source_matcher: str = ""
    """A further Alertmanager matcher for the inhibiting alert. The sidecar ignores a row that has one."""
    target_matcher: str = ""
    """A further Alertmanager matcher for the inhibited alerts. The sidecar ignores a row that has one."""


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
    # This row includes the token alerts, because a server without a leader can neither check nor renew a
    # token.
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
    # The step for a stalled leader is to kill it, and the election that follows can be slow.
    Cover("RaftLeaderStalled", Reach.CLUSTER, ("RaftNoLeader",)),
    # A stalled leader's API can hang too. That raises RaftSourceDown, which RaftLeaderUnresponsive normally
    # inhibits. But RaftLeaderUnresponsive is a part of RaftLeaderStalled, and so does not fire.
    Cover("RaftLeaderStalled", Reach.SAME_MEMBER, ("RaftSourceDown",)),
    # A leader that is cut off in gossip removes its followers, which puts the quorum at risk.
    Cover("RaftLeaderUnresponsive", Reach.CLUSTER, ("RaftQuorumAtRisk",)),
    Cover("RaftLeaderUnresponsive", Reach.SAME_MEMBER, ("RaftSourceDown", "RaftCertificateExpiring")),
    # With two clusters, an operator who follows the advice of the inhibited alerts can destroy the only copy
    # of some writes.
    Cover("RaftTwoClusters", Reach.CLUSTER, ("RaftQuorumAtRisk", "RaftVotersMissing")),
    Cover("RaftTwoClusters", Reach.SAME_MEMBER, ("RaftStaleLeader",)),
    # A RaftSplitBrain without the label ``term`` means that each server is alone in a cluster of its own.
    Cover(
        "RaftSplitBrain",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk", "RaftTooManyReporters", "RaftVotersMissing", *_BLIND, "RaftWritesUnknown"),
        source_matcher='term = ""',
    ),
    Cover("RaftQuorumAtRisk", Reach.MISSING_VOTERS, _OF_MISSING_VOTER),
    Cover("RaftQuorumAtRisk", Reach.CLUSTER, ("RaftStateUnknown",)),
    # This row inhibits only the sidecar alerts that name no member. If such an alert names a member, the
    # ticket about that member inhibits it.
    Cover("RaftQuorumAtRisk", Reach.CLUSTER, _OF_SIDECAR, target_matcher='peer = ""'),
    # A sidecar of an old version, or one that has just started, can't name the missing voters. The page that
    # names them inhibits the page that does not.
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
