"""Chooses the server's own errors that ``doctor`` quotes directly below the problem.

The choice depends on when an error occurs, and not on a list of known errors, which is never complete.
"""

import re
from collections.abc import Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.crashes import CRASH
from raft_exporter.cli.diagnosis.log_formats import ERROR_FIELD, PLAIN_ERROR, TIME, Line
from raft_exporter.cli.diagnosis.log_lines import OF_SIDECAR, Excerpt, kind_of, level
from raft_exporter.views.host_facts import JUST_BEFORE, NOTICED_WITHIN

_MOST: Final = 2
_STILL: Final = 60.0
"""An error still repeats if it occurred in this many last seconds, or within twice its usual interval."""
_START: Final = re.compile(r"==> (Starting |\w+ (server|agent) (configuration|started))")
"""The banner of Vault, OpenBao, Consul and Nomad. It marks a new process in a log without process ids."""
_TEARDOWN: Final = re.compile("shutdown triggered|Caught signal: (terminated|interrupt)|marked as sealed")
_TORN_DOWN: Final = re.compile("vault is (un)?sealed")
_FAILED: Final = re.compile(r"\d{4}/\d\d/\d\d \S+ .*\b(failed|error)\b")
"""Matches an error from Go's standard logger, which has no levels. rqlite uses it."""
_NO_LEADER: Final = re.compile("No cluster leader|(Election|heartbeat) timeout reached|is not the leader")
"""What each server logs while it has no leader, whatever the cause is."""


class Quote(NamedTuple):
    """The newest line of an error, how often that error occurred, and its first Unix time (0 if unknown)."""

    line: Line
    times: int
    first: float
    is_final: bool = False
    """Whether the server ended, or sealed itself, with this error."""
    is_secondary: bool = False
    """Whether the error probably only follows from the problem, or from a sidecar's request."""

    @property
    def text(self) -> str:
        """The line without its time."""
        time = TIME.match(self.line.text)
        return " ".join(self.line.text[time.end() if time else 0 :].split())


class ServerSituation(NamedTuple):
    """What ``doctor`` knows besides the log. All times are Unix times."""

    now: float
    began: float
    """When the problem began."""
    is_troubled: bool = True
    """Whether this server takes part in a present problem. Otherwise, only its last failure counts."""
    has_exited: bool = False
    has_failed: bool = False
    """Whether systemd reports that the last process exited with an error."""
    earlier_problems: Sequence[tuple[float, float]] = ()
    """The start and the end of each. An error of those times is not one of a healthy server."""
    down: Sequence[str] = ()
    """The names and addresses of the other members that are down."""


def quotes_of(excerpt: Excerpt, situation: ServerSituation) -> list[Quote]:
    """Return at most two errors, the one that most likely names the cause first."""
    messages = excerpt.messages
    run = _last_run(messages)
    final = _final_error(excerpt, run, situation)
    if final and final.line in run and situation.has_exited:
        return [final]
    errors = _new_errors(messages, run, situation) if situation.is_troubled else []
    if final:
        # In a crash loop, the new process has only just started. Later, the server has got past the error.
        is_fresh = final.line in run or situation.now - final.line.at < _STILL
        errors.insert(0 if is_fresh else sum(not each.is_secondary for each in errors), final)
    return _distinct(errors)


def _distinct(quotes: Sequence[Quote]) -> list[Quote]:
    """Return the first quotes. Two parts of a server often report one error, which then stands once."""
    chosen: list[Quote] = []
    for quote in quotes:
        reason = _reason(quote.line)
        if not any(reason in kind_of(each.line) or _reason(each.line) in reason for each in chosen):
            chosen.append(quote)
        if len(chosen) == _MOST:
            break
    return chosen


def _reason(line: Line) -> str:
    """Return the end of a line's error, without the fields after it."""
    field = ERROR_FIELD.search(line.text)
    error = field[1].strip('"') if field else re.sub(r"(:? \w+=\S*)+$", "", line.text)
    return kind_of(Line(error.rpartition(": ")[2])).strip() or kind_of(line)


def _last_run(messages: Sequence[Line]) -> Sequence[Line]:
    """Return the messages of the last process, without its banner."""
    for number, line in reversed([*enumerate(messages)]):
        if line.pid != messages[-1].pid or _START.match(line.text):
            return messages[number + 1 :]
    return messages


