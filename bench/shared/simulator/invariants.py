"""The invariants of the simulation: rules for the reports of the sidecars that no fault may break."""

import itertools
from collections.abc import Sequence
from enum import StrEnum
from typing import NamedTuple

from bench.shared.simulator.spans import Span, Spans
from raft_exporter.cluster.states import State

States = Sequence[tuple[float, State]]
"""The states that one sidecar reported about one member, and from which second on."""


class Invariant(StrEnum):
    """The invariants, by what happens if one is broken."""

    MAJORITY_ACCUSES = "a majority reports a live member as offline"
    FALSE_OFFLINE = "a sidecar reports a live member as offline"
    WRONG_STATE = "a sidecar keeps a wrong state"
    FLAPPING = "a state changes although nothing else does"
    REPEATED = "a sidecar reports a problem twice"
    UNSAFE_RESTART = "a restart that is called safe loses the quorum"
    RELIES_ON_LOST = "a yes relies on a server that has failed to return"
    TWO_RESERVATIONS = "two maintenances may begin at the same time"
    FALSE_RECOVERY = "a recovery plan has a file while a leader commits"
    FALSE_QUORUM_LOST = "a sidecar reports a lost quorum while a leader commits"
    FALSE_DATA_LOSS = "a sidecar reports lost data although no committed entry was lost"
    CONTRADICTION = "a text contradicts the evidence beside it, or denies writes while a leader commits"
    DISAGREEMENT = "sidecars with the same reports disagree"
    NO_PERMISSION = "a healthy cluster gets no yes for a restart"
    NO_PAGE = "no page fires while writes fail, or while the next failure would stop them"
    FALSE_OK = "a sidecar says ok at such a time"
    SILENT_BAD_TIME = "three bad minutes of fifteen notify nobody, or five blocked ones page nobody"
    FALSE_OUTAGE = "writes are called blocked while they work, and the probes show that"
    FALSE_WRITES = "a sidecar without a token says that writes work, a minute into an outage"
    NEEDLESS = "a notification needs no action, or blames a healthy member"
    WRONG_BLAME = "a notification omits the host of a firewall, or names another one"
    SECOND_NOTIFICATION = "one cause notifies twice"
    REPEATED_PAGE = "one incident pages again, without a graver effect or another first step"
    UNTOLD_OUTAGE = "the pager has heard that writes may stop, and nothing when they have stopped"
    LATE_NOTIFICATION = "a first notification comes after the repair"
    TOO_HOPEFUL = "the last messages at the pager are better than the truth"
    UNTRUE_MESSAGE = "a message claims what was not true, or fires and says that it has ended"
    FALSE_REPAIR = "a message claims a repair while the fault lasts"
    TICKET_ENDS = "a reboot closes a ticket whose fault lasts"
    ENDLESS = "a notification does not end"
    WRONG_START = "a view states a wrong start of an outage"
    WRONG_LENGTH = "a resolved message states a wrong length of an outage"
    WRONG_COUNTER = "the counter of blocked seconds is wrong"
    WRONG_PERIOD = "the report has a wrong period of blocked writes"
    REMEMBERED = "the second play of an incident has other notifications or figures"


class Violation(NamedTuple):
    """A broken invariant, and what happened."""

    invariant: Invariant
    text: str
    seconds: float = 0.0
    """For how long a page that was due was missing."""

    @property
    def is_harmful(self) -> bool:
        """Whether it can cost writes or data."""
        advice = Invariant.UNSAFE_RESTART, Invariant.TWO_RESERVATIONS, Invariant.FALSE_RECOVERY
        return (
            self.invariant in {*advice, Invariant.RELIES_ON_LOST, Invariant.FALSE_REPAIR} or self.seconds > 30
        )


def false_offline(states: States, allowed: Spans, until: float) -> Spans:
    """Return when a sidecar reported a live member as offline.

    ``allowed`` is when it may start to report that. A report that started then can be late, but not false.
    """
    return Spans(span for span in times_in(states, State.OFFLINE, until) if span[0] not in allowed)


def common_to(spans: Sequence[Spans], majority: int) -> Spans:
    """Return when at least ``majority`` of these sets of time spans overlap."""
    edges = sorted({edge for each in spans for span in each for edge in span})
    return Spans(
        span for span in itertools.pairwise(edges) if sum(span[0] in each for each in spans) >= majority
    )


def state_at(states: States, at: float) -> State:
    """Return the state that was reported at a time."""
    return next((state for since, state in reversed(states) if since <= at), State.UNKNOWN)


def changes(states: States, span: Span) -> int:
    """Return how often the reported state changed within a time span."""
    return sum(
        before is not after and span[0] < at < span[1]
        for (_, before), (at, after) in itertools.pairwise(states)
    )


def repeated(states: States, problem: State, periods: Sequence[Span], late: float) -> list[float]:
    """Return when a problem was reported again in the same period, although nothing else had changed.

    A report can be up to ``late`` seconds late. If the member is only suspect or recovering in between, it is
    the same problem.
    """
    named = [(at, state) for at, state in states if state not in {State.SUSPECT, State.RECOVERING}]
    reports = [at for (_, before), (at, after) in itertools.pairwise(named) if after is problem is not before]
    next_starts = [*(start for start, _ in periods[1:]), float("inf")]
    return [
        at
        for (start, end), next_start in zip(periods, next_starts, strict=False)
        for at in [at for at in reports if start <= at < min(end + late, next_start)][1:]
    ]


def times_in(states: States, state: State, until: float) -> Spans:
    """Return when a state was reported."""
    ends = [at for at, _ in states[1:]] + [until]
    return Spans((at, end) for (at, each), end in zip(states, ends, strict=False) if each is state)
