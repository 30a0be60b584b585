"""Compare the cost of the sidecars with and without the write probe, on an idle Vault. It needs root.

The sidecars of the last release, and two sets of this version, watch the same three servers at the same time.
So a busy machine affects them alike. Each set has its own port and its own token.
"""

import json
import sys
import tempfile
import time
from collections import Counter
from contextlib import ExitStack
from pathlib import Path
from typing import Final, NamedTuple, cast

import click
import requests
import yaml
from msgspec.structs import replace
from prometheus_client.parser import text_string_to_metric_families

from bench.shared.checkout import ROOT, baseline_source
from bench.shared.summary import finish, table
from bench.shared.usage import usage
from lab.guide import GUIDE
from lab.network import SIDECAR_PORT
from lab.releases import LAST_RELEASE
from lab.servers import getting_started
from lab.servers.cluster import Cluster, on_own_hosts
from lab.servers.openbao import AUDIT_LOG, VaultServer
from lab.servers.variants import VARIANTS
from raft_exporter.cli.exit_codes import reported
from raft_exporter.demo.cluster import Process

_SETTLE: Final = 45.0
"""Seconds until the sidecars have their usual pace."""
_DAY: Final = 86_400


class _Set(NamedTuple):
    """One sidecar for each server. ``token`` is the name of their token in the audit log."""

    token: str
    sidecars: list[Process]
    urls: list[str]


def _start(cluster: Cluster, stack: ExitStack, number: int, source: Path, *flags: str) -> _Set:
    leader, port, name = cast("VaultServer", cluster.leader()), SIDECAR_PORT + number, f"set{number}"
    (cluster.home / name).write_text(leader.token(leader.policy(), display_name=name))
    sidecars = []
    for server in cluster.servers:
        config = yaml.safe_load(getting_started.configuration_for(server))
        config["node"]["api"]["token_file"] = name
        config["web"] |= {"listen": [f":{port}"], "socket": ""}
        config["reports"]["url"] = f"http://{{host}}:{port}"
        config["store"]["path"] = str(server.store / f"{name}.db")
        file = cluster.home / f"{server.name}-{name}.yml"
        file.write_text(yaml.safe_dump(config))
        program = ["env", f"PYTHONPATH={source}", sys.executable, "-P", "-m", "raft_exporter"]
        command = [*server.on_host, *program, "run", "--config", str(file), *flags]
        sidecars.append(Process(file.stem, command, file.with_suffix(".log")))
        sidecars[-1].start()
        stack.callback(sidecars[-1].stop)
    return _Set(f"token-{name}", sidecars, [f"http://{server.host}:{port}" for server in cluster.servers])


def _audited(cluster: Cluster) -> Counter[str]:
    """Return the bytes in the audit logs of all servers, by the name of the token."""
    found: Counter[str] = Counter()
    logs = (server.audit_disk.path / AUDIT_LOG for server in cluster.servers)
    for line in (line for log in logs if log.exists() for line in log.read_bytes().split(b"\n")[:-1]):
        found[json.loads(line).get("auth", {}).get("display_name", "")] += len(line) + 1
    return found


def _cpu(of: _Set) -> float:
    return sum(usage(sidecar.pid).cpu for sidecar in of.sidecars if sidecar.pid)


def _scrape(session: requests.Session, of: _Set) -> int:
    """Return the number of series with the job of Getting started."""
    texts = (session.get(f"{url}/metrics?series={GUIDE.series}", timeout=10).text for url in of.urls)
    return sum(len(family.samples) for text in texts for family in text_string_to_metric_families(text))


@click.command(help=__doc__)
@click.option(
    "--baseline", default=LAST_RELEASE, show_default=True, metavar="COMMIT", help="The older commit."
)
@click.option("--scrapes", default=20, show_default=True, help="The duration, in intervals of the scrape.")
@reported
def main(baseline: str, scrapes: int) -> None:
    """Run the benchmark."""
    variant = replace(VARIANTS["getting-started"], write_probe=True)
    with ExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-exporter-write-probe-")))
        cluster = stack.enter_context(on_own_hosts("vault", variant, home))
        for usual in cluster.sidecars.values():
            usual.stop()
        sets = {
            baseline: _start(cluster, stack, 1, baseline_source(baseline, home)),
            "without the probe": _start(cluster, stack, 2, ROOT),
            "with the probe": _start(cluster, stack, 3, ROOT, "--write-probe"),
        }
        session = stack.enter_context(requests.Session())
        session.trust_env = False
        time.sleep(_SETTLE)
        began, audited = time.monotonic(), _audited(cluster)
        cpu = {name: _cpu(each) for name, each in sets.items()}
        for _ in range(scrapes):
            series = {name: _scrape(session, each) for name, each in sets.items()}
            time.sleep(GUIDE.scrape_interval)
        seconds, audited = time.monotonic() - began, _audited(cluster) - audited
        costs = {
            name: (
                audited[each.token] / seconds * _DAY / 1e6,
                100 * (_cpu(each) - cpu[name]) / seconds,
                series[name],
            )
            for name, each in sets.items()
        }
    rows = [
        [
            name,
            *(f"{value:.4g} ({value / base:.2f})" for value, base in zip(cost, costs[baseline], strict=True)),
        ]
        for name, cost in costs.items()
    ]
    finish(table(["three sidecars", "audit log, MB per day", "CPU, % of a core", "series"], rows), costs)
