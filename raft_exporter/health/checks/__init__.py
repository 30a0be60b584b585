"""The list of all health checks.

A check is a kind of problem, with its texts and its alert. ``health/problems`` finds the problems.
The alert rules, metrics, API, status page and commands are made from this list.
"""

from typing import Final

from raft_exporter.health.checks import (
    certificates,
    data_lost,
    leader,
    members,
    node,
    quorum,
    slow_writes,
    writes_unknown,
)
from raft_exporter.health.checks.check import Key

CHECKS: Final = (
    data_lost.DATA_LOST,
    quorum.QUORUM_LOST,
    quorum.TWO_CLUSTERS,
    leader.NO_LEADER,
    leader.LEADER_STALLED,
    leader.LEADER_UNRESPONSIVE,
    leader.APPLY_STALLED,
    leader.LEADER_DEPOSED,
    quorum.QUORUM_AT_RISK,
    writes_unknown.WRITES_UNKNOWN,
    members.PEER_OFFLINE,
    members.PEER_STALLED,
    members.REPLICATION_STALLED,
    members.COMMIT_STALLED,
    slow_writes.COMMIT_SLOW,
    members.VOTERS_MISSING,
    members.PEER_FLAPPING,
    members.PEER_UNREACHABLE,
    members.FOLLOWER_LAGGING,
    members.TERM_TOO_HIGH,
    members.LEADER_UNSTABLE,
    members.CERTIFICATE_EXPIRING,
    node.NODE_ISOLATED,
    node.NODE_REMOVED,
    node.ADDRESS_CHANGED,
    node.LOG_GROWING,
    node.DISK_FULL,
    node.DISK_FULL_SOON,
    node.SEAL_FAILING,
    node.SOURCE_DOWN,
    node.TOKEN_REFUSED,
    node.TOKEN_EXPIRING,
    certificates.SIDECAR_CERTIFICATE,
    node.STATE_UNKNOWN,
    node.CLOCK_DIFFERS,
    node.OBSERVATIONS_DROPPED,
    node.RELOAD_FAILED,
    node.STORE_FAILING,
    node.TEST_ALERT,
)
"""All health checks, the most important first. Problems are shown in this order."""

BY_NAME: Final = {check.name: check for check in CHECKS}

ABOUT_WRITES: Final = frozenset(check.name for check in CHECKS if check.affects_writes)
"""The names of the checks during which writes fail, or may fail."""

_SOLVED: Final = {check.name: check.solved for check in CHECKS}
_POSITIONS: Final = {check.name: position for position, check in enumerate(CHECKS)}


def importance(key: Key) -> tuple[int, str]:
    """Return the sort key of a problem. The problems of the most important check come first."""
    return _POSITIONS[key[0]], key[1]


def ending_word(check: str) -> str:
    """Return the word for the end of a problem. The end of ``data_lost`` does not bring the data back."""
    return "ended" if check == data_lost.DATA_LOST.name else "solved"


def past_summary(check: str, name: str) -> str:
    """Return the summary of the check named ``check`` in the past tense, for the member named ``name``.

    The text is empty if this version does not know the check.
    """
    return _SOLVED.get(check, "").format(member=name or "this node")
