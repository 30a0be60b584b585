"""What the pager last heard is true.

Alertmanager sends a text once. So these rules read the messages in order, and keep what the person believes.
"""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import IntEnum
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from lab.alertmanager_example import GROUP_INTERVAL
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.write_sentences import NO_ALL_CLEAR

NOTICED: Final = 10.0
"""Seconds until the sidecars trust a change."""
_KEPT_FIRING: Final = 15.0
_ENDING: Final = _KEPT_FIRING + GROUP_INTERVAL
"""Seconds from the last text of an alert to its resolved message: ``keep_firing_for``, ``group_interval``."""
_HANDOVER: Final = 30.0
"""Seconds for which a resolved message that names a problem stands in for the page about it."""

OUTAGES: Final = {check.alert for check in CHECKS if check.affects_writes}
_CLAIMING: Final = {*OUTAGES, "RaftQuorumAtRisk"}
_UNSURE: Final = re.compile(r"Writes may be blocked\.|Forwarded writes may fail|Writes work, but may stop")
"""A page with such a sentence claims only that the cluster is not well."""
_BLIND: Final = {"RaftWritesUnknown", "RaftNoReporters", "RaftQuorumUnknown"}
"""These pages claim no outage, but the person must assume one."""
_ENDED: Final = re.compile(r"Ended:|That is over|This problem has ended|Writes work again")
_WRITES_WORK: Final = "Writes work"

Times = Iterable[tuple[float, float]]


class Effect(IntEnum):
    WELL = 0
    AT_RISK = 1
    BLOCKED = 2


class Heard(NamedTuple):
    """An alert in a notification that a receiver got ``at`` a time. ``began`` and ``ended`` are its own."""

    at: float
    labels: Mapping[str, str]
    firing: bool
    summary: str = ""
    description: str = ""
    resolution: str = ""
    began: float = 0.0
    ended: float = inf

    def __str__(self) -> str:
        if self.firing:
            return f"{self.name}: {self.summary} {self.description}"
        return f"{self.name} is resolved. {self.resolution}".strip()

    @property
    def name(self) -> str:
        return self.labels["alertname"]

    @property
    def identity(self) -> frozenset[tuple[str, str]]:
        return frozenset(self.labels.items())

    @property
    def says_ended(self) -> bool:
        return not self.firing or bool(_ENDED.search(f"{self.summary} {self.description}"))

    @property
    def says_that_writes_work(self) -> bool:
        return not self.firing and _WRITES_WORK in self.resolution

    @property
    def effect(self) -> Effect:
        if self.says_ended or self.labels["severity"] != "critical":
            return Effect.WELL
        return Effect.BLOCKED if self.name in OUTAGES | _BLIND else Effect.AT_RISK

    @property
    def remaining(self) -> Effect:
        """What a resolved message says is still wrong."""
        text = "" if self.firing else self.resolution
        return Effect.BLOCKED if NO_ALL_CLEAR in text else Effect(" is still " in text)


def first_messages(heard: Sequence[Heard]) -> Iterator[Heard]:
    """Yield the messages that open an alert at the receiver."""
    is_open: dict[object, bool] = {}
    for message in heard:
        if message.firing and not is_open.get(message.identity):
            yield message
        is_open[message.identity] = message.firing


def too_hopeful(heard: Sequence[Heard], effect: Effect, due: Times) -> Iterator[tuple[float, float]]:
    """Yield each time in which the person must know of an effect, but believes something better."""
    changes = [(-inf, False)]
    for at, belief in _beliefs(heard):
        if (belief >= effect) != changes[-1][1]:
            changes.append((at, belief >= effect))
    hopeful = [
        (began, ended) for (began, knows), (ended, _) in pairwise([*changes, (inf, False)]) if not knows
    ]
    warned = {each.at for each in heard if each.remaining >= effect}
    hopeful = [(began + _HANDOVER if began in warned else began, ended) for began, ended in hopeful]
    for start, end in due:
        common = ((max(start, began), min(end, ended)) for began, ended in hopeful)
        yield from (span for span in common if span[0] < span[1])


def untrue(
    heard: Sequence[Heard], blocked: Times, at_risk: Times, delay: float
) -> Iterator[tuple[Heard, str]]:
    """Yield each untrue message with the reason. ``delay`` is a scrape, an evaluation and ``group_wait``."""
    blocked = list(blocked)
    not_well = [*blocked, *at_risk]
    for message in heard:
        if message.firing and message.says_ended:
            yield message, "it fires, and says that its problem has ended"
        elif message.says_that_writes_work and outlasts(blocked, message, delay):
            yield message, "it claims a repair, and writes fail"
    for message in (each for each in first_messages(heard) if each.effect and each.name in _CLAIMING):
        is_sure = message.name in OUTAGES and not _UNSURE.search(message.summary)
        since = message.at - delay - NOTICED
        if not any(began <= message.at and since <= end for began, end in (blocked if is_sure else not_well)):
            yield message, f"that was not true in the last {delay + NOTICED:g} s"


def outlasts(fault: Times, resolved: Heard, delay: float) -> bool:
    """Return whether a fault lasted from before a sidecar wrote a resolved message until its arrival."""
    since = written_after(resolved, delay)
    return any(began < since and resolved.at < ended for began, ended in fault)


def written_after(resolved: Heard, delay: float) -> float:
    """Return the earliest time that the text of a resolved message can be about."""
    return min(resolved.at - _ENDING, resolved.ended - _KEPT_FIRING) - delay - NOTICED


def _beliefs(heard: Sequence[Heard]) -> Iterator[tuple[float, Effect]]:
    """The worst open page counts. But the confirmed end of an outage also ends the belief in older ones."""
    last: dict[object, Heard] = {}
    for message in heard:
        opened = last.get(message.identity)
        if opened and opened.effect is Effect.BLOCKED and message.says_that_writes_work:
            last = {
                key: each for key, each in last.items() if each.effect < Effect.BLOCKED or each.at > opened.at
            }
        last[message.identity] = message
        yield message.at, max(each.effect for each in last.values())
