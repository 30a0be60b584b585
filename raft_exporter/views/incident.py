"""Writes the incident report as Markdown, from the event logs and write histories of all sidecars.

``raft-exporter report`` collects the input. ``timeline``, ``periods``, ``due_alerts`` and ``outages`` analyze
it. This module and ``incident_summary`` put their results into words. In all of them, a "pause" is a time in
which writes were blocked, or in which no sidecar saw a working leader.
"""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter, itemgetter
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.states import State
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.node import NODE_ISOLATED, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.history.write_periods import (
    MAX_GAP,
    SAMPLE_INTERVAL,
    Impact,
    Span,
    WritePeriod,
    impact,
    union,
    without,
)
from raft_exporter.health.write_sentences import in_timeline
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import CheckView, HealthView
from raft_exporter.views.due_alerts import DueAlert, due_alerts
from raft_exporter.views.earlier_events import blocked
from raft_exporter.views.host_facts import HostFacts
from raft_exporter.views.incident_summary import forced_stops, new_volumes, of_outages, other_problems
from raft_exporter.views.markdown import escaped
from raft_exporter.views.outages import outages
from raft_exporter.views.partitions import without_majority
from raft_exporter.views.periods import (
    Period,
    active,
    lasted_text,
    merged,
    overlapping,
    past_text,
    pause_at,
    summary_of,
)
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.repetitions import repetitions
from raft_exporter.views.timeline import SAME, Moment, changes, timeline
from raft_exporter.views.times import duration, local_time, short_time

_CLOCK: Final = re.compile(r"\d\d:\d\d:\d\d")
_ELECTION_TIME: Final = re.compile(r"(?<= is the new leader), after \S+ without one\Z")

_NO_MAJORITY: Final = {
    NODE_ISOLATED.name,
    *(check.name for check in CHECKS if check.meaning.claims_no_majority),
}

_ABSENCES: Final = {PEER_OFFLINE.name, QUORUM_AT_RISK.name}
"""The checks that only follow from a member's absence, as during each reboot."""
_NOT_DUE: Final = (
    'For a row that begins with "problem", the sidecars opened no alert: it ended early, or another '
    "alert covered it."
)


def report(
    events: Mapping[str, Sequence[Event]],
    health: Iterable[HealthView],
    since: float,
    until: float,
    writes: Sequence[WritePeriod] = (),
    *,
    measured: Sequence[WritePeriod] = (),
    hosts: Mapping[str, HostFacts | None] | None = None,
    all_events: bool = False,
) -> str:
    """Return the report as Markdown: what happened between two Unix times, and what is wrong at the end.

    ``events`` is the event log of each sidecar, by the name of its member. ``writes`` and ``measured`` are
    the write periods of all sidecars, and ``health`` is what each one reported at the end. With
    ``all_events``, the timeline lists every event. The report shows local times. ``hosts`` has the facts
    about the host of each member, or None where the bundle lacks them.
    """
    moments = timeline(events, since)
    if not (moments or writes):
        return f"# Incident report\n\nThe sidecars recorded no event since {local_time(since)}.\n"
    checks = _still_active(health)
    periods = {reporter: list(active(own, until, checks)) for reporter, own in events.items()}
    recorded_since = min((period.start for period in writes), default=until)
    earlier = (
        WritePeriod(start, min(end, recorded_since), work=False) for start, end in blocked(events, periods)
    )
    first_record = min([recorded_since, *(own[0].at for own in events.values() if own)])
    start = max(since, first_record)
    all_periods = [*earlier, *_between_leaders(writes, events)]
    found = _with_proof(impact(all_periods, start, until, measured), without_majority(events))
    # The start of the sidecars is no pause. But a report can begin in the middle of a real one.
    pauses = [span for span in union([*found.blocked, *found.unknown]) if span[0] > first_record]
    recent = [_dated(period, pauses) for own in periods.values() for period in own if period.span[1] >= since]
    problems = merged(recent)
    alerts = due_alerts(problems, pauses)
    notified = {id(period) for alert in alerts for period in alert.problems}
    silent = _unexplained([period for period in problems if id(period) not in notified], moments)
    conclusions = [
        *_of_writes(found if writes else _after(start, found), until),
        *_of_alerts(alerts, pauses, until),
    ]
    if all_events:
        conclusions += (_of_problem([each], until) for each in silent)
        entries = [*map(_moment, moments), *((at, text, "") for at, text in conclusions)]
        cells = (_row(local_time(at), *texts) for at, *texts in sorted(entries, key=itemgetter(0)))
        history = _table(("time", "event", "reported by"), cells)
    else:
        rows = (
            *_counted(changes(moments)),
            *conclusions,
            *_of_problems(silent, until),
            *_counted(_restarts(events, pauses, since)),
        )
        history = _table(("time", "event"), _short_timeline(rows))
    reported, forced = outages(found, alerts), forced_stops(moments)
    starts = {
        reporter: [each for each in own if each.kind is EntryKind.STARTED] for reporter, own in events.items()
    }
    paragraphs = (
        "# Incident report",
        f"From {local_time(start)} to {local_time(until)}, as reported by the \n"
        f"sidecars of {', '.join(map(escaped, sorted(events)))}.",
        "## Impact",
        of_outages(reported, recent, hosts or {}, until, starts, forced=forced, has_history=bool(writes)),
        *new_volumes(starts, since),
        *other_problems(problems, alerts, reported, hosts or {}, until, forced=forced),
        *_what_to_do(checks),
        "## Timeline",
        history,
        *([_NOT_DUE] if silent else []),
    )
    return "\n\n".join(paragraphs) + "\n"


