"""Reads a server log from the journal: its end, and the lines around a few earlier moments."""

import re
import shlex
import time
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice
from typing import Final

from raft_exporter.cli.diagnosis.crashes import CRASH, is_stack
from raft_exporter.cli.diagnosis.journal import entries, query
from raft_exporter.cli.diagnosis.log_formats import Line, parsed
from raft_exporter.cli.diagnosis.log_lines import MAX_LINES, OF_SIDECAR, ProblemTimes, ServerLog, excerpt_of
from raft_exporter.cli.diagnosis.milestones import MILESTONE_WORDS, NEAR
from raft_exporter.cli.diagnosis.phrases import PHRASES, phrases_in
from raft_exporter.cli.diagnosis.programs import TIMEOUT
from raft_exporter.views.host_facts import Fact

_AROUND: Final = 5000
"""How many lines of the journal are read before a server's crash, and how many after it.

The rest of a longer stack dump is skipped.
"""
_AT_BEGINNING: Final = 2500
"""How many lines are read before the start of the problem, and how many after it."""
_LONGEST_STACKS: Final = 600.0
"""The longest time, in seconds, that the journal is assumed to need for storing the stacks of one crash."""
_PRECISION: Final = 0.02
"""The search for the start of a stack dump stops when it has narrowed the time to this many seconds.

That is precise enough. ``_AROUND`` lines are then read from the time found, and the journal stores fewer
lines than that in such a short period. So those lines include the first line of the crash.
"""
_SAMPLE: Final = 20
_LAST_CHANCE: Final = 1.0
"""The minimum timeout, in seconds, for each query that reads the lines around a crash.

All queries share one timeout, and the search for the crash may already have used it up.
"""
_SEARCH: Final = 30.0
"""The timeout, in seconds, for the search of the whole log."""


def journal_log(selection: Sequence[str], times: ProblemTimes) -> ServerLog:
    """Return the server log that the journalctl options in ``selection`` select.

    The result has the end of the log. It also has the lines around the start of the problem, and around the
    last crash and the last milestones, if those are recent.
    """
    journal = _Journal(selection)
    lines, begins_in_stacks = journal.end()
    if begins_in_stacks or len(lines) == MAX_LINES:
        earlier = journal.around(times.began, _AT_BEGINNING) if times.began else []
        if begins_in_stacks:
            earlier += journal.around(journal.start_of_stacks(lines[0]), _AROUND)
        else:
            has_crash = any(CRASH.match(line.text) for line in lines)
            earlier += journal.around_last_events(times.since, lines[0].at, with_crash=not has_crash)
        earlier = [line for line in dict.fromkeys(earlier) if line.at <= lines[0].at and line != lines[0]]
        lines = [*sorted(earlier, key=lambda line: line.at), *lines]
    return ServerLog(shlex.join(["journalctl", *selection]), excerpt_of(lines, times), journal.timed_out)


def search_phrases(selection: Sequence[str], since: float) -> tuple[list[Fact], float | None]:
    """Return the phrases in the log after a Unix time, and the time from which the search is complete.

    That time is None if the log can't be read. The search goes backwards, so a timeout loses only old lines.
    """
    # The option --grep tests that this journalctl was built with it.
    oldest = next(entries(query(*selection, "--grep=.")), None)
    if oldest is None:
        return [], None
    pattern = "|".join(map(re.escape, PHRASES))
    output = query(*selection, f"--grep={pattern}", "--reverse", f"--since=@{since:.0f}", timeout=_SEARCH)
    lines = (parsed(each.text, each.at) for each in entries(output) if each.pid != "1")
    facts = phrases_in(line for line in lines if not OF_SIDECAR.search(line.text))
    if output.timed_out:
        return facts, min((each.first for each in facts), default=None)
    return facts, max(since, oldest.at)


class _Journal:
    """Queries the journal for the entries that one server wrote. All queries share one timeout."""

    def __init__(self, selection: Sequence[str]) -> None:
        self._selection, self._deadline = selection, time.monotonic() + TIMEOUT
        self.timed_out = False

    def end(self) -> tuple[list[Line], bool]:
        """Return the last lines of the log, oldest first, and whether they begin inside a stack dump.

        If they do, the crash that caused the dump lies before the returned lines.
        """
        lines: list[Line] = []
        stacks: Counter[str] = Counter()
        for line in islice(self._lines("--reverse"), MAX_LINES):
            lines.append(line)
            stacks[line.pid] += is_stack(line.text)
            if stacks[line.pid] > _AROUND:
                break
        return lines[::-1], bool(lines) and _are_stacks(lines[-_SAMPLE:], lines[-1].pid)

    def start_of_stacks(self, among: Line) -> float:
        """Return the Unix time at which the stack dump begins that contains the line ``among``.

        journalctl needs many seconds to read or search 700,000 lines, but it finds a time at once. So this
        bisects the time, and looks at a few lines in each step.
        """
        before, within = among.at - _LONGEST_STACKS, among.at
        while within - before > _PRECISION and not self.timed_out:
            middle = (before + within) / 2
            if _are_stacks([*islice(self._lines("--reverse", f"--until=@{middle:.6f}"), _SAMPLE)], among.pid):
                within = middle
            else:
                before = middle
        return before

    def around_last_events(self, since: float, until: float, *, with_crash: bool) -> list[Line]:
        """Return the lines around the last crash, and the last milestone of each kind, between two times."""
        pattern = re.compile("|".join([*MILESTONE_WORDS, *[CRASH.pattern] * with_crash]))
        options = f"--grep={pattern.pattern}", f"--since=@{since:.0f}", f"--until=@{until:.6f}"
        last: dict[str, Line] = {}
        for line in islice(self._lines("--reverse", *options), MAX_LINES):
            if found := pattern.search(line.text):
                last.setdefault(found[0] if found[0] in MILESTONE_WORDS else "crash", line)
        counts = {line.at: _AROUND if kind == "crash" else NEAR for kind, line in last.items()}
        return [line for at, count in counts.items() for line in self.around(at, count)]

    def around(self, at: float, count: int) -> list[Line]:
        """Return ``count`` lines before a Unix time, and as many after it, oldest first."""
        before = [*islice(self._lines("--reverse", f"--until=@{at:.6f}", at_least=_LAST_CHANCE), count)]
        after = islice(self._lines(f"--since=@{at + 1e-6:.6f}", at_least=_LAST_CHANCE), count)
        return [*reversed(before), *after]

    def _lines(self, *options: str, at_least: float = 0.0) -> Iterator[Line]:
        output = query(*self._selection, *options, timeout=max(self._deadline - time.monotonic(), at_least))
        yield from (parsed(each.text, each.at, each.pid) for each in entries(output) if each.pid != "1")
        self.timed_out |= output.timed_out


def _are_stacks(sample: Sequence[Line], pid: str) -> bool:
    """Return whether lines are from the middle of a stack dump of the process ``pid``.

    Most of them must be stack lines of that process, and none may be the first line of a crash.
    """
    stacks = sum(line.pid == pid and is_stack(line.text) for line in sample)
    return 2 * stacks > len(sample) and not any(CRASH.match(line.text) for line in sample)
