"""The timeline of an incident, from the event logs of all sidecars, as Markdown."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, TypeAlias

from msgspec import Struct

from raft_exporter.health.checks import ABOUT_WRITES, CHECKS, past_summary
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.vote import is_most
from raft_exporter.runtime.text import one_line
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.cluster_view import CheckView, HealthView
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.wording import duration, local_time

_SAME: Final = 15.0
"""Seconds within which sidecars report the same event."""

_SEVERITIES: Final = {check.name: check.severity for check in CHECKS}
_ONE_SIDECAR: Final = {check.name for check in CHECKS if check.needs_one_sidecar}

Span: TypeAlias = tuple[float, float]
"""Two Unix times."""

_MARKUP: Final = re.compile(r"[\\`*~\[\]<&|]|(?<![^\W_])_|_(?![^\W_])")
"""What Markdown does not show as text. An underscore inside a word is text."""

_CHECKS: Final = {EntryKind.CHECK_RAISED, EntryKind.CHECK_CLEARED}


class Moment(Struct):
    """An event, and the time at which each sidecar reported it."""

    event: Event
    reported: dict[str, float]

    def same(self, other: Event, reporter: str) -> bool:
        """Return whether another sidecar reports the same event."""
        return (
            reporter not in self.reported
            and other.at - self.event.at < _SAME
            and _facts(other) == _facts(self.event)
        )


def _facts(event: Event) -> tuple[object, ...]:
    override = event.override and (event.override.peer, event.override.set_at)
    return event.kind, event.peer, event.leads or event.after, event.check, override


def timeline(events: Mapping[str, Sequence[Event]], since: float) -> list[Moment]:
    """Return all events after the Unix time ``since``, each once. ``events`` has those of each sidecar."""
    ordered = sorted(
        ((event, reporter) for reporter, own in events.items() for event in own if event.at >= since),
        key=lambda each: each[0].at,
    )
    moments: list[Moment] = []
    for event, reporter in ordered:
        about_itself = event.kind not in _CHECKS and event.peer is None  # such as the start of a sidecar
        known = next((each for each in reversed(moments[-200:]) if each.same(event, reporter)), None)
        if known is None or about_itself:
            moments.append(Moment(event, {reporter: event.at}))
        else:
            known.reported[reporter] = event.at
    return moments


class Period(Struct, frozen=True):
    """A time in which a sidecar had a health check active."""

    raised: Event
    span: Span
    began: float
    """When the problem began. The check became active later, when it was confirmed."""


def active(events: Sequence[Event], until: float, checks: Iterable[CheckView] = ()) -> Iterator[Period]:
    """Yield when one sidecar had each health check active. ``checks`` still are, and end at ``until``."""
    ages: dict[tuple[str | None, str | None], float] = {
        (each.check, each.peer): each.since_seconds for each in checks
    }
    began: dict[tuple[str | None, str | None], Event] = {}
    for event in events:
        key = event.check, event.peer
        if event.kind is EntryKind.CHECK_RAISED:
            began.setdefault(key, event)
        elif event.kind is EntryKind.CHECK_CLEARED and key in began:
            raised = began.pop(key)
            yield Period(raised, (raised.at, event.at), min(raised.at, event.at - (event.before_for or 0.0)))
        elif event.kind is EntryKind.STARTED:  # what was active before the restart is raised again
            yield from (Period(each, (each.at, event.at), each.at) for each in began.values())
            began.clear()
    for key, each in began.items():
        yield Period(each, (each.at, until), min(each.at, until - ages.get(key, 0.0)))


def blocked(events: Mapping[str, Sequence[Event]], periods: Mapping[str, Sequence[Period]]) -> list[Span]:
    """Return when the cluster accepted no writes. ``events`` and ``periods`` have those of each sidecar.

    One event with ``blocks_writes`` is enough. Elections and older events count if most sidecars have them.
    """
    certain, changes = [], []
    for reporter, own in events.items():
        stops = [each for each in periods[reporter] if each.raised.check in ABOUT_WRITES]
        stops = [each for each in stops if each.raised.blocks_writes is not False]
        elections = [(each.at - each.leaderless_for, each.at) for each in own if each.leaderless_for]
        certain += [
            each.span for each in stops if each.raised.blocks_writes or each.raised.check in _ONE_SIDECAR
        ]
        for start, end in union([each.span for each in stops] + elections):
            changes += [(start, 1), (end, -1)]
    count, began = 0, None
    for at, change in sorted(changes):
        count += change
        if is_most(count, len(events)):
            began = at if began is None else began
        elif began is not None:
            certain.append((began, at))
            began = None
    return union(certain)


def union(spans: Sequence[Span]) -> list[Span]:
    """Join time spans that overlap."""
    joined: list[Span] = []
    for start, end in sorted(spans):
        if joined and start <= joined[-1][1]:
            joined[-1] = joined[-1][0], max(joined[-1][1], end)
        else:
            joined.append((start, end))
    return joined


def report(
    events: Mapping[str, Sequence[Event]], health: Iterable[HealthView], since: float, until: float
) -> str:
    """Return the report as Markdown: what happened between two Unix times, and what is wrong at the end.

    ``events`` has those of each sidecar, and ``health`` what it reported at the end. Times are local.
    """
    moments = timeline(events, since)
    if not moments:
        return f"# Incident report\n\nThe sidecars recorded no event since {local_time(since)}.\n"
    checks = _still_active(health)
    periods = {reporter: list(active(own, until, checks)) for reporter, own in events.items()}
    problems = _problems(periods, since, until)
    paragraphs = (
        "# Incident report",
        f"From {local_time(moments[0].event.at)} to {local_time(until)}, as reported by the \n"
        f"sidecars of {', '.join(map(escaped, sorted(events)))}.",
        "## Impact",
        _impact([span for span in blocked(events, periods) if span[1] >= since], until),
        "The sidecars do not detect pauses of a few seconds under the same leader.",
        *_what_to_do(checks),
        "## Problems",
        _table(("since", "for", "severity", "problem", "check"), problems) if problems else "None.",
        "## Timeline",
        _table(("time", "event", "reported by"), map(_moment, moments)),
    )
    return "\n\n".join(paragraphs) + "\n"


def _impact(spans: Sequence[Span], until: float) -> str:
    if not spans:
        return "The sidecars found no time in which writes were blocked."
    total = sum(end - start for start, end in spans)
    lines = (f"- {local_time(start)}, for {_lasted(start, end, until)}" for start, end in spans)
    return f"Writes were blocked for at least {duration(total)}:\n\n" + "\n".join(lines)


def _moment(moment: Moment) -> str:
    first = moment.event.at
    reporters = (f"{each} +{at - first:.1f} s" for each, at in moment.reported.items())
    return _row(local_time(first), moment.event.text, ", ".join(reporters))


def _lasted(start: float, end: float, until: float) -> str:
    return f"{duration(end - start)}{', still active' if end == until else ''}"


def _still_active(health: Iterable[HealthView]) -> tuple[CheckView, ...]:
    """Return each problem at the end once."""
    checks: dict[tuple[str, str | None], CheckView] = {}
    for view in health:  # the first sidecar is the one that the other commands ask
        for check in view.checks:
            checks.setdefault((check.check, check.peer), check)
    return tuple(checks.values())


def _what_to_do(checks: tuple[CheckView, ...]) -> Iterator[str]:
    if checks:
        texts = problem_texts(HealthView("", checks))
        yield "## What to do"
        yield "\n".join(f"- {escaped(f'{each.stage}: {each.text} {each.step}')}" for each in texts)


def _problems(periods: Mapping[str, Sequence[Period]], since: float, until: float) -> list[str]:
    """Return a row for each problem, however many sidecars detected it."""
    found: dict[tuple[str, str], list[Period]] = {}
    for own in periods.values():
        for each in own:
            found.setdefault((each.raised.check or "", each.raised.peer or ""), []).append(each)
    rows = []
    for (check, peer), same in found.items():
        severity = _SEVERITIES.get(check, Severity.WARNING)
        last = max(same, key=lambda each: each.span).raised
        present = last.summary or last.text
        past = past_summary(check, last.name or peer) or present
        for start, end in union([(each.began, each.span[1]) for each in same]):
            if end >= since:
                cells = _lasted(start, end, until), severity, present if end == until else past, check
                rows.append((start, _row(local_time(start), *cells)))
    return [row for _, row in sorted(rows)]


def _table(titles: Sequence[str], rows: Iterable[str]) -> str:
    return "\n".join([_row(*titles), "|---" * len(titles) + "|", *rows])


def _row(*cells: str) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"


def escaped(text: str) -> str:
    """Return Markdown that shows this text, without HTML, images and links."""
    return _MARKUP.sub(r"\\\g<0>", one_line(text))
