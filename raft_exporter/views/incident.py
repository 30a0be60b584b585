"""Writes the incident report as Markdown, from the event logs and write histories of all sidecars.

``raft-exporter report`` collects the input. ``timeline``, ``periods``, ``due_alerts`` and ``outages`` analyze
it, and this module puts their results into words. In all of them, a "pause" is a time in which writes were
blocked, or in which no sidecar saw a working leader.
"""

import re
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter, itemgetter
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.names import listed
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import CHECKS, importance, past_summary
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.node import NODE_ISOLATED, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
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
from raft_exporter.runtime.text import one_line
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.api_types import CheckView, HealthView
from raft_exporter.views.due_alerts import DueAlert, due_alerts
from raft_exporter.views.earlier_events import blocked
from raft_exporter.views.host_facts import JUST_BEFORE, HostFacts, strongest
from raft_exporter.views.outages import ReportedOutage, outages
from raft_exporter.views.partitions import without_majority
from raft_exporter.views.periods import Period, active, merged, overlapping, pause_at
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.timeline import SAME, Moment, changes, timeline
from raft_exporter.views.times import duration, local_time, short_time

_CLOCK: Final = re.compile(r"\d\d:\d\d:\d\d")

_SERIOUS: Final = {
    check.name for check in CHECKS if check.meaning.lowers_tolerance or check.severity is Severity.CRITICAL
}
_NO_MAJORITY: Final = {
    NODE_ISOLATED.name,
    *(check.name for check in CHECKS if check.meaning.claims_no_majority),
}

_LONGEST: Final = 3
"""How many of the longest outages the section "Impact" describes. It sums up the others in one line."""
_ABSENCES: Final = {PEER_OFFLINE.name, QUORUM_AT_RISK.name}
"""The checks that only follow from a member's absence, as during each reboot."""
_NOT_DUE: Final = (
    'For a row that begins with "problem", the sidecars opened no alert: it ended early, or another '
    "alert covered it."
)

