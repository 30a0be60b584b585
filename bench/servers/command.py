"""Causes faults on a secured cluster of three, and measures when most sidecars report each. It needs root."""

import tempfile
import time
from collections.abc import Callable
from contextlib import AbstractContextManager, closing
from pathlib import Path
from typing import Any, Final

import click
from msgspec import Struct

from bench.shared.summary import finish, table
from lab.faults import frozen, killed
from lab.servers.cluster import Cluster, on_own_hosts
from lab.servers.server import Server
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS, chosen_variant
from lab.timeline import Timeline
from lab.waiting import require, within
from lab.writer import Writer
from raft_exporter.cli.exit_codes import reported

_CUTOFF: Final = 90.0
_POLL: Final = 0.1
_SETTLE: Final = 15.0
"""Seconds between two faults, so that the sidecars see the servers work."""


class Fault(Struct, frozen=True):
    """A fault of a follower or of the leader. ``reported_as`` are the right states or health checks."""

    cause: Callable[[Server], AbstractContextManager[None]]
    reported_as: tuple[str, ...]
    of_leader: bool = False


_AUDIT_LOG: Final = "audit log of the leader hangs"
FAULTS: Final = {
    "follower killed": Fault(killed, ("offline",)),
    "leader killed": Fault(killed, ("offline",), of_leader=True),
    "follower frozen": Fault(frozen, ("stalled",)),
    "leader frozen": Fault(frozen, ("stalled",), of_leader=True),
    "disk of a follower hangs": Fault(
        lambda server: server.disk.hanging(), ("peer_stalled", "replication_stalled")
    ),
    "disk of the leader hangs": Fault(
        lambda server: server.disk.hanging(), ("leader_stalled",), of_leader=True
    ),
    "disk of the leader is full": Fault(lambda server: server.disk.full(), ("disk_full",), of_leader=True),
    _AUDIT_LOG: Fault(lambda server: server.audit_disk.hanging(), ("leader_unresponsive",), of_leader=True),
}


def reports_about(host: str, view: dict[str, Any]) -> set[str]:
    """Return the state of the member on a host, and the active health checks about it."""
    members = {
        each["id"]: each["state"] for each in view["members"] if each["address"].startswith(f"{host}:")
    }
    return {
        *members.values(),
        *(each["check"] for each in view["health"]["checks"] if each["peer"] in members),
    }


def _agreeing(cluster: Cluster, server: Server, words: tuple[str, ...]) -> int:
    views = filter(None, cluster.views().values())
    return sum(not reports_about(server.host, view).isdisjoint(words) for view in views)


def _delay(cluster: Cluster, fault: Fault) -> float | None:
    require(
        "all members are online",
        lambda: all(_agreeing(cluster, server, ("online",)) == 3 for server in cluster.servers),
    )
    time.sleep(_SETTLE)
    server = cluster.leader() if fault.of_leader else cluster.followers()[0]
    began = time.monotonic()
    with fault.cause(server):
        is_reported = within(_CUTOFF, lambda: _agreeing(cluster, server, fault.reported_as) >= 2, _POLL)
        seconds = time.monotonic() - began
    cluster.repair()
    cluster.until_healthy()
    return round(seconds, 1) if is_reported else None


@click.command(help=__doc__)
@click.option("--system", type=click.Choice(list(SYSTEMS)), default="openbao", show_default=True)
@click.option("--variant", type=click.Choice(list(VARIANTS)), help="Default: the files of Getting started.")
@reported
def main(system: str, variant: str | None) -> None:
    """Run the benchmark."""
    variant = chosen_variant(system, variant)
    faults = {
        name: each for name, each in FAULTS.items() if name != _AUDIT_LOG or SYSTEMS[system].has_audit_log
    }
    with (
        tempfile.TemporaryDirectory(prefix="raft-exporter-servers-") as home,
        on_own_hosts(system, VARIANTS[variant], Path(home)) as cluster,
        closing(Writer([], Timeline(Path(home) / "writes.log"))) as writer,
    ):
        for server in cluster.servers:
            writer.add(server)
        delays = {name: _delay(cluster, fault) for name, fault in faults.items()}
    rows = [
        [name, " or ".join(FAULTS[name].reported_as), str(delay or "never")] for name, delay in delays.items()
    ]
    finish(
        table(["fault", "reported as", system], rows),
        {"system": system, "variant": variant, "delays": delays},
    )
