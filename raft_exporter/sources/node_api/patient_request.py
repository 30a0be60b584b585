"""A request that may stay open across polls, to tell a slow server from one that does not answer at all."""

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
"""The most seconds that one gap between two polls adds to a request's waiting time.

A longer gap means that the sidecar was paused, or the whole host with the server. Such a pause must not look
like a server that does not answer.
"""


class PatientRequest:
    """Repeats one GET request, but never while the previous one is still open.

    A poll waits for less than a second. If the request ended with its poll, a slow server would seem to hang.
    So the request continues in the background for up to 30 s.
    """

    def __init__(self, path: str) -> None:
        self._path = path
        self._sent: asyncio.Task[HttpAnswer] | None = None
        self._served: bool | None = None
        """Whether the server served the last request: False after a timeout or a status of 500 or more.

        None if that is unknown, as with a closed port.
        """
        self._sent_at = 0.0
        self._unread: tuple[HttpAnswer, float] | None = None
        self._waiting = 0.0
        """For how many seconds the server has left the requests unserved, counted from the first of them.

        The value was last updated at the time ``_counted_at``.
        """
        self._counted_at = 0.0

    async def get(self, api: Api, now: float) -> HttpAnswer:
        """Send the request for the poll at the time ``now``, and return its answer. NodeError if it fails.

        If the caller's timeout ends this call, the request continues, and :meth:`late` returns its answer.
        """
        self._count(now)
        # A request that is still open is from an earlier poll, so its answer may be outdated. Wait for it,
        # and ask again.
        while self._sent is not None:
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
        """Return an answer that came too late for its poll, with the seconds since its request, or None.

        Each answer is returned only once.
        """
        unread, self._unread = self._unread, None
        return None if unread is None else (unread[0], now - unread[1])

    def result(self, now: float) -> RequestServed | None:
        """Return whether the server serves the request, and if not, for how long. None if that is unknown."""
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
            # Any status below 500 counts as served, even a refusal such as 403. The server writes a refused
            # request to its audit log too, so the answer proves that the audit log does not hang.
            self._served, self._unread = sent.result().status < 500, (sent.result(), self._sent_at)
        else:
            self._served = False if isinstance(error, NodeError) and error.reason == "timeout" else None
