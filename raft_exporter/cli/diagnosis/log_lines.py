"""Selects the lines of a server log that can show a cause."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.crashes import CRASH, first_function, is_stack
from raft_exporter.cli.diagnosis.log_formats import PLAIN_ERROR, TIME, Line, shortened
from raft_exporter.cli.diagnosis.milestones import before_seal, log_changes, recovered_members
from raft_exporter.cli.diagnosis.phrases import phrases_in
from raft_exporter.views.changes import Change
from raft_exporter.views.host_facts import Fact

MAX_LINES: Final = 20_000
"""How many lines are read at the end of a log. The lines around a few earlier moments are added to them."""

_LAST: Final = 10
_OF_PREVIOUS_PROCESS: Final = 3
_FREQUENT: Final = 5
_AT_BEGINNING: Final = 5
_AROUND_BEGINNING: Final = 30.0, 10.0
"""The seconds before and after the start of a problem in which a line counts as written at that moment.

A sidecar notices a problem some seconds after its cause, so most of this time lies before the start.
"""
_OF_HOST: Final = 3
_RECENT: Final = 300.0
"""Errors are counted only if they are at most this many seconds older than the last line of the log."""
_FIRST_STACKS: Final = 200
"""How many lines after a crash are searched for the function that crashed."""

_VARYING: Final = re.compile(r"\b(?:url|(?:request_)?path)=\S+|\b[a-f]*+\d[\w-]*")
"""Matches the parts in which repetitions of a log line differ: requests, times, ports and ids."""
_CONTINUATION: Final = re.compile(r"\s*\||\s*\w+=$|\s+\w+=")
"""Matches a line that continues the previous message.

hclog prints a value with line breaks on such lines, and also each field that follows that value.
"""
_DATED: Final = re.compile(r".{,20}\d{4}[-/]\d\d[-/]\d\d")
"""Matches a line of any logger, such as rqlite's "[store] 2027/01/10 13:28:22 ..."."""
_ERROR: Final = re.compile(r"\[(ERROR|ERR|FATAL)\]|\blevel=(error|fatal)", re.IGNORECASE)
_WARNING: Final = re.compile(r"\[WARN(ING)?\]|\blevel=warn", re.IGNORECASE)
OF_SIDECAR: Final = re.compile(
    r'(url|path)="?/v1/(agent/(self|metrics|members)|status/(leader|peers)|acl/token/self|regions|metrics'
    r"|operator/(raft/configuration|autopilot/health)|(kv|var)/raft-exporter/)"
    r"|on-TLS connection attempted|cannot read header byte"
)
"""What Consul, Nomad and rqlite log when they refuse a request or a probe such as a sidecar sends."""
_END_OF_PROCESS: Final = re.compile(
    r"Killed process|segfault|blocked for more|process exited|Failed|timed out|OOM kill|too quickly"
)
"""Matches the lines in which systemd and the kernel report that a process has failed."""
_UNLISTED: Final = "not part of stable configuration"
_ELECTION: Final = re.compile(rf"{_UNLISTED}|entering \w+ state")
"""Matches the lines in which hashicorp/raft changes its role, or refuses to start an election."""


class ProblemTimes(NamedTuple):
    """The Unix times that decide which lines matter. Both are 0 if they are unknown."""

    since: float = 0.0
    """From this time on, a crash, a restart or a milestone counts as recent."""
    began: float = 0.0
    """When the problem began."""


class Crash(NamedTuple):
    """A crash of the server, as its log shows it.

    ``line`` is the first line of the crash, such as "panic: ...". ``function`` is the first function in the
    stack trace that is not part of Go itself. ``before`` has the last log lines before the crash, without
    repetitions.
    """

    line: Line
    function: str
    before: Sequence[Line]
    is_exact: bool
    """Whether ``line.at`` is the real time of the crash.

    Go prints a crash without a timestamp. The time is exact if another program, such as journald, has added
    one. Otherwise, ``line.at`` is copied from the last earlier line that has a timestamp.
    """
    until: float
    """The latest Unix time at which the crash can have happened. Infinite if the log does not show that."""


