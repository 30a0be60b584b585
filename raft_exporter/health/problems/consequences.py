"""Says which problem explains which, because one fault usually fails several checks.

The views group the problems of one incident by this table. An open alert covers the problems that its own
problem explains (``alerts/open_alerts.py``).
"""

from collections.abc import Collection, Iterable, Sequence
from enum import Enum, auto
from typing import Final, NamedTuple

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Key, Severity


class _Reach(Enum):
    """Which members' problems a row is about."""

    CLUSTER = auto()
    SAME_MEMBER = auto()
    MISSING_VOTERS = auto()
    """The views group only the problems of the missing voters. An alert covers those of all members.

    For example, a broken link has two ends, and only one of them is the missing voter.
    """


class _Row(NamedTuple):
    """The problem of the check ``cause`` explains those of the checks in ``explains``."""

    cause: str
    reach: _Reach
    explains: tuple[str, ...]
    are_parts: bool = False
    """Whether they are mere consequences or milder forms ("parts") of it."""


_BROKEN_LINK: Final = "peer_unreachable"
"""The check for a broken link. Both ends of the link have this problem, and they count as one incident."""
_BEHIND: Final = "replication_stalled", "follower_lagging"
_ABSENCE: Final = "peer_offline", "peer_stalled", "node_isolated"
_OF_ABSENCE: Final = _BROKEN_LINK, *_BEHIND, "term_too_high", "voters_missing", "node_removed", "disk_full"
_OF_MISSING_VOTER: Final = *_ABSENCE, *_OF_ABSENCE, "peer_flapping", "address_changed"
_BLIND: Final = "source_down", "token_refused", "state_unknown"

_PARTS: Final = (
    _Row(
        "quorum_lost",
        _Reach.CLUSTER,
        (
            *("quorum_at_risk", "no_leader", "leader_stalled", "leader_unresponsive"),
            *("leader_deposed", "apply_stalled", "commit_stalled", *_ABSENCE),
        ),
    ),
    _Row("no_leader", _Reach.CLUSTER, ("commit_stalled", "leader_unstable")),
    _Row(
        "leader_stalled",
        _Reach.CLUSTER,
        ("quorum_at_risk", "leader_unresponsive", "commit_stalled", "peer_stalled", *_BEHIND),
    ),
    _Row("leader_unresponsive", _Reach.CLUSTER, ("commit_stalled", _BROKEN_LINK)),
    _Row("two_clusters", _Reach.SAME_MEMBER, ("peer_offline", _BROKEN_LINK, *_BEHIND, "token_refused")),
    _Row("peer_flapping", _Reach.SAME_MEMBER, ("peer_offline", "source_down")),
    _Row(
        "peer_offline",
        _Reach.SAME_MEMBER,
        ("peer_stalled", _BROKEN_LINK, *_BEHIND, "term_too_high", "source_down"),
    ),
    _Row("peer_stalled", _Reach.SAME_MEMBER, (_BROKEN_LINK, *_BEHIND, "source_down")),
    _Row(_BROKEN_LINK, _Reach.SAME_MEMBER, ("source_down", "term_too_high")),
    _Row("replication_stalled", _Reach.SAME_MEMBER, ("follower_lagging",)),
    _Row("disk_full", _Reach.SAME_MEMBER, ("disk_full_soon",)),
)

