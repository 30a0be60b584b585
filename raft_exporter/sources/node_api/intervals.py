"""Evidence of the main loop, and Raft's timers, from the metrics that go-metrics always keeps in memory.

The APIs of Vault, OpenBao, Consul and Nomad return these metrics as JSON, even if the server has no telemetry
setting. An answer covers the last complete interval of ten seconds. So a hung main loop is detected after 10
to 20 seconds.

An interval has the count and the sum of each timer, but not its samples. So it has no percentiles.
"""

import asyncio
from enum import Enum, auto
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cluster.evidence import Evidence, MainLoopWorked, TelemetryHeard, Timed, Timer
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.node_api.adapter import OPTIONAL_SHARE
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.metrics_summary import MetricsSummary
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.telemetry import timers
from raft_exporter.sources.telemetry.main_loop import MainLoop, Signs

_SECONDS: Final = 10.0
"""The length of one interval of go-metrics, in seconds."""
_RETRY: Final = 60.0
"""The usual pause after a failed request, in seconds."""
_FIRST_RETRY: Final = 2 * _SECONDS
_LONGEST_RETRY: Final = 3600.0
"""The first and the longest pause after the status 500, in seconds.

Consul fails while a metric is NaN. That is so in its first interval, which it serves for up to 20 s. The
pause doubles with each further failure, because Consul logs an error for each request.
"""
_AFTER_TIMEOUT: Final = (1.0, 1.0, 2.0, 4.0, 8.0, 16.0, 32.0)
"""The pauses, in seconds, after the first, second and each further timeout in a row.

They are much shorter than the pause after other failures. A server whose disk begins to hang is often slow to
answer, and its metrics are needed most at that time.
"""
_HEARTBEATS: Final = 10
"""How many sent heartbeats in one interval show that the node is a leader.

A leader with two followers sends more than that, even with a HeartbeatTimeout of 10 s.
"""
_APPEND: Final = "raft.replication.appendEntries.rpc"
"""The leader's requests to one follower. Most are empty, so only the longest shows the follower's disk."""
_FREE_PAGES: Final = "raft_storage.bolt.freelist.allocated_bytes"
_LONGEST_APPEND: Final = 3_600_000.0
"""The milliseconds from which such a request is impossible."""
_TAKEOVER: Final = 5.0
"""Seconds for which a Vault server that has just become active can still be too slow to answer."""


class _Sample(Struct, frozen=True, rename="pascal"):
    name: str
    count: int
    sum: float | None = None
    max: float | None = None
    labels: dict[str, str] | None = None


class _Gauge(Struct, frozen=True, rename="pascal"):
    name: str
    value: float | None = None
    labels: dict[str, str] | None = None


class _Interval(Struct, frozen=True, rename="pascal"):
    timestamp: str
    samples: tuple[_Sample, ...] | None = None
    counters: tuple[_Sample, ...] | None = None
    gauges: tuple[_Gauge, ...] | None = None

    @property
    def free_pages(self) -> int | None:
        """The bytes of the free pages in ``vault.db``. None if the interval lacks that gauge."""
        sizes = (
            int(each.value)
            for each in self.gauges or ()
            if each.name.endswith(_FREE_PAGES) and (each.labels or {}).get("database") == "fsm"
            if each.value is not None and each.value >= 0
        )
        return max(sizes, default=None)

    @property
    def signs(self) -> Signs:
        """How many samples of the main loop's metrics this interval has."""
        samples = self.samples or ()
        return Signs(
            sum(each.count for each in samples if each.name.endswith("raft.thread.main.saturation")),
            sum(each.count for each in samples if each.name.endswith("raft.leader.lastContact")),
            sum(
                each.count
                for each in samples
                if each.name.endswith("raft.net.rpcEnqueue")
                and (each.labels or {}).get("rpcType") == "InstallSnapshot"
            ),
        )

    @property
    def has_hung_leader(self) -> bool:
        """Whether the interval shows a leader with a hung main loop.

        The node sent heartbeats, but never checked its lease, which a leader's main loop does regularly.
        """
        sent = (sample.count for sample in self.samples or () if "raft.replication.heartbeat" in sample.name)
        return sum(sent) >= _HEARTBEATS and not any(self.signs)

    @property
    def timed(self) -> list[Timed]:
        """The samples of Raft's timers in this interval.

        An interval with Raft metrics but without a commit has a commit timer with the count 0. That shows the
        difference between an idle node and one that reports no timers.
        """
        of_raft = [
            (each.name, each.count, each.sum)
            for each in self.samples or ()
            if "raft." in each.name and each.sum is not None
        ]
        totals = {Timer.COMMIT: (0, 0.0)} | timers.in_interval(of_raft) if of_raft else {}
        appends = [each.max for each in self.samples or () if each.name.endswith(_APPEND) and each.max]
        if appends and 0 < min(appends) < _LONGEST_APPEND:
            totals[Timer.APPEND] = 1, min(appends) / Timer.APPEND.unit
        return [Timed(timer, count, total) for timer, (count, total) in totals.items()]


_INTERVAL: Final = Decoder(_Interval)


class _Failure(Enum):
    TIMEOUT = auto()
    LOGGED = auto()
    """The server answered with status 500, and has logged an error for the request."""
    OTHER = auto()


async def _fetch(api: Api, path: str) -> _Interval | _Failure:
    try:
        answer = await api.get(path)
        if answer.status == 200:
            return _INTERVAL.decode(answer.body)
    except NodeError as error:
        return _Failure.TIMEOUT if error.reason == "timeout" else _Failure.OTHER
    except msgspec.DecodeError, UnicodeDecodeError:
        return _Failure.OTHER
    return _Failure.LOGGED if answer.status == 500 else _Failure.OTHER


