"""Writes the section "Impact" of the incident report: the outages, and each problem that notified."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from operator import attrgetter
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.held_stops import is_forced_stop
from raft_exporter.cluster.names import listed
from raft_exporter.health.checks import CHECKS, importance
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.health.history.write_periods import (
    MAX_GAP,
    Span,
)
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event
from raft_exporter.views.due_alerts import DueAlert
from raft_exporter.views.host_facts import JUST_BEFORE, HostFacts, strongest
from raft_exporter.views.markdown import escaped
from raft_exporter.views.outages import ReportedOutage
from raft_exporter.views.periods import Period, lasted_text, summary_of
from raft_exporter.views.timeline import SAME, Moment
from raft_exporter.views.times import duration, local_time, short_time
from raft_exporter.views.wording import sentence

_SERIOUS: Final = {
    check.name for check in CHECKS if check.meaning.lowers_tolerance or check.severity is Severity.CRITICAL
}
_LONGEST: Final = 3
"""How many of the longest outages the section "Impact" describes. It sums up the others in one line."""


def of_outages(
    found: Sequence[ReportedOutage],
    problems: Sequence[Period],
    hosts: Mapping[str, HostFacts | None],
    until: float,
    starts: Mapping[str, Sequence[Event]],
    *,
    forced: Sequence[Event],
    has_history: bool,
) -> str:
    """Return the duration, the cause and the pages of the longest outages, as a list.

    ``starts`` has the starts of each sidecar, and ``forced`` the stops that systemd has forced.
    """
    lines = []
    for outage in found[:_LONGEST]:
        start, end = outage.span
        causes = _possible_causes(problems, start, end)
        lines.append(f"- {outage.sentence(until)}")
        stops = _forced_before(forced, start, end)
        if causes or stops or outage.pages or _has_facts(hosts, start, end):
            lines.append(f"  - Cause: {escaped(_cause(causes)) if causes else 'The sidecars saw none.'}")
            lines += [*stops, *_of_hosts(hosts, start, end)]
        lines += [_due(page, start) for page in outage.pages] or [f"  - {_without_page(starts, start, end)}"]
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


def new_volumes(starts: Mapping[str, Sequence[Event]], since: float) -> Iterator[str]:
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


def other_problems(
    problems: Sequence[Period],
    alerts: Sequence[DueAlert],
    outages: Sequence[ReportedOutage],
    hosts: Mapping[str, HostFacts | None],
    until: float,
    *,
    forced: Sequence[Event],
) -> Iterator[str]:
    """Yield a list of the problems that :func:`of_outages` does not describe, the latest first.

    It has each problem that notified. Then follow a few that did not, if the hosts have facts about them.
    """
    described = outages[:_LONGEST]
    of_described = {id(page) for outage in described for page in outage.pages}
    spans = [each.span for each in described]
    lines = []
    for *earlier, latest in _same_problems([each for each in alerts if id(each) not in of_described], until):
        problem = replace(latest[0].problems[0], span=(latest[0].problems[0].span[0], latest[-1].end))
        is_told = any(start - SAME <= problem.began <= end for start, end in spans)
        lines += _problem(problem, until)
        if not is_told:
            lines += _forced_before(forced, problem.began, problem.began + SAME)
            lines += _facts_about(problem, hosts, spans)
        lines += [_due(alert, problem.began) for alert in latest]
        if earlier:
            first = local_time(earlier[0][0].problems[0].began)
            lines.append(f"  - This happened {len(earlier) + 1} times, first at {first}.")
        spans += [] if is_told else [(problem.began, problem.span[1])]
    limit = len(spans) + _LONGEST
    notified = {id(period) for alert in alerts for period in alert.problems}
    for problem in sorted(problems, key=attrgetter("began"), reverse=True):
        is_told = id(problem) in notified or any(start - SAME <= problem.began <= end for start, end in spans)
        if is_told or problem.raised.check == TEST_ALERT.name:
            continue
        if facts := _facts_about(problem, hosts, spans):
            lines += [*_problem(problem, until), *facts]
            spans.append((problem.began, problem.span[1]))
        if len(spans) == limit:
            break
    if lines:
        yield "\n".join(["Other problems:", "", *lines])


def _same_problems(alerts: Sequence[DueAlert], until: float) -> list[list[list[DueAlert]]]:
    """Group the alerts by their check and cause, and then by each time that this problem occurred.

    The problem that occurred last comes first.
    """
    found: dict[object, dict[int, list[DueAlert]]] = defaultdict(lambda: defaultdict(list))
    for alert in alerts:
        if alert.check is not TEST_ALERT:
            problem = alert.problems[0]
            found[alert.key, summary_of(problem, until)][id(problem)].append(alert)
    groups = [[*times.values()] for times in found.values()]
    return sorted(groups, key=lambda times: times[-1][0].at, reverse=True)


def _problem(problem: Period, until: float) -> list[str]:
    lasted = lasted_text(problem.began, problem.span[1], until)
    return [
        f"- A problem began at {local_time(problem.began)}, and lasted for {lasted}.",
        f"  - Cause: {escaped(summary_of(problem, until))}",
    ]


def _due(alert: DueAlert, began: float) -> str:
    what = "to page" if alert.pages else "as a ticket"
    return f"  - Due {what} after {duration(max(alert.at - began, 0.0))}: {alert.check.alert}."


def forced_stops(moments: Iterable[Moment]) -> list[Event]:
    """Return the events in which systemd has stopped a server before that was safe."""
    ends = (each.event for each in moments if each.event.kind is EntryKind.OVERRIDE_CLEARED)
    return [each for each in ends if each.override and is_forced_stop(each.override)]


def _forced_before(forced: Sequence[Event], start: float, end: float) -> list[str]:
    """Return the items below "Cause" about the stops that systemd forced shortly before or in this time."""
    during = (each for each in forced if start - JUST_BEFORE <= each.at <= end)
    return [f"    - {escaped(f'At {short_time(each.at)}, {sentence(each)}.')}" for each in during]


def _facts_about(problem: Period, hosts: Mapping[str, HostFacts | None], told: Sequence[Span]) -> list[str]:
    """Return the items below the cause of a problem. One about a member gets only the facts of its host."""
    member = problem.raised.name or problem.raised.peer or ""
    involved = {member: hosts[member]} if member in hosts else hosts
    # A ticket can be open for days. The facts of a later incident are not its cause.
    began = problem.began
    last = min([problem.span[1], *(max(began, start - JUST_BEFORE) for start, _ in told if start > began)])
    return _of_hosts(involved, began, last) if _has_facts(involved, began, last) else []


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
