"""Which problem is a part of which. A part is a consequence or a milder form, and does not notify.

The verdict and the example for Alertmanager use this table.
"""

from __future__ import annotations

from typing import Final

from raft_exporter.health.checks import STOP_WRITES
from raft_exporter.health.checks.check import Key

_LAGGING: Final = ("replication_stalled", "follower_lagging")
_OF_LEADER: Final = (
    "leader_stalled",
    "leader_unresponsive",
    "leader_deposed",
    "apply_stalled",
    "commit_stalled",
)

PARTS: Final = {
    "quorum_lost": (
        "quorum_at_risk",
        "no_leader",
        *_OF_LEADER,
        "peer_offline",
        "peer_stalled",
        "node_isolated",
    ),
    "no_leader": ("commit_stalled", "leader_unstable"),
    "leader_stalled": ("quorum_at_risk", "leader_unresponsive", "commit_stalled", "peer_stalled", *_LAGGING),
    "leader_unresponsive": ("commit_stalled", "peer_unreachable"),
    "two_clusters": ("peer_offline", "peer_unreachable", *_LAGGING, "token_refused"),
    "peer_flapping": ("peer_offline", "source_down"),
    "peer_offline": ("peer_stalled", "peer_unreachable", *_LAGGING, "term_too_high", "source_down"),
    "peer_stalled": ("peer_unreachable", *_LAGGING, "source_down"),
    "replication_stalled": ("follower_lagging",),
    "disk_full": ("disk_full_soon",),
}
"""The parts of each check, by name."""


def covers_all_members(whole: str) -> bool:
    """Return whether the parts of a check can be about any member. Otherwise, it is the same member."""
    return whole in STOP_WRITES


def is_part(part: Key, whole: Key) -> bool:
    """Return whether one problem is a part of another one."""
    return part[0] in PARTS.get(whole[0], ()) and (part[1] == whole[1] or covers_all_members(whole[0]))


def is_form(part: Key, whole: Key) -> bool:
    """Return whether a part is about the cluster or the same member. It then has no first step of its own."""
    return is_part(part, whole) and part[1] in {"", whole[1]}
