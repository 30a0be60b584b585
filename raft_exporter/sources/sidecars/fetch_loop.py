"""The loop that fetches the report of one other sidecar, and turns each result into evidence.

``fetcher.py`` adds the HTTP request. The simulation in ``bench`` runs the same loop without a network.
"""

import logging
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Report
from raft_exporter.runtime.logs import event
from raft_exporter.sources.member_tasks import MAX_INTERVALS, Clock, next_request_at
from raft_exporter.sources.sidecars.without_report import UNKNOWN_NODE, UnnamedNode

_log = logging.getLogger(__name__)

_CALM_RESTS: Final = 2
"""How many intervals a fetcher skips while the cluster is calm."""


class FetchTiming(Struct, frozen=True):
    """The timing of requests, in seconds."""

    interval: float
    """The time from the start of one request to the start of the next."""
    timeout: float
    """The timeout for one report, including all connection attempts."""
    connect: float
    """The timeout of a connection attempt. It is short: the kernel repeats a lost SYN only after a second."""

    @classmethod
    def of(cls, unit: float, interval: float | None, timeout: float | None) -> FetchTiming:
        """Return the timing of the requests. ``unit`` is T: the HeartbeatTimeout, limited to 0.3 to 1 s.

        The default interval is T/2. The default timeout is 0.8 T, but at least 0.5 s. A report is valid for
        2 T, so the last report stays valid even if one request times out. The timeout is tuned for a link
        with 30 % packet loss, where it leaves the fewest periods without a valid report.
        """
        longest = max(0.8 * unit, 0.5)
        limit = min(timeout or longest, longest)
        return cls(
            interval=min(interval or unit / 2, unit / MAX_INTERVALS),
            timeout=limit,
            connect=min(max(limit / 4, 0.25), limit),
        )

    def report_gap(self, *, calm: bool) -> float:
        """Return how many seconds this sidecar may delay a request for its report.

        The delay lets it answer several requests with one report. Meanwhile, the asking sidecar relies on the
        previous report, which must not expire. So the delay is at most 0.4 request intervals. While the
        cluster is ``calm``, the sidecars ask less often and the previous report is older, so the limit is
        0.2 intervals.
        """
        return min(self.interval * (0.2 if calm else 0.4), self.timeout / 4)


class FetchLoop(ABC):
    """Fetches the report of the sidecar of ``peer`` again and again. The subclasses define the request."""

    clock = Clock()

    def __init__(self, peer: str, timing: FetchTiming, take: Callable[[ProbeResult | Report], None]) -> None:
        self.peer = peer
        self.timing = timing
        self.calm = False
        """The result of ``ClusterState.is_calm``. The loop then fetches only every third report."""
        self.has_log: Callable[[], bool] = lambda: True
        """Returns whether this sidecar has that one's log. If not, it asks for the whole log."""
        self._take = take
        self._failures = 0

    async def run(self) -> None:
        """Fetch until cancelled."""
        while True:
            began = self.clock.now()
            try:
                await self._poll()
            except Exception as error:
                # An unexpected exception in a request is a bug of the exporter. It must not end the fetching.
                message = "internal error while fetching a report"
                event(_log, logging.ERROR, message, peer=self.peer, error=repr(error))
            await self._rest(began)
            for _ in range(_CALM_RESTS):
                if self.calm:
                    await self._rest(began)

    @abstractmethod
    async def _poll(self) -> None:
        """Request the report once, and call :meth:`_received` or :meth:`_missed`."""

    def _received(self, report: Report, took: float) -> None:
        self._failures = 0
        self._take(ProbeResult(self.peer, ProbeKind.SIDECAR, Outcome.OK, round_trip=took, host_age=0.0))
        # The other sidecar wrote its report at some time during the request. Assume the start, so that the
        # report never seems newer than it is.
        self._take(replace(report, age=took))

    def _missed(
        self,
        outcome: Outcome,
        *,
        host_answered: bool,
        node: UnnamedNode = UNKNOWN_NODE,
        other_version: bool = False,
    ) -> None:
        self._failures += 1
        host_age = 0.0 if host_answered else None
        result = ProbeResult(self.peer, ProbeKind.SIDECAR, outcome, host_age=host_age)
        self._take(
            replace(
                result,
                sealed=node.is_sealed,
                not_joined=node.not_joined,
                lacks_volume=node.lacks_volume,
                knows_removal=node.removed,
                has_ticket=node.has_ticket,
                other_version=other_version,
            )
        )

    async def _rest(self, began: float) -> None:
        """Wait until the next request is due. The last one began at ``began``.

        A request is usually sent at the same moment as those of the sidecar's other tasks, to save CPU time.
        A retry after a failure does not wait for that moment.
        """
        now, interval = self.clock.now(), self.timing.interval
        urgent = self._failures and not self.calm
        due = max(began + interval, now + interval / 5) if urgent else next_request_at(now, interval)
        await self.clock.sleep_until(due)
