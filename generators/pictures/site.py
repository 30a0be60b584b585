"""The installation that the manual shows: a secured Vault on n1 to n3, set up as in Getting started."""

import shutil
from base64 import b64encode
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from generators.pictures.console import typed
from lab import walkthrough
from lab.machines import Machine, UnitCluster, booted
from lab.programs import find
from lab.waiting import require
from raft_exporter.demo.receiver import Receiver
from raft_exporter.views.markdown import escaped

_SUBNET: Final = "10.0.0"
_MONITORING_HOST: Final = 9
"""These give the addresses of Getting started. The hosts have no route to any other network."""
_CA_FILE: Final = "etc/vault.d/ca.pem"
_HIDE_SHARED_KERNEL: Final = """mount --bind /dev/null /proc/vmstat
[ ! -d /proc/pressure ] || mount -t tmpfs none /proc/pressure"""
"""Hides the kernel's counts of OOM kills and waiting tasks from ``doctor``.

The hosts are containers, so these files describe the machine that runs them, and not the host in the manual.
"""

Keep = Callable[[str, str], None]
"""Takes the name and the text of a sample."""


@dataclass(frozen=True)
class Site:
    """The hosts n1 to n3, their Vault servers, the URL of Prometheus, and the webhook of Alertmanager."""

    hosts: tuple[Machine, ...]
    vault: UnitCluster
    prometheus: str
    receiver: Receiver

    def with_usual_paths(self, text: str) -> str:
        """Replace the lab's paths of Vault's program and configuration, which ``doctor`` can list."""
        usual = {
            f"{self.vault.home / each.name}.json": "/etc/vault.d/vault.json" for each in self.vault.servers
        }
        for path, shown in (usual | {find("vault"): "/usr/bin/vault"}).items():
            text = text.replace(path, shown).replace(escaped(path), shown)  # a report is Markdown
        return text

    @property
    def authorization(self) -> str:
        """The HTTP header with which a browser signs in to the sidecars."""
        password = (self.hosts[0].root / "etc/raft-exporter/web.password").read_text().strip()
        return f"Basic {b64encode(f'prometheus:{password}'.encode()).decode()}"

    @property
    def secrets(self) -> list[str]:
        """The tokens and the unseal key, which no sample may show."""
        server = self.vault.servers[0]
        files = (self.hosts[0].root / "etc/raft-exporter").glob("*token*")
        return [*server.headers.values(), server.unseal_key, *(each.read_text().strip() for each in files)]


@contextmanager
def installed(home: Path, keep: Keep) -> Iterator[Site]:
    """Start the hosts, and follow Getting started up to its test alert. Keep the output of each step.

    It needs root. Meanwhile, the calling thread and its new children are in the network of the hosts.
    """
    with (
        booted(3, home, "vault", subnet=_SUBNET, further=[_MONITORING_HOST]) as machines,
        walkthrough.clusters_on(machines[:-1], home, "vault") as (vault,),
    ):
        *hosts, monitor = machines
        first = hosts[0]
        _use_usual_paths(first)
        for machine in machines:
            machine.run(_HIDE_SHARED_KERNEL)
            machine.run(walkthrough.INSTALL)
        require(
            "the autopilot has all voters",
            lambda: not first.sh("raft-exporter status --node $VAULT_ADDR").returncode,
        )
        job = _set_up(hosts)
        with walkthrough.monitoring(monitor, job, files_from=first) as receiver:
            walkthrough.until_scraped(monitor)
            require("doctor finds nothing to fix", lambda: not first.sh(walkthrough.DOCTOR).returncode, 5.0)
            typed(first, walkthrough.TEST_ALERT.strip())
            require(
                "the test alert resolves",
                lambda: any(each.status == "resolved" for each in receiver.notifications),
            )
            keep("status-node", typed(first, "raft-exporter status --node $VAULT_ADDR"))
            yield Site(tuple(hosts), vault, f"http://{monitor.address}:9090", receiver)


def _use_usual_paths(machine: Machine) -> None:
    """Let the administrator's shell name no file of the lab, because ``setup`` prints these paths."""
    (machine.root / _CA_FILE).parent.mkdir()
    shutil.copy(machine.variables["VAULT_CACERT"], machine.root / _CA_FILE)
    machine.variables["VAULT_CACERT"] = f"/{_CA_FILE}"
    del machine.variables["VAULT_CLIENT_CERT"], machine.variables["VAULT_CLIENT_KEY"]


def _set_up(hosts: list[Machine]) -> str:
    """Run ``setup`` on each host, and return the scrape job."""
    first, *others = hosts
    output = typed(first, walkthrough.SETUP.strip())
    for machine in others:
        shutil.copy(first.root / walkthrough.JOIN_FILE, machine.root / walkthrough.JOIN_FILE)
        typed(machine, "raft-exporter setup --join raft-exporter.join")
    for machine in hosts:
        (machine.root / walkthrough.JOIN_FILE).unlink()
    return str(walkthrough.scrape_job(output))
