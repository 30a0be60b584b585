"""Compare the duration of the manual's rolling restart with that of an older commit. It needs root.

The sidecars of both versions watch the same three secured servers, one version after the other. Each restarts
the servers twice in a row: first in an idle cluster, and then while a client writes through each server.
"""

import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Final, cast

import click
from msgspec.structs import replace

from bench.shared.checkout import ROOT, baseline_source
from bench.shared.summary import finish, ratio, table
from lab.releases import LAST_RELEASE
from lab.servers.cluster import Cluster, on_own_hosts
from lab.servers.sidecar import Sidecar
from lab.servers.variants import VARIANTS
from lab.timeline import Timeline
from lab.writer import Writer
from raft_exporter.cli.exit_codes import reported
from raft_exporter.runtime.errors import DemoError

_SETTLE: Final = 20.0
"""Seconds until new sidecars know the cluster, and the last entry is too old to be a proof."""
_SYSTEMS: Final = ("vault", "openbao", "consul", "nomad")
_LOADS: Final = ("idle", "load")


def _use(cluster: Cluster, source: Path) -> list[str]:
    """Replace the sidecars with new ones from ``source``, and return the command of that version."""
    program = ["env", f"PYTHONPATH={source}", sys.executable, "-P", "-m", "raft_exporter"]
    cluster.until_healthy()
    sidecars = cast("dict[str, Sidecar]", cluster.sidecars)
    for sidecar in sidecars.values():
        sidecar.stop()
    for server in cluster.servers:
        sidecars[server.id] = sidecars[server.id].with_program(program)
        cluster.replace_sidecar(server)
    time.sleep(_SETTLE)
    return program


def _restart_all(cluster: Cluster, program: list[str]) -> float:
    """Do what the loop of "Restart all servers" in docs/operations.md does, and return its seconds."""
    began, remaining = time.monotonic(), [server.host for server in cluster.servers]
    ask = [*cluster.servers[0].on_host, *program, "safe-to-restart", "--next", "--wait", "10m"]
    while remaining:
        answer = subprocess.run([*ask, *remaining], stdout=subprocess.PIPE, text=True, check=False)
        if answer.returncode:
            raise DemoError(f"expected a yes for one of {', '.join(remaining)}")
        server = cluster.by_address(answer.stdout.strip())
        click.echo(f"{time.monotonic() - began:.1f} s: restart {server.name}", err=True)
        server.stop(patience=30)
        server.start()
        cluster.unseal([server])
        remaining.remove(server.host)
    return round(time.monotonic() - began, 1)


@click.command(help=__doc__)
@click.option(
    "--baseline", default=LAST_RELEASE, show_default=True, metavar="COMMIT", help="The older commit."
)
@click.option("--system", default="vault", show_default=True, type=click.Choice(_SYSTEMS))
@click.option("--only", type=click.Choice(_LOADS), help="Measure only this case.")
@click.option("--write-probe", is_flag=True, help="Turn on the write probe.")
@reported
def main(*, baseline: str, system: str, only: str | None, write_probe: bool) -> None:
    """Run the benchmark."""
    variant = replace(VARIANTS["getting-started"], restart_time=300, write_probe=write_probe)
    seconds: dict[str, list[float]] = {}
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-exporter-restart-")))
        sources = baseline_source(baseline, home), ROOT
        cluster = stack.enter_context(on_own_hosts(system, variant, home))
        writer = stack.enter_context(closing(Writer([], Timeline(home / "writes.log"))))
        for load in [only] if only else _LOADS:
            for server in cluster.servers if load == "load" else ():
                writer.add(server)
            for source in sources:
                program = _use(cluster, source)
                for name in (load, f"{load}, again"):
                    seconds.setdefault(name, []).append(_restart_all(cluster, program))
    rows = [[name, str(old), str(new), str(ratio(new, old))] for name, (old, new) in seconds.items()]
    finish(table([system, f"{baseline}, s", "this version, s", "ratio"], rows), {"seconds": seconds})
