"""Quality of service of a failure detector, after Chen, Toueg and Aguilera (IEEE ToC 51(5), 2002).

Only the states online and offline count. :meth:`World.offline` has the truth. Reports do not
count while the observer does not run.
"""

import math
from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Final

from msgspec import Struct

from bench.shared.simulator.invariants import States, times_in
from bench.shared.simulator.spans import Spans
from bench.shared.summary import in_order, percentile
from raft_exporter.cluster.states import State

GRACE: Final = 0.25
"""Seconds after an outage in which a detector may still report the target as offline, because new evidence
takes a round trip and a tick to arrive."""


class Interval(Struct, frozen=True):
    """A 95 % confidence interval. None means infinite or unknown."""

    low: float | None
    high: float | None


class Measures(Struct, frozen=True):
    """The results of one scenario. Times are in seconds, rates per pair and hour.

    ``outages`` counts each outage once per observer that could detect it. In percentiles, an undetected
    outage counts as infinitely late, which is shown as None. ``pair_hours`` is the time in which mistakes
    were possible. Recovery only counts after a detected outage.
    """

    outages: int
    detected: float | None
    td_p50: float | None
    td_p50_ci: Interval
    td_p99: float | None
    mistakes: int
    pair_hours: float
    mistakes_per_pair_hour: float
    mistakes_ci: Interval
    mistake_duration: float | None
    query_accuracy: float
    recoveries: int
    recovery_p50: float | None
    recovery_p50_ci: Interval
    recovery_p99: float | None
    flips: int
    flips_per_pair_hour: float
    state_delays: dict[str, float | None] = {}
    """Median seconds until the states isolated, asymmetric and stalled are reported."""


@dataclass(slots=True)
class Tally:
    """The collected results of many pairs and simulations."""

    delays: list[float | None] = field(default_factory=list)
    mistakes: list[float] = field(default_factory=list)
    """In seconds."""
    recoveries: list[float | None] = field(default_factory=list)
    flips: int = 0
    up: float = 0.0
    """Seconds in which reporting offline was, or would have been, a mistake."""
    reporting: float = 0.0
    """Seconds in which the observers could report."""
    state_delays: dict[str, list[float | None]] = field(default_factory=dict)

    def add(self, reports: States, offline: Spans, reporting: Spans, until: float) -> None:
        """Add the results of one pair in a simulation that ended at ``until``."""
        reported = times_in(reports, State.OFFLINE, until)
        self.reporting += reporting.total()
        self.flips += _flips(reported, reporting)
        self._count_outages(reports, reported, offline, reporting, until)
        correct = Spans((start, end + GRACE) for start, end in offline)
        recovering: list[tuple[float, float]] = []
        for start, end in reported:
            # A mistake ends when the target really goes offline. It does not count while the detector
            # corrects it.
            correct_from = start if start in correct else min(correct.next_start(start), end)
            recovering.append((correct_from, end))
            wrong = Spans([(start, correct_from)]).common(reporting).total()
            if wrong > 0:
                self.mistakes.append(wrong)
        self.up += reporting.without(correct).without(Spans(recovering)).total()

    def _count_outages(
        self, reports: States, reported: Spans, offline: Spans, reporting: Spans, until: float
    ) -> None:
        for start, end in offline:
            if end > until or start not in reporting or end not in reporting:
                continue
            last_moment = math.nextafter(end, 0)
            if last_moment not in reported:
                self.delays.append(None)
                continue
            self.delays.append(max(reported.starts[reported.begun(last_moment) - 1] - start, 0.0))
            again = offline.next_start(end)
            first = bisect_left(reports, end, key=lambda report: report[0])
            back = next((at for at, state in reports[first:] if state is State.ONLINE), math.inf)
            if back < min(again, until):
                self.recoveries.append(back - end)
            elif min(again, until) - end >= 20.0:
                self.recoveries.append(None)

    def measures(self) -> Measures:
        """Return the results."""
        hours, reporting = self.up / 3600, self.reporting / 3600
        delays, recoveries = in_order(self.delays), in_order(self.recoveries)
        wrong = sum(self.mistakes)
        return Measures(
            outages=len(delays),
            detected=_share(sum(each < math.inf for each in delays), len(delays)),
            td_p50=percentile(delays, 0.5),
            td_p50_ci=median_interval(delays),
            td_p99=percentile(delays, 0.99),
            mistakes=len(self.mistakes),
            pair_hours=round(hours, 4),
            mistakes_per_pair_hour=_rate(len(self.mistakes), hours),
            mistakes_ci=poisson_interval(len(self.mistakes), hours),
            mistake_duration=round(wrong / len(self.mistakes), 3) if self.mistakes else None,
            query_accuracy=round(1 - wrong / self.up, 6) if self.up else 1.0,
            recoveries=len(recoveries),
            recovery_p50=percentile(recoveries, 0.5),
            recovery_p50_ci=median_interval(recoveries),
            recovery_p99=percentile(recoveries, 0.99),
            flips=self.flips,
            flips_per_pair_hour=_rate(self.flips, reporting),
            state_delays={
                state: percentile(in_order(times), 0.5) for state, times in sorted(self.state_delays.items())
            },
        )


def poisson_interval(count: int, exposure: float) -> Interval:
    """Return the exact (Garwood) confidence interval of a rate: ``count`` events in ``exposure`` hours."""
    if exposure <= 0:
        return Interval(None, None)
    low = _solve(lambda mean: 1 - _poisson_below(count, mean), 0.025, count) if count else 0.0
    high = _solve(lambda mean: 1 - _poisson_below(count + 1, mean), 0.975, count)
    return Interval(round(low / exposure, 4), round(high / exposure, 4))


def median_interval(ordered: Sequence[float]) -> Interval:
    """Return the confidence interval of a median from order statistics, for any distribution.

    It is the range between the outermost ranks that contain the median with at least 95 %. It needs at least
    six values.
    """
    n = len(ordered)
    below, rank = 0.0, 0
    while rank < n / 2:
        below += math.comb(n, rank) / 2**n
        if below > 0.025:
            break
        rank += 1
    if rank == 0:
        return Interval(None, None)
    return Interval(_finite(ordered[rank - 1]), _finite(ordered[n - rank]))


def _flips(reported: Spans, reporting: Spans) -> int:
    """Return the number of changes between offline and not offline that an observer reported."""
    inside = sum(edge in reporting and edge not in reporting.starts for span in reported for edge in span)
    first = [start in reported for start in reporting.starts]
    last = [math.nextafter(end, 0) in reported for end in reporting.ends]
    return inside + sum(a is not b for a, b in zip(last, first[1:], strict=False))


def _share(part: int, whole: int) -> float | None:
    return round(part / whole, 4) if whole else None


def _rate(count: int, hours: float) -> float:
    return round(count / hours, 3) if hours > 0 else 0.0


def _finite(value: float) -> float | None:
    return None if math.isinf(value) else round(value, 4)


def _poisson_below(count: int, mean: float) -> float:
    """Return the probability of fewer than ``count`` events."""
    if mean <= 0:
        return 1.0
    return math.fsum(math.exp(k * math.log(mean) - mean - math.lgamma(k + 1)) for k in range(count))


def _solve(rising: Callable[[float], float], wanted: float, count: int) -> float:
    low, high = 0.0, count + 10.0 * math.sqrt(count + 1) + 10.0
    for _ in range(100):
        middle = (low + high) / 2
        low, high = (middle, high) if rising(middle) < wanted else (low, middle)
    return (low + high) / 2
