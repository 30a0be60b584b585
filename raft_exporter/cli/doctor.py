"""The command ``doctor``."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import Final

import click
from rich.styled import Styled
from rich.table import Table

from raft_exporter.cli.health import problems_of
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.cli.terminal import Terminal
from raft_exporter.views.api_responses import NOT_USED, Check
from raft_exporter.web.client import SidecarClient

_RESULTS: Final[dict[bool | None, tuple[str, str]]] = {
    True: ("ok", "green"),
    False: ("FAIL", "bold red"),
    None: ("-", "dim"),
}


@click.command(epilog="Example: raft-exporter doctor")
@with_client
def doctor(client: SidecarClient) -> None:
    """Diagnose a running sidecar.

    Shows first what to fix, then what you can add, then all other checks: the data sources, the token's
    permissions, the members' Raft ports and sidecars, the clocks and the database. The problems of the
    cluster come last. The exit code is 1 if a check fails.
    """
    checks = client.checkup().checks
    failed = [each for each in checks if each.ok is False]
    optional = [each for each in checks if each.ok is None and each.hint]
    passed = [each for each in checks if each.ok]
    notes = [each for each in checks if each.ok is None and not each.hint and each.text != NOT_USED]
    terminal = Terminal()
    if failed:
        terminal.show(Styled("Fix this:", "bold"))
        terminal.print(_table(failed))
    else:
        terminal.show(Styled("The sidecar works. No check fails.", "bold"))
    for title, section in (("Optional:", optional), ("Other checks:", passed + notes)):
        if section:
            terminal.show("", Styled(title, "bold"))
            terminal.print(_table(section))
    if found := list(problems_of(client)):
        terminal.show("", *found)
    if failed:
        sys.exit(1)


def _table(checks: Sequence[Check]) -> Table:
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