class Excerpt(NamedTuple):
    """The lines of a server log that are worth showing.

    ``last`` has the last lines of the log, without repetitions. If the server has restarted,
    ``before_restart`` has the last lines of its previous process. If the log has a crash, both fields have
    only lines from after the last crash.
    """

    crashes: Sequence[Crash] = ()
    """The crashes, oldest first. Only the last one has its ``function`` and its lines ``before``."""
    last: Sequence[Line] = ()
    before_restart: Sequence[Line] = ()
    frequent: Sequence[tuple[Line, int]] = ()
    """The recent errors and warnings that no other field of the excerpt has, each with its count."""
    of_sidecar: Sequence[tuple[Line, int]] = ()
    """One example of the recent lines that a sidecar's own requests have probably caused, and their number.

    The example is the newest such line. The sequence is empty if there is none.
    """
    written_at: float = 0.0
    beginning: Sequence[Line] = ()
    """The lines that were new at the moment when the problem began."""
    before_seal: Sequence[Line] = ()
    recovered_members: Sequence[Line] = ()
    of_host: Sequence[Line] = ()
    """The last lines in which systemd and the kernel report a recent failure of the server."""
    changes: Sequence[Change] = ()
    """The restores and recoveries that the log reports."""
    phrases: Sequence[Fact] = ()
    is_unlisted: bool = False
    """Whether the server has found that its own Raft configuration lacks it, and has kept its role since."""
    messages: Sequence[Line] = ()
    """All messages that were read, oldest first, without stack traces."""

    @property
    def has_lines(self) -> bool:
        """Whether there is anything to show."""
        return bool(self.crashes or self.last or self.of_sidecar or self.of_host)


class ServerLog(NamedTuple):
    """The excerpt of a server log, and its ``source``: a file, or the command that shows the whole log."""

    source: str
    excerpt: Excerpt = Excerpt()
    timed_out: bool = False
    is_file: bool = False
    is_mixed: bool = False
    """Whether the log has several programs, and does not show which of them is the server."""
    is_running: bool = False
    """Whether the server's process was found on this host."""


def excerpt_of(log: Sequence[Line], times: ProblemTimes, of_host: Sequence[Line] = ()) -> Excerpt:
    """Select the lines that are worth showing from ``log``, which is sorted oldest first.

    If the server has restarted, the excerpt also has the last lines from before that restart, if they are
    recent. ``of_host`` are the lines of systemd and the kernel about the server.
    """
    since = times.since
    lines: list[Line] = []
    of_sidecar: list[Line] = []
    messages = [line for line in _joined(log) if line.text and not is_stack(line.text)]
    for line in messages:
        (of_sidecar if OF_SIDECAR.search(line.text) else lines).append(line)
    written_at = max((each[-1].at for each in (lines, of_sidecar) if each), default=0.0)
    of_sidecar = [line for line in of_sidecar if line.at >= written_at - _RECENT]
    end = max((number for number, line in enumerate(lines) if CRASH.match(line.text)), default=-1)
    after = lines[end + 1 :]
    last = _different(after, _LAST)
    earlier = [line for line in after if line.pid != after[-1].pid and line.at >= since]
    before_restart = [line for line in _different(earlier, _OF_PREVIOUS_PROCESS) if line not in last]
    crashes = _crashes(log)
    if crashes:
        before = [line for line in lines[: max(end, 0)] if not CRASH.match(line.text)]
        count = max(_LAST - len(last), _OF_PREVIOUS_PROCESS)
        crashes[-1] = crashes[-1]._replace(before=_different(before, count))
    beginning = _beginning(lines[:-1], times.began)
    sealed = before_seal(lines, since)
    shown = [*beginning, *sealed, *last, *before_restart, *(crashes[-1].before if crashes else ())]
    frequent = _frequent([line for line in lines if line.at >= lines[-1].at - _RECENT], shown)
    noise = [(line, len(of_sidecar)) for line in of_sidecar[-1:]]
    failures = [line for line in of_host if _END_OF_PROCESS.search(line.text) and not 0 < line.at < since]
    return Excerpt(
        crashes,
        last,
        before_restart,
        frequent,
        noise,
        written_at,
        beginning=beginning,
        before_seal=sealed,
        recovered_members=recovered_members(lines, since),
        of_host=_different(failures, _OF_HOST),
        changes=[*log_changes(lines)],
        phrases=phrases_in(lines),
        is_unlisted=_UNLISTED
        in next((each.text for each in reversed(lines) if _ELECTION.search(each.text)), ""),
        messages=messages,
    )