def _between_leaders(
    writes: Sequence[WritePeriod], events: Mapping[str, Sequence[Event]]
) -> list[WritePeriod]:
    """Return the write periods, without counting the moments around each election as blocked.

    A new leader can accept some writes even if it fails at once. So if a leader was elected during a period
    of blocked writes, the 2 seconds before and after the election are cut out of that period.
    """
    elected = (event.at for own in events.values() for event in own if event.leads)
    led = union((at - SAMPLE_INTERVAL, at + SAMPLE_INTERVAL) for at in elected)
    failing = union((period.start, period.end) for period in writes if not period.work)
    working = (period for period in writes if period.work)
    return [*working, *(WritePeriod(*span, work=False) for span in without(failing, led))]


def _with_proof(found: Impact, proven: Sequence[Span]) -> Impact:
    """Return ``found``, with its unknown times changed to blocked where they lie within a ``proven`` outage.

    ``found`` has the times in which writes were blocked, and those in which it is unknown whether they
    worked.
    """
    unknown = without(found.unknown, proven)
    return Impact(union([*found.blocked, *without(found.unknown, unknown)]), unknown)


def _dated(period: Period, pauses: Sequence[Span]) -> Period:
    """Correct when a problem about a missing majority began and alerted, using what all sidecars saw.

    ``pauses`` are the times in which no sidecar saw a working leader. A problem that was raised during a
    pause gets two corrections:

    - If its sidecar only suspected the outage, or reported its node as isolated, the problem counts as having
      alerted when it was raised. No other sidecar saw a leader, so none overruled it.
    - If the problem seems to have begun more than ``MAX_GAP`` before the pause, its start is moved to
      ``MAX_GAP`` before the pause.

    Any other period is returned unchanged.
    """
    pause = pause_at(pauses, period.raised.at)
    if pause is None or period.raised.check not in _NO_MAJORITY:
        return period
    if period.raised.check == NODE_ISOLATED.name or period.raised.blocks_writes is None:
        period = replace(period, alerted=period.raised.at)
    # If writes stop repeatedly, the problem can have begun in an earlier interruption than the one in which
    # it was raised.
    first = pauses[bisect_left(pauses, min(period.began, pause[1]), key=itemgetter(1))]
    return replace(period, began=max(period.began, first[0] - MAX_GAP))


def _moment(moment: Moment) -> tuple[float, str, str]:
    first = moment.event.at
    reporters = (f"{reporter} +{at - first:.1f} s" for reporter, at in moment.reported.items())
    return first, moment.event.text, ", ".join(reporters)


def _still_active(health: Iterable[HealthView]) -> tuple[CheckView, ...]:
    """Return the problems that are active at the end of the report, each once, from all sidecars."""
    checks: dict[tuple[str, str | None], CheckView] = {}
    # If several sidecars report the same problem, keep the first sidecar's description. The other commands
    # ask that sidecar too, so they show the same text.
    for view in health:
        for check in view.checks:
            checks.setdefault((check.check, check.peer), check)
    return tuple(checks.values())


def _what_to_do(checks: tuple[CheckView, ...]) -> Iterator[str]:
    if checks:
        texts = problem_texts(HealthView("", checks))
        lines = (f"{each.stage}: {each.text} {each.step} {each.related}".strip() for each in texts)
        yield "## What to do"
        yield "\n".join(f"- {escaped(line)}" for line in lines)


def _unexplained(problems: Sequence[Period], moments: Sequence[Moment]) -> list[Period]:
    """Return the problems without an alert that the timeline does not already show as a member's absence.

    For example, a reboot of n3 has the rows "n3 is offline" and "n3 is online again". The problems "n3 is
    down" and "One more failure stops writes" would list that reboot twice more.
    """
    failures = [each.event for each in moments if each.event.after is State.OFFLINE]

    def is_shown(period: Period) -> bool:
        first = bisect_left(failures, period.began - SAME, key=attrgetter("at"))
        during = failures[first : bisect_right(failures, period.span[0], key=attrgetter("at"))]
        return any(period.raised.peer in {None, "", each.peer} for each in during)

    return [each for each in problems if each.raised.check not in _ABSENCES or not is_shown(each)]


