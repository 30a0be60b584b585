"""Draws an incident as a timeline: changes, states, alerts and notifications."""

from collections.abc import Iterable
from html import escape
from typing import Final

from generators.pictures.incident import AlertRow, Incident, Notice, Row

WIDTH: Final = 960
_LEFT: Final = 240
"""The left edge of the time axis. The names are left of it."""
_RIGHT: Final = WIDTH - 24
_ROW: Final = 30
_BAR: Final = 20
_LETTER_WIDTH: Final = 7.6
"""The maximum average width of a letter at 13 pixels."""


class Scale:
    """Converts times to pixels."""

    def __init__(self, incident: Incident) -> None:
        self._start = incident.start
        self._each = (_RIGHT - _LEFT) / (incident.end - incident.start)

    def x(self, at: float) -> float:
        """Return the horizontal position of a time, limited to the drawing."""
        return round(min(max(_LEFT + (at - self._start) * self._each, _LEFT), _RIGHT), 1)


class Drawing:
    """An SVG drawing that grows from top to bottom. ``below`` is the position of the next element."""

    def __init__(self, incident: Incident) -> None:
        self.below = 16.0
        self._incident = incident
        self._scale = Scale(incident)
        self._behind: list[str] = []
        self._parts: list[str] = []
        self._bars: dict[tuple[str, str], tuple[float, float]] = {}
        """The end and the vertical position of each alert's bars."""
        self._verticals: list[tuple[str, float, float]] = []
        """The kind, the horizontal position and the top of each vertical line."""
        self._classes: dict[str, str] = {}
        """The classes of each state's bars."""
        self._named: set[str] = set()
        """The states that have a bar with room for their word."""

    def ruler(self) -> None:
        """Draw the time axis and the events. Each event has its own row, so that no line crosses its text."""
        top = self.below + 24 + len(self._incident.events) * _BAR
        for minute in range(int(self._incident.start // 60) + 1, int(self._incident.end // 60) + 1):
            x = self._scale.x(minute * 60)
            self._text(x, self.below, clock(minute * 60), "minute")
            self._behind.append(_path("grid", f"M{x:g} {self.below + 4:g}v6"))
            self._verticals.append(("grid", x, top))
        self.below += 8
        for event in self._incident.events:
            self.below += _BAR
            x = self._scale.x(event.at)
            self._text(x + 6, self.below, event.text, "event")
            self._verticals.append(("happened", x, self.below - 12))

    def end_lines(self) -> None:
        """Draw the vertical lines of the ruler down to here."""
        self._behind += [_path(kind, f"M{x:g} {top:g}V{self.below:g}") for kind, x, top in self._verticals]

    def legend(self) -> None:
        """Draw a legend for the states whose bars are too narrow for a label."""
        unnamed = {state: classes for state, classes in self._classes.items() if state not in self._named}
        if not unnamed:
            return
        x, middle = float(_LEFT), self.below + _ROW / 2 + 8
        for state, classes in unnamed.items():
            self._bar(classes, x, _BAR, middle)
            self._text(x + _BAR + 6, middle + 5, state, "legend")
            x += _BAR + 24 + len(state) * _LETTER_WIDTH
        self.below += _ROW + 8

    def title(self, text: str, note: str) -> None:
        """Start a section."""
        self.below += 32
        self._text(0, self.below, text, "section")
        self._text(0, self.below + 16, note, "note")
        self.below += 24

    def row(self, row: Row, kind: str = "") -> float:
        """Draw a row, and return the vertical position of its bars."""
        middle = self.below + _ROW / 2
        self._text(0, middle - (2 if row.note else -5), row.name, "name")
        if row.note:
            self._text(0, middle + 13, row.note, "note")
        for span in row.spans:
            x, end = self._scale.x(span.start), self._scale.x(span.end)
            classes = escape(f"{kind} {span.state}".strip())
            self._bar(classes, x, max(end - x, 1.5), middle)
            if end - x > len(span.state) * _LETTER_WIDTH + 8:
                self._text(x + 6, middle + 5, span.state, "word")
                self._named.add(span.state)
            self._classes.setdefault(span.state, classes)
        self.below += _ROW + (8 if row.note else 0)
        return middle

    def alert(self, alert: AlertRow) -> None:
        """Draw the row of an alert."""
        note = f"{alert.severity}; {alert.note}" if alert.note else alert.severity
        named = Row(_name(alert.name, alert.member), note, alert.spans)
        middle = self.row(named, alert.severity)
        self._bars[alert.name, alert.member] = self._scale.x(alert.spans[-1].end), middle

    def notice(self, notice: Notice) -> None:
        """Draw the row of a notification, with a line to its alert.

        The text is left of the mark. So if the rows are in order of time, no line crosses a text.
        """
        x, y = self._scale.x(notice.at), self.below + _ROW / 2
        self._text(0, y + 5, notice.receiver, "name")
        if (bar := self._bars.get((notice.alert, notice.member))) is not None:
            end, middle = bar
            self._behind.append(_path("tie", f"M{min(x, end):g} {middle:g}H{x:g}V{y:g}"))
        self._parts.append(f'<circle class="mark {notice.status}" cx="{x:g}" cy="{y:g}" r="6"/>')
        self._text(x - 12, y + 5, label(notice), "notice")
        self.below += _ROW

    def svg(self) -> str:
        """Return the SVG."""
        size = f'viewBox="0 0 {WIDTH} {self.below:g}" width="{WIDTH}" height="{self.below:g}"'
        drawn = "".join((*self._behind, *self._parts))
        return f'<svg xmlns="http://www.w3.org/2000/svg" {size}>{drawn}</svg>'

    def _bar(self, classes: str, x: float, width: float, middle: float) -> None:
        place = f'x="{x:g}" y="{middle - _BAR / 2:g}" width="{width:g}" height="{_BAR}"'
        self._parts.append(f'<rect class="bar {classes}" {place} rx="2"/>')

    def _text(self, x: float, y: float, text: str, kind: str) -> None:
        self._parts.append(f'<text class="{kind}" x="{x:g}" y="{y:g}">{escape(text)}</text>')


def _path(kind: str, way: str) -> str:
    return f'<path class="{kind}" d="{way}"/>'


def label(notice: Notice) -> str:
    """Return the text of a notification."""
    over = " resolved" if notice.status == "resolved" else ""
    return f"{clock(notice.at)} {_name(notice.alert, notice.member)}{over}"


def clock(at: float) -> str:
    """Format seconds after the fault, for example ``+1:05``."""
    whole = round(at)
    sign = "+" if whole > 0 else "-" if whole < 0 else ""
    return f"{sign}{abs(whole) // 60}:{abs(whole) % 60:02d}"


def timeline(incident: Incident) -> str:
    """Return the timeline as SVG."""
    drawing = Drawing(incident)
    drawing.ruler()
    source = f"from {incident.node}'s sidecar, scraped every {incident.scraped}"
    drawing.title("State of each member", source)
    for row in incident.reports:
        drawing.row(row)
    drawing.row(incident.tolerance, "tolerance")
    drawing.title("Alerts in Prometheus", "with the shipped rules")
    for alert in incident.alerts:
        drawing.alert(alert)
    drawing.end_lines()
    drawing.title("Notifications from Alertmanager", "with the shipped configuration")
    for notice in sorted(incident.notices, key=lambda each: each.at):
        drawing.notice(notice)
    drawing.legend()
    return drawing.svg()


def document(incident: Incident, styles: Iterable[str]) -> str:
    """Return an HTML page with the timeline and a table of the notifications."""
    rows = "".join(
        f"<tr><td>{clock(each.at)}</td><td>{escape(each.receiver)}</td>"
        f"<td>{escape(_name(each.alert, each.member))}</td><td>{escape(each.text)}</td></tr>"
        for each in incident.notices
        if each.status == "firing"
    )
    return (
        '<!doctype html><html lang="en"><meta charset="utf-8">'
        f"<title>{escape(incident.title)}</title><style>{''.join(styles)}</style>"
        f"<h1>{escape(incident.title)}</h1>{timeline(incident)}"
        f"<table><thead><tr><th>Time</th><th>Receiver</th><th>Alert</th><th>Text</th></tr></thead>"
        f"<tbody>{rows}</tbody></table></html>"
    )


def _name(alert: str, member: str) -> str:
    return f"{alert} {member}".strip()
