"""What ``setup`` prints at its end: the result of ``doctor``, and the steps on other hosts."""

import re
import shlex
import time
from collections.abc import Collection, Iterator, Sequence
from pathlib import Path
from typing import Final

from raft_exporter.cli.doctor import checks_table
from raft_exporter.cli.host_setup.files import PASSWORD
from raft_exporter.cli.host_setup.listener import join_address
from raft_exporter.cli.host_setup.port_tls import USER
from raft_exporter.cli.host_setup.sidecar_config import yaml_text
from raft_exporter.cli.host_setup.sidecar_plan import SidecarPlan
from raft_exporter.cli.host_sidecars import sidecar_of
from raft_exporter.cli.output import show
from raft_exporter.cli.terminal import Terminal
from raft_exporter.cluster.evidence import Sign
from raft_exporter.config.secret_dir import CA_FILE
from raft_exporter.health.checks.needs import DISK
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.sources.sidecars.refusals import CERTIFICATE_HINTS, HINTS
from raft_exporter.views.api_responses import Check
from raft_exporter.views.diagnostics import NO_ANSWER, REFUSES
from raft_exporter.web.client import SidecarClient

_INTERVAL: Final = 0.5
_OF_MEMBER: Final = re.compile(r"(sidecar of|Raft port of|members for|clock of) (.+)")
_OTHER_SECRET: Final = {HINTS[reason] for reason in ("unauthorized", "unproved", "wrong_proof")}


def run_doctor(plan: SidecarPlan, *, replaces_ca: bool) -> bool:
    """Show what ``doctor`` finds, and return whether the sidecar on this host works. It reads no log.

    While the user ``replaces_ca`` host by host, another CA on the other hosts is no fault.
    """
    client = SidecarClient(sidecar_of(plan.unit).url)
    checks = _settled_checks(client)
    name, own_name = plan.unit.name, client.name_of(client.cluster().node.id or "")
    doctor = for_system("raft-exporter doctor", plan.unit.instance)
    failed = [each for each in checks if each.ok is False]
    own = [each for each in failed if _member_of(each) in {"", own_name}]
    sidecars = {_member_of(each): each for each in checks if each.name.startswith("sidecar of ")}
    shares_ca = plan.tls is not None and plan.tls.authority is not None and not replaces_ca
    signs = {*_OTHER_SECRET, *([CERTIFICATE_HINTS[Sign.OTHER_CA]] if shares_ca else [])}
    rejecting = [member for member, each in sidecars.items() if each.hint in signs]
    absent = [member for member, each in sidecars.items() if each.ok is False and member not in rejecting]
    if own:
        is_unfinished = plan.files.replaced or plan.turns_on_write_probe
        show(f"{name} runs, but fix this. Then run {'setup again' if is_unfinished else doctor}:")
        Terminal().print(checks_table(own))
        return False
    if rejecting and not any(each.ok for each in sidecars.values()):
        show(
            f"{name} runs, but its secrets differ from those on {', '.join(rejecting)}. Run raft-exporter "
            "setup --export raft-exporter.join on a host that works. Use that file with --join and --replace "
            "secrets on the others."
        )
        return False
    # Some members have no sidecar yet (``absent``). Warn about such a member only if its Raft port refuses
    # connections or does not answer. Other failures are expected: with TLS, the check of a working port fails
    # until the member's own sidecar confirms which server listens there.
    others = [each for each in failed if _member_of(each) not in absent or each.text in {REFUSES, NO_ANSWER}]
    others += [each for each in sidecars.values() if each.hint in CERTIFICATE_HINTS.values()]
    warn(*(f"{each.name}: {each.text}: {each.hint}" for each in others))
    warn(
        *(f"{name} can't see {each.text}: {each.hint}" for each in checks if each.text.startswith(DISK.text))
    )
    if absent:
        show(
            f"{name} runs, but has no report from {', '.join(absent)} yet. "
            f"When all hosts are set up, run {doctor}"
        )
    else:
        show(f"{name} runs. No check of {'this host' if others else 'doctor'} fails.")
    return True


def _settled_checks(client: SidecarClient) -> Sequence[Check]:
    """Return the results of ``doctor`` as soon as none fails, or when a new sidecar has had enough time."""
    deadline = time.monotonic() + client.first_seconds_left()
    while True:
        checks = client.checkup().checks
        if time.monotonic() >= deadline or all(each.ok is not False for each in checks):
            return checks
        time.sleep(_INTERVAL)


def _member_of(check: Check) -> str:
    found = _OF_MEMBER.fullmatch(check.name)
    return found[2] if found else ""


def warn(*texts: str) -> None:
    """Print warnings to standard error."""
    show(*(f"raft-exporter: warning: {text}" for text in texts), err=True)


