"""Turns the changes of a host into facts, and prints the strongest facts for ``doctor``."""

from collections.abc import Iterator, Sequence
from textwrap import TextWrapper
from typing import Final

from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.text import Text

from raft_exporter.cli.diagnosis.host import EDITED
from raft_exporter.cli.diagnosis.log_formats import ERROR_FIELD, shortened
from raft_exporter.cli.diagnosis.quotes import Quote
from raft_exporter.cli.diagnosis.restarts import GAVE_UP, OOM_KILL, STARTED
from raft_exporter.views.changes import NOW, Change
from raft_exporter.views.host_facts import Fact, FactKind
from raft_exporter.views.terminal.plain_text import plain
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.times import short_time

_ROWS_OF_QUOTES: Final = 4
"""The rows that all quotes share, so that they end within the first ten rows."""
_NARROWEST: Final = 40


def facts_of(changes: Sequence[Change], now: float) -> Iterator[Fact]:
    """Yield a fact for each change of the host. A start is none: the stop or the boot before it says more."""
    for change in changes:
        at, text = change.at, change.text
        if at == NOW:
            yield Fact(FactKind.STATE, text, now, now)
        elif change.is_fault:
            yield Fact(FactKind.EXIT, text, at, at, rank={OOM_KILL: 0, GAVE_UP: 2}.get(text, 1))
        elif not text.startswith(STARTED):
            rank = 0 if change.is_major else 1 if text.endswith(EDITED) else 2
            yield Fact(FactKind.CHANGE, text, at, at, rank=rank)


def facts_section(facts: Sequence[Fact], quotes: Sequence[Quote]) -> list[RenderableType]:
    """Return the lines that ``doctor`` prints below the problem. There are none without a fact or a quote."""
    times = ("now" if each.kind is FactKind.STATE else short_time(each.first) for each in facts)
    lines = (
        Paragraph(f"{when:14}  {each.words}", "bold", indented=True)
        for when, each in zip(times, facts, strict=True)
    )
    rows = _ROWS_OF_QUOTES // max(len(quotes), 1)
    first = (_QuotedLine(each, rows) for each in quotes if not each.is_secondary)
    last = (_QuotedLine(each, rows) for each in quotes if each.is_secondary)
    return ["Found on this host:", *first, *lines, *last] if facts or quotes else []


class _QuotedLine:
    """Renders a quote in ``rows`` rows. A longer one loses the fields after its error, then its middle."""

    def __init__(self, quote: Quote, rows: int) -> None:
        self._quote, self._rows = quote, rows

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render with the width of the console. In a pipe, the text stays one whole line."""
        quote = self._quote
        when = f"{short_time(quote.first):14}  " if quote.first else ""
        count = f" {quote.times} times" if quote.times > 1 else ""
        head = f"{when}logged{count}: "
        text = plain(quote.text, options.encoding)
        rows, width = [head + text], max(options.max_width - 4, _NARROWEST)
        if not options.no_wrap:
            wrap = TextWrapper(width, break_on_hyphens=False).wrap
            if len(wrap(head + text)) > self._rows and (error := ERROR_FIELD.search(text)):
                text = text[: error.end()]
            for length in range(self._rows * width, 0, -4):
                if len(rows := wrap(head + shortened(text, length))) <= self._rows:
                    break
        for number, row in enumerate(rows):
            yield Text.assemble("    " if number else "  ", (row, "bold"))
