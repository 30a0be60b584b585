"""Which problems belong together. A part is a consequence or a milder form, and does not notify.

The notices use ``HealthCheck.inhibits``. The example for Alertmanager also uses ``HealthCheck.covers``.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from raft_exporter.health.checks import ABOUT_WRITES, BY_NAME
from raft_exporter.health.checks.check import Key, Severity
from raft_exporter.health.checks.quorum import QUORUM_LOST

_AT_RISK: Final = ("quorum_at_risk", "")
_BROKEN_LINK: Final = "peer_unreachable"
"""Both ends of a broken link have this problem."""


def covers_all_members(whole: str) -> bool:
    """Return whether the parts of a check can be about any member. Otherwise, it is the same member."""
    return whole in ABOUT_WRITES


def is_part(part: Key, whole: Key) -> bool:
    """Return whether one problem is a part of another one."""
    return part[0] in BY_NAME[whole[0]].inhibits and (part[1] == whole[1] or covers_all_members(whole[0]))


def is_covered(problem: Key, other: Key) -> bool:
    """Return whether Alertmanager inhibits the alert of a problem while the other one fires."""
    if other[0] == QUORUM_LOST.name and BY_NAME[problem[0]].severity is Severity.WARNING:
        return True
    check = BY_NAME[other[0]]
    covered = (*check.covers, *check.covers_of_member) if problem[1] == other[1] else check.covers
    return is_part(problem, other) or problem[0] in covered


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
    if (
        _AT_RISK in others
        and BY_NAME[problem[0]].lowers_tolerance
        and any(peer in missing for _, peer in same)
    ):
        return main_problem(_AT_RISK, others, missing)
    return same[0]
