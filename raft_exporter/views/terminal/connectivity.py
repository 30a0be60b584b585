"""Which node reaches which member: a table, or a short list of the unreachable members."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final

from rich.cells import cell_len
from rich.console import RenderableType
from rich.table import Table
from rich.text import Text

from raft_exporter.views.cluster_view import ClusterView, ReporterView, SightView
from raft_exporter.views.times import UNKNOWN, duration

_MIN_COLUMN: Final = len("refused")


def connectivity_table(view: ClusterView, names: Mapping[str, str], width: int) -> list[RenderableType]:
    """Return one row per reporting node and one column per member, or the short list if that is too wide.

    The result is empty while only one node reports, because the table of members already shows that node's
    contacts.
    """
    if len(view.reporters) < 2:
        return []
    rows = [_name(reporter, names) for reporter in view.reporters]
    label = max(cell_len(row.plain) for row in rows)
    if label + len(view.members) * (_MIN_COLUMN + 1) > width:
        return unreachable_list(view, names)
    cells = [
        [_contact(reporter.sees.get(member.id)) for member in view.members] for reporter in view.reporters
    ]
    for reporter, contacts in zip(view.reporters, cells, strict=True):
        if not reporter.credible:
            for cell in contacts:
                cell.style = "dim"
    heads = [names[member.id] for member in view.members]
    widest = max(cell_len(text) for text in (*heads, *(cell.plain for row in cells for cell in row)))
    gap = 2 if label + len(heads) * (max(widest, _MIN_COLUMN) + 2) <= width else 1
    table = Table(box=None, pad_edge=False, padding=(0, gap, 0, 0), header_style="bold")
    table.add_column("", width=label)
    for head in heads:
        table.add_column(Text(head), min_width=_MIN_COLUMN, overflow="fold")
    for row, contacts in zip(rows, cells, strict=True):
        table.add_row(row, *contacts)
    title = Text("connectivity: last contact of each node (row) with each member (column)", "bold")
    return [title, table, *_notes(view, names)]


def unreachable_list(view: ClusterView, names: Mapping[str, str]) -> list[RenderableType]:
    """Return one line per member that at least one node does not reach."""
    if len(view.reporters) < 2:
        return []
    lines = [line for member in view.members if (line := _unreachable(member.id, view, names))]
    title = Text.assemble(("connectivity: ", "bold"), f"{len(view.reporters)} nodes report, ")
    title.append("unreachable members:" if lines else "each reaches every member")
    return [title, *lines, *_notes(view, names)]


def _unreachable(peer: str, view: ClusterView, names: Mapping[str, str]) -> Text | None:
    line = Text()
    for reporter in view.reporters:
        sight = reporter.sees.get(peer)
        if sight is not None and sight.seen and not sight.refused:
            continue
        line.append(", " if line else f"{names[peer]}: from ").append_text(_name(reporter, names)).append(" ")
        line.append_text(Text("unknown") if sight is None else _contact(sight))
    return line or None


def _name(reporter: ReporterView, names: Mapping[str, str]) -> Text:
    return Text(names[reporter.id] if reporter.credible else f"{names[reporter.id]} !")


def _contact(sight: SightView | None) -> Text:
    if sight is None:
        return Text(UNKNOWN)
    age = duration(sight.silence_seconds)
    if sight.refused:
        return Text(f"refused {age}", "bold red")
    return Text(age, "green") if sight.seen else Text(f"timeout {age}", "bold red")


def _notes(view: ClusterView, names: Mapping[str, str]) -> Iterator[Text]:
    """Name the nodes whose reports are ignored or missing."""
    for reporter in view.reporters:
        if not reporter.credible:
            why = "isolated" if reporter.isolated else f"last report {duration(reporter.age_seconds)} ago"
            yield Text(f"! reports of {names[reporter.id]} are ignored: {why}", "bold yellow")
    reporting = {reporter.id for reporter in view.reporters}
    if missing := [names[member.id] for member in view.members if member.id not in reporting]:
        yield Text(f"no reports from: {', '.join(missing)}", "bold")
