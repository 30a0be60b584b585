"""The part of ``doctor`` that shows the server log. On one screen, it has the lines that matter most."""

import re
import textwrap
from collections.abc import Callable, Iterator, Sequence
from itertools import groupby
from math import inf
from typing import Final, NamedTuple

from rich.console import Console, ConsoleOptions, RenderableType, RenderResult
from rich.text import Text

from raft_exporter.cli.diagnosis.log_formats import TIME, Line
from raft_exporter.cli.diagnosis.log_lines import Crash, ProblemTimes, ServerLog, kind_of, level
from raft_exporter.views.terminal.plain_text import plain
from raft_exporter.views.times import short_time

Fits = Callable[[Sequence[RenderableType]], bool]
"""Returns whether a section fits into the room that is left on the screen."""

_LAST: Final = "The last different lines:"
_ROWS_OF_LINE: Final = 3
_BEFORE_PROBLEM: Final = 60.0
_NARROWEST: Final = 20
_FINAL_LINES: Final = 2
"""How many of a process's last lines get priority, whatever their log level is."""
_FIRST_ERRORS: Final = 2
"""How many errors or warnings from the start of a problem get priority. Later ones are often consequences."""
_CRASH, _SEAL, _RECOVERY, _LAST_WORDS, _BEGINNING, _FINAL, _ERROR, _WARNING, _OTHER, _OF_SIDECAR = range(10)
"""The ranks of the lines, the most important first. If room is short, only the first ranks are shown."""
_RANK_OF_LEVEL: Final = (_OTHER, _WARNING, _ERROR)


class _Entry(NamedTuple):
    """A line of the log, with the title under which it stands."""

    title: str
    text: str
    rank: int

    @property
    def kind(self) -> str:
        """What the repetitions of the line have in common. A count before the line is not a part of it."""
        return kind_of(Line(re.sub(r"^\d+x ", "", self.text)))


class _LogText:
    """Renders one line of the log, indented.

    With ``is_short``, a line that needs more than three rows loses its middle. Its end stays, because a Go
    error ends with its root cause.
    """

    def __init__(self, text: str, *, is_short: bool) -> None:
        self._text, self._is_short = text, is_short

    def __rich_console__(self, console: Console, options: ConsoleOptions) -> RenderResult:
        """Render with the width of the console. In a pipe, the text stays one line."""
        text, width = plain(self._text, options.encoding), max(options.max_width - 4, _NARROWEST)
        rows = [text] if options.no_wrap else textwrap.wrap(text, width, break_on_hyphens=False)
        if self._is_short and len(rows) > _ROWS_OF_LINE:
            rows = [*rows[: _ROWS_OF_LINE - 1], f"...{text[3 - width :]}"]
        for number, row in enumerate(rows):
            yield Text(f"{'    ' if number else '  '}{row}")


def log_section(
    log: ServerLog, times: ProblemTimes, quoted: Sequence[Line], *, has_problem: bool, fits: Fits | None
) -> list[RenderableType]:
    """Return the section of ``doctor`` that shows the server log. The log's excerpt must not be empty.

    ``fits`` tests whether the section fits on the screen. The least important lines are left out until it
    does. If ``fits`` is None, all lines are shown. Otherwise, the errors that are ``quoted`` above are left
    out, except for a crash, which gets its function here.

    The lines before a crash that is not recent are among the least important. The section has a note if the
    log ends more than a minute before the problem began.
    """
    head, entries = [*_head(log, has_problem=has_problem)], [*_entries(log, times)]
    is_dated = all(crash.until < inf for crash in log.excerpt.crashes)
    is_old = is_dated and 0 < log.excerpt.written_at < times.began - _BEFORE_PROBLEM
    head += ["It ends over a minute before the problem began."] * is_old
    if fits is None:
        return [*head, *_under_titles(_once(entries), is_short=False)]
    # Without a problem, show only the last lines, because a selection of a healthy server's errors would
    # suggest a fault.
    if not has_problem:
        entries = [each._replace(rank=_OTHER) for each in entries if each.title == _LAST] or entries
    # If the log ends before the problem began, its errors would wrongly look like the cause. So show only the
    # last crash, if there is one, and the final lines.
    elif is_old:
        entries = [each for each in entries if each.rank <= _FINAL] or entries
    kinds = set(map(kind_of, quoted))
    entries = [each for each in _once(entries) if each.rank == _CRASH or each.kind not in kinds]
    ranked = sorted(range(len(entries)), key=lambda number: (entries[number].rank, -number))
    section = head
    for count in range(1, len(ranked) + 1):
        longer = [*head, *_under_titles([entries[each] for each in sorted(ranked[:count])], is_short=True)]
        if count > 1 and not fits(longer):
            break
        section = longer
    return section


