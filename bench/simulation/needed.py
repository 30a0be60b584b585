"""Judges each notification of a simulation by the rules of the examination."""

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations
from math import inf
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.script import Script
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from lab.delivery.rules import RaisedAlert
from lab.delivery.setups import FASTEST, Setup
from lab.judges.bad_time import CALM, NEEDS_A_TICKET, filled_at
from lab.judges.belief import Heard, first_messages
from lab.judges.counting import COUNTING
from lab.judges.history import Alert, History, Rule, Step
from lab.judges.needed import needless
from lab.timeline import Span
from lab.writer import Write

ENDED: Final = 90.0
"""Seconds after the last fault in which each alert must end."""
_WINDOW_EMPTIES: Final = 135.0
"""Seconds after slow writes until they fill only a quarter of three minutes. That ends their ticket."""
_OF_BAD_TIMES: Final = {"RaftCommitSlow", "RaftNoLeader"}
_INVARIANTS: Final = {
    Rule.NEEDS_A_PERSON: Invariant.NEEDLESS,
    Rule.ONLY_ONCE: Invariant.SECOND_NOTIFICATION,
    Rule.NOT_AFTER_THE_REPAIR: Invariant.LATE_NOTIFICATION,
}


def history_of(world: World, committing: Sequence[str]) -> History:
    """Return the writes and the faults of a simulation."""
    return History(
        writes=_writes(world, committing),
        steps=[Step("simulation", 0.0, world.until, routine=_is_routine(world.script))],
        absences=list(_faults(world.script)),
        deaths=[
            Span(node, *span)
            for node in world.script.members
            for span in (*world.script.process_down[node], *world.script.host_down[node])
        ],
    )


def needless_notifications(history: History, heard: Sequence[Heard], setup: Setup) -> Iterator[Violation]:
    """Yield each notification that needed no person."""
    alerts, longer = [_alert(each, heard) for each in first_messages(heard)], setup.delay - FASTEST.delay
    # A longer group_wait delays a page as much as a longer scrape interval does.
    seen = replace(history, alerts=alerts, scrape_interval=FASTEST.scrape_interval + longer)
    for rule, alert, why in needless(seen, seen.absences):
        yield Violation(_INVARIANTS[rule], f"{_title(alert)} at {alert.notified:.0f} s, but {why}")


def watched_for(script: Script) -> float:
    """Return for how many seconds the sidecars can run after the operators' last question."""
    return ENDED + (_WINDOW_EMPTIES if script.slow_disks or script.slow_links else 0.0)


def endless_alerts(history: History, raised: Sequence[RaisedAlert], bad: Spans) -> Iterator[Violation]:
    """Yield each alert that outlasts the repair. One that counts events may do that.

    An alert that counts the ``bad`` seconds of a window first needs a calm time. Otherwise, it would end and
    notify again between two bursts. docs/development/timing.md has these times.
    """
    repaired = max((each.ended for each in history.absences), default=0.0)
    is_long = filled_at(list(bad), NEEDS_A_TICKET * 0.9) is not None
    calm = dict.fromkeys(_OF_BAD_TIMES, CALM) if is_long else {"RaftCommitSlow": _WINDOW_EMPTIES}
    for alert in raised:
        name = alert.labels.alertname
        if alert.ended > repaired + calm.get(name, 0.0) + ENDED and name not in COUNTING:
            yield Violation(Invariant.ENDLESS, f"{name}, from {alert.began:.0f} s")


def _is_routine(script: Script) -> bool:
    """Return whether there is a restart time, and all faults are restarts of one host at a time."""
    restarts = script.process_down, script.host_down, script.sidecar_down
    faults = list(_faults(script))
    are_restarts = all(any((each.began, each.ended) in of[each.name] for of in restarts) for each in faults)
    overlap = any(a.name != b.name and a.overlaps(b.began, b.ended) for a, b in combinations(faults, 2))
    return bool(script.shortest_restart_time) and are_restarts and not overlap


def _title(alert: Alert) -> str:
    return f"{alert.name} {alert.peer}".strip()


def _alert(first: Heard, heard: Sequence[Heard]) -> Alert:
    ends = (
        each.ended for each in heard if each.labels == first.labels and not each.firing and each.at > first.at
    )
    severity, peer, missing = (first.labels[name] for name in ("severity", "peer", "missing"))
    span = first.began, next(ends, inf)
    return Alert(
        first.name,
        *span,
        severity=severity,
        peer=peer or missing,
        member=peer,
        notified=first.at,
        summary=first.summary,
    )


def _writes(world: World, committing: Sequence[str]) -> list[Write]:
    """Return a write for each step of the simulated Raft."""
    times = ((step * STEP, leader) for step, leader in enumerate(committing))
    return [Write("", at, at, acknowledged=world.takes_writes(leader, at)) for at, leader in times]


def _faults(script: Script) -> Iterator[Span]:
    """Yield the times in which something is wrong with a node, its sidecar, or one of its links."""
    of_nodes = (
        *(script.process_down, script.process_frozen, script.main_loop_hung, script.requests_fail),
        *(script.host_down, script.host_paused, script.sidecar_down, script.sidecar_frozen),
        *(script.low_disk, script.api_closed, script.token_refused),
    )
    for node in script.members:
        spans = [span for faults in of_nodes for span in faults[node]]
        for links in (script.cut, script.bursts):
            spans += [span for way, times in links.items() if node in way for span in times]
        spans += [rule.span for rule in script.firewalls if node in {rule.source, rule.target}]
        spans += [span for span, _ in script.slow_disks]
        yield from (Span(node, *span) for span in {*spans, *script.slow_links})
