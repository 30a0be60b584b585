"""Decides when the sidecar reads and writes its database, and keeps a slow or broken disk from stopping it.

Writes are rare, because the node's Raft log needs the disk's bandwidth. ``database.py`` has the SQL.
"""

import asyncio
import contextlib
import logging
import math
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple, Self

import msgspec

from raft_exporter.cluster.states import State
from raft_exporter.config.schema import StoreConfig
from raft_exporter.health.history.write_periods import WritePeriod
from raft_exporter.runtime.errors import StoreError, UnusableDatabaseError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.tasks import Tasks
from raft_exporter.storage import database
from raft_exporter.storage.database import Stored
from raft_exporter.storage.events import Entry

_log = logging.getLogger(__name__)

MAX_EVENTS: Final = 2000
"""How many events are kept in memory, for the API, and while the database can't be written."""

_SAVE_SECONDS: Final = 300.0
"""Seconds between two writes of the database while no event occurs."""

_PROGRESS_SECONDS: Final = 8.0
"""Seconds between two updates of what the sidecar must know after all hosts have lost power.

The end of the current write period shows when the cluster last worked, and so when the outage began. The
mark, which is the highest applied index, shows whether the servers have returned with older data.
"""

_RETRY_SECONDS: Final = 30.0
"""Seconds until the next attempt after a failed write."""

_TIMEOUT: Final = 5.0
"""The longest wait for the disk, in seconds, when the sidecar starts and when an override is set."""

_CLOSE_TIMEOUT: Final = 0.8


class _Progress(NamedTuple):
    """What changes without an event: the last period of working or blocked writes, the mark, and the log."""

    period: WritePeriod | None = None
    mark: int | None = None
    changes: tuple[float, ...] = ()
    watched_until: float | None = None
    """The present time, if a member is not online.

    During a lasting fault, the other fields may not change. This one then causes the regular update.
    """

    @classmethod
    def of(cls, stored: Stored) -> Self:
        period = stored.writes[-1] if stored.writes else None
        streams = stored.observations.log.streams if stored.observations else ()
        changes = tuple(change.at for stream in streams for change in stream.changes[-1:])
        mark = stored.history.mark if stored.history else None
        members = stored.memory.members if stored.memory else ()
        has_fault = any(member.state is not State.ONLINE for member in members)
        return cls(period, mark, changes, stored.memory_at if has_fault else None)

    @property
    def period_start(self) -> float | None:
        return self.period.start if self.period else None


