"""Which problems belong to one incident, so that the status page shows them as one block."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final

from raft_exporter.health.checks.check import Key
from raft_exporter.health.parts import is_part

_AT_RISK: Final = ("quorum_at_risk", "")
_BROKEN_LINK: Final = "peer_unreachable"
"""Both ends of a broken link have this problem."""
_LOWER_TOLERANCE: Final = frozenset(
    {
        "disk_full",
        "follower_lagging",
        "node_isolated",
        "peer_flapping",
        "peer_offline",
        "peer_stalled",
        _BROKEN_LINK,
        "replication_stalled",
    }
)
"""The checks that explain why a voter does not count. They raise their own alerts, so they are not parts."""


def main_problem(problem: Key, problems: Sequence[Key], missing: Collection[str]) -> Key:
    """Return the problem that covers this one and all others of its incident. It can be this one.

    ``missing`` are the ids of the voters that do not count for the failure tolerance.
    """
    others = [each for each in problems if each != problem]
    if whole := _whole(problem, others):
        return main_problem(whole, others, missing)
    same = [problem]
    if problem[0] == _BROKEN_LINK and problem in problems:
        same = [each for each in problems if each[0] == _BROKEN_LINK and not _whole(each, problems)]
    if _AT_RISK in others and problem[0] in _LOWER_TOLERANCE and any(peer in missing for _, peer in same):
        return main_problem(_AT_RISK, others, missing)
    return same[0]


def _whole(part: Key, problems: Sequence[Key]) -> Key | None:
    return next((each for each in problems if is_part(part, each)), None)
