"""All health checks. Alert rules, metrics, API, status page and commands are made from this list."""

from __future__ import annotations

from typing import Final

from raft_exporter.health.checks import leader, members, node, quorum
from raft_exporter.health.checks.check import Key

CHECKS: Final = (
    quorum.QUORUM_LOST,
    quorum.TWO_CLUSTERS,
    leader.NO_LEADER,
    leader.LEADER_STALLED,
    leader.LEADER_UNRESPONSIVE,
    leader.APPLY_STALLED,
    leader.LEADER_DEPOSED,
    quorum.QUORUM_AT_RISK,
    leader.WRITES_UNKNOWN,
    members.PEER_OFFLINE,
    members.PEER_STALLED,
    members.REPLICATION_STALLED,
    members.COMMIT_STALLED,
    members.COMMIT_SLOW,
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
    node.SIDECAR_CERTIFICATE,
    node.STATE_UNKNOWN,
    node.CLOCK_DIFFERS,
    node.OBSERVATIONS_DROPPED,
    node.RELOAD_FAILED,
    node.STORE_FAILING,
    node.TEST_ALERT,
)
"""The most important check comes first."""

BY_NAME: Final = {check.name: check for check in CHECKS}
CHECK_OF_ALERT: Final = {check.alert: check.name for check in CHECKS}

ABOUT_WRITES: Final = frozenset(check.name for check in CHECKS if check.affects_writes)
"""The names of the checks during which writes fail, or may fail."""

_SOLVED: Final = {check.name: check.solved for check in CHECKS}
_POSITIONS: Final = {check.name: position for position, check in enumerate(CHECKS)}


def importance(key: Key) -> tuple[int, str]:
    """Return what sorts problems, the most important first."""
    return _POSITIONS[key[0]], key[1]


def past_summary(check: str, name: str) -> str:
    """Return what was wrong with the member ``name``. Empty for a health check of another version."""
    return _SOLVED.get(check, "").format(member=name or "this node")
