"""The command ``doctor``."""

from __future__ import annotations

import shlex
import socket
import sys
from collections.abc import Iterator, Sequence
from typing import BinaryIO, Final

import click
from msgspec.structs import replace
from rich.console import RenderableType
from rich.styled import Styled
from rich.table import Table

from raft_exporter.cli.diagnosis.context import from_files, from_sidecar
from raft_exporter.cli.diagnosis.evidence import Diagnosis
from raft_exporter.cli.diagnosis.log_file import file_log
from raft_exporter.cli.diagnosis.log_lines import MAX_LINES, ServerLog
from raft_exporter.cli.diagnosis.sections import log_section
from raft_exporter.cli.diagnosis.service import HostService, find_service, known_services
from raft_exporter.cli.host_sidecars import is_on_host
from raft_exporter.cli.other_systems import other_systems
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.this_host import is_local_url, pod_namespace
from raft_exporter.views.api_responses import NOT_USED, Check, TroubledServer
from raft_exporter.web.client import SidecarClient

_RESULTS: Final[dict[bool | None, tuple[str, str]]] = {
    True: ("ok", "green"),
    False: ("FAIL", "bold red"),
    None: ("-", "dim"),
}


_Section = Sequence[RenderableType]


@click.command(epilog="Example: raft-exporter doctor")
@click.option("--no-log", is_flag=True, help="Leave out all that comes from a log, as for a bug report.")
@click.option("--unit", help="The server's systemd unit. Default: the one that starts a known program.")
@click.option(
    "--log-file", type=click.File("rb"), help="Read the server log from this file, or - for standard input."
)
@with_choice
def doctor(sidecars: SidecarChoice, *, no_log: bool, unit: str | None, log_file: BinaryIO | None) -> None:
    """Show what is wrong, what has changed, and what the server log says.

    Also checks the sidecar's sources, token, network, clocks and database. The exit code is 1 if such a check
    fails, or the sidecar does not answer. In a pipe, it shows the journal only during a problem, and for an
    hour after it.
    """
    log = _read(log_file) if log_file and not no_log else None
    try:
        client = sidecars.one()
        checkup = client.checkup()
    except ClientError:
        _show(*_without_sidecar(sidecars, unit, log, no_log=no_log))
        raise
    server = checkup.server or checkup.troubled
    diagnosis = Diagnosis(from_sidecar(client), is_troubled=checkup.troubled is not None)
    diagnosis.log, elsewhere = log, _log_elsewhere(server, client) if server else []
    if server and not elsewhere:
        diagnosis.read_host(_service(server, unit, client.system, checkup.checks), with_journal=not no_log)
    checks = [replace(each, hint=for_system(each.hint, client.system)) for each in checkup.checks]
    evidence: list[_Section] = [diagnosis.changes()]
    if log or (server and not no_log and (diagnosis.has_problem or sys.stdout.isatty())):
        evidence.append(_log(diagnosis) if log or not elsewhere else elsewhere)
    verdict = _verdict(checks, checkup.network, has_problem=diagnosis.has_problem)
    first = (
        [diagnosis.answer(client.system), *evidence, verdict]
        if diagnosis.has_problem
        else [verdict, *evidence]
    )
    _show(*first, *_other_checks(checks), [*other_systems(sidecars, client, "doctor")])
    if any(each.ok is False for each in checks):
        sys.exit(1)


def _read(file: BinaryIO) -> ServerLog:
    try:
        log = file_log(file, str(getattr(file, "name", "<stdin>")))
    except (OSError, ValueError) as error:
        raise click.BadParameter(str(error), param_hint="--log-file") from error
    if not log.excerpt.last:
        raise click.BadParameter("expected a log, got no lines", param_hint="--log-file")
    return log


