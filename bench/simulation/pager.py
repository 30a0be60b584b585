"""Demands a page for each outage of the simulated cluster, whatever its cause."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.alerts import firing
from bench.simulation.operators import Answers

WRITES_FAIL: Final = 30.0
AT_RISK: Final = 60.0
"""Seconds for which writes must fail, or the next failure must stop them, until a page is due."""
TIME_TO_CATCH_UP: Final = 90.0
"""The same if a restarted voter is still busy, as with a snapshot (docs/operations.md)."""
FOLLOWS_WITHIN: Final = 30.0
"""Seconds until a page that is due must fire."""


def missing_pages(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each time in which a page had to fire, but did not, or in which a sidecar said ok."""
    alerts = firing(history.scrapes)
    pages = Spans(span for labels, spans in alerts.items() if labels.severity == "critical" for span in spans)
    for start, end in page_is_due(world, history.committing):
        for gap_start, gap_end in Spans([(start, end)]).without(pages):
            yield Violation(Invariant.NO_PAGE, f"{gap_start:.1f} to {gap_end:.1f} s")
        for node, answers in history.answers.items():
            if times := [
                answer.at for answer in answers if start <= answer.at < end and answer.status == "ok"
            ]:
                yield Violation(Invariant.FALSE_OK, f"{node}, {times[0]:.1f} to {times[-1]:.1f} s")


def page_is_due(world: World, committing: Sequence[str]) -> Spans:
    """Return when a page must fire. ``committing`` has the leader that can commit at each step."""
    failing, at_risk = [], []
    for step, leader in enumerate(committing):
        span = step * STEP, (step + 1) * STEP
        if not leader or not world.serves(leader, span[0]):
            failing.append(span)
        elif not all(world.has_quorum(span[0], without=node) for node in world.script.nodes):
            at_risk.append(span)
    unplanned = Spans([*at_risk, *failing]).without(Spans(world.script.maintenances.values()))
    serious = [(start + WRITES_FAIL, end) for start, end in Spans(failing)]
    serious += [(start + _tolerated(world, start), end) for start, end in unplanned]
    return Spans((start + FOLLOWS_WITHIN, end) for start, end in serious)


def _tolerated(world: World, since: float) -> float:
    """Return the seconds for which the next failure may stop writes, if that is so ``since`` a time.

    A main loop that is silent from the start of its process can be restoring a snapshot.
    """
    may_restore = any(
        since <= started <= since + AT_RISK and started in Spans(world.script.main_loop_hung[node])
        for node, downtimes in world.script.process_down.items()
        for _, started in downtimes
    )
    return world.script.restart_time + (TIME_TO_CATCH_UP if may_restore else AT_RISK)