def essential_lines(log: ServerLog, times: ProblemTimes) -> list[RenderableType]:
    """Return the section with only the lines that can show the cause, to measure the room that they need."""
    entries = [each for each in _once([*_entries(log, times)]) if each.rank <= _BEGINNING]
    return [*_head(log, has_problem=True), *_under_titles(entries, is_short=True)]


def _head(log: ServerLog, *, has_problem: bool) -> Iterator[RenderableType]:
    written = f", last written at {short_time(log.excerpt.written_at)}" if log.excerpt.written_at else ""
    yield f"The end of the server log ({log.source}){written}."
    if not has_problem:
        yield "Even a healthy server logs some errors."
    if log.is_mixed:
        yield "It does not show which program is the server, so these lines can be from other programs."
    if log.timed_out:
        yield "Reading it timed out, so lines or a crash can be missing."
    yield "It can contain secrets. To share this output, add --no-log."


def _entries(log: ServerLog, times: ProblemTimes) -> Iterator[_Entry]:
    """Yield all lines, in the order in which they are shown."""
    excerpt = log.excerpt
    for crash in excerpt.crashes[-1:]:
        title, is_recent = f"The last crash{_time_of(crash)}:", crash.until >= times.since
        yield _Entry(title, crash.line.text, _CRASH if is_recent else _LAST_WORDS)
        if crash.function:
            yield _Entry(title, f"in {crash.function}", _CRASH if is_recent else _LAST_WORDS)
        for entry in _ranked("Before the crash:", crash.before):
            yield entry if is_recent else entry._replace(rank=_OTHER)
    for line in excerpt.before_seal:
        rank = _SEAL if line is excerpt.before_seal[-1] else _ERROR
        yield _Entry("Before the server was sealed:", line.text, rank)
    for line in excerpt.recovered_members:
        # A recovery that the cluster has survived for a while is an unlikely cause.
        rank = _RECOVERY if line.at >= times.began - _BEFORE_PROBLEM else _OTHER
        yield _Entry("The members after the recovery:", line.text, rank)
    first_errors = [line for line in excerpt.beginning if level(line)][:_FIRST_ERRORS]
    for line in excerpt.beginning:
        rank = _BEGINNING if line in first_errors else _ERROR if level(line) else _WARNING
        yield _Entry(f"When the problem began, at about {short_time(times.began)}:", line.text, rank)
    for line in excerpt.of_host:
        yield _Entry("From systemd and the kernel:", line.text, _BEGINNING)
    is_related = any(line.at >= times.began - _BEFORE_PROBLEM for line in excerpt.before_restart)
    yield from _ranked("Before the last start:", excerpt.before_restart, has_ended=is_related)
    yield from _ranked(_LAST, excerpt.last, has_ended=not log.is_running)
    for line, count in excerpt.frequent:
        # Rank these lines one level lower than usual: an error as a warning, and a warning as an ordinary
        # line. If room is short, an error among the log's last lines is then shown first.
        rank = _RANK_OF_LEVEL[level(line) - 1]
        yield _Entry("Other recent errors and warnings:", f"{count}x {line.text}", rank)
    for line, count in excerpt.of_sidecar:
        yield _Entry("Probably caused by the requests of a sidecar:", f"{count}x {line.text}", _OF_SIDECAR)


def _ranked(title: str, lines: Sequence[Line], *, has_ended: bool = True) -> Iterator[_Entry]:
    """Yield the last lines of a process.

    ``has_ended`` is whether the process has ended during the problem. Its last line then often has the
    reason. Otherwise, that line ranks below the lines from the start of the problem.
    """
    for line in lines:
        rank = _FINAL if line in lines[-_FINAL_LINES:] else _RANK_OF_LEVEL[level(line)]
        yield _Entry(title, line.text, _LAST_WORDS if has_ended and line is lines[-1] else rank)


def _once(entries: Sequence[_Entry]) -> list[_Entry]:
    """Return each line once, under its first title, and with its best rank.

    Only a line with a time is surely the same line, and not a repetition by the next process.
    """
    found: dict[str | int, _Entry] = {}
    for number, entry in enumerate(entries):
        key = entry.text if TIME.match(entry.text) else number
        first = found.get(key, entry)
        found[key] = first._replace(rank=min(first.rank, entry.rank))
    return [*found.values()]


def _time_of(crash: Crash) -> str:
    if not crash.line.at:
        return ""
    if crash.is_exact:
        return f", at {short_time(crash.line.at)}"
    before = f" and before {short_time(crash.until)}" if crash.until < inf else ""
    return f", some time after {short_time(crash.line.at)}{before}"


def _under_titles(entries: Sequence[_Entry], *, is_short: bool) -> Iterator[RenderableType]:
    for title, group in groupby(entries, lambda each: each.title):
        yield title
        yield from (_LogText(each.text, is_short=is_short) for each in group)
