"""Bars of the time since the last contact with each member, with the detection thresholds as marks."""

from collections.abc import Iterator, Mapping
from typing import Final

from msgspec import Struct
from rich.cells import cell_len
from rich.text import Text

from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.times import duration

_MARKED: Final = {
    "suspect_after": "suspect {:g}s",
    "gone_after": "offline {:g}s",
    "stall_after": "{:g}s if stalled",
    "alone_after": "{:g}s if not confirmed",
}
"""The thresholds that have a mark, each with its part of the legend."""
_MIN_BAR: Final = 12
"""Below this number of cells, bars are not shown."""


class _Glyphs(Struct, frozen=True):
    full: str
    half: str
    mark: str


_UNICODE: Final = _Glyphs("█", "░", "│")
_ASCII: Final = _Glyphs("#", "-", "|")


class _Row(Struct, frozen=True):
    """One bar: the seconds since this node (``own``), and since any node (``any``), had contact."""

    label: str
    own: float
    any: float


def contact_bars(view: ClusterView, names: Mapping[str, str], width: int, *, ascii_only: bool) -> list[Text]:
    """Return one bar per member, and one more for a main loop that does not answer while its process does.

    Empty if no threshold is known or ``width`` is too small.
    """
    thresholds = {name: seconds for name, seconds in view.thresholds_seconds.items() if name in _MARKED}
    rows = list(_rows(view, names, thresholds.get("suspect_after", 0.0)))
    label = max((cell_len(row.label) for row in rows), default=0)
    value = max((cell_len(duration(row.own)) for row in rows), default=0)
    bar_width = width - label - value - len("  " * 2 + ">")
    if not thresholds or not rows or bar_width < _MIN_BAR:
        return []
    glyphs = _ASCII if ascii_only else _UNICODE
    scale = _Scale(thresholds, bar_width, glyphs)
    marks = "".join(
        f" {glyphs.mark} {text.format(thresholds[name])}"
        for name, text in _MARKED.items()
        if name in thresholds
    )
    lines = [Text.assemble(("contact", "bold"), marks)]
    if any(scale.cells(row.any) < scale.cells(row.own) for row in rows):
        lines.append(Text(f"{glyphs.full} no contact with any node  {glyphs.half} no contact with this node"))
    for row in rows:
        head = f"{row.label}{' ' * (label - cell_len(row.label))}  {duration(row.own):>{value}}  "
        lines.append(Text(head).append_text(scale.bar(row)))
    return lines


def _rows(view: ClusterView, names: Mapping[str, str], suspect_after: float) -> Iterator[_Row]:
    for member in view.members:
        silence = member.silence_seconds
        of_any = silence.any
        # Use another node's contact only if it is at least ``suspect_after`` newer than this node's. Reports
        # arrive at intervals, so a smaller difference means nothing.
        if silence.report is not None and silence.any - silence.report >= suspect_after:
            of_any = silence.report
        yield _Row(names[member.id], silence.any, of_any)
        if silence.raft is not None and silence.any < suspect_after <= silence.raft:
            yield _Row(f"{names[member.id]} main loop", silence.raft, silence.raft)


class _Scale:
    """Maps seconds to cells: the largest threshold is at the end of the bar."""

    def __init__(self, thresholds: Mapping[str, float], width: int, glyphs: _Glyphs) -> None:
        self._thresholds = thresholds
        self._top = max(thresholds.values())
        self._width = width
        self._glyphs = glyphs
        self._marks = {min(self.cells(seconds), width - 1) for seconds in thresholds.values()}

    def cells(self, seconds: float) -> int:
        """Return the number of filled cells."""
        return int(min(seconds / self._top, 1.0) * self._width)

    def bar(self, row: _Row) -> Text:
        """Return the bar with its marks, and ``>`` if it exceeds the largest threshold."""
        style = self._style(row.own)
        of_any, own = self.cells(row.any), self.cells(row.own)
        text = Text()
        for cell in range(self._width):
            if cell in self._marks:
                text.append(self._glyphs.mark, "bold" if cell < own else "dim")
            elif cell < own:
                text.append(self._glyphs.full if cell < of_any else self._glyphs.half, style)
            else:
                text.append(" ")
        if row.own > self._top:
            text.append(">", style)
        text.rstrip()
        return text

    def _style(self, seconds: float) -> str:
        if seconds < self._thresholds.get("suspect_after", self._top):
            return "green"
        return "yellow" if seconds < self._thresholds.get("gone_after", self._top) else "bold red"
