"""Faults of disks: that of the data or of the audit log of a server hangs, or is full."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from typing import Final

from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.members import PEER_STALLED, REPLICATION_STALLED
from raft_exporter.health.checks.node import DISK_FULL
from raft_exporter.health.checks.quorum import LEADER_STALLED, LEADER_UNRESPONSIVE
from tests.systems.bounds import (
    AUDIT_BLOCKED_WITHIN,
    DISK_FULL_WITHIN,
    FOLLOWER_HANGS_WITHIN,
    LEADER_HANGS_WITHIN,
    LEADER_HANGS_WITHIN_BY_TOKEN,
    SOLVED_WITHIN,
)
from tests.systems.server import Server
from tests.systems.watch import Watch
from tests.systems.writes import writes


def leader_disk_hangs(watch: Watch) -> None:
    server = watch.cluster.leader()
    by_token = server.raft_port_is_closed and not server.variant.example
    within = LEADER_HANGS_WITHIN_BY_TOKEN if by_token else LEADER_HANGS_WITHIN
    cause(watch, server, server.disk.hanging(), [LEADER_STALLED], within)
    expect_recovery(watch, server)


def follower_disk_hangs(watch: Watch) -> None:
    server, _ = watch.cluster.followers()
    cause(watch, server, server.disk.hanging(), [PEER_STALLED, REPLICATION_STALLED], FOLLOWER_HANGS_WITHIN)
    expect_recovery(watch, server)


def leader_disk_full(watch: Watch) -> None:
    _fill_disk(watch, watch.cluster.leader())


def follower_disk_full(watch: Watch) -> None:
    server, _ = watch.cluster.followers()
    _fill_disk(watch, server)


def audit_log_hangs(watch: Watch) -> None:
    server = watch.cluster.leader()
    cause(watch, server, server.audit_disk.hanging(), [LEADER_UNRESPONSIVE], AUDIT_BLOCKED_WITHIN)
    expect_recovery(watch, server)


def audit_log_full(watch: Watch) -> None:
    server = watch.cluster.leader()
    cause(watch, server, server.audit_disk.full(), [LEADER_UNRESPONSIVE], AUDIT_BLOCKED_WITHIN)
    expect_recovery(watch, server)


AUDIT_FAULTS: Final[dict[str, Callable[[Watch], None]]] = {
    "audit log of the leader hangs": audit_log_hangs,
    "audit log of the leader is full": audit_log_full,
}
FULL_DISKS: Final[dict[str, Callable[[Watch], None]]] = {
    "disk of the leader is full": leader_disk_full,
    "disk of a follower is full": follower_disk_full,
}
DISK_FAULTS: Final[dict[str, Callable[[Watch], None]]] = {
    "disk of the leader hangs": leader_disk_hangs,
    "disk of a follower hangs": follower_disk_hangs,
    **FULL_DISKS,
    **AUDIT_FAULTS,
}
"""The events in their order. After each event, the cluster is healthy again."""


def cause(
    watch: Watch,
    server: Server,
    fault: AbstractContextManager[None],
    checks: Sequence[HealthCheck],
    within: float,
) -> None:
    """Cause a fault of the server while clients write, until the sidecars have reported it."""
    watch.mark_down(server)
    with writes(watch.cluster.servers), fault:
        watch.expect_named(server, checks, time.monotonic(), within)


def _fill_disk(watch: Watch, server: Server) -> None:
    cause(watch, server, server.disk.full(), [DISK_FULL], DISK_FULL_WITHIN)
    if not server.running:  # Vault panics if its state machine can't write
        server.restart()
    expect_recovery(watch, server)


def expect_recovery(watch: Watch, server: Server) -> None:
    watch.expect_solved(server, time.monotonic(), SOLVED_WITHIN)
    watch.expect_online(server)
    watch.expect_healthy()
