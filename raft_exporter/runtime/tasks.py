"""Starts all background tasks of the sidecar, and logs each unexpected exception in them."""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Coroutine
from typing import Any, Final

from raft_exporter.runtime.errors import RaftExporterError
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.logs import event

_log = logging.getLogger(__name__)

_RESTART_SECONDS: Final = 1.0
_QUIET_SECONDS: Final = 60.0
"""Seconds for which a task's repeated error is not logged again."""


class Tasks:
    """The owner of background tasks. It restarts a task that fails, and stops all of them at the end."""

    def __init__(self) -> None:
        self._running: set[asyncio.Task[None]] = set()
        self._cancelled: set[asyncio.Task[None]] = set()
        """The tasks that :meth:`cancel` has cancelled. ``Task.cancelling`` also counts expiring timeouts."""

    def start(self, name: str, work: Callable[[], Awaitable[None]]) -> asyncio.Task[None]:
        """Run ``work`` until it returns or is cancelled. After an error, log it and run ``work`` again."""
        task = asyncio.create_task(_keep_running(name, work), name=name)
        self._running.add(task)
        task.add_done_callback(self._running.discard)
        return task

    def cancel(self, *chosen: asyncio.Task[None]) -> set[asyncio.Task[None]]:
        """Cancel the ``chosen`` tasks, or all. Return all tasks that have not ended yet."""
        ending = set(chosen or self._running)
        for task in ending - self._cancelled:  # cancelling a task twice would interrupt its clean-up
            task.cancel()
        self._cancelled = (self._cancelled | ending) & self._running
        return set(self._running)

    async def close(self) -> None:
        """Cancel all tasks, and wait until they have ended. New ones can be started afterwards."""
        if ending := self.cancel():
            await asyncio.wait(ending)


def start_once[T](name: str, work: Coroutine[Any, Any, T]) -> asyncio.Task[T]:
    """Run ``work`` once, for a caller that keeps the task and reads its result.

    The caller handles the errors of this package. Any other error is a bug, and is logged.
    """
    task = asyncio.create_task(work, name=name)
    task.add_done_callback(_log_bug)
    return task


async def _keep_running(name: str, work: Callable[[], Awaitable[None]]) -> None:
    loop, task = asyncio.get_running_loop(), asyncio.current_task()
    logged, logged_at = "", 0.0
    while True:
        try:
            return await work()
        except Exception as error:
            INTERNAL_ERRORS.total += 1
            if task is not None and task.cancelling():
                event(_log, logging.ERROR, "internal error in a task", task=name, exc_info=error)
                return None
            if repr(error) != logged or loop.time() - logged_at >= _QUIET_SECONDS:
                logged, logged_at = repr(error), loop.time()
                event(_log, logging.ERROR, "internal error in a task, restarting", task=name, exc_info=error)
        await asyncio.sleep(_RESTART_SECONDS)


def _log_bug(task: asyncio.Task[Any]) -> None:
    error = None if task.cancelled() else task.exception()
    if isinstance(error, Exception) and not isinstance(error, RaftExporterError):
        INTERNAL_ERRORS.total += 1
        event(_log, logging.ERROR, "internal error in a task", task=task.get_name(), exc_info=error)
