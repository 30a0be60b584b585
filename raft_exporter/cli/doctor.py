"""The command ``doctor``."""

from __future__ import annotations

import socket
import sys
from collections.abc import Iterator, Sequence
from typing import Final

import click
from msgspec.structs import replace
from rich.console import RenderableType
from rich.styled import Styled
from rich.table import Table

from raft_exporter.cli.other_systems import health_of, other_systems
from raft_exporter.cli.server_log import LINES, journal_log, pod_log
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.this_host import is_local_url, pod_namespace
from raft_exporter.views.api_responses import NOT_USED, Check, TroubledServer
from raft_exporter.views.terminal.problems import problems
from raft_exporter.web.client import SidecarClient

_RESULTS: Final[dict[bool | None, tuple[str, str]]] = {
    True: ("ok", "green"),
    False: ("FAIL", "bold red"),
    None: ("-", "dim"),
}


@click.command(epilog="Example: raft-exporter doctor")
@click.option("--no-log", is_flag=True, help="Leave out the server log, as for a bug report.")
@click.option("--unit", help="The server's systemd unit. Default: the one that starts a known program.")
@with_choice
def doctor(sidecars: SidecarChoice, *, no_log: bool, unit: str | None) -> None:
    """Diagnose a running sidecar.

    Checks its sources, token, network, clocks and database, and shows what to fix. If this host's server is
    in trouble, its log comes last. The exit code is 1 if a check fails.
    """
    client = sidecars.one()
    checkup = client.checkup()
    checks = [replace(each, hint=for_system(each.hint, client.system)) for each in checkup.checks]
    failed = [each for each in checks if each.ok is False]
    optional = [each for each in checks if each.ok is None and each.hint]
    passed = [each for each in checks if each.ok]
    notes = [each for each in checks if each.ok is None and not each.hint and each.text != NOT_USED]
    terminal = Terminal()
    if failed:
        terminal.show(Styled("Fix this:", "bold"))
        terminal.print(checks_table(failed))
    else:
        terminal.show(Styled("The sidecar works. No check fails.", "bold"))
    if checkup.network:
        terminal.show(Styled(checkup.network, "bold yellow"))
    for title, section in (("Optional:", optional), ("Other checks:", passed + notes)):
        if section:
            terminal.show("", Styled(title, "bold"))
            terminal.print(checks_table(section))
    if found := list(problems(health_of(client))):
        terminal.show("", *found)
    if checkup.troubled and not no_log:
        terminal.show("", *_log(checkup.troubled, unit, client))
    if others := list(other_systems(sidecars, client, "doctor")):
        terminal.show("", *others)
    if failed:
        sys.exit(1)


def _log(server: TroubledServer, unit: str | None, client: SidecarClient) -> Iterator[RenderableType]:
    """Yield the end of the server's log, or how to get it."""
    if not is_local_url(client.url) or server.host != socket.gethostname():
        yield for_system(f"To see the server log, run raft-exporter doctor on {server.host}.", client.system)
    elif namespace := pod_namespace():
        yield "To see the server log, run this. If the server has restarted, add --previous:"
        yield f"  {pod_log(server, namespace).command}"
    elif (log := journal_log(server, unit)).lines:
        yield Styled(f"The end of the server log ({log.command}), last written at {log.last_at}.", "bold")
        yield Styled("It can contain secrets. To share this output, add --no-log.", "bold")
        yield from (f"  {line}" for line in log.lines)
    else:
        yield "Can't read the server log. If the server is a systemd unit, run this:"
        yield f"  sudo {log.command} --lines={2 * LINES}"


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
