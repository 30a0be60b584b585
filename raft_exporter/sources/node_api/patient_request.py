"""A request that shows whether a server still answers."""

from __future__ import annotations

import asyncio
from typing import Final

from raft_exporter.cluster.evidence import RequestServed
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.throttle import PATIENT

_PATIENCE: Final = 30.0
"""Seconds after which a request without an answer is sent again."""
_MAX_STEP: Final = 2.0
"""The most seconds that count from one turn to the next. Otherwise, the sidecar or the server was paused."""


class PatientRequest:
    """Sends the same request in each turn, but never before the last one is answered.

    A turn waits for less than a second. If it ended the request, a slow server would seem to hang.
    """

    def __init__(self, path: str) -> None:
        self._path = path
        self._sent: asyncio.Task[HttpAnswer] | None = None
        self._served: bool | None = None
        """Whether the server answered the last request. None if that is unknown, as with a closed port."""
        self._sent_at = 0.0
        self._unread: tuple[HttpAnswer, float] | None = None
        self._waiting = 0.0
        """The time since the first request that was not served, at the time ``_counted_at``."""
        self._counted_at = 0.0

    async def get(self, api: Api, now: float) -> HttpAnswer:
        """Return the answer to a request of the turn at ``now``. NodeError if the request fails.

        The caller limits the time. The request goes on after that, and :meth:`late` has its answer.
        """
        self._count(now)
        while self._sent is not None:  # it is of an earlier turn, so its answer can be old
            await asyncio.wait({self._sent})
        answer = await asyncio.shield(self.send(api, now))
        self._unread = None
        return answer

    def send(self, api: Api, now: float) -> asyncio.Task[HttpAnswer]:
        """Send the request, unless the last one is not answered yet. Return its task."""
        self._count(now)
        if self._sent is None:
            if self._served is not False:
                self._waiting = 0.0
            self._sent, self._sent_at = start_once(PATIENT, api.patient(_PATIENCE).get(self._path)), now
            self._sent.add_done_callback(self._done)
        return self._sent

    def late(self, now: float) -> tuple[HttpAnswer, float] | None:
        """Return once the last answer that came too late for its turn, and the seconds since its request."""
        unread, self._unread = self._unread, None
        return None if unread is None else (unread[0], now - unread[1])

    def result(self, now: float) -> RequestServed | None:
        """Return whether the server answers at ``now``. None if that is unknown."""
        self._count(now)
        if self._sent is None and self._served is not False:
            return None if self._served is None else RequestServed(served=True)
        return RequestServed(served=False, waiting=self._waiting)

    def _count(self, now: float) -> None:
        self._waiting += min(now - self._counted_at, _MAX_STEP)
        self._counted_at = now

    def _done(self, sent: asyncio.Task[HttpAnswer]) -> None:
        self._sent = None
        if sent.cancelled():
            return
        error = sent.exception()
        if error is None:
            # The server also writes a request that it refuses to its audit log, before it answers.
            self._served, self._unread = sent.result().status < 500, (sent.result(), self._sent_at)
        else:
            self._served = False if isinstance(error, NodeError) and error.reason == "timeout" else None
