"""Judges each notification of a simulation by the rules of the examination."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.script import Script
from bench.shared.simulator.world import World
from bench.simulation.alerts import Notification, firing, notifications
from bench.simulation.operators import Answers
from lab.judges.history import Alert, History, Rule, Step
from lab.judges.needed import needless
from lab.timeline import Span
from lab.writer import Write

ENDED: Final = 90.0
"""Seconds after the last fault in which each alert must end."""
_INVARIANTS: Final = {
    Rule.NEEDS_A_PERSON: Invariant.NEEDLESS,
    Rule.ONLY_ONCE: Invariant.SECOND_NOTIFICATION,
    Rule.NOT_AFTER_THE_REPAIR: Invariant.LATE_NOTIFICATION,
}


def needless_notifications(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each notification that needed no person, and each that does not end."""
    sent = [each for each in notifications(firing(history.scrapes)) if each.at < world.until]
    faults = list(_faults(world.script))
    seen = History(
        writes=_writes(world, history.committing),
        steps=[Step("simulation", 0.0, world.until, routine=bool(world.script.restart_time))],
        alerts=[_alert(each) for each in sent],
        absences=faults,
    )
    for rule, alert, why in needless(seen, faults):
        yield Violation(_INVARIANTS[rule], f"{_title(alert)} at {alert.notified:.0f} s, but {why}")
    repaired = max((each.ended for each in faults), default=0.0)
    for alert in seen.alerts:
        if min(alert.ended, world.until) > repaired + ENDED:
            yield Violation(Invariant.ENDLESS, f"{_title(alert)}, from {alert.began:.0f} s")


def _title(alert: Alert) -> str:
    return f"{alert.name} {alert.peer}".strip()


def _alert(sent: Notification) -> Alert:
    name, severity, peer, missing = sent.labels
    return Alert(name, *sent.span, severity=severity, peer=peer or missing, member=peer, notified=sent.at)


def _writes(world: World, committing: Sequence[str]) -> list[Write]:
    """Return a write for each step of the simulated Raft."""
    times = ((step * STEP, leader) for step, leader in enumerate(committing))
    return [Write("", at, at, acknowledged=bool(leader) and world.serves(leader, at)) for at, leader in times]


def _faults(script: Script) -> Iterator[Span]:
    """Yield the times in which something is wrong with a node, its sidecar, or one of its links."""
    of_nodes = (
        *(script.process_down, script.process_frozen, script.main_loop_hung, script.requests_fail),
        *(script.host_down, script.host_paused, script.sidecar_down, script.sidecar_frozen),
    )
    for node in script.nodes:
        spans = [span for faults in of_nodes for span in faults[node]]
        for links in (script.cut, script.bursts):
            spans += [span for way, times in links.items() if node in way for span in times]
        spans += [rule.span for rule in script.firewalls if node in {rule.source, rule.target}]
        yield from (Span(node, *span) for span in set(spans))