def _short_timeline(rows: Iterable[tuple[float, str]]) -> Iterator[str]:
    """Yield the timeline's table rows in order. Only the first row of a day has the date and UTC offset."""
    last_day = None
    for at, text in sorted(rows, key=itemgetter(0)):
        time = local_time(at)
        day, clock = _CLOCK.sub("", time), _CLOCK.search(time)
        yield _row(clock[0] if clock and day == last_day else time, text)
        last_day = day


def _after(start: float, found: Impact) -> Impact:
    """Return ``found`` without the unknown time at ``start``. Without a write history, that is no event."""
    return found._replace(unknown=[span for span in found.unknown if span[0] > start])


def _of_writes(found: Impact, until: float) -> Iterator[tuple[float, str]]:
    """Yield the timeline's entries about the writes: each blocked or unknown time, and the end of an outage.

    A time without evidence does not end an outage. It gets no entry if it is only the gap between two
    samples. Its end gets one only if it is longer than an ordinary election.
    """
    for start, end in found.blocked:
        yield start, in_timeline(False, lasted_text(start, end, until))
    for start, end in found.unknown:
        if end - start > MAX_GAP:
            yield start, in_timeline(None, lasted_text(start, end, until))
    for start, end in union([*found.blocked, *found.unknown]):
        is_blocked = bool(overlapping(found.blocked, start, end))
        if (is_blocked or end - start > SAME) and end < until - MAX_GAP:
            yield end, in_timeline(True) if is_blocked else "a sidecar sees a working leader again"


def _restarts(
    events: Mapping[str, Sequence[Event]], pauses: Sequence[Span], since: float
) -> Iterator[tuple[float, str]]:
    """Yield each new pod, and the restarts of sidecars during or just after an outage.

    They show when a host has returned.
    """
    for reporter, own in events.items():
        yield from (
            (each.at, f"the pod {reporter} is new") for each in own if each.new_pod and each.at >= since
        )
        for event in own[1:]:
            is_restart = event.kind is EntryKind.STARTED and not event.new_pod
            if is_restart and (pause_at(pauses, event.at) or pause_at(pauses, event.at - SAME)):
                yield event.at, f"the sidecar on {reporter} started"


def _of_alerts(
    alerts: Sequence[DueAlert], pauses: Sequence[Span], until: float
) -> Iterator[tuple[float, str]]:
    """Yield the timeline's entries for each alert that was due, and for its repair.

    An alert about writes counts as solved only when a sidecar sees a working leader again.
    """
    for alert in alerts:
        first, last = alert.problems[0], max(alert.problems, key=lambda period: period.span[1])
        began, end = first.began, alert.end
        if alert.check.is_about_writes and (pause := pause_at(pauses, alert.at)):
            began, end = min(began, pause[0]), max(end, pause[1])
        kind = "test" if alert.check is TEST_ALERT else "page" if alert.pages else "ticket"
        due = f"{kind} due after {duration(alert.at - began)}"
        told = alert.record.alert.title if alert.record and alert.is_further else summary_of(first, until)
        yield alert.at, f"{due}: {told} ({alert.check.alert})"
        # A node's isolation gets no "solved" entry here, because its end has an entry of its own in the
        # timeline.
        if (
            last.is_solved
            and not alert.is_replaced
            and end < until
            and last.raised.check != NODE_ISOLATED.name
        ):
            yield end, f"solved after {duration(end - began)}: {past_text(last)}"


def _of_problems(problems: Sequence[Period], until: float) -> Iterator[tuple[float, str]]:
    """Yield the timeline's entries for the problems without an alert. One that repeats has one entry.

    In a bundle of version 0.5.0, these are all problems, because its events do not say when one alerted.
    """

    def kind(period: Period) -> object:
        return period.raised.check, summary_of(period, until), period.span[1] == until

    return (_of_problem(same, until) for same in repetitions(problems, attrgetter("began"), kind))


def _of_problem(same: Sequence[Period], until: float) -> tuple[float, str]:
    first, longest = same[0], max(same, key=lambda period: period.span[1] - period.began)
    lasted = lasted_text(longest.began, longest.span[1], until)
    what = f"{summary_of(first, until)} ({first.raised.check})"
    if len(same) == 1:
        return first.began, f"problem for {lasted}: {what}"
    return first.began, f"problem for up to {lasted}: {what} {_times(len(same), same[-1].began)}"


def _counted(rows: Iterable[tuple[float, str]]) -> Iterator[tuple[float, str]]:
    """Yield the entries of the timeline. One that repeats stands at its first time, with a count."""

    def kind(row: tuple[float, str]) -> str:
        return _ELECTION_TIME.sub("", row[1])

    for same in repetitions(rows, itemgetter(0), kind):
        first, last = same[0], same[-1]
        yield first if len(same) == 1 else (first[0], f"{kind(first)} {_times(len(same), last[0])}")


def _times(count: int, last: float) -> str:
    return f"({count} times, last at {short_time(last)})"


def _table(titles: Sequence[str], rows: Iterable[str]) -> str:
    lines = list(rows)
    return "\n".join([_row(*titles), "|---" * len(titles) + "|", *lines]) if lines else "None."


def _row(*cells: str) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"
