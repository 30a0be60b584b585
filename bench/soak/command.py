"""Cause a fault each minute on a secured cluster of three, and measure its sidecars. It needs root.

The sidecars start with a full event log, as after months, and then run without a restart.
"""

import itertools
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import AbstractContextManager, closing, contextmanager
from pathlib import Path
from typing import Final, cast

import click
from msgspec.structs import replace

from bench.shared.summary import finish, table
from bench.shared.usage import Usage, usage
from lab.faults import frozen, isolated, killed
from lab.servers.cluster import Cluster, on_own_hosts
from lab.servers.sidecar import Sidecar
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS, chosen_variant
from lab.timeline import Timeline
from lab.writer import Writer
from raft_exporter.cli.exit_codes import reported
from raft_exporter.config.schema import StoreConfig
from raft_exporter.storage import database
from raft_exporter.storage.store import MAX_EVENTS

Fault = Callable[[Cluster], AbstractContextManager[None]]

FAULTS: Final[Sequence[Fault]] = (
    lambda cluster: killed(cluster.leader()),
    lambda cluster: frozen(cluster.followers()[0]),
    lambda cluster: cluster.leader().disk.hanging(),
    lambda cluster: killed(*cluster.followers()),
    lambda cluster: isolated(cluster, cluster.leader()),
    lambda cluster: killed(cluster.followers()[0]),
)
_FAULT_SECONDS: Final = 25.0
_READ_SECONDS: Final = 15.0
_ROWS: Final = 10


def _cause(fault: Fault, cluster: Cluster) -> None:
    with fault(cluster):
        time.sleep(_FAULT_SECONDS)
    cluster.repair()
    cluster.until_healthy()


def fill_event_log(path: Path) -> None:
    """Repeat the stored events until they fill the memory for events."""
    stored, _ = database.load(path, MAX_EVENTS)
    repeated = itertools.islice(itertools.cycle(stored.events), MAX_EVENTS)
    events = tuple(replace(each, id=number) for number, each in enumerate(repeated, stored.events[-1].id + 1))
    database.write(path, replace(stored, events=events), StoreConfig())


@contextmanager
def _being_read(cluster: Cluster) -> Iterator[None]:
    stopped = threading.Event()

    def read() -> None:
        while not stopped.wait(_READ_SECONDS):
            for sidecar in cluster.sidecars.values():
                cast("Sidecar", sidecar).metrics()
                sidecar.view()

    thread = threading.Thread(target=read)
    thread.start()
    try:
        yield
    finally:
        stopped.set()
        thread.join()


def measure(cluster: Cluster, minutes: int) -> list[list[Usage]]:
    """Return the usage of each sidecar at the end of each minute. OSError if a sidecar has ended."""
    _cause(FAULTS[0], cluster)
    for server in cluster.servers:
        cluster.sidecars[server.id].stop()
        fill_event_log(server.store / "raft-exporter.db")
        cluster.sidecars[server.id].start()
    pids, began, readings = [each.pid for each in cluster.sidecars.values()], time.monotonic(), []
    with _being_read(cluster):
        for minute in range(1, minutes + 1):
            _cause(FAULTS[minute % len(FAULTS)], cluster)
            time.sleep(max(began + 60 * minute - time.monotonic(), 0))
            readings.append([usage(pid) for pid in pids])
            print(f"minute {minute}:", *(f"{each.resident:.1f} MB" for each in readings[-1]), file=sys.stderr)
    return readings


def lay_out(readings: Sequence[Sequence[Usage]]) -> str:
    """Return a table of the highest memory of each sidecar over time."""
    step, rows = max(len(readings) // _ROWS, 1), []
    for first in range(0, len(readings), step):
        period = readings[first : first + step]
        highest = (max(each.resident for each in sidecar) for sidecar in zip(*period, strict=True))
        rows.append([f"{first} to {first + len(period)}", *(f"{each:.1f}" for each in highest)])
    return table(["minutes", *(f"sidecar {number + 1}, MB" for number in range(len(readings[0])))], rows)


@click.command(help=__doc__)
@click.option("--system", type=click.Choice(list(SYSTEMS)), default="vault", show_default=True)
@click.option("--minutes", type=click.IntRange(1), default=20, show_default=True)
@reported
def main(system: str, minutes: int) -> None:
    """Run the benchmark."""
    with (
        tempfile.TemporaryDirectory(prefix="raft-exporter-soak-") as home,
        on_own_hosts(system, VARIANTS[chosen_variant(system, None)], Path(home)) as cluster,
        closing(Writer([], Timeline(Path(home) / "writes.log"))) as writer,
    ):
        for server in cluster.servers:
            writer.add(server)
        readings = measure(cluster, minutes)
    cores = [round(each.cpu / minutes / 60, 4) for each in readings[-1]]
    memory = [[round(each.resident, 1) for each in reading] for reading in readings]
    finish(lay_out(readings), {"system": system, "cores": cores, "megabytes": memory})