def _final_error(excerpt: Excerpt, run: Sequence[Line], situation: ServerSituation) -> Quote | None:
    """Return the last panic, failed start or reason for a seal, unless it belongs to an earlier incident."""
    messages = excerpt.messages
    ends = [line for line in excerpt.before_seal[-1:] if ERROR_FIELD.search(line.text)]
    if situation.has_failed and not any(map(_is_final, run)):
        # A server prints why it can't start as plain text, in any words: "Unknown storage type rafft".
        ends += [line for line in run if not (TIME.match(line.text) or level(line))][-1:]
    until = inf
    for line in reversed(messages):
        until = line.at if line.is_dated and line.at else until
        if _is_final(line) or line in ends:
            if until < situation.began - NOTICED_WITHIN and not (situation.has_exited and line in run):
                return None
            since = min(situation.began - JUST_BEFORE, line.at)
            recent = (each for each in messages if each.at >= since and each.text[:5] == line.text[:5])
            same = [each for each in recent if kind_of(each) == kind_of(line)]
            return Quote(line, len(same), same[0].at if same[0].is_dated else 0.0, is_final=True)
    return None


def _is_final(line: Line) -> bool:
    return bool(CRASH.match(line.text) or PLAIN_ERROR.match(line.text))


def _new_errors(messages: Sequence[Line], run: Sequence[Line], situation: ServerSituation) -> list[Quote]:
    """Return the errors and warnings that the healthy server did not log, and that still matter.

    An error matters while it repeats. So does the newest one, if the server has exited after it, or has
    logged it only once: Vault warns of a pending seal migration at its start, and then waits in silence.
    """
    down = re.compile(rf"(?<![\w.-])({'|'.join(map(re.escape, situation.down)) or '(?!)'})(?![\w-]|\.\d)")
    by_kind: dict[tuple[str, bool], list[Line]] = {}
    for line in _outside_teardown(messages):
        if line.at and (level(line) or _FAILED.search(line.text)):
            is_secondary = any(each.search(line.text) for each in (down, OF_SIDECAR, _NO_LEADER))
            by_kind.setdefault((kind_of(line), is_secondary), []).append(line)
    of_run, start = set(run), situation.began - JUST_BEFORE
    new = [
        (Quote(lines[-1], len(lines), lines[0].at, is_secondary=is_secondary), lines)
        for (_, is_secondary), all_lines in by_kind.items()
        if not any(_was_healthy(each.at, situation) for each in all_lines)
        if (lines := [each for each in all_lines if each.at >= start]) and lines[-1] in of_run
    ]
    timely = situation.began - NOTICED_WITHIN
    order = {line: number for number, line in enumerate(run)}
    newest = max(new, key=lambda each: (not each[0].is_secondary, order[each[0].line]), default=None)
    # A cause precedes its consequences. But an error from minutes before the problem may be as usual.
    found = sorted(
        (quote for quote, _ in new if _still_repeats(quote, situation.now)),
        key=lambda each: (each.is_secondary, each.first < timely, not _is_error(each.line), each.first),
    )
    if newest and newest[0].line.at >= timely:
        quote, lines = newest
        if situation.has_exited:
            found.insert(0, quote)
        elif sum(each in of_run for each in lines) == 1 and not quote.is_secondary:
            found.insert(sum(not each.is_secondary for each in found), quote)
    return found


def _outside_teardown(messages: Sequence[Line]) -> Iterator[Line]:
    """Leave out what a server logs while it stops or seals. Even an orderly stop causes errors."""
    stopping = None
    for line in messages:
        if _TEARDOWN.search(line.text):
            stopping = line.pid
        elif line.pid != stopping or _START.match(line.text) or _TORN_DOWN.search(line.text):
            stopping = None
            yield line


def _was_healthy(at: float, situation: ServerSituation) -> bool:
    problems = (*situation.earlier_problems, (situation.began, inf))
    return not any(start - JUST_BEFORE <= at <= end for start, end in problems)


def _still_repeats(quote: Quote, now: float) -> bool:
    if quote.times < 2:
        return False
    interval = (quote.line.at - quote.first) / (quote.times - 1)
    return now - quote.line.at <= max(_STILL, 2 * interval)


def _is_error(line: Line) -> bool:
    """Return whether a line is an error, or a warning that has one, as for a failed join."""
    return level(line) != 1 or bool(ERROR_FIELD.search(line.text))