class Store:
    """Writes everything after each event, every five minutes and at the end, and the progress every 8 s.

    ``current`` returns what to write, except events. ``restore`` gets the content of the database before the
    first write. If the database can't be used, the sidecar runs without it and the store retries.
    """

    def __init__(
        self,
        config: StoreConfig,
        current: Callable[[], Stored],
        restore: Callable[[Stored], None],
        wall: Callable[[], float],
    ) -> None:
        self.errors = 0
        """Counts failed reads and writes, unusable files, and starts with unreadable rows."""
        self._config = config
        self._current = current
        self._restore = restore
        self._wall = wall
        self._events: list[Entry] = []
        self._loaded = False
        self._written = _Progress()
        self.error = ""
        """Why the latest write failed, or an empty text."""
        self._offset = math.inf
        """The event loop's time plus this offset is the Unix time from which the age of events is measured.

        The offset is set once, when the database is loaded. So if the system clock jumps ahead later, the
        events do not suddenly look old enough to be deleted.
        """
        self._changed = asyncio.Event()
        self._waiting: list[asyncio.Future[bool]] = []
        self._tasks = Tasks()
        self._open = False

    async def open(self) -> None:
        """Start the task that writes to the database, and wait until the stored content is restored.

        The wait ends after 5 seconds. The sidecar then starts without the stored content, and the task
        restores it as soon as the database can be read.
        """
        if self._config.path is not None:
            self._tasks.start("database", partial(self._run, Path(self._config.path)))
            self._open = True
            await self.save()

    def append(self, events: Sequence[Entry]) -> None:
        """Write these events soon."""
        self._events = [*self._events, *events][-MAX_EVENTS:]
        self._changed.set()

    def save_soon(self) -> None:
        """Write everything soon, although no event has occurred."""
        self._changed.set()

    async def save(self, patience: float = _TIMEOUT) -> bool:
        """Write everything now. Return whether it was on the disk within ``patience`` seconds."""
        if not self._open:
            return False
        saved = asyncio.get_running_loop().create_future()
        self._waiting.append(saved)
        self._changed.set()
        await asyncio.wait([saved], timeout=patience)
        return saved.done() and saved.result()

    async def close(self) -> None:
        """Write the state and the pending events a last time. Wait less than a second for the disk."""
        if self._open:
            if not await self.save(_CLOSE_TIMEOUT):
                event(_log, logging.WARNING, "state not saved", path=self._config.path)
            await self._tasks.close()

    async def _run(self, path: Path) -> None:
        while True:
            await self._until_due(path)
            self._changed.clear()
            waiting, self._waiting = self._waiting, []
            saved = await self._save(path)
            for each in waiting:
                each.set_result(saved)

    async def _until_due(self, path: Path) -> None:
        """Wait until the next full write of the database is due. Meanwhile, store the cluster's progress."""
        loop = asyncio.get_running_loop()
        due = loop.time() + (_RETRY_SECONDS if self.error else _SAVE_SECONDS)
        while True:
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout_at(min(due, loop.time() + _PROGRESS_SECONDS)):
                    await self._changed.wait()
            if self._changed.is_set() or loop.time() >= due or not await self._save_progress(path):
                return

    async def _save_progress(self, path: Path) -> bool:
        """Store the end of the current write period, the mark and the log, if one of them has changed.

        Return False if this small update is not enough, because a new period has begun or the update has
        failed. The caller then does a full write of the database.
        """
        if self.error:
            return True
        try:
            current = self._current()
            progress = _Progress.of(current)
            if progress != self._written and progress.period_start == self._written.period_start:
                await asyncio.to_thread(database.write_progress, path, progress.period, current)
                self._written = progress
        except Exception:  # the caller then writes everything, which reports the error
            return False
        return progress == self._written

    async def _save(self, path: Path) -> bool:
        try:
            try:
                await self._load_and_write(path)
            except UnusableDatabaseError as error:
                self.errors += 1
                new = await asyncio.to_thread(database.move_aside, path, self._wall())
                event(_log, logging.ERROR, "unusable database moved, creating a new one", error=error, to=new)
                await self._load_and_write(path)
        except Exception as error:  # after any error, the next attempt may succeed
            self.errors += 1
            if not self.error:
                bug = None if isinstance(error, StoreError) else error
                event(_log, logging.ERROR, "state not saved, retrying", error=error, exc_info=bug)
            self.error = str(error) or repr(error)
            return False
        if self.error:
            event(_log, logging.INFO, "state saved again", path=path)
        self.error = ""
        return True

    async def _load_and_write(self, path: Path) -> None:
        loop = asyncio.get_running_loop()
        if not self._loaded:
            # Load the database before the first write, which would otherwise delete the stored overrides.
            stored, unreadable = await asyncio.to_thread(database.load, path, MAX_EVENTS)
            self._loaded = True
            # Measure the age of events with a clock that continues from the last stored time. If the system
            # clock is wrongly far ahead at this start, the events are then not deleted as too old.
            stopped_at = max([stored.memory_at, *(each.at for each in stored.events[-1:])]) or math.inf
            self._offset = min(self._wall(), stopped_at) - loop.time()
            if unreadable:
                self.errors += 1
                event(_log, logging.ERROR, "unreadable rows skipped", path=path, rows=unreadable)
            self._restore(stored)
        events = tuple(self._events)
        current = msgspec.structs.replace(self._current(), events=events)
        if old := await asyncio.to_thread(
            database.write, path, current, self._config, loop.time() + self._offset
        ):
            event(_log, logging.INFO, "events older than store.journal_age deleted", events=old)
        self._written = _Progress.of(current)
        # Remove the written events by id, not by position: append() can drop the oldest ones during the
        # write.
        if events:
            self._events = [each for each in self._events if each.id > events[-1].id]
