"""Finds the timers of hashicorp/raft that the sidecar exports.

They arrive in statsd packets, in Prometheus responses, or in the server's in-memory metrics.
"""

import math
import re
from collections import deque
from collections.abc import Iterable, Mapping
from contextlib import suppress
from typing import Final, TypeAlias

from raft_exporter.cluster.evidence import Timer

Totals: TypeAlias = dict[Timer, tuple[int, float]]
"""The number of samples of each timer, and their sum.

The sum is in seconds. For the saturation of a thread, it is a sum of shares of time.
"""
TimerSample: TypeAlias = tuple[Timer, float]
"""A timer and one of its values, in the unit of the node."""

_TIMERS: Final = {
    b"commitTime": Timer.COMMIT,
    b"leader.dispatchLog": Timer.STORE_LOGS,
    b"rpc.appendEntries.storeLogs": Timer.STORE_LOGS,
    b"thread.main.saturation": Timer.MAIN_THREAD,
    b"thread.fsm.saturation": Timer.FSM_THREAD,
}
_NAMES: Final = b"|".join(map(re.escape, _TIMERS))
_STATSD: Final = re.compile(
    rb"raft\.(?<![^.\n]raft\.)(" + _NAMES + rb")(?:\.[^:\n]{1,512})?:([0-9]{1,9}(?:\.[0-9]{1,12})?)\|ms"
)
_PROMETHEUS: Final = re.compile(
    rb"(?<![^_:\n])(timer_)?raft_("
    + _NAMES.replace(rb"\.", b"_")
    + rb")_(sum|count)(?:\{[^}\n]{0,512}\})?[ \t]([0-9.eE+]{1,32})(?=[ \t\r\n])"
)
_P99: Final = re.compile(
    rb"(?<![^_:\n])(timer_)?raft_("
    + _NAMES.replace(rb"\.", b"_")
    + rb')\{[^}\n]{0,512}quantile="0\.99"[^}\n]{0,512}\}[ \t]([0-9.eE+-]{1,32})(?=[ \t\r\n])'
)
_IN_MEMORY: Final = re.compile(rf"(?<![^.])raft\.({_NAMES.decode()})\Z")
_WINDOW: Final = 15.0
"""Seconds for which a sample counts toward the percentile, so that the next scrape includes it."""
_BY_PROMETHEUS_NAME: Final = {name.replace(b".", b"_"): timer for name, timer in _TIMERS.items()}
_LARGEST: Final = 2**53
"""The limit for a count or a sum. A float can't hold larger whole numbers."""


class Percentiles:
    """The 99th percentile of each timer.

    With statsd, it is calculated from the latest samples. With Prometheus metrics, it is read from the node's
    own quantile.
    """

    def __init__(self) -> None:
        self._samples = {timer: deque[tuple[float, float]](maxlen=1000) for timer in Timer}

    def add_samples(self, samples: Iterable[TimerSample], at: float) -> None:
        """Add the samples of a statsd packet."""
        for timer, value in samples:
            self._samples[timer].append((at, value))

    def add_response(self, body: bytes, at: float) -> None:
        """Replace the samples by the percentiles in a Prometheus response."""
        for samples in self._samples.values():
            samples.clear()
        for in_seconds, name, value in _P99.findall(body):
            with suppress(ValueError):
                self._samples[_BY_PROMETHEUS_NAME[name]].append(
                    (at, float(value) * (1000 if in_seconds else 1))
                )

    def p99(self, timer: Timer, now: float) -> float | None:
        """Return the percentile in seconds, or None without recent samples."""
        values = sorted(value for at, value in self._samples[timer] if now - at < _WINDOW)
        return values[math.ceil(0.99 * len(values)) - 1] / timer.unit if values else None


def in_packet(packet: bytes) -> list[TimerSample]:
    """Return the samples in a statsd packet."""
    return [(_TIMERS[name], float(value)) for name, value in _STATSD.findall(packet)]


def totals_of(samples: Iterable[TimerSample]) -> Totals:
    """Return the number and the sum of samples."""
    return _add((timer, 1, value) for timer, value in samples)


def in_response(body: bytes) -> Totals:
    """Return the timers in a Prometheus response. They count from the start of the process."""
    found: dict[tuple[bytes, bytes], float] = {}
    for prefix, name, part, value in _PROMETHEUS.findall(body):
        try:
            # Weaviate's timers have the prefix timer_, and are in seconds instead of milliseconds.
            found[name, part] = float(value) * (1000 if prefix and part == b"sum" else 1)
        except ValueError:
            continue
    return _add(
        (timer, int(found[name, b"count"]), found[name, b"sum"])
        for name, timer in _BY_PROMETHEUS_NAME.items()
        if {(name, b"count"), (name, b"sum")} <= found.keys() and found[name, b"count"] < _LARGEST
    )


def in_interval(metrics: Iterable[tuple[str, int, float]]) -> Totals:
    """Return the timers in an interval of the in-memory metrics, from each metric's name, count and sum."""
    return _add(
        (_TIMERS[found[1].encode()], count, total)
        for name, count, total in metrics
        if (found := _IN_MEMORY.search(name)) and 0 < count < _LARGEST and 0 <= total < _LARGEST
    )


def increase(before: Mapping[Timer, tuple[int, float]], after: Totals) -> Totals:
    """Return the number and the sum of the samples that each timer has gained between two responses.

    If a count has decreased, the process has restarted, and all its samples are new.
    """
    grown: Totals = {}
    for timer, (count, total) in after.items():
        count_before, sum_before = before.get(timer, (0, 0.0))
        grown[timer] = (
            (count, total) if count < count_before else (count - count_before, max(total - sum_before, 0.0))
        )
    return {timer: each for timer, each in grown.items() if each[0]}


def _add(samples: Iterable[tuple[Timer, int, float]]) -> Totals:
    totals: Totals = {}
    for timer, count, value in samples:
        count_before, total = totals.get(timer, (0, 0.0))
        totals[timer] = count_before + count, total + value / timer.unit
    return totals
