"""What ``setup`` prints at its end: the result of ``doctor``, and the steps on other hosts."""

from __future__ import annotations

import shlex
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

from raft_exporter.cli.doctor import checks_table
from raft_exporter.cli.host_setup.listener import join_address
from raft_exporter.cli.host_setup.plan import SidecarPlan
from raft_exporter.cli.host_setup.sidecar_config import yaml_text
from raft_exporter.cli.host_sidecars import sidecar_of
from raft_exporter.cli.output import show
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.views.api_responses import Check
from raft_exporter.web.client import SidecarClient

_INTERVAL: Final = 0.5
_SIDECAR_OF: Final = "sidecar of "
_RAFT_PORT_OF: Final = "Raft port of "


def run_doctor(plan: SidecarPlan) -> bool:
    """Show what ``doctor`` finds. Return whether only members without a sidecar fail. It reads no log."""
    client = SidecarClient(sidecar_of(plan.unit).url)
    deadline = time.monotonic() + client.first_seconds_left()
    while (failed := _failed(client)) and time.monotonic() < deadline:
        time.sleep(_INTERVAL)
    absent = [each.name.removeprefix(_SIDECAR_OF) for each in failed if each.name.startswith(_SIDECAR_OF)]
    # With TLS, only a member's own sidecar can confirm its Raft port.
    expected = {f"{check}{member}" for member in absent for check in (_SIDECAR_OF, _RAFT_PORT_OF)}
    own = [each for each in failed if each.name not in expected]
    doctor = for_system("raft-exporter doctor", plan.unit.instance)
    if own:
        show(f"{plan.unit.name} runs, but fix this. Then run {doctor}:")
        Terminal().print(checks_table(own))
    elif absent:
        show(
            f"{plan.unit.name} runs, but has no report from {', '.join(absent)} yet. "
            f"When all hosts are set up, run {doctor}"
        )
    else:
        show(f"{plan.unit.name} runs. No check of doctor fails.")
    return not own


def _failed(client: SidecarClient) -> list[Check]:
    return [each for each in client.checkup().checks if each.ok is False]


def other_hosts(plans: Sequence[SidecarPlan], join_file: Path) -> Iterator[str]:
    """Yield the lines about the join file."""
    hosts = sorted({host for plan in plans for host in plan.hosts if not is_this_host(host)})
    named = f" ({', '.join(hosts)})" if hosts else ""
    yield f"Copy {join_file} to the other servers{named}, and run there:"
    yield f"  raft-exporter setup --join {shlex.quote(join_file.name)}"
    yield "That file is a secret. Afterwards, delete it on all hosts."


def scrape_job(plans: Sequence[SidecarPlan]) -> Iterator[str]:
    """Yield the lines of the job for Prometheus."""
    yield "Add this to scrape_configs in prometheus.yml:"
    yield from ("  - job_name: raft", "    scrape_interval: 5s", "    static_configs:")
    for plan in plans:
        targets = ", ".join(f'"{join_address(host, plan.port)}"' for host in plan.hosts)
        yield f"      - targets: [{targets}]"
        yield f"        labels: {{cluster: {yaml_text(plan.cluster)}}}"