_TABLE: Final = (
    *(row._replace(are_parts=True) for row in _PARTS),
    # A server without a leader can neither check nor renew a token.
    _Row(
        "quorum_lost",
        _Reach.CLUSTER,
        ("writes_unknown", *_OF_ABSENCE, *_BLIND, "token_expiring", "leader_unstable", "commit_slow"),
    ),
    _Row("quorum_lost", _Reach.MISSING_VOTERS, ("certificate_expiring",)),
    _Row(
        "no_leader",
        _Reach.CLUSTER,
        ("leader_unresponsive", "quorum_at_risk", *_OF_MISSING_VOTER, "source_down", "state_unknown"),
    ),
    # The advice for a stalled leader is to kill it, and the election that follows can be slow.
    _Row("leader_stalled", _Reach.CLUSTER, ("no_leader",)),
    _Row("leader_stalled", _Reach.SAME_MEMBER, ("source_down",)),
    # A leader that is cut off in gossip removes its followers, which puts the quorum at risk.
    _Row("leader_unresponsive", _Reach.CLUSTER, ("quorum_at_risk",)),
    # Certificates that were issued together expire together, and the page says to renew all of them.
    _Row("leader_unresponsive", _Reach.CLUSTER, ("certificate_expiring",)),
    # A leader whose disk hangs can have sent an entry that it has not stored, so that its log is behind.
    _Row("leader_unresponsive", _Reach.SAME_MEMBER, ("source_down", *_BEHIND)),
    # The missing server may have accepted writes in its own cluster. The advice about a missing voter can
    # destroy the only copy of these writes.
    _Row("two_clusters", _Reach.CLUSTER, ("quorum_at_risk", "voters_missing")),
    _Row("quorum_at_risk", _Reach.MISSING_VOTERS, _OF_MISSING_VOTER),
    _Row("quorum_at_risk", _Reach.CLUSTER, ("state_unknown",)),
    _Row("writes_unknown", _Reach.CLUSTER, _BLIND),
    _Row("peer_offline", _Reach.CLUSTER, ("voters_missing",)),
    _Row("peer_offline", _Reach.SAME_MEMBER, ("node_isolated",)),
    _Row(_BROKEN_LINK, _Reach.SAME_MEMBER, _BEHIND),
    _Row("replication_stalled", _Reach.SAME_MEMBER, ("source_down",)),
    _Row("disk_full", _Reach.SAME_MEMBER, ("peer_offline", "peer_flapping", *_BEHIND)),
)

CAUSES: Final = frozenset(row.cause for row in _TABLE)
"""The names of the checks whose problem can explain another one, until the cluster is repaired."""
CONSEQUENCES: Final = frozenset(check for row in _TABLE for check in row.explains)
"""The names of the checks whose problem one of ``CAUSES`` can explain."""

_TICKETS: Final = (
    each.name for each in CHECKS if each.severity is Severity.WARNING and each.name != "test_alert"
)
_AFTER_LOSS: Final = _Row(
    "data_lost", _Reach.CLUSTER, ("quorum_at_risk", "writes_unknown", *_TICKETS), are_parts=True
)
"""A foreign leader causes all kinds of problems, and their advice can destroy the old data."""
_ROWS: Final = {(row.cause, check): row for row in (*_TABLE, _AFTER_LOSS) for check in row.explains}


def explains(cause: Key, problem: Key) -> bool:
    """Return whether the fault behind the problem ``cause`` can also be the reason for ``problem``."""
    return _row(cause, problem) is not None


def is_part(part: Key, whole: Key) -> bool:
    """Return whether a problem is a consequence or a milder form of another one."""
    row = _row(whole, part)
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

    The function follows the table upward, until it reaches a problem that none of ``problems`` explains.
    ``missing`` are the ids of the voters that do not count for the failure tolerance.
    """
    same = [problem]
    if problem[0] == _BROKEN_LINK and problem in problems and not whole_of(problem, problems):
        same = [end for end in problems if end[0] == _BROKEN_LINK and not whole_of(end, problems)]
    causes = (other for other in problems for each in same if _is_grouped(other, each, missing))
    whole = whole_of(problem, problems) or next(causes, None)
    return main_problem(whole, problems, missing) if whole else same[0]


def _is_grouped(cause: Key, problem: Key, missing: Collection[str]) -> bool:
    row = _row(cause, problem)
    return row is not None and (row.reach is not _Reach.MISSING_VOTERS or problem[1] in {"", *missing})


def _row(cause: Key, problem: Key) -> _Row | None:
    row = _ROWS.get((cause[0], problem[0]))
    if row and row.reach is _Reach.SAME_MEMBER and problem[1] != cause[1]:
        return None
    return row
