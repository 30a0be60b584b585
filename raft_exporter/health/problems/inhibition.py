"""Answers whether one problem inhibits another, and which problem is the main one of an incident.

This module applies the table in ``inhibit_rules.py`` to the sidecar's own problems. The sidecar uses the
answers to predict what Alertmanager inhibits, and to group problems in the views.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from raft_exporter.health.checks import CHECK_OF_ALERT
from raft_exporter.health.checks.check import Key
from raft_exporter.health.problems.inhibit_rules import INHIBIT_RULES, InhibitRule, Reach

_BROKEN_LINK: Final = "peer_unreachable"
"""The check for a broken link. Both ends of the link have this problem, and they count as one incident."""

_ROWS: Final = {
    (CHECK_OF_ALERT[inhibited], CHECK_OF_ALERT[row.alert]): row
    for row in INHIBIT_RULES
    for inhibited in row.inhibits
    if {row.alert, inhibited} <= CHECK_OF_ALERT.keys() and not (row.source_matcher or row.target_matcher)
}
"""The inhibit rules that the sidecar can apply, by the inhibited check and the inhibiting check."""
INHIBITABLE: Final = frozenset(inhibited for inhibited, _ in _ROWS)
"""The names of the checks whose alert another alert can inhibit."""
INHIBITING: Final = frozenset(inhibiting for _, inhibiting in _ROWS)
"""The names of the checks whose alert can inhibit another alert."""


def is_inhibited(problem: Key, other: Key) -> bool:
    """Return whether Alertmanager inhibits the alert of ``problem`` while the alert of ``other`` fires."""
    return _row(problem, other) is not None


def is_part(part: Key, whole: Key) -> bool:
    """Return whether a problem is a consequence or a milder form of another one."""
    row = _row(part, whole)
    return row is not None and row.are_parts


def is_form(part: Key, whole: Key) -> bool:
    """Return whether the problem ``part`` describes the same fault as ``whole``, and needs no own advice.

    Two things must hold. ``part`` is a consequence or a milder form of ``whole``. And ``part`` is about the
    same member as ``whole``, or about the whole cluster.

    For example, ``quorum_at_risk`` is a form of ``quorum_lost``. ``peer_offline`` for n2 is not, because it
    is about one member.
    """
    return is_part(part, whole) and part[1] in {"", whole[1]}


def whole_of(part: Key, problems: Iterable[Key]) -> Key | None:
    """Return the first of ``problems`` of which ``part`` is a consequence or a milder form, or None.

    That problem notifies in place of ``part``.
    """
    return next((whole for whole in problems if is_part(part, whole)), None)


def main_problem(problem: Key, problems: Sequence[Key], missing: Collection[str]) -> Key:
    """Return the main problem of the incident to which ``problem`` belongs.

    The result can be ``problem`` itself.

    The function follows the inhibitions among ``problems`` upward, until it reaches a problem that no other
    one inhibits. ``missing`` are the ids of the voters that do not count for the failure tolerance.
    """
    same = [problem]
    if problem[0] == _BROKEN_LINK and problem in problems and not whole_of(problem, problems):
        same = [end for end in problems if end[0] == _BROKEN_LINK and not whole_of(end, problems)]
    inhibiting = (other for other in problems for each in same if _explains(other, each, missing))
    whole = whole_of(problem, problems) or next(inhibiting, None)
    return main_problem(whole, problems, missing) if whole else same[0]


def _explains(other: Key, problem: Key, missing: Collection[str]) -> bool:
    row = _row(problem, other)
    return row is not None and (row.reach is not Reach.MISSING_VOTERS or problem[1] in {"", *missing})


def _row(problem: Key, other: Key) -> InhibitRule | None:
    row = _ROWS.get((problem[0], other[0]))
    if row and row.reach is Reach.SAME_MEMBER and problem[1] != other[1]:
        return None
    return row
