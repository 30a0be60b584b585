"""Compares what the pager has heard with what the simulated cluster did."""

from collections.abc import Iterator, Sequence
from math import inf
from typing import Final, NamedTuple

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.bad_times import (
    proven_writes,
    slow_or_blocked,
    without_token,
    wrong_messages,
    wrong_views,
)
from bench.simulation.needed import endless_alerts, history_of, needless_notifications
from bench.simulation.operators import Answers
from bench.simulation.repairs import false_repairs
from lab.delivery.rules import RaisedAlert
from lab.delivery.setups import FASTEST, SETUPS, Setup, deliver
from lab.judges.belief import NOTICED, Effect, Heard, first_messages, too_hopeful, untrue
from lab.judges.blame import wrong_blame
from lab.judges.durations import wrong_lengths
from lab.judges.emergencies import UNKNOWN_FOR
from lab.judges.incident import repeated_pages, untold_outages

WRITES_FAIL: Final = 30.0
AT_RISK: Final = 60.0
"""Seconds for which writes must fail, or the next failure must stop them, until a page is due."""
TIME_TO_CATCH_UP: Final = 90.0
"""The same if a restarted voter is still busy, as with a snapshot (docs/operations.md)."""
FOLLOWS_WITHIN: Final = 30.0
"""Seconds until a page that is due must fire."""


class Effects(NamedTuple):
    """When writes failed, and when the next failure would have stopped them."""

    blocked: Spans
    at_risk: Spans
    strained: Spans
    """When the present leader reached only a bare majority, or a voter could have blocked the next election.

    That allows a page, but does not demand one. Only a lasting firewall does, because all sidecars then run.
    """

    @property
    def outages(self) -> Spans:
        """When writes failed, without the first moment of the simulation, in which n1 becomes the leader."""
        return self.blocked.without(Spans([(0.0, STEP)]))


def wrong_notifications(world: World, history: Answers) -> Iterator[Violation]:
    """Yield what is wrong in any set-up. Each kind of violation is named for the first one that has it."""
    effects, seen = effects_of(world, history.committing), history_of(world, history.committing)
    yield from _false_oks(history, page_is_due(world, effects))
    bad, proven = slow_or_blocked(world, effects.outages), proven_writes(world, history, effects.outages)
    yield from wrong_views(world, history, effects.outages, proven)
    known: set[tuple[Invariant, bool]] = set()
    for setup in SETUPS:
        raised, heard = deliver(history.exports, setup, world.script.seed)
        due = page_is_due(world, effects, _paged(effects.blocked, heard, setup))
        if setup == FASTEST:
            yield from (*_missing_pages(raised, due), *endless_alerts(seen, raised, bad))
        found = [
            *_wrong_beliefs(world, heard, setup, effects, due),
            *wrong_messages(world, heard, effects.outages, proven, setup.delay),
            *_wrong_incidents(world, heard, setup, effects),
            *_untrue_messages(world, heard, setup, effects),
            *_pages_for_working_writes(world, heard, setup, effects),
            *(
                Violation(Invariant.WRONG_LENGTH, f"at {message.at:.0f} s: {message} But {why}")
                for message, why in wrong_lengths(heard, list(effects.outages), setup.delay)
            ),
            *(
                Violation(Invariant.WRONG_BLAME, f"at {message.at:.0f} s, {why}: {message}")
                for message, why in wrong_blame(heard, world.script.blockades)
            ),
            *false_repairs(world, heard, effects.blocked, setup.delay),
            *needless_notifications(seen, heard, setup),
        ]
        found = [each for each in found if (each.invariant, each.is_harmful) not in known]
        known |= {(each.invariant, each.is_harmful) for each in found}
        yield from (each._replace(text=f"{each.text} ({setup})") for each in found)


def _false_oks(history: Answers, due: Spans) -> Iterator[Violation]:
    for node, answers in history.answers.items():
        if times := [answer.at for answer in answers if answer.at in due and answer.status == "ok"]:
            yield Violation(Invariant.FALSE_OK, f"{node}, {times[0]:.1f} to {times[-1]:.1f} s")


def _missing_pages(raised: Sequence[RaisedAlert], due: Spans) -> Iterator[Violation]:
    pages = Spans((each.began, each.ended) for each in raised if each.labels.severity == "critical")
    for start, end in due.without(pages):
        yield Violation(Invariant.NO_PAGE, f"{start:.1f} to {end:.1f} s", end - start)


def _wrong_beliefs(
    world: World, heard: Sequence[Heard], setup: Setup, effects: Effects, due: Spans
) -> Iterator[Violation]:
    if not setup.scrape_interval:
        return  # only Prometheus can confirm what a sidecar that is alone suspects
    for effect, spans in ((Effect.AT_RISK, due), (Effect.BLOCKED, _due_outages(world, effects))):
        for start, end in too_hopeful(heard, effect, _delivered(spans, setup)):
            yield Violation(Invariant.TOO_HOPEFUL, f"{effect.name}, {start:.0f} to {end:.0f} s", end - start)


