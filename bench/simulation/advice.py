"""Judges the answers of all sidecars by what the simulated cluster really did."""

import itertools
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache
from typing import Final

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.raft import STEP
from bench.shared.simulator.script import CLIENT_TIMEOUT, Service
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.operators import INTERVAL, Answer, Answers

NOTICED: Final = 5.0
"""Seconds after a change in which an answer can still be about the time before it.

A missing answer counts after 2.5 s, a report takes up to 1.5 s, and a member that returns waits 3 s.
"""
CONFIRMED: Final = 2.0
"""Seconds for which the commands need a yes before they print it."""
AGREED: Final = 4.0
"""Seconds for which two sidecars with the same reporters can differ: each has reports of another age."""
KEEPS_UP: Final = 30.0
KEEPS_UP_AFTER_THREE: Final = 90.0
"""Seconds for which a voter must work after a dropout, and after three dropouts in five minutes."""
PROOF_LASTS: Final = 16.0
"""Seconds for which a fault can hide behind the last entry: 15, and one between two readings of the index."""


def wrong_advice(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each time in which an answer was wrong."""
    has_quorum = cache(world.has_quorum)

    def is_needed(node: str, at: float) -> bool:
        return _lasted(lambda then: has_quorum(then) and not has_quorum(then, node), at)

    def is_unsafe(node: str, answer: Answer) -> bool:
        """The one exception: without reports, a yes may assume the links, if it says so."""
        if node not in answer.safe or not is_needed(node, answer.at):
            return False
        others = [other for other in world.script.nodes if other != node]
        return node not in answer.assumed or _lasted(
            lambda then: sum(world.works(other, then) for other in others) < world.script.majority, answer.at
        )

    def commits(at: float) -> bool:
        return _lasted(lambda then: bool(history.committing[int(then / STEP)]), at)

    for node, answers in history.answers.items():
        for peer in world.script.nodes:
            for span in _spans(answer.at for answer in answers if is_unsafe(peer, answer)):
                yield Violation(Invariant.UNSAFE_RESTART, f"{node} about {peer}, {_text(span)}")
        for span in _spans(each.at for each in answers if each.has_file and commits(each.at)):
            yield Violation(Invariant.FALSE_RECOVERY, f"{node}, {_text(span)}")
        for span in _spans(each.at for each in answers if each.quorum_lost and commits(each.at)):
            yield Violation(Invariant.FALSE_QUORUM_LOST, f"{node}, {_text(span)}")
    yield from _broken_promises(world, history)
    yield from _reliance_on_dropouts(world, history)
    yield from _false_texts(world, history)
    yield from _two_reservations(world, history)
    yield from _disagreements(history)
    yield from _no_permission(world, history)


def _broken_promises(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each yes that needs a voter that can't store or apply, or that has failed to return.

    It needs all other voters. A repair needs no proofs, but its server must really have a fault.
    """
    script = world.script
    needed = max(script.majority, len(script.nodes) - 1)
    hidden = {node: world.disk_hung[node].joined(world.not_applying[node]) for node in script.nodes}
    knowable = {node: Spans((start + PROOF_LASTS, end) for start, end in of) for node, of in hidden.items()}

    def is_well(node: str, at: float) -> bool:
        return world.stores(node, at) and world.serves(node, at)

    def broken(peer: str, answer: Answer) -> Invariant | None:
        if peer not in answer.safe:
            return None
        if peer in answer.repairs and not _lasted(lambda at: is_well(peer, at), answer.at):
            return None
        able = [node for node in script.nodes if node != peer and answer.at not in knowable[node]]
        if len(able) < needed:
            return Invariant.UNSAFE_RESTART
        is_enough = sum(answer.at not in world.not_back[node] for node in able) >= needed
        return None if is_enough else Invariant.RELIES_ON_LOST

    for asked, answers in history.answers.items() if script.gives_proofs else ():
        for peer in script.nodes:
            found = [(broken(peer, answer), answer.at) for answer in answers]
            for invariant in (Invariant.UNSAFE_RESTART, Invariant.RELIES_ON_LOST):
                for span in _spans(at for each, at in found if each is invariant):
                    yield Violation(invariant, f"{asked} about {peer} without a proof, {_text(span)}")


def _reliance_on_dropouts(world: World, history: Answers) -> Iterator[Violation]:
    """Yield each yes for a working voter whose quorum needs a voter that has dropped out lately."""
    script = world.script
    dropouts = {node: _dropouts(world, node) for node in script.nodes}

    def is_shaky(other: str, asked: str, at: float) -> bool:
        """A dropout counts if the sidecar that is asked could see it, and has never stopped."""
        ends = [
            end
            for _, end in dropouts[other]
            if at - 300 < end <= at and other != asked and _has_watched(world, asked, other, at)
        ]
        return bool(ends) and at - ends[-1] < (KEEPS_UP_AFTER_THREE if len(ends) >= 3 else KEEPS_UP)

    def is_unsafe(peer: str, asked: str, answer: Answer) -> bool:
        steady = sum(not is_shaky(other, asked, answer.at) for other in script.nodes if other != peer)
        if peer not in answer.safe or steady >= script.majority:
            return False
        is_repair = any(about == peer for _, about in answer.problems)
        return not is_repair and _lasted(
            lambda at: world.works(peer, at) and at not in world.cut_off[peer], answer.at
        )

    for asked, answers in history.answers.items() if any(dropouts.values()) else ():
        for peer in script.nodes if asked in script.nodes else ():
            for span in _spans(answer.at for answer in answers if is_unsafe(peer, asked, answer)):
                yield Violation(
                    Invariant.UNSAFE_RESTART, f"{asked} about {peer} after a dropout, {_text(span)}"
                )


def _dropouts(world: World, node: str) -> list[Span]:
    """Return when a voter hung or was cut off without a restart, or crashed again while no other one did.

    A dropout must last long enough to be noticed. Two that nearly touch are one.
    """
    down = world.down[Service.RAFT]
    crashes = [span for span in down[node] if span[1] - span[0] >= NOTICED]
    is_rolling = all(down[other] for other in world.script.nodes)
    again = [now for before, now in itertools.pairwise(crashes) if now[0] - before[1] > 3 * NOTICED]
    out = world.paused[Service.MAIN_LOOP][node].joined(world.cut_off[node])
    running = [
        (start, end)
        for start, end in out
        if end - start >= 2 * NOTICED
        and not Spans([(start - 4 * NOTICED, end + 2 * NOTICED)]).common(down[node])
    ]
    widened = Spans((start, end + 2 * NOTICED) for start, end in (*running, *([] if is_rolling else again)))
    return [(start, end - 2 * NOTICED) for start, end in widened]


def _has_watched(world: World, asked: str, other: str, until: float) -> bool:
    """Return whether the sidecar of ``asked`` has always run ``until`` then, and could see ``other``."""
    is_blocked = any(rule[:2] == (asked, other) for rule in world.script.firewalls)
    blind = world.not_running(asked).joined(world.cut_off[asked])
    return not is_blocked and not Spans([(0.0, until)]).common(blind)


def _false_texts(world: World, history: Answers) -> Iterator[Violation]:
    def serves(at: float) -> bool:
        leader = history.committing[int(at / STEP)]
        return bool(leader) and world.serves(leader, at) and world.write_seconds(at) <= CLIENT_TIMEOUT

    for node, answers in history.answers.items():
        for span in _spans(each.at for each in answers if each.denies_writes and _lasted(serves, each.at)):
            yield Violation(Invariant.CONTRADICTION, f"{node} denies writes, {_text(span)}")
        for text, at in {text: each.at for each in reversed(answers) for text in each.contradictions}.items():
            yield Violation(Invariant.CONTRADICTION, f"{node} at {at:.1f} s: {text}")


def granted_at(answers: Sequence[Answer]) -> float | None:
    """Return when ``maintenance start`` on this host succeeds."""
    spans = _spans(each.at for each in answers if each.reserved)
    return next((start + CONFIRMED for start, end in spans if end - start >= CONFIRMED), None)


def _two_reservations(world: World, history: Answers) -> Iterator[Violation]:
    """An operator can stop the server at any time from the yes to the end of the maintenance."""
    granted = {
        node: (at, span[1])
        for node, span in world.script.maintenances.items()
        if (at := granted_at(history.answers[node])) is not None
    }
    for (one, first), (other, second) in itertools.combinations(granted.items(), 2):
        both = max(first[0], second[0]), min(first[1], second[1])
        if both[0] < both[1]:
            yield Violation(Invariant.TWO_RESERVATIONS, f"{one} and {other}, {_text(both)}")


def _disagreements(history: Answers) -> Iterator[Violation]:
    for (one, answers), (other, others) in itertools.combinations(history.answers.items(), 2):
        by_time = {each.at: each for each in others}
        differences: dict[str, list[float]] = {}
        for answer in answers:
            if (second := by_time.get(answer.at)) and answer.reporters == second.reporters:
                for subject in _differences(answer, second):
                    differences.setdefault(subject, []).append(answer.at)
        for subject, times in differences.items():
            for span in _spans(times):
                if span[1] - span[0] > AGREED:
                    yield Violation(Invariant.DISAGREEMENT, f"{one} and {other}: {subject}, {_text(span)}")


def _differences(one: Answer, other: Answer) -> Iterator[str]:
    yield from (name for name in ("leader", "writes") if getattr(one, name) != getattr(other, name))
    yield from (f"{check} {peer or ''}".strip() for check, peer in one.problems ^ other.problems)


def _no_permission(world: World, history: Answers) -> Iterator[Violation]:
    """A sidecar that always says no would break no other rule. At the end, all faults are over.

    A voter that has dropped out may still be waiting then, or its page be open. No other no is accepted.
    """
    script = world.script
    if script.without_reports or script.only_sidecar or script.jitter or script.slow:
        return
    for node, answers in history.answers.items():
        last = [each for each in answers if each.at > world.until - NOTICED]
        if not any(each.safe | each.waiting >= set(script.members) for each in last):
            yield Violation(Invariant.NO_PERMISSION, f"{node}, at the end")


def _lasted(is_true: Callable[[float], bool], at: float) -> bool:
    """Return whether something has been true for so long that the sidecars must know it."""
    return at >= NOTICED and all(is_true(at - step * STEP) for step in range(round(NOTICED / STEP) + 1))


def _spans(times: Iterable[float]) -> list[Span]:
    """Return the first and the last time of each row of answers."""
    spans: list[Span] = []
    for at in times:
        spans.append((spans.pop()[0] if spans and at - spans[-1][1] <= INTERVAL else at, at))
    return spans


def _text(span: Span) -> str:
    return f"{span[0]:.1f} to {span[1]:.1f} s"
