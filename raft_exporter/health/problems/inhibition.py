"""Which problems belong together. A part is a consequence or a milder form, and does not notify.

The notices and the example for Alertmanager use the table of the parts.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from raft_exporter.health.checks import ABOUT_WRITES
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
    "peer_unreachable": ("source_down",),
    "replication_stalled": ("follower_lagging",),
    "disk_full": ("disk_full_soon",),
}
"""The parts of each check, by name."""

_AT_RISK: Final = ("quorum_at_risk", "")
_BROKEN_LINK: Final = "peer_unreachable"
"""Both ends of a broken link have this problem."""
LOWER_TOLERANCE: Final = frozenset(
    {"disk_full", "node_isolated", "peer_flapping", "peer_offline", "peer_stalled", _BROKEN_LINK, *_LAGGING}
)
"""The checks that explain why a voter does not count. They raise their own alerts, so they are not parts."""


def covers_all_members(whole: str) -> bool:
    """Return whether the parts of a check can be about any member. Otherwise, it is the same member."""
    return whole in ABOUT_WRITES


def is_part(part: Key, whole: Key) -> bool:
    """Return whether one problem is a part of another one."""
    return part[0] in PARTS.get(whole[0], ()) and (part[1] == whole[1] or covers_all_members(whole[0]))


def is_form(part: Key, whole: Key) -> bool:
    """Return whether a part is about the cluster or the same member. It then has no first step of its own."""
    return is_part(part, whole) and part[1] in {"", whole[1]}


def inhibited_by(part: Key, problems: Iterable[Key]) -> Key | None:
    """Return the problem that suppresses this notification: the first one that has this part."""
    return next((whole for whole in problems if is_part(part, whole)), None)


def main_problem(problem: Key, problems: Sequence[Key], missing: Collection[str]) -> Key:
    """Return the problem that covers this one and all others of its incident. It can be this one.

    ``missing`` are the ids of the voters that do not count for the failure tolerance.
    """
    others = [other for other in problems if other != problem]
    if whole := inhibited_by(problem, others):
        return main_problem(whole, others, missing)
    same = [problem]
    if problem[0] == _BROKEN_LINK and problem in problems:
        same = [end for end in problems if end[0] == _BROKEN_LINK and not inhibited_by(end, problems)]
    if _AT_RISK in others and problem[0] in LOWER_TOLERANCE and any(peer in missing for _, peer in same):
        return main_problem(_AT_RISK, others, missing)
    return same[0]