def _wrong_incidents(
    world: World, heard: Sequence[Heard], setup: Setup, effects: Effects
) -> Iterator[Violation]:
    for page, earlier in repeated_pages(heard, effects.outages):
        text = f"{page.name} at {page.at:.0f} s, after {earlier.name} at {earlier.at:.0f} s"
        yield Violation(Invariant.REPEATED_PAGE, text)
    for start, end in Spans(untold_outages(heard, _delivered(_due_outages(world, effects), setup))):
        yield Violation(Invariant.UNTOLD_OUTAGE, f"{start:.0f} to {end:.0f} s", end - start)


def _due_outages(world: World, effects: Effects) -> Spans:
    """Return when a page about an outage must fire."""
    return Spans((start + FOLLOWS_WITHIN, end) for start, end in _serious_outages(world, effects))


def _delivered(due: Spans, setup: Setup) -> Iterator[Span]:
    """Return when the receiver must have a page that must fire at these times."""
    return ((start + setup.delay - FASTEST.delay + FASTEST.group_wait, end) for start, end in due)


def _untrue_messages(
    world: World, heard: Sequence[Heard], setup: Setup, effects: Effects
) -> Iterator[Violation]:
    at_risk = [
        *effects.at_risk,
        *effects.strained,
        *world.script.maintenances.values(),
        *world.script.slow_links,
        *(rule.span for rule in world.script.firewalls if rule.spares_open),
    ]
    for message, why in untrue(heard, effects.blocked, at_risk, setup.delay):
        yield Violation(Invariant.UNTRUE_MESSAGE, f"{message.name} at {message.at:.0f} s, but {why}")


def _pages_for_working_writes(
    world: World, heard: Sequence[Heard], setup: Setup, effects: Effects
) -> Iterator[Violation]:
    """Yield each page that has no other reason than slow writes, or a revoked token in a busy cluster."""
    harmless = {
        "writes are only slow": Spans(span for span, _ in world.script.slow_disks),
        "the commits show that writes work": without_token(world) if world.script.writes else Spans(),
    }
    reasons = effects.blocked.joined(effects.at_risk)
    for page in (each for each in first_messages(heard) if each.labels["severity"] == "critical"):
        lately = Spans([(page.began - setup.delay - NOTICED, page.at)])
        for why, spans in harmless.items():
            if spans.common(lately) and not reasons.common(lately):
                yield Violation(Invariant.NEEDLESS, f"{page.name} at {page.at:.0f} s, but {why}")


def effects_of(world: World, committing: Sequence[str]) -> Effects:
    """Return the truth. ``committing`` has the leader that can commit at each step."""
    blocked, at_risk, strained = [], [], []
    for step, leader in enumerate(committing):
        span = step * STEP, (step + 1) * STEP
        may_block = world.may_block_election(span[0])
        if not world.takes_writes(leader, span[0]):
            blocked.append(span)
        elif (may_block and world.script.blockades) or not all(
            world.has_quorum(span[0], without=node) for node in world.script.nodes
        ):
            at_risk.append(span)
        elif may_block or len(world.followers(leader, span[0])) < world.script.majority:
            strained.append(span)
    return Effects(Spans(blocked), Spans(at_risk), Spans(strained))


def _paged(outages: Spans, heard: Sequence[Heard], setup: Setup) -> list[Span]:
    """Return the outages of which the person has known at some time."""
    unknown = Spans(too_hopeful(heard, Effect.BLOCKED, [(0.0, inf)]))
    return [(start, end) for start, end in outages if unknown.over(start) < end + setup.delay + NOTICED]


def page_is_due(world: World, effects: Effects, paged: Sequence[Span] = ()) -> Spans:
    """Return when a page must fire. The restart time begins again after an outage that has ``paged``."""
    unplanned = effects.at_risk.joined(effects.blocked).without(Spans(world.script.maintenances.values()))
    serious = _serious_outages(world, effects)
    for start, end in unplanned:
        since = start
        for began, ended in paged:
            if since <= began < since + world.script.restart_time:
                since = ended
        serious.append((since + _tolerated(world, since), end))
    return Spans((start + FOLLOWS_WITHIN, end) for start, end in serious)


def _serious_outages(world: World, effects: Effects) -> list[Span]:
    """Return when outages need a page. Without a token, only a minute without a commit shows one."""
    blind = without_token(world)
    return [(start + (UNKNOWN_FOR if start in blind else WRITES_FAIL), end) for start, end in effects.blocked]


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
