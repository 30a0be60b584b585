"""The events of the tests: faults, restarts and removals of servers."""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial
from typing import Final

from generators.reference.checks_table import condition_of
from raft_exporter.cli.safe_to_restart import next_advice, wait_until_safe
from raft_exporter.demo.cluster import until
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.node import TOKEN_REFUSED
from raft_exporter.sources.node_api.adapter import Condition
from raft_exporter.sources.node_api.registry import class_of
from tests.harness.faults import Kind
from tests.systems.bounds import AGREED_WITHIN, MEMBERS_WITHIN, PATIENCE, REFUSED_WITHIN
from tests.systems.check_faults import CHECK_FAULTS, endless_statement
from tests.systems.disk import why_no_disks
from tests.systems.disk_faults import AUDIT_FAULTS, DISK_FAULTS
from tests.systems.firewall import why_no_firewall
from tests.systems.server import Server
from tests.systems.variants import EXAMPLE, Variant
from tests.systems.watch import Watch

_SHORT_LIFETIME: Final = 60
"""Seconds: the shortest lifetime of a token that all systems allow."""


def healthy(watch: Watch) -> None:
    watch.expect_healthy(time.monotonic(), AGREED_WITHIN)


def follower_killed(watch: Watch) -> None:
    server, _ = watch.cluster.followers()
    _kill(watch, server)
    _restart(watch, server)


def leader_killed(watch: Watch) -> None:
    server = watch.cluster.leader()
    _kill(watch, server, then=lambda: watch.expect_new_leader(server))
    _restart(watch, server)


def follower_frozen(watch: Watch) -> None:
    server, _ = watch.cluster.followers()
    _freeze(watch, server)
    _thaw(watch, server)


def leader_frozen(watch: Watch) -> None:
    server = watch.cluster.leader()
    _freeze(watch, server, then=lambda: watch.expect_new_leader(server))
    _thaw(watch, server)


def two_of_three_killed(watch: Watch) -> None:
    killed = [watch.cluster.leader(), watch.cluster.followers()[0]]
    _kill(watch, *killed)
    _restart(watch, *killed)


def rolling_restart(watch: Watch) -> None:
    """Restart the servers in the order of ``safe-to-restart --next``."""
    healthy(watch)
    leader, client = watch.cluster.leader(), watch.cluster.sidecars["n1"].client
    servers = {
        member.id: server
        for member in client.cluster().members
        for server in watch.cluster.servers
        if member.address.startswith(f"{server.host}:")
    }
    restarted = []
    while servers:
        advice = wait_until_safe(partial(next_advice, client, list(servers)), PATIENCE)
        assert advice.safe, advice.reasons
        server = servers.pop(advice.id)
        watch.mark_down(server)
        server.stop()
        _restart(watch, server)
        restarted.append(server)
    assert restarted[2] is leader


def server_removed(watch: Watch) -> None:
    leader, (server, _) = watch.cluster.leader(), watch.cluster.followers()
    watch.mark_down(server)
    server.leave(leader)
    _expect_removed(watch, server)
    _restart(watch, server)


def dead_server_removed(watch: Watch) -> None:
    server, _ = watch.cluster.followers()
    watch.mark_down(server)
    server.kill()
    _expect_removed(watch, server)
    _restart(watch, server)


def tokens_expire(watch: Watch) -> None:
    """Let the token of all sidecars expire at the same moment. The cluster continues to work."""
    watch.cluster.write_token(_SHORT_LIFETIME)
    expiry = time.monotonic() + _SHORT_LIFETIME
    watch.expect_healthy()
    until("the tokens expire", lambda: time.monotonic() > expiry, 2 * _SHORT_LIFETIME)
    watch.expect_check(TOKEN_REFUSED, expiry, REFUSED_WITHIN)
    watch.cluster.write_token()
    watch.expect_healthy()


FAULTS: Final[dict[str, Callable[[Watch], None]]] = {
    "healthy": healthy,
    "follower killed": follower_killed,
    "leader killed": leader_killed,
    "follower frozen": follower_frozen,
    "leader frozen": leader_frozen,
    "two of three killed": two_of_three_killed,
    "rolling restart": rolling_restart,
    "server removed": server_removed,
    "dead server removed by the cluster": dead_server_removed,
    "the tokens expire": tokens_expire,
    **DISK_FAULTS,
    **{event: fault for event, (_, fault) in CHECK_FAULTS.items()},
}
"""The events in their order. After each event, the cluster is healthy again."""


def why_impossible(event: str, server: type[Server], variant: Variant) -> str:
    """Return why an event is impossible with a system and its sidecars, empty if it is possible."""
    reason = ""
    if FAULTS[event] is tokens_expire and not (server.tokens_expire and variant.token):
        reason = "the sidecars have no token that expires"
    elif FAULTS[event] is dead_server_removed and not server.removes_dead_servers:
        reason = f"{server.system} does not remove dead servers"
    elif event in AUDIT_FAULTS and not server.has_audit_log:
        reason = f"the {server.system} servers have no audit log"
    elif event in DISK_FAULTS:
        first = server.variants[0]
        reason = (
            why_no_disks()
            if variant is first or variant.example
            else f"runs with the sidecars of: {first.name}"
        )
    elif FAULTS[event] is endless_statement and server.system != "rqlite":
        reason = f"no request can block the state machine of {server.system}"
    elif event in CHECK_FAULTS:
        reason = (
            _why_not_raised(CHECK_FAULTS[event][0], server, variant) or why_no_disks() or why_no_firewall()
        )
    return reason


def _why_not_raised(check: HealthCheck, server: type[Server], variant: Variant) -> str:
    condition = condition_of(check, class_of(server.system.replace("openbao", "vault")))
    if condition is Condition.NEVER:
        return f"{server.system} does not report what {check.name} needs"
    needed = EXAMPLE if condition is Condition.TELEMETRY else server.variants[0]
    return "" if variant is needed else f"runs with the sidecars of: {needed.name}"


def _nothing() -> None:
    """Do nothing. No new leader is expected."""


def _kill(watch: Watch, *servers: Server, then: Callable[[], object] = _nothing) -> None:
    since = watch.mark_down(*servers)
    for server in servers:
        server.kill()
    then()
    for server in servers:
        watch.expect_state(server, since, Kind.KILL)


def _freeze(watch: Watch, server: Server, then: Callable[[], object] = _nothing) -> None:
    since = watch.mark_down(server)
    server.freeze()
    then()
    watch.expect_state(server, since, Kind.FREEZE)


def _thaw(watch: Watch, server: Server) -> None:
    server.thaw()
    watch.expect_online(server)
    watch.expect_healthy()


def _restart(watch: Watch, *servers: Server) -> None:
    for server in servers:
        server.restart()
    watch.expect_online(*servers)
    watch.expect_healthy()


def _expect_removed(watch: Watch, server: Server) -> None:
    others = watch.working_servers()
    until(
        f"{server.name} is no member",
        lambda: all(server.host not in other.members() for other in others),
        PATIENCE,
    )
    watch.expect(
        f"{server.name} no member",
        time.monotonic(),
        MEMBERS_WITHIN,
        show=lambda reported: reported.judgement(server.host),
        condition=lambda reported: bool(reported.states) and server.host not in reported.states,
        beside=others,
    )