_MARKUP: Final = re.compile(r"[\\`*~\[\]<&|]|(?<![^\W_])_|_(?![^\W_])")
"""The characters that Markdown would treat as markup. An underscore inside a word is not markup."""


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
        *_of_problems(silent, until),
    ]
    if all_events:
        entries = [*map(_moment, moments), *((at, text, "") for at, text in conclusions)]
        cells = (_row(local_time(at), *texts) for at, *texts in sorted(entries, key=itemgetter(0)))
        history = _table(("time", "event", "reported by"), cells)
    else:
        rows = (*changes(moments), *conclusions, *_restarts(events, pauses, since))
        history = _table(("time", "event"), _short_timeline(rows))
    reported = outages(found, alerts)
    starts = {
        reporter: [each for each in own if each.kind is EntryKind.STARTED] for reporter, own in events.items()
    }
    paragraphs = (
        "# Incident report",
        f"From {local_time(start)} to {local_time(until)}, as reported by the \n"
        f"sidecars of {', '.join(map(escaped, sorted(events)))}.",
        "## Impact",
        _impact(reported, recent, hosts or {}, until, starts, has_history=bool(writes)),
        *_new_volumes(starts, since),
        *_other_problems(problems, reported[:_LONGEST], hosts or {}, until),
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


def _impact(
    found: Sequence[ReportedOutage],
    problems: Sequence[Period],
    hosts: Mapping[str, HostFacts | None],
    until: float,
    starts: Mapping[str, Sequence[Event]],
    *,
    has_history: bool,
) -> str:
    """Return the duration, the cause and the pages of the longest outages, as a list.

    ``starts`` has the starts of each sidecar.
    """
    lines = []
    for outage in found[:_LONGEST]:
        start, end = outage.span
        causes = _possible_causes(problems, start, end)
        lines.append(f"- {outage.sentence(until)}")
        if causes or outage.pages or _has_facts(hosts, start, end):
            lines.append(f"  - Cause: {escaped(_cause(causes)) if causes else 'The sidecars saw none.'}")
            lines += _of_hosts(hosts, start, end)
        lines += [
            f"  - Due to page after {duration(max(page.at - start, 0.0))}: {page.check.alert}."
            for page in outage.pages
        ] or [f"  - {_without_page(starts, start, end)}"]
    if rest := found[_LONGEST:]:
        seconds = sum(each.seconds for each in rest)
        lines.append(f"- The other interruptions took up to {duration(seconds)}. The timeline lists them.")
    if has_history:
        when = "At all other times" if lines else "At all times"
        lines.append(
            f"- {when}, a leader had a working majority. The sidecars can miss a pause of a few seconds."
        )
    return "\n".join(lines) or "The sidecars have no evidence about the writes."


def _without_page(starts: Mapping[str, Sequence[Event]], start: float, end: float) -> str:
    """Return the sentence for an outage without a recorded page. Prometheus can page without a sidecar."""
    if all(any(start - MAX_GAP <= each.at <= end + SAME for each in own) for own in starts.values()):
        return "Each sidecar started in that time, so this report can't tell whether it paged."
    return "No alert about it was due to page."


def _new_volumes(starts: Mapping[str, Sequence[Event]], since: float) -> Iterator[str]:
    """Yield a paragraph about the new pods whose sidecars have no earlier event."""
    first = {name: each.at for name, own in starts.items() for each in own if each.new_pod and each.id == 1}
    if new := {name: at for name, at in first.items() if at >= since}:
        yield (
            "These pods started without an earlier record. "
            "Each got a new volume then, unless its sidecar was new, or has no database:"
        )
        yield "\n".join(f"- {escaped(name)}, at {local_time(at)}" for name, at in sorted(new.items()))
    if new and new.keys() == starts.keys():
        yield f"This report can't show an outage or a loss of data before {local_time(min(new.values()))}."


def _other_problems(
    problems: Sequence[Period],
    described: Sequence[ReportedOutage],
    hosts: Mapping[str, HostFacts | None],
    until: float,
) -> Iterator[str]:
    """Yield a list of the problems that began apart from the ``described`` outages, and that have facts.

    Those with an alert come first, and then the latest. A problem of one member gets only its host's facts.
    """
    spans = [each.span for each in described]
    lines = []
    for problem in sorted(problems, key=lambda each: (each.alerted is None, -each.began)):
        began, ended = problem.began, problem.span[1]
        is_described = any(start - SAME <= began <= end for start, end in spans)
        member = problem.raised.name or problem.raised.peer or ""
        involved = {member: hosts[member]} if member in hosts else hosts
        # A ticket can be open for days. The facts of a later incident are not its cause.
        last = min([ended, *(max(began, start - JUST_BEFORE) for start, _ in spans if start > began)])
        if problem.raised.check == TEST_ALERT.name or is_described or not _has_facts(involved, began, last):
            continue
        spans.append((began, ended))
        lines.append(
            f"- A problem began at {local_time(began)}, and lasted for {_lasted(began, ended, until)}."
        )
        lines.append(f"  - Cause: {escaped(_summary(problem, until))}")
        lines += _of_hosts(involved, began, last)
        if len(spans) == len(described) + _LONGEST:
            break
    if lines:
        yield "\n".join(["Other problems:", "", *lines])


def _has_facts(hosts: Mapping[str, HostFacts | None], start: float, end: float) -> bool:
    return any(host and strongest(host.facts, start, end) for host in hosts.values())


def _of_hosts(hosts: Mapping[str, HostFacts | None], start: float, end: float) -> list[str]:
    """Return the items below "Cause": the facts about each host, and the hosts for which they are missing."""
    lines = []
    for name, host in sorted((name, host) for name, host in hosts.items() if host):
        facts = strongest(host.facts, start, end)
        lines += [f"On {name}, at {short_time(each.first)}: {each.words}" for each in facts]
        if host.log_since is None or host.log_since > start:
            lines.append(f"On {name}, bundle could not read the server log of that time.")
        elif not facts:
            lines.append(f"On {name}, bundle found no exit, known error or change.")
    if lacking := sorted(name for name, host in hosts.items() if host is None):
        lines.append(
            f"The bundle has no facts about {listed(lacking)}. For those of a host, run raft-exporter bundle "
            "there as root."
        )
    return [f"    - {escaped(line)}" for line in lines]


def _possible_causes(problems: Sequence[Period], start: float, end: float) -> list[Period]:
    """Return the serious problems during an outage, without those that were open long before it.

    It is enough that one sidecar had a problem long before, because another one may have started later.
    """
    during = [each for each in problems if each.began <= end and start <= each.span[1]]
    old = {(each.raised.check, each.raised.peer) for each in during if each.began < start - JUST_BEFORE}
    serious = (each for each in during if each.raised.check in _SERIOUS)
    return [each for each in serious if (each.raised.check, each.raised.peer) not in old]


def _cause(problems: Sequence[Period]) -> str:
    """Return the summary of the worst of these problems.

    If the first problem was raised much earlier than the worst one, the text begins with the summary of that
    first problem.
    """
    events = [period.raised for period in problems]
    # Prefer confirmed problems to suspected ones, because any sidecar that is cut off suspects a lost quorum.
    # ``writes_unknown`` is never confirmed, and still says more about an outage than a ticket does.
    confirmed = [
        each for each in events if each.blocks_writes is not None or each.check == WRITES_UNKNOWN.name
    ] or events
    first = min(confirmed, key=attrgetter("at"))
    worst = min(confirmed, key=lambda event: (importance((event.check or "", "")), event.at))
    shown = (first, worst) if worst.at - first.at > SAME else (worst,)
    return " Later: ".join(event.summary or event.text for event in shown)


def _moment(moment: Moment) -> tuple[float, str, str]:
    first = moment.event.at
    reporters = (f"{reporter} +{at - first:.1f} s" for reporter, at in moment.reported.items())
    return first, moment.event.text, ", ".join(reporters)


def _lasted(start: float, end: float, until: float) -> str:
    return f"{duration(end - start)}{', still active' if end == until else ''}"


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


def _summary(period: Period, until: float) -> str:
    return period.raised.summary or (period.raised.text if period.span[1] == until else _past(period))


def _past(period: Period) -> str:
    raised = period.raised
    return past_summary(raised.check or "", raised.name or raised.peer or "") or raised.text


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
        yield start, in_timeline(False, _lasted(start, end, until))
    for start, end in found.unknown:
        if end - start > MAX_GAP:
            yield start, in_timeline(None, _lasted(start, end, until))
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
        told = alert.record.alert.title if alert.record and alert.is_further else _summary(first, until)
        yield alert.at, f"{due}: {told} ({alert.check.alert})"
        # A node's isolation gets no "solved" entry here, because its end has an entry of its own in the
        # timeline.
        if (
            last.is_solved
            and not alert.is_replaced
            and end < until
            and last.raised.check != NODE_ISOLATED.name
        ):
            yield end, f"solved after {duration(end - began)}: {_past(last)}"


def _of_problems(problems: Sequence[Period], until: float) -> Iterator[tuple[float, str]]:
    """Yield the timeline's entry for each problem without an alert.

    In a bundle of version 0.5.0, these are all problems, because its events do not say when one alerted.
    """
    for period in problems:
        lasted = _lasted(period.began, period.span[1], until)
        yield period.began, f"problem for {lasted}: {_summary(period, until)} ({period.raised.check})"


def _table(titles: Sequence[str], rows: Iterable[str]) -> str:
    lines = list(rows)
    return "\n".join([_row(*titles), "|---" * len(titles) + "|", *lines]) if lines else "None."


def _row(*cells: str) -> str:
    return f"| {' | '.join(map(escaped, cells))} |"


def escaped(text: str) -> str:
    """Return Markdown that shows this text, without HTML, images and links."""
    return _MARKUP.sub(r"\\\g<0>", one_line(text))