def old_token(plan: SidecarPlan) -> Iterator[str]:
    """Yield the lines that say how to revoke the replaced token, if it still works."""
    old = plan.files.old_token
    if old and (accessor := plan.system.accessor(plan.connection_with(old))):
        yield f"When all hosts have the new token for {plan.system.title}, revoke the old one:"
        yield f"  {plan.system.revoke} {shlex.quote(accessor)}"


def other_hosts(plans: Sequence[SidecarPlan], join_file: Path, replace: Collection[str]) -> Iterator[str]:
    """Yield the lines that say how to use the join file on the other hosts.

    ``replace`` has the kinds of files that have changed, which the other hosts must replace too.
    """
    options = "".join(f" --replace {kind}" for kind in sorted(replace))
    if folder := next((plan.tls.folder for plan in plans if plan.tls and not plan.tls.authority), None):
        options += f" --tls-dir {shlex.quote(str(folder))}"
    yield f"Copy {join_file.absolute()} to {_other_servers(plans)}, and run there:"
    yield f"  raft-exporter setup --join {shlex.quote(join_file.name)}{options}"
    yield "That file is a secret. Afterwards, delete it on all hosts."


def write_probe_elsewhere(plans: Sequence[SidecarPlan], system: str | None) -> Iterator[str]:
    """Yield the instructions for turning on the write probe on the other hosts.

    ``system`` is the value of ``--system``, which the printed command repeats.
    """
    yield f"If {_other_servers(plans)} lack the write probe, run this there, without a token:"
    yield f"  raft-exporter setup --write-probe{f' --system {system}' if system else ''}"


def _other_servers(plans: Sequence[SidecarPlan]) -> str:
    hosts = sorted({host for plan in plans for host in plan.other_hosts})
    return f"the other servers ({', '.join(hosts)})" if hosts else "the other servers"


def scrape_job(plans: Sequence[SidecarPlan]) -> Iterator[str]:
    """Yield the lines of the jobs for Prometheus. Each cluster with TLS has its own password, and job."""
    encrypted, plain = [plan for plan in plans if plan.tls], [plan for plan in plans if not plan.tls]
    for plan in encrypted:
        yield from _files_for_prometheus(plan)
    yield "Add this to scrape_configs in prometheus.yml:"
    if plain:
        yield from _job("raft", plain)
    for plan in encrypted:
        folder = _prometheus_folder(plan)
        yield from _job(
            folder.name,
            [plan],
            "scheme: https",
            f"tls_config: {{ca_file: {folder / CA_FILE}}}",
            f"basic_auth: {{username: {USER}, password_file: {folder / PASSWORD}}}",
        )


def _job(name: str, plans: Sequence[SidecarPlan], *more: str) -> Iterator[str]:
    yield f"  - job_name: {name}"
    for line in ("scrape_interval: 15s", "params: {series: [small]}", *more, "static_configs:"):
        yield f"    {line}"
    for plan in plans:
        targets = ", ".join(f'"{join_address(host, plan.port)}"' for host in plan.hosts)
        yield f"      - targets: [{targets}]"
        yield f"        labels: {{cluster: {yaml_text(plan.cluster)}}}"


def _prometheus_folder(plan: SidecarPlan) -> Path:
    name = re.sub(r"[^A-Za-z0-9_.-]", "-", plan.cluster)
    return Path("/etc/prometheus", f"raft-tls-{name}")


def _files_for_prometheus(plan: SidecarPlan) -> Iterator[str]:
    if plan.tls:
        yield (
            f"Copy {plan.tls.folder / CA_FILE} and {plan.files.paths[PASSWORD]} into "
            f"{_prometheus_folder(plan)}/ on the Prometheus host. Only Prometheus should read the password."
        )


def new_ca(plans: Sequence[SidecarPlan]) -> Iterator[str]:
    """Yield the step that must come before the other hosts get a CA that replaces the old one."""
    for plan in plans:
        if plan.tls and plan.tls.has_new_authority:
            yield (
                f"First append {plan.tls.folder / CA_FILE} to {_prometheus_folder(plan) / CA_FILE} on the "
                "Prometheus host. When all hosts have the new CA, remove the old one from that file."
            )


def conversion(plans: Sequence[SidecarPlan]) -> Iterator[str]:
    """Yield the order in which a running cluster gets TLS, and the scrape job that must come first."""
    yield "To turn on TLS without a gap in the monitoring, keep this order:"
    yield "1. Pause patch jobs and other restarts: safe-to-restart can refuse until all hosts have TLS."
    yield "2. Add the job below to Prometheus, and reload it. Keep the old job, with the same cluster label."
    yield "3. Convert this host, and right afterwards the others, with the new join file."
    yield "4. Remove the old job, and resume the patch jobs."
    yield ""
    yield from scrape_job(plans)