class Intervals:
    """Reads the server's in-memory metrics, which go-metrics collects in intervals of 10 s.

    The response is large, so each interval is fetched only once, just after it has ended. To learn when the
    intervals end, the first requests are sent in each poll, until the timestamp in the answer changes.
    """

    def __init__(self, summary: MetricsSummary | None = None) -> None:
        self._summary = summary or MetricsSummary()
        self.reset()

    def reset(self) -> None:
        """Forget all intervals, because the node may have restarted, or has no leader.

        Without a leader, the main loop of a healthy node can be idle, which would look like a hang.
        """
        self._main_loop = MainLoop()
        self._summary.restarted()
        self.free_pages: int | None = None
        """The bytes of the free pages in ``vault.db``, as of the last interval. None if that is unknown."""
        self._open: tuple[asyncio.Task[_Interval | _Failure], float] | None = None
        """The request whose answer has not been used yet, and the time at which it was sent."""
        self._timestamp = ""
        self._had_hung_leader = False
        self._retry, self._timeouts = _FIRST_RETRY, 0
        self._asked_at = self._ended_at = self._due = self._hurry_until = NEVER
        self._ended_by = float("inf")
        """The latest time at which the last 10 s interval of the server's metrics can have ended."""

    def hurry(self, now: float) -> None:
        """Send the next request at once, and retry failures without the long pause for ``_TAKEOVER`` seconds.

        Call this when the node begins to serve its metrics, as a Vault server does when it becomes active.
        The aim is to get an early proof that the main loop works. Without such a proof, detecting a hang
        takes two intervals instead of one.
        """
        self._due, self._hurry_until = NEVER, now + _TAKEOVER
        self._retry, self._timeouts = _FIRST_RETRY, 0

    async def ask(self, api: Api, path: str, now: float, *, is_needed: bool = True) -> list[Evidence]:
        """Request the last 10 s of metrics if that is due, and return their evidence.

        The result is empty if there is no new interval, or if the request fails. A busy server can take
        longer than one poll to answer, and a later poll then uses that answer.

        Pass ``is_needed=False`` to request nothing, for example while telemetry already shows the main loop.
        """
        if not is_needed:
            self.reset()
            return []
        if self._open is None:
            if now < self._due:
                return []
            self._open = start_once(PATIENT, _fetch(api.patient(_SECONDS), path)), now
        request, sent_at = self._open
        await asyncio.wait({request}, timeout=OPTIONAL_SHARE * api.timeout if sent_at == now else 0)
        if not request.done():
            return []
        self._open = None
        answer = request.result() if now - sent_at < _SECONDS else _Failure.TIMEOUT
        if isinstance(answer, _Failure):
            self._pause(now, answer)
            return []
        self._retry, self._timeouts = _FIRST_RETRY, 0
        return self._add(answer, sent_at, now)

    def _add(self, interval: _Interval, sent_at: float, now: float) -> list[Evidence]:
        before, self._asked_at = self._asked_at, sent_at
        if interval.timestamp == self._timestamp:
            return []
        self._timestamp, self.free_pages = interval.timestamp, interval.free_pages
        self._summary.add((interval.samples or ()) + (interval.counters or ()), _SECONDS, now)
        if before == NEVER:
            # Skip the first interval: it can be incomplete, and the time of its end is unknown.
            return []
        # _ended_by is the latest time at which this interval can have ended. It is expected to be 10 s after
        # that of the previous interval. If a request at or after the expected time still got the previous
        # interval, the server's clock has drifted from the sidecar's. The estimate then restarts from now.
        expected = self._ended_by + _SECONDS
        self._ended_by = now if before >= expected else min(now, expected)
        self._due = self._ended_by + _SECONDS
        # _ended_at is the earliest time at which this interval can have ended. It can't have ended before the
        # previous request, which still got the previous interval, nor less than 10 s after that interval.
        self._ended_at = min(max(before, self._ended_at + _SECONDS), now)
        self._main_loop.add(interval.signs, self._ended_at)
        return [*self._of_main_loop(interval, now - self._ended_at), *interval.timed]

    def _pause(self, now: float, failure: _Failure) -> None:
        """Decide when to repeat a request that has failed."""
        self._asked_at, self.free_pages = NEVER, None
        if failure is _Failure.TIMEOUT and self._timeouts < len(_AFTER_TIMEOUT):
            self._due = now + _AFTER_TIMEOUT[self._timeouts]
            self._timeouts += 1
        elif now >= self._hurry_until and failure is _Failure.LOGGED:
            self._due, self._retry = now + self._retry, min(2 * self._retry, _LONGEST_RETRY)
        elif now >= self._hurry_until:
            self._due, self._retry = now + _RETRY, _FIRST_RETRY

    def _of_main_loop(self, interval: _Interval, age: float) -> list[Evidence]:
        hung_before, self._had_hung_leader = self._had_hung_leader, interval.has_hung_leader
        if self._main_loop.at == NEVER:
            if not (hung_before and interval.has_hung_leader):
                return []
            # No interval has shown a working main loop, and the last two both show a hung leader. So the hang
            # began before the sidecar's first request. Its true start is unknown, so count it from the end of
            # the first of these two intervals.
            self._main_loop.at = self._ended_at - _SECONDS
            return [MainLoopWorked(age + _SECONDS, within=_SECONDS), TelemetryHeard(age)]
        works = self._main_loop.at == self._ended_at
        worked = MainLoopWorked(age, within=_SECONDS, installs_snapshot=self._main_loop.installs_snapshot)
        return [*([worked] if works else []), TelemetryHeard(age)]
