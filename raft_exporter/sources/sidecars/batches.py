"""Answers several requests for this sidecar's report with one report.

In a large cluster, all sidecars ask the voters' sidecars. Creating a report for each request would cost CPU
time in proportion to the square of the cluster's size. A cached report is no solution: the receiver assumes
that the report was written at the start of its request, so old contacts would look fresh. Instead, requests
wait briefly, and share a report that is newer than all of them.
"""

from collections.abc import Callable

from raft_exporter.cluster.states import NEVER
from raft_exporter.sources.member_tasks import Clock


class ReportBatches:
    """Calls ``create`` at most once in ``gap()`` seconds."""

    clock = Clock()

    def __init__(self, create: Callable[[], bytes | None], gap: Callable[[], float]) -> None:
        self._create = create
        self._gap = gap
        self._body: bytes | None = None
        self._created_at = NEVER
        self._count = 0

    async def next(self) -> bytes | None:
        """Return a report that was created after the start of this call."""
        count, due = self._count, self._created_at + self._gap()
        if due > self.clock.now():
            await self.clock.sleep_until(due)
        if self._count == count:
            self._body, self._created_at = self._create(), self.clock.now()
            self._count += 1
        return self._body
