"""Evidence for the main loop from the metrics that go-metrics always keeps in memory.

The APIs of Vault, OpenBao, Consul and Nomad return them as JSON, without a telemetry setting of the server:
the last complete interval of ten seconds. So a main loop that hangs is known after 10 to 20 seconds.
"""

from __future__ import annotations

import asyncio
from enum import Enum, auto
from typing import Final

import msgspec
from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.cluster.evidence import Evidence, MainLoopWorked, TelemetryHeard
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.node_api.adapter import OPTIONAL_SHARE
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.telemetry.main_loop import MainLoop, Signs

_SECONDS: Final = 10.0
_RETRY: Final = 60.0
_LONGEST_RETRY: Final = 3600.0
"""Time after a failure. It doubles with each status 500: Consul logs an error if a value is not a number."""
_AFTER_TIMEOUT: Final = (1.0, 1.0, 2.0, 4.0, 8.0, 16.0, 32.0)
"""Seconds after each of several timeouts in a row. A server whose disk begins to hang is often slow."""
_HEARTBEATS: Final = 10
"""A leader with two followers sends more per interval, even with a HeartbeatTimeout of 10 s."""
_TAKEOVER: Final = 5.0
"""Time in which a Vault server that became active can still be too slow."""


class _Sample(Struct, frozen=True, rename="pascal"):
    name: str
    count: int
    labels: dict[str, str] | None = None


class _Interval(Struct, frozen=True, rename="pascal"):
    timestamp: str
    samples: tuple[_Sample, ...] | None = None

    @property
    def signs(self) -> Signs:
        """The signs of the main loop. ``Count`` is the number in this interval."""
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
        """Whether the node sent heartbeats, but never checked its lease, which a leader's main loop does."""
        sent = (sample.count for sample in self.samples or () if "raft.replication.heartbeat" in sample.name)
        return sum(sent) >= _HEARTBEATS and not any(self.signs)


_INTERVAL: Final = Decoder(_Interval)


class _Failure(Enum):
    TIMEOUT = auto()
    LOGGED = auto()
    """The status 500, which the server also logs."""
    OTHER = auto()


async def _fetch(api: Api, path: str) -> _Interval | _Failure:
    try:
        answer = await api.get(path)
        if answer.status == 200:
            return _INTERVAL.decode(answer.body)
    except NodeError as error:
        return _Failure.TIMEOUT if error.reason == "timeout" else _Failure.OTHER
    except (msgspec.DecodeError, UnicodeDecodeError):
        return _Failure.OTHER
    return _Failure.LOGGED if answer.status == 500 else _Failure.OTHER


class Intervals:
    """Requests each interval of one node once, when its end is known: the response is large."""

    def __init__(self) -> None:
        self.reset()

    def reset(self) -> None:
        """Forget everything, because the node may restart, or has no leader that moves its main loop."""
        self._main_loop = MainLoop()
        self._open: tuple[asyncio.Task[_Interval | _Failure], float] | None = None
        """The request whose answer is not used yet, and its time."""
        self._timestamp = ""
        self._had_hung_leader = False
        self._retry, self._timeouts = _RETRY, 0
        self._asked_at = self._ended_at = self._due = self._hurry_until = NEVER
        self._ended_by = float("inf")
        """The latest time at which the last interval can have ended."""

    def hurry(self, now: float) -> None:
        """Repeat failed requests without a pause for a short time, because the node can answer from now on.

        A hang is detected sooner if an earlier response had a sign of the main loop.
        """
        self._due, self._hurry_until = NEVER, now + _TAKEOVER
        self._retry, self._timeouts = _RETRY, 0

    async def ask(self, api: Api, path: str, now: float, *, is_needed: bool = True) -> list[Evidence]:
        """Return the evidence of a new interval. It is empty if there is none, or if the request fails.

        A busy server can need longer than a turn. A later turn then takes its answer.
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
        self._retry, self._timeouts = _RETRY, 0
        return self._add(answer, sent_at, now)

    def _add(self, interval: _Interval, sent_at: float, now: float) -> list[Evidence]:
        before, self._asked_at = self._asked_at, sent_at
        if interval.timestamp == self._timestamp:
            return []
        self._timestamp = interval.timestamp
        if before == NEVER:
            return []  # it can be incomplete, or have ended ten seconds ago
        # If it was not there at that time, the clocks have drifted apart, and the end is found anew.
        expected = self._ended_by + _SECONDS
        self._ended_by = now if before >= expected else min(now, expected)
        self._due = self._ended_by + _SECONDS
        # It ended after the previous request, and ten seconds after the interval before it.
        self._ended_at = min(max(before, self._ended_at + _SECONDS), now)
        self._main_loop.add(interval.signs, self._ended_at)
        return self._evidence(interval, now - self._ended_at)

    def _pause(self, now: float, failure: _Failure) -> None:
        """Decide when to repeat a request that has failed."""
        self._asked_at = NEVER
        if failure is _Failure.TIMEOUT and self._timeouts < len(_AFTER_TIMEOUT):
            self._due = now + _AFTER_TIMEOUT[self._timeouts]
            self._timeouts += 1
        elif now >= self._hurry_until:
            self._due = now + self._retry
            self._retry = min(2 * self._retry, _LONGEST_RETRY) if failure is _Failure.LOGGED else _RETRY

    def _evidence(self, interval: _Interval, age: float) -> list[Evidence]:
        hung_before, self._had_hung_leader = self._had_hung_leader, interval.has_hung_leader
        if self._main_loop.at == NEVER:
            if not (hung_before and interval.has_hung_leader):
                return []
            # It hung before the first request. The pause counts from the end of the previous interval.
            self._main_loop.at = self._ended_at - _SECONDS
            return [MainLoopWorked(age + _SECONDS, within=_SECONDS), TelemetryHeard(age)]
        works = self._main_loop.at == self._ended_at
        worked = MainLoopWorked(age, within=_SECONDS, installs_snapshot=self._main_loop.installs_snapshot)
        return [*([worked] if works else []), TelemetryHeard(age)]
