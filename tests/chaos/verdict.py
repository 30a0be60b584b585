"""The rules that a campaign checks. Each is a pure function of what was recorded.

After each change, a sidecar has the documented detection time, and ``MARGIN`` for a busy machine.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import pairwise
from statistics import median
from typing import Final

from msgspec import Struct

from lab.raftnodes.expected_states import ABSENT, Expected, World, changes, expected
from lab.raftnodes.fault_kinds import NODES, SIDECAR_FAULTS, Fault, Kind
from raft_exporter.cluster.states import Reason, State
from tests.chaos.timeline import Span

MARGIN: Final = 2.0
_RETURN: Final = 1.5
"""A fault can have effects for so many seconds after its end: a node has to start, and a report to arrive."""
AGREEMENT: Final = 5.0 + MARGIN
"""All sidecars must agree so many seconds after the last change."""
_START: Final = 30.0
"""On a busy machine, a sidecar may need so many seconds to start."""


class Violation(Struct, frozen=True):
    """A broken rule, and the monotonic time at which it broke."""

    rule: str
    at: float
    text: str


class Period(Struct, frozen=True):
    """A time in which the expected states of a member do not change."""

    began: float
    ended: float
    expected: Expected


def periods(faults: Sequence[Fault], reporter: str, member: str, end: float) -> list[Period]:
    """Return the expected states of a member over time, until ``end``."""
    times = [float("-inf"), *sorted(each for each in changes(faults) if each < end), end]
    found: list[Period] = []
    for began, ended in pairwise(times):
        now = expected(World(faults, began), reporter, member)
        if found and (before := found[-1]).expected.states == now.states:
            # A fault that follows before the state was due can take away what confirms it.
            is_due = began - before.began >= before.expected.within
            within = before.expected.within if is_due else max(before.expected.within, now.within)
            found[-1] = Period(before.began, ended, Expected(now.states, within))
        else:
            found.append(Period(began, ended, now))
    return found


def wrong_states(
    faults: Sequence[Fault],
    states: Mapping[tuple[str, str], Sequence[Span]],
    end: float,
    margin: float = MARGIN,
) -> Iterator[Violation]:
    """Yield the reported states that are false, late or missing.

    A live member may not be reported as offline for a moment, unless that began while it was true.
    """
    for (reporter, member), spans in states.items():
        truth = periods(faults, reporter, member, end)
        was_offline = False
        for span in spans:
            justified = was_offline or any(
                State.OFFLINE in each.expected.states and each.began <= span.began <= each.ended + _RETURN
                for each in truth
            )
            justified = justified or _was_refused_before_pause(faults, reporter, member, span)
            was_offline = span.value == State.OFFLINE and justified
            patient = span.value != State.OFFLINE or justified
            wrong = next(_wrong_times(span, truth, margin, patient=patient), None)
            if wrong is not None:
                began, ended, right = wrong
                false_offline = span.value == State.OFFLINE and State.ONLINE in right
                claim = (
                    f"{reporter} reports {member} as {span.value} ({span.reason}) for {ended - began:.1f} s"
                )
                yield Violation(
                    "false offline" if false_offline else "wrong state",
                    began,
                    f"{claim}, expected {' or '.join(sorted(right))}",
                )


def _was_refused_before_pause(faults: Sequence[Fault], reporter: str, member: str, span: Span) -> bool:
    """Return whether a sidecar continues with a state that it had reached just before it was frozen."""
    pauses = (each for each in faults if (each.kind, each.host) == (Kind.SIDECAR_FREEZE, reporter))
    return span.reason == Reason.REFUSED and any(
        World(faults, each.began).has(member, Kind.KILL, Kind.REJECTED_PORT)
        for each in pauses
        if each.began <= span.began <= each.ended
    )


def _wrong_times(
    span: Span, truth: Sequence[Period], margin: float, *, patient: bool
) -> Iterator[tuple[float, float, frozenset[str]]]:
    """Yield when the reported state was wrong, and what was right. ``patient`` allows the detection time."""
    for period in truth:
        began = max(span.began, period.began)
        if patient:
            began = max(began, max(period.began, span.answering_since) + period.expected.within + margin)
        ended = min(span.ended, period.ended)
        if span.value not in period.expected.states and began <= ended:
            yield began, ended, period.expected.states


def relisted(
    faults: Iterable[Fault], states: Mapping[tuple[str, str], Sequence[Span]]
) -> Iterator[Violation]:
    """Yield the sidecars that list a removed member again, although they knew of its removal."""
    for fault in faults:
        if fault.kind is Kind.REMOVAL:
            for (reporter, member), spans in states.items():
                during = [span for span in spans if fault.began < span.began < fault.ended]
                for before, after in pairwise(during):
                    if member == fault.host and _is_relisted(before, after):
                        text = f"{reporter} lists the removed member {member} again, as {after.value}"
                        yield Violation("wrong state", after.began, text)


def _is_relisted(before: Span, after: Span) -> bool:
    """Return whether a sidecar lists a member again after it knew of its removal.

    A sidecar that starts may list the members that its flags name, as unknown.
    """
    knew = before.value == ABSENT and not _starts(before)
    named_by_flags = after.value == State.UNKNOWN and _starts(after)
    return knew and after.value != ABSENT and not named_by_flags


def _starts(span: Span) -> bool:
    """Return whether these are the first answers of a sidecar, which may know no member yet."""
    return span.began == span.answering_since


def silent_sidecars(faults: Sequence[Fault], gaps: Iterable[tuple[str, float, float]]) -> Iterator[Violation]:
    """Yield the times in which a running sidecar did not answer."""
    for reporter, began, ended in gaps:
        excused = any(
            fault.host == reporter
            and fault.kind in SIDECAR_FAULTS
            and fault.began < ended
            and began < fault.ended
            and ended < fault.ended + _START
            for fault in faults
        )
        if not excused:
            yield Violation("silent sidecar", began, f"{reporter} does not answer for {ended - began:.1f} s")


def disagreement(leaders: Mapping[str, Sequence[Span]], rest: float) -> Iterator[Violation]:
    """Yield the time at which the sidecars name different leaders, or none, after ``rest``.

    ``rest`` is the end of the last fault, plus the time that the sidecars have to agree.
    """
    named: defaultdict[str, set[str]] = defaultdict(set)
    for reporter in NODES:
        for span in leaders.get(reporter, ()):
            if span.ended >= rest:
                named[span.value].add(reporter)
    if len(named) != 1 or "" in named:
        text = ", ".join(f"{leader or 'none'} by {' '.join(sorted(by))}" for leader, by in named.items())
        yield Violation("disagreement", rest, f"reported leaders: {text or 'no reports'}")


def lost_overrides(
    wanted: Mapping[str, str], reported: Mapping[str, Mapping[str, str]], at: float
) -> Iterator[Violation]:
    """Yield the sidecars whose active overrides differ from the wanted ones. Both are reasons by member."""
    for reporter in NODES:
        if dict(reported.get(reporter, {})) != dict(wanted):
            text = f"{reporter} has the overrides {dict(reported.get(reporter, {}))}, expected {dict(wanted)}"
            yield Violation("lost override", at, text)


_PROBLEM: Final = re.compile(r"^.*(?:level=(?:error|critical)|Traceback|MemoryError).*$", re.MULTILINE)
_FULL_DISK: Final = re.compile("state not saved, retrying|database or disk is full")


def crashes(faults: Sequence[Fault], logs: Mapping[str, str], at: float) -> Iterator[Violation]:
    """Yield the errors in the logs of the sidecars. A sidecar may log that its disk is full."""
    for reporter, log in logs.items():
        full = any(fault.kind is Kind.FULL_DISK and fault.host == reporter for fault in faults)
        for line in _PROBLEM.findall(log):
            if not (full and _FULL_DISK.search(line)):
                yield Violation("crash", at, f"sidecar of {reporter}: {line}")


class Usage(Struct, frozen=True):
    """What a process uses while the cluster is at rest. ``memory`` is in MB."""

    memory: float
    threads: int
    descriptors: int


_SAMPLES: Final = 12
_ALLOWED: Final = Usage(memory=8.0, threads=4, descriptors=8)


def growth(process: str, samples: Sequence[Usage], at: float) -> Iterator[Violation]:
    """Yield what a process uses more of at the end than at the start. ``samples`` are in order of time."""
    if len(samples) < _SAMPLES:
        return
    third = len(samples) // 3
    for name in Usage.__struct_fields__:
        values = [getattr(each, name) for each in samples]
        start, end = median(values[:third]), median(values[-third:])
        if end - start > getattr(_ALLOWED, name):
            yield Violation("growth", at, f"{process}: {name} grew from {start:g} to {end:g}")