def _service(server: TroubledServer, unit: str | None, system: str, checks: Sequence[Check]) -> HostService:
    """A sidecar that starts beside a stopped server does not know its system. The host may have only one."""
    if not (server.command or unit) and any(each.name == "API" and each.ok is False for each in checks):
        found = known_services(system)
        found = [each for each in found if not (each.process and each.process.listens)] or found
        if len(found) == 1:
            return found[0]
    return find_service(server.command, unit)


def _without_sidecar(
    sidecars: SidecarChoice, unit: str | None, log: ServerLog | None, *, no_log: bool
) -> Iterator[_Section]:
    """Yield the parts about each server on this host."""
    services = []
    if sidecars.url is None or is_on_host(sidecars.url):
        services = [find_service("", unit)] if unit else known_services(sidecars.system)
    for service in services or [HostService("")] * bool(log):
        diagnosis = Diagnosis(from_files(sidecars.system or service.program), is_troubled=True)
        diagnosis.log = log
        if services:
            diagnosis.read_host(service, with_journal=not no_log)
        yield [f"This is about {service.program}."] * (len(services) > 1)
        yield from (diagnosis.answer(""), diagnosis.changes(), [] if no_log else _log(diagnosis))


def _log_elsewhere(server: TroubledServer, client: SidecarClient) -> list[str]:
    """Return how to get the log if it is not here. One container can't read the log of another."""
    if not is_local_url(client.url) or server.host != socket.gethostname():
        return [
            for_system(f"To see the server log, run raft-exporter doctor on {server.host}.", client.system)
        ]
    if not (namespace := pod_namespace()):
        return []
    pod = shlex.join([server.host, "--namespace", namespace])
    return [
        "To see the server log, run this. If the server has restarted, add --previous to the first command:",
        f"  kubectl logs {pod} --container {server.container or 'CONTAINER'} --tail={MAX_LINES} "
        f"| kubectl exec -i {pod} --container raft-exporter -- raft-exporter doctor --log-file -",
    ]


def _log(diagnosis: Diagnosis) -> _Section:
    log = diagnosis.log or ServerLog("journalctl --unit=UNIT")
    if log.excerpt.last:
        return [*log_section(log, has_problem=diagnosis.has_problem)]
    return [
        "Can't read the server log. Add --log-file, or if the server is a systemd unit, run this:",
        f"  sudo {log.source} --lines=20",
    ]


def _verdict(checks: Sequence[Check], network: str, *, has_problem: bool) -> _Section:
    warning = [Styled(network, "bold yellow")] if network else []
    if failed := [each for each in checks if each.ok is False]:
        return [Styled("Fix this:", "bold"), checks_table(failed), *warning]
    text = "The sidecar itself works." if has_problem else "The sidecar works. No check fails."
    return [Styled(text, "bold"), *warning]


def _other_checks(checks: Sequence[Check]) -> Iterator[_Section]:
    optional = [each for each in checks if each.ok is None and each.hint]
    passed = [each for each in checks if each.ok]
    notes = [each for each in checks if each.ok is None and not each.hint and each.text != NOT_USED]
    for title, section in (("Optional:", optional), ("Other checks:", passed + notes)):
        if section:
            yield [Styled(title, "bold"), checks_table(section)]


def _show(*sections: _Section) -> None:
    terminal = Terminal()
    for number, section in enumerate(filter(None, sections)):
        for part in ["", *section] if number else section:
            if isinstance(part, Table):
                terminal.print(part)
            else:
                terminal.show(part)


def checks_table(checks: Sequence[Check]) -> Table:
    """Return the checks as a table. Those with the same hint stand together, and show it once."""
    table = Table(box=None, pad_edge=False, padding=(0, 1), show_header=False)
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    table.add_column(overflow="fold")
    by_hint: dict[str | int, list[Check]] = {}
    for position, check in enumerate(checks):
        by_hint.setdefault(check.hint or position, []).append(check)
    for group in by_hint.values():
        for check in group:
            result, style = _RESULTS[check.ok]
            table.add_row(Styled(result, style), check.name, check.text)
        if group[0].hint:
            table.add_row("", "", Styled(group[0].hint, "italic"))
    return table