def level(line: Line) -> int:
    """Return 2 for an error, 1 for a warning, and else 0."""
    return 2 if _ERROR.search(line.text) else int(bool(_WARNING.search(line.text)))


def _crashes(log: Sequence[Line]) -> list[Crash]:
    crashes: list[Crash] = []
    at, last = 0.0, 0
    for number, line in enumerate(log):
        at = line.at or at
        if CRASH.match(line.text):
            crashes.append(Crash(line._replace(at=at), "", (), bool(line.at), line.at or inf))
            last = number
        elif line.at and crashes and crashes[-1].until == inf:
            crashes[-1] = crashes[-1]._replace(until=line.at)
    if crashes:
        stacks = (line.text for line in log[last + 1 : last + _FIRST_STACKS])
        crashes[-1] = crashes[-1]._replace(function=first_function(stacks))
    return crashes


def kind_of(line: Line) -> str:
    """Return the text of a line without the parts that vary, so that its repetitions are equal."""
    return _VARYING.sub("", line.text)


def _different(lines: Sequence[Line], count: int) -> list[Line]:
    """Return the last lines, oldest first. Of the repetitions of a line, only the last one counts."""
    found: dict[str, Line] = {}
    for line in reversed(lines):
        if len(found) == count:
            break
        found.setdefault(kind_of(line), line)
    return [*reversed(found.values())]


def _beginning(lines: Sequence[Line], began: float) -> list[Line]:
    """Return the first lines that were new around the Unix time ``began``, oldest first.

    A line that the server also wrote in the five minutes before is as usual, and does not count. The first
    errors and warnings take precedence. The other lines are those closest to ``began``.
    """
    start, end = began - _AROUND_BEGINNING[0], began + _AROUND_BEGINNING[1]
    usual = {kind_of(line) for line in lines if start - _RECENT <= line.at < start}
    first: dict[str, Line] = {}
    for line in lines if began else ():
        if start <= line.at <= end and not CRASH.match(line.text):
            first.setdefault(kind_of(line), line)
    new = [line for kind, line in first.items() if kind not in usual]
    chosen = sorted(new, key=lambda line: (0, 0.0) if level(line) else (1, abs(line.at - began)))
    return [line for line in new if line in chosen[:_AT_BEGINNING]]


def _frequent(recent: Sequence[Line], shown: Sequence[Line]) -> list[tuple[Line, int]]:
    """Return the most frequent errors, and then warnings, that are not ``shown`` already."""
    errors = [(kind_of(line), line) for line in recent if level(line)]
    counts, last, shown_kinds = Counter(kind for kind, _ in errors), dict(errors), set(map(kind_of, shown))
    others = [(line, counts[kind]) for kind, line in last.items() if kind not in shown_kinds]
    return sorted(others, key=lambda each: (level(each[0]), each[1], each[0].at), reverse=True)[:_FREQUENT]


def _joined(lines: Iterable[Line]) -> Iterator[Line]:
    """Join each message with its continuation. A line without a time gets that of the one before."""
    message = Line("")
    for line in lines:
        if _continues(message, line):
            more = line.text.strip(" \t|")
            message = message._replace(text=shortened(f"{message.text} {more}".strip()))
        else:
            yield message
            message = Line(line.text.strip(), line.at or message.at, line.pid, is_dated=bool(line.at))
    yield message


def _continues(message: Line, line: Line) -> bool:
    """Return whether a line is a part of the message before it. A plain error can be a whole paragraph."""
    if not PLAIN_ERROR.match(message.text):
        return bool(_CONTINUATION.match(line.text) and TIME.match(message.text))
    is_new = _DATED.match(line.text) or CRASH.match(line.text) or line.text.startswith("==>") or level(line)
    is_repetition = line.text.strip() and message.text.startswith(line.text.strip())
    return not (is_new or is_repetition) and line.pid == message.pid and line.at <= message.at + 1
