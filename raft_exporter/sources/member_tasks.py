"""Runs one background task for each member, such as a prober, and aligns the times of their requests."""

import asyncio
import math
from collections.abc import Callable, Mapping
from typing import Final, Protocol

from raft_exporter.runtime.tasks import Tasks

MAX_INTERVALS: Final = 1.2
"""The longest wait that :func:`next_request_at` can cause, as a multiple of the interval."""


def next_request_at(now: float, interval: float) -> float:
    """Return when to send the next request: at the next multiple of ``interval`` that is not too close.

    The result is between 0.2 and 1.2 intervals after ``now``. So all tasks of a sidecar send their requests
    together, which saves CPU: each wake-up of the process costs as much as a request.
    """
    return math.ceil(now / interval + MAX_INTERVALS - 1) * interval


class Clock:
    """The time of the event loop. The simulation in bench/ runs the same workers with a clock of its own."""

    def now(self) -> float:
        """Return the monotonic time in seconds."""
        return asyncio.get_running_loop().time()

    async def sleep_until(self, due: float) -> None:
        """Wait until the time ``due``."""
        await asyncio.sleep(due - self.now())


class Worker(Protocol):
    """A task that serves one member, such as a prober or a fetcher of reports."""

    async def run(self) -> None:
        """Work until cancelled."""
        ...


class PerMember[Place, W: Worker]:
    """Keeps one worker running for each member.

    ``make`` creates a worker from a member's id and its place. The place is what the worker connects to, such
    as an address with its TLS settings.
    """

    def __init__(self, make: Callable[[str, Place], W]) -> None:
        self._make = make
        self._active: dict[str, tuple[Place, W, asyncio.Task[None]]] = {}
        self._tasks = Tasks()

    def assign(self, wanted: Mapping[str, Place]) -> None:
        """Run one worker for each member in ``wanted``. Replace it if the place of the member changed."""
        for peer, (place, _, task) in list(self._active.items()):
            if wanted.get(peer) != place:
                del self._active[peer]
                self._tasks.cancel(task)
        for peer, place in wanted.items():
            if peer not in self._active:
                worker = self._make(peer, place)
                task = self._tasks.start(f"{type(worker).__name__} of {peer}", worker.run)
                self._active[peer] = place, worker, task

    def workers(self) -> list[W]:
        """Return the active workers."""
        return [worker for _, worker, _ in self._active.values()]

    def stop(self) -> set[asyncio.Task[None]]:
        """Cancel all workers. Return the tasks that have not ended yet."""
        self._active.clear()
        return self._tasks.cancel()
