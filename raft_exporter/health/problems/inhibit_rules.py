"""The table of which alert inhibits which, so that one incident sends one notification.

Three things are made from it: Alertmanager's inhibit rules, the label ``raft_part_of``, and the sidecar's own
decisions about which series to export and for how long.
"""

from __future__ import annotations

from enum import Enum, auto
from typing import Final, NamedTuple


class Reach(Enum):
    """Which alerts an inhibit rule applies to: those of the whole cluster, or those about some members."""

    CLUSTER = auto()
    """All alerts with those names in the same cluster."""
    SAME_MEMBER = auto()
    """Only the alerts about the member that the inhibiting alert is about."""
    MISSING_VOTERS = auto()
    """Only the alerts about the voters that are missing.

    Only the sidecar can make this distinction. Alertmanager would have to compare the label ``missing`` of
    one alert with the label ``peer`` of another, which it can't. So Alertmanager treats such a rule like
    ``CLUSTER``.
    """


class InhibitRule(NamedTuple):
    """One inhibit rule: while ``alert`` fires, the alerts in ``inhibits`` send no notification."""

    alert: str
    reach: Reach
    inhibits: tuple[str, ...]
    are_parts: bool = False
    """Whether the alerts in ``inhibits`` are consequences or milder forms ("parts") of ``alert``.

    If so, the sidecar itself suppresses them: while ``alert`` fires, it does not export such an alert, unless
    that alert has already notified. If not, the inhibited alerts fire in Prometheus, and Alertmanager holds
    back their notifications.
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
    InhibitRule(
        "RaftQuorumLost",
        Reach.CLUSTER,
        (
            *("RaftQuorumAtRisk", "RaftNoLeader", "RaftLeaderStalled", "RaftLeaderUnresponsive"),
            *("RaftLeaderDeposed", "RaftApplyStalled", "RaftCommitStalled", *_ABSENCE),
        ),
    ),
    InhibitRule("RaftNoLeader", Reach.CLUSTER, ("RaftCommitStalled", "RaftLeaderChurn")),
    InhibitRule(
        "RaftLeaderStalled",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk", "RaftLeaderUnresponsive", "RaftCommitStalled", "RaftNodeStalled", *_BEHIND),
    ),
    InhibitRule("RaftLeaderUnresponsive", Reach.CLUSTER, ("RaftCommitStalled", "RaftPartialPartition")),
    InhibitRule(
        "RaftTwoClusters",
        Reach.SAME_MEMBER,
        ("RaftPeerOffline", "RaftPartialPartition", *_BEHIND, "RaftTokenRefused"),
    ),
    InhibitRule("RaftPeerFlapping", Reach.SAME_MEMBER, ("RaftPeerOffline", "RaftSourceDown")),
    InhibitRule(
        "RaftPeerOffline",
        Reach.SAME_MEMBER,
        ("RaftNodeStalled", "RaftPartialPartition", *_BEHIND, "RaftTermRunaway", "RaftSourceDown"),
    ),
    InhibitRule("RaftNodeStalled", Reach.SAME_MEMBER, ("RaftPartialPartition", *_BEHIND, "RaftSourceDown")),
    InhibitRule("RaftPartialPartition", Reach.SAME_MEMBER, ("RaftSourceDown", "RaftTermRunaway")),
    InhibitRule("RaftReplicationStalled", Reach.SAME_MEMBER, ("RaftFollowerLagging",)),
    InhibitRule("RaftDiskFull", Reach.SAME_MEMBER, ("RaftDiskFullSoon",)),
)

INHIBIT_RULES: Final = (
    *(row._replace(are_parts=True) for row in _PARTS),
    # This rule for RaftQuorumLost inhibits the token alerts too, because a server without a leader can
    # neither check nor renew a token.
    InhibitRule(
        "RaftQuorumLost",
        Reach.CLUSTER,
        (
            *("RaftQuorumUnknown", "RaftWritesUnknown", "RaftNoReporters", *_OF_ABSENCE, *_OF_SIDECAR),
            *(*_BLIND, "RaftTokenExpiring", "RaftLeaderChurn", "RaftCommitSlow", "RaftStaleLeader"),
        ),
    ),
    InhibitRule("RaftQuorumLost", Reach.MISSING_VOTERS, ("RaftCertificateExpiring",)),
    InhibitRule(
        "RaftNoLeader",
        Reach.CLUSTER,
        ("RaftLeaderUnresponsive", "RaftQuorumAtRisk", *_OF_MISSING_VOTER, *_OF_SIDECAR, "RaftStateUnknown"),
    ),
    # RaftLeaderStalled inhibits RaftNoLeader: the advice for a stalled leader is to kill it, and the election
    # that follows can be slow.
    InhibitRule("RaftLeaderStalled", Reach.CLUSTER, ("RaftNoLeader",)),
    # A stalled leader's API can hang too, which raises RaftSourceDown. RaftLeaderUnresponsive would inhibit
    # that alert, but the sidecar does not export RaftLeaderUnresponsive while RaftLeaderStalled fires. So
    # RaftLeaderStalled has to inhibit RaftSourceDown itself.
    InhibitRule("RaftLeaderStalled", Reach.SAME_MEMBER, ("RaftSourceDown",)),
    # RaftLeaderUnresponsive inhibits RaftQuorumAtRisk: a leader that is cut off in gossip removes its
    # followers, which puts the quorum at risk.
    InhibitRule("RaftLeaderUnresponsive", Reach.CLUSTER, ("RaftQuorumAtRisk",)),
    InhibitRule("RaftLeaderUnresponsive", Reach.SAME_MEMBER, ("RaftSourceDown", "RaftCertificateExpiring")),
    # RaftLeaderUnresponsive inhibits the alerts about a lagging log: a leader whose disk hangs can have sent
    # an entry that it has not stored, so that its log is behind.
    InhibitRule("RaftLeaderUnresponsive", Reach.SAME_MEMBER, _BEHIND),
    # RaftTwoClusters inhibits the alerts about a missing voter. The missing server may have accepted writes
    # in its own cluster, and an operator who follows the advice of those alerts can destroy the only copy of
    # these writes.
    InhibitRule("RaftTwoClusters", Reach.CLUSTER, ("RaftQuorumAtRisk", "RaftVotersMissing")),
    InhibitRule("RaftTwoClusters", Reach.SAME_MEMBER, ("RaftStaleLeader",)),
    # RaftSplitBrain has two forms. With the label ``term``, two nodes lead in the same term. Without it, each
    # server is alone in a cluster of its own. This rule applies only to the second form.
    InhibitRule(
        "RaftSplitBrain",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk", "RaftTooManyReporters", "RaftVotersMissing", *_BLIND, "RaftWritesUnknown"),
        source_matcher='term = ""',
    ),
    InhibitRule("RaftQuorumAtRisk", Reach.MISSING_VOTERS, _OF_MISSING_VOTER),
    InhibitRule("RaftQuorumAtRisk", Reach.CLUSTER, ("RaftStateUnknown",)),
    # This rule covers the alerts about a failed sidecar or data source that have no label ``peer``. Those
    # with that label are inhibited by the rules for the same member, such as those of RaftPeerOffline.
    InhibitRule("RaftQuorumAtRisk", Reach.CLUSTER, _OF_SIDECAR, target_matcher='peer = ""'),
    # A sidecar that has just started can't name the missing voters. The page that names them inhibits the
    # page that does not.
    InhibitRule(
        "RaftQuorumAtRisk",
        Reach.CLUSTER,
        ("RaftQuorumAtRisk",),
        source_matcher='missing =~ ".+"',
        target_matcher='missing = ""',
    ),
    InhibitRule("RaftWritesUnknown", Reach.CLUSTER, ("RaftSourceDown", *_BLIND)),
    InhibitRule("RaftNoReporters", Reach.CLUSTER, ("RaftExporterDown",)),
    InhibitRule("RaftPeerOffline", Reach.CLUSTER, ("RaftVotersMissing",)),
    InhibitRule(
        "RaftPeerOffline",
        Reach.SAME_MEMBER,
        ("RaftNodeIsolated", "RaftReportersDisagree", "RaftExporterDown"),
    ),
    InhibitRule("RaftPeerFlapping", Reach.SAME_MEMBER, ("RaftExporterDown",)),
    InhibitRule("RaftNodeStalled", Reach.SAME_MEMBER, ("RaftReportersDisagree", "RaftExporterDown")),
    InhibitRule("RaftPartialPartition", Reach.SAME_MEMBER, _BEHIND),
    InhibitRule("RaftReplicationStalled", Reach.SAME_MEMBER, _OF_SIDECAR),
    InhibitRule("RaftDiskFull", Reach.SAME_MEMBER, ("RaftPeerOffline", "RaftPeerFlapping", *_BEHIND)),
)
