"""Measure the CPU time of the commands, and the time and memory of a report, beside another release."""

import compileall
import shutil
import statistics
import tempfile
from collections.abc import Mapping, Sequence
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any, Final

import click
from msgspec.structs import replace

from bench.commands.many_events import write_bundle
from bench.commands.usage import raft_exporter, used_by
from bench.shared.checkout import ROOT, baseline_source
from bench.shared.summary import finish, table
from bench.shared.usage import Usage
from lab.programs import find
from lab.releases import LAST_RELEASE
from lab.servers.cluster import Cluster
from lab.servers.variants import EXAMPLE
from lab.waiting import require

_QUESTIONS: Final = ("status", "health", "events", "safe-to-restart")
_PERIODS: Final = ("24h", "30d")
_VAULT: Final = "vault status"

type _Figures = dict[str, dict[str, Usage]]
"""What each command has used, by the name of the release."""


def _medians(
    commands: Mapping[str, Sequence[str]], n: int, variables: Mapping[str, str] = {}
) -> dict[str, Usage]:
    """Run the commands in turn, so that all see the same load. Return the medians of ``n`` runs."""
    runs = [{name: used_by(command, variables) for name, command in commands.items()} for _ in range(n)]
    return {
        name: Usage(*map(statistics.median, zip(*(each[name] for each in runs), strict=True)))
        for name in commands
    }


def _questions(programs: Mapping[str, Sequence[str]], host: Path, n: int) -> _Figures:
    """Ask the sidecar of a single Vault server. The commands find its configuration, as root does there."""
    cluster: Any
    with Cluster("vault", replace(EXAMPLE, voters=1), host) as cluster:
        (server,), (sidecar,) = cluster.servers, cluster.sidecars.values()
        require("the sidecar is sure", lambda: (sidecar.view() or {}).get("health", {}).get("status") == "ok")
        for folder in ("etc", "run"):
            (host / folder / "raft-exporter").mkdir(parents=True)
        shutil.copy(sidecar.config, host / "etc/raft-exporter/raft-exporter.yml")
        vault = {_VAULT: [str(find("vault")), "status"]}
        variables = {"VAULT_ADDR": server.url, "VAULT_CACERT": cluster.certificates.client.ca_file}
        return {
            question: _medians(
                {name: [*each, question, "--url", sidecar.url] for name, each in programs.items()} | vault,
                n,
                variables,
            )
            for question in _QUESTIONS
        }


def _reports(programs: Mapping[str, Sequence[str]], bundle: Path, events: int, n: int) -> _Figures:
    # The peak memory of a command includes that of its parent, so this process must stay small.
    with ProcessPoolExecutor(1) as pool:
        pool.submit(write_bundle, bundle, events).result()
    return {
        f"report --last {period}": _medians(
            {name: [*each, "report", str(bundle), "--last", period] for name, each in programs.items()}, n
        )
        for period in _PERIODS
    }


def _row(command: str, used: Mapping[str, Usage], baseline: str) -> list[str]:
    new, old, vault = used["checkout"], used[baseline], used.get(_VAULT)
    times = [f"{new.cpu:.2f}", f"{new.cpu / old.cpu:.2f}", f"{new.cpu / vault.cpu:.2f}" if vault else ""]
    memory = ["", ""] if vault else [f"{new.resident:.0f}", f"{new.resident / old.resident:.2f}"]
    return [command, *times, *memory]


@click.command(help=__doc__)
@click.option(
    "--baseline", default=LAST_RELEASE, show_default=True, help="Release or commit to compare with."
)
@click.option("--n", default=5, show_default=True, type=click.IntRange(1), help="Runs of each command.")
@click.option(
    "--events", default=100_000, show_default=True, type=click.IntRange(1), help="For each sidecar."
)
@click.option("--only", type=click.Choice(["questions", "report"]), help="Measure only this part.")
def main(baseline: str, n: int, events: int, only: str | None) -> None:
    """Run the benchmark and print the results."""
    figures: _Figures = {}
    compileall.compile_dir(ROOT / "raft_exporter", quiet=1)
    with tempfile.TemporaryDirectory() as folder:
        home = Path(folder)
        sources = {"checkout": ROOT, baseline: baseline_source(baseline, home)}
        programs = {name: raft_exporter(source, home) for name, source in sources.items()}
        if only != "report":
            figures |= _questions(programs, home, n)
        if only != "questions":
            figures |= _reports(programs, home / "bundle.tar.gz", events, n)
    titles = ["command", "CPU seconds", f"ratio to {baseline}", f"ratio to {_VAULT}"]
    rows = [_row(command, used, baseline) for command, used in figures.items()]
    finish(table([*titles, "MB", f"ratio to {baseline}"], rows), {command: rest for command, *rest in rows})
