"""Demands a page for each outage of the simulated cluster, whatever its cause."""

from __future__ import annotations

import itertools
from collections.abc import Iterator, Sequence
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Spans
from bench.shared.simulator.world import World
from bench.simulation.operators import SCRAPE_INTERVAL, Answers, Scrape
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.leader import NO_LEADER, WRITES_UNKNOWN
from raft_exporter.health.checks.quorum import QUORUM_LOST

WRITES_FAIL: Final = 30.0
AT_RISK: Final = 60.0
"""Seconds for which writes must fail, or the next failure must stop them, until a page is due."""
TIME_TO_CATCH_UP: Final = 90.0
"""The same if a restarted voter is still busy, as with a snapshot (docs/operations.md)."""
FOLLOWS_WITHIN: Final = 30.0
"""Seconds until a page that is due must fire."""
_RANGE: Final = 210.0
"""Seconds for which a page counts the last sample of a series that has vanished."""
_CONFIRMED: Final = 2
"""The lowest ``raft_cluster_alert`` that is more than a suspicion."""
_HAS_VERDICT: Final = 3
"""The lowest ``raft_cluster_witness`` of a sidecar that can judge its cluster."""


def missing_pages(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each time in which a page had to fire, but did not, or in which a sidecar said ok."""
    firing = pages(history.scrapes)
    for start, end in page_is_due(world, history.committing):
        for gap_start, gap_end in Spans([(start, end)]).without(firing):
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
    return TIME_TO_CATCH_UP if may_restore else AT_RISK


def pages(scrapes: Sequence[Scrape]) -> Spans:
    """Return when the critical alert of a check fires, by a model of rules/raft.alerts.yml."""
    spans = []
    last_samples: dict[tuple[str, ...], tuple[float, float]] = {}
    fires_until: dict[str, float] = {}
    for now, group in itertools.groupby(scrapes, key=lambda scrape: scrape.at):
        answering = list(group)
        witness = max(scrape.witness for scrape in answering)
        for scrape in answering:
            last_samples |= {
                (*labels, scrape.node): (now, weight) for labels, weight in scrape.weights.items()
            }
        for (check, *_), (scraped_at, weight) in last_samples.items():
            if _raises(check, weight, now - scraped_at, witness, fires=now <= fires_until.get(check, -1)):
                fires_until[check] = now + SCRAPE_INTERVAL + BY_NAME[check].keep_firing
                spans.append((now, fires_until[check]))
    return Spans(spans)


def _raises(check: str, weight: float, age: float, witness: float, *, fires: bool) -> bool:
    """Return whether the last sample of a series matches the rule of its check."""
    is_present, is_overruled = age == 0, witness >= _HAS_VERDICT
    is_suspected = is_present and weight > 1 and not is_overruled
    if check == QUORUM_LOST.name:
        return (is_present and weight >= _CONFIRMED) or is_suspected or (fires and not is_overruled)
    if check == WRITES_UNKNOWN.name:
        return weight > witness if is_present else fires and weight > 0 and age < _RANGE
    return (weight >= _CONFIRMED and age < _RANGE) or (check == NO_LEADER.name and is_suspected)
