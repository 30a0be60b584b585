"""Which node reaches which member: a table, or a short list of the unreachable members."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from rich.cells import cell_len
from rich.console import RenderableType
from rich.table import Table
from rich.text import Text

from raft_exporter.cluster.links import LinkState
from raft_exporter.views.api_types import ClusterView, LinkView, ReporterView
from raft_exporter.views.times import UNKNOWN, duration

_MIN_COLUMN: Final = len("refused")
_FAILURES: Final = {
    LinkState.NO_ANSWER: "silent",
    LinkState.REFUSED: "refused",
    LinkState.NO_CONNECTION: "timeout",
}


def connectivity_table(view: ClusterView, names: Mapping[str, str], width: int) -> list[RenderableType]:
    """Return one row per reporting node and one column per member, or the short list if that is too wide.

    The result is empty if it would only repeat the table of members.
    """
    if not (reporters := _reporters(view)):
        return []
    rows = [_name(reporter, names) for reporter in reporters]
    label = max(cell_len(row.plain) for row in rows)
    if label + len(view.members) * (_MIN_COLUMN + 1) > width:
        return unreachable_list(view, names)
    cells = [[_contact(reporter.links.get(member.id)) for member in view.members] for reporter in reporters]
    for reporter, contacts in zip(reporters, cells, strict=True):
        if not reporter.recent:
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
    title = Text("connectivity: last contact of each sidecar (row) with each Raft port (column)", "bold")
    return [title, table, *_notes(view, reporters, names)]


def unreachable_list(view: ClusterView, names: Mapping[str, str]) -> list[RenderableType]:
    """Return one line per member that at least one node does not reach."""
    if not (reporters := _reporters(view)):
        return []
    lines = [line for member in view.members if (line := _unreachable(member.id, reporters, names))]
    count = "1 node reports" if len(reporters) == 1 else f"{len(reporters)} nodes report"
    title = Text.assemble(("connectivity: ", "bold"), f"{count}, ")
    title.append("unreachable members:" if lines else "each reaches every member")
    return [title, *lines, *_notes(view, reporters, names)]


def _reporters(view: ClusterView) -> list[ReporterView]:
    """Return the reporters to show. A single one is shown only if its connections time out.

    The table of members already has that node's contacts. But they include the leader's heartbeats, which
    still arrive if a firewall drops the node's own connections.
    """
    reporters = list(view.reporters)
    states = {link.state for reporter in reporters for link in reporter.links.values()}
    return reporters if len(reporters) > 1 or LinkState.NO_CONNECTION in states else []


def _unreachable(peer: str, reporters: Sequence[ReporterView], names: Mapping[str, str]) -> Text | None:
    line = Text()
    for reporter in reporters:
        link = reporter.links.get(peer)
        if link is not None and link.state is LinkState.CONNECTED:
            continue
        line.append(", " if line else f"{names[peer]}: from ").append_text(_name(reporter, names)).append(" ")
        line.append_text(Text("unknown") if link is None else _contact(link))
    return line or None


def _name(reporter: ReporterView, names: Mapping[str, str]) -> Text:
    has_note = reporter.isolated or not reporter.recent
    return Text(f"{names[reporter.id]} !" if has_note else names[reporter.id])


def _contact(link: LinkView | None) -> Text:
    if link is None:
        return Text(UNKNOWN)
    age, failure = duration(link.silence_seconds), _FAILURES.get(link.state)
    return Text(f"{failure} {age}", "bold red") if failure else Text(age, "green")


def _notes(view: ClusterView, reporters: Sequence[ReporterView], names: Mapping[str, str]) -> Iterator[Text]:
    """Name the nodes that are isolated, or whose reports are old or missing."""
    for reporter in reporters:
        name, age = names[reporter.id], duration(reporter.age_seconds)
        if not reporter.recent:
            yield Text(f"! reports of {name} are ignored: last report {age} ago", "bold yellow")
        elif reporter.isolated:
            yield Text(f"! {name} is isolated: its reports do not count for the states", "bold yellow")
    reporting = {reporter.id for reporter in reporters}
    if missing := [names[member.id] for member in view.members if member.id not in reporting]:
        yield Text(f"no reports from: {', '.join(missing)}", "bold")
