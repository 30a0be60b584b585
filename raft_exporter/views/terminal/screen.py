"""The complete output of ``raft-exporter status``. With ``--watch``, it fits into the terminal."""

from typing import Final

from msgspec import Struct
from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.segment import Segment
from rich.table import Table
from rich.text import Text

from raft_exporter.cluster.evidence import Role
from raft_exporter.health.inputs.durations import briefly
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import ClusterView, QuorumView
from raft_exporter.views.terminal import COLOURS
from raft_exporter.views.terminal.connectivity import connectivity_table, unreachable_list
from raft_exporter.views.terminal.labels import labels
from raft_exporter.views.terminal.last_contact import contact_bars
from raft_exporter.views.terminal.members import (
    full_ids,
    if_they_fail,
    member_notes,
    member_table,
    short_table,
)
from raft_exporter.views.terminal.plain_text import printable
from raft_exporter.views.terminal.problems import EffectLine, problems
from raft_exporter.views.times import duration, short_time
from raft_exporter.views.wording import index, leader_text, voters_and_tolerance
from raft_exporter.views.wording import names as names_of

ENTRIES: Final = 10
"""The number of events that are shown if the height of the output is not limited."""

_Lines = list[list[Segment]]


class Watched(Struct, frozen=True):
    """What ``status --watch`` knows about the sidecar at ``url``, besides the state of the cluster.

    ``at`` is the Unix time of the sidecar's last answer. ``events`` are the latest events, oldest first, and
    ``missing`` explains why there are none. While the sidecar does not answer, ``error`` is the reason, and
    ``silent_for`` the seconds since its last answer.
    """

    url: str
    at: float
    events: tuple[Event, ...] = ()
    missing: str | None = None
    silent_for: float = 0.0
    error: str | None = None


class Screen(Struct, frozen=True):
    """The state of the cluster as one sidecar reports it.

    ``watched`` adds a status line and the latest events. ``height`` limits the number of lines: events are
    dropped first, then the connectivity table is shortened, then the bars are dropped. The table of members
    is cut last. Without ``details``, there is one line per member, and no bars or connectivity.
    """

    view: ClusterView
    watched: Watched | None = None
    height: int | None = None
    details: bool = True

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render with the width and the encoding of the console."""
        layout = _Layout(printable(self, options.encoding), console, options)
        for line in layout.full() if self.height is None else layout.limited(self.height):
            yield from line
            yield Segment.line()


def unanswered(seconds: float, error: str) -> Text:
    """Describe since when and why the sidecar does not answer."""
    return Text(f"no answer for {duration(seconds)}: {error}", "bold reverse")


class _Layout:
    """The sections of the screen, each rendered to lines."""

    def __init__(self, screen: Screen, console: Console, options: ConsoleOptions) -> None:
        self._console = console
        self._options = options.update(height=None)
        self._watched = screen.watched
        self._details = screen.details
        view, width = screen.view, options.max_width
        effect, found = EffectLine(view.health), problems(view.health)
        # The first line (``_head``) has the number of online voters, and usually comes before the problems.
        # If the sidecar only suspects an outage, too few other sidecars report for that number to be
        # reliable. The problems then come first.
        first = _head(view, in_terminal=options.is_terminal)
        parts: tuple[RenderableType, ...] = (*found, first) if view.health.suspected else (first, *found)
        head: list[RenderableType] = [effect, *parts, Text()]
        if not screen.details:
            self._members = self._lines(*head, short_table(view, width), *member_notes(view, names_of(view)))
            self._bars = self._connectivity = self._unreachable = []
            return
        full_names = {reporter.id: reporter.id for reporter in view.reporters} | names_of(view)
        short = labels(sorted(full_names.values()), max(12, width // 8))
        names = {peer: short[name] for peer, name in full_names.items()}
        self._members = self._lines(
            *head,
            member_table(view, names, width),
            *member_notes(view, names),
            *full_ids(view, names),
            *if_they_fail(view, names),
        )
        self._bars = self._section(*contact_bars(view, names, width, ascii_only=options.ascii_only))
        self._connectivity = self._section(*connectivity_table(view, names, width))
        self._unreachable = self._section(*unreachable_list(view, names))

    def full(self) -> _Lines:
        """Return all sections, with the latest events."""
        key = self._section(Text("* this node", "dim")) if self._details else []
        return self._top() + self._members + self._bars + self._connectivity + self._events(None) + key

    def limited(self, height: int) -> _Lines:
        """Return what fits into ``height`` lines. The first line names the sections that do not fit."""
        layouts: tuple[tuple[_Lines, tuple[str, ...]], ...] = (
            (self._bars + self._connectivity, ()),
            (self._bars + self._unreachable, ()),
            (self._unreachable, ("last contact",)),
            ([], ("last contact", "connectivity")),
        )
        used = len(self._top()) + len(self._members)
        body, hidden = next((each for each in layouts if used + len(each[0]) <= height), layouts[-1])
        events = self._events(height - used - len(body))
        if self._watched is not None and self._watched.events and not events:
            hidden += ("events",)
        lines = self._top(*hidden) + self._members + body + events
        if len(lines) <= height:
            return lines
        rest = Text(f"{len(lines) - height + 1} more lines: make the terminal taller", "bold")
        return lines[: height - 1] + self._lines(rest)

    def _lines(self, *parts: RenderableType) -> _Lines:
        render = self._console.render_lines
        return [line for part in parts for line in render(part, self._options, pad=False)]

    def _section(self, *parts: RenderableType) -> _Lines:
        return self._lines(Text(), *parts) if parts else []

    def _top(self, *hidden: str) -> _Lines:
        watched = self._watched
        if watched is None:
            return []
        if watched.error is not None:
            line = Text("stale: ", "bold reverse").append_text(unanswered(watched.silent_for, watched.error))
            return self._lines(line.append(f"; last state of {short_time(watched.at)}"))
        note = f"hidden: {', '.join(hidden)}  " if hidden else ""
        line = Text(f"{short_time(watched.at)}  {note}{watched.url}", "dim", no_wrap=True, overflow="crop")
        return self._lines(line)

    def _events(self, height: int | None) -> _Lines:
        """Return as many of the latest events as fit into ``height`` lines."""
        watched = self._watched
        if watched is None:
            return []
        if watched.missing is not None:
            section = self._section(Text(watched.missing, "bold"))
            return section if height is None or len(section) <= height else []
        title = self._section(Text("events", "bold"))
        entries: list[_Lines] = []
        for event in reversed(watched.events[-ENTRIES:] if height is None else watched.events):
            entry = self._lines(_entry(event))
            if height is not None and len(title) + sum(map(len, entries)) + len(entry) > height:
                break
            entries.append(entry)
        return title + [line for entry in reversed(entries) for line in entry] if entries else []


def _entry(event: Event) -> Table:
    line = Table.grid(padding=(0, 2, 0, 0))
    line.add_column(no_wrap=True)
    line.add_column(overflow="fold")
    style = "" if event.after is None else COLOURS[event.after]
    line.add_row(short_time(event.at), Text(event.text, style))
    return line


def _quorum_style(quorum: QuorumView) -> str:
    tolerance = quorum.failure_tolerance
    if quorum.lost:
        return "bold red"
    return "bold" if tolerance is None else "bold green" if tolerance > 0 else "bold yellow"


def _head(view: ClusterView, *, in_terminal: bool) -> Text:
    node = view.node
    # Write "role unknown", because a bare "unknown" could be mistaken for the node's state.
    role = "role unknown" if node.role is Role.UNKNOWN else node.role
    online, tolerance = voters_and_tolerance(view.quorum)
    head = Text.assemble(
        (names_of(view).get(node.id or "", node.id or "unknown node"), "bold"),
        f": {role}, term {index(node.term)}, ",
        (leader_text(view), "bold red" if view.leadership[1] is False else ""),
        f", cluster {view.cluster}" if view.cluster else "",
        f"\n{online}, ",
        (tolerance, _quorum_style(view.quorum)),
    )
    # Only in a terminal, because a script can take the end of this line as the failure tolerance.
    if in_terminal and (seconds := view.health.write_latency_seconds) is not None:
        head.append(f", write latency {briefly(seconds)}")
    if node.id is not None and view.members and not any(member.own for member in view.members):
        head.append("\nthis node is not in the Raft configuration", "bold red")
    if node.isolated and not view.health.reaches_only_api:
        head.append("\nthis node is isolated: it does not reach a majority of the voters", "bold red")
    if not node.up:
        head.append("\nno recent contact with this node", "bold yellow")
    return head
