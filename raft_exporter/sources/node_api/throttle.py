"""Keeps the sidecar's requests from adding to the load of a server that is slow or rate-limiting."""

import asyncio
from collections.abc import Callable, Coroutine, Hashable
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.node import LATE_VALID
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.http import HttpAnswer

PATIENT: Final = "patient request"
"""The name of the asyncio tasks for requests that may stay open after their poll has ended.

Any such task that is still running ends when the event loop stops.
"""
PATIENCE: Final = 10.0
"""Seconds for which a request stays open after its poll has given up on it.

Cancelling it would save the server no work, and the server can log an error for it.
"""

_SLOW: Final = 3
"""How many late answers in a row make the sidecar pause its requests to an endpoint."""
_SLOW_PAUSE: Final = 3.0
"""The longest pause after late answers, in seconds."""
_LIMITED_PAUSE: Final = 16.0
"""The longest pause after the status 429, in seconds. The pause starts at 2 s, and doubles each time."""
_REMEMBERED: Final = 60.0
"""Seconds for which the server still counts as overloaded after the sidecar last paused its requests."""

_IS_SLOW: Final = "the server responds slowly"
IS_LIMITED: Final = "the server is rate-limiting requests or connections (status 429)"

_Request = Callable[[], Coroutine[Any, Any, HttpAnswer]]


class Exchange(NamedTuple):
    """A request that has ended. ``request`` has its answer or its error."""

    request: asyncio.Task[HttpAnswer]
    sent_at: float
    ended_at: float


@dataclass
class _Endpoint:
    open: asyncio.Task[HttpAnswer] | None = None
    last: Exchange | None = None
    late: int = 0
    """The number of successive answers that came after their caller had given up."""
    refusal: HttpAnswer | None = None
    """The last answer, if it had the status 429."""
    refused_at: float = NEVER
    pause: float = 0.0
    """The seconds of the last pause after a refusal."""
    due: float = NEVER


class Throttle:
    """Limits the requests to a server's API, so that the sidecar does not add to an overload.

    Each endpoint has at most one open request, which is not cancelled when its poll ends. The requests to an
    endpoint pause after three late answers in a row, or after a refusal by a rate limit. ``is_limited``
    recognizes such a refusal, and ``inputs`` has the counters that the sidecar exports about its requests.
    """

    def __init__(self, is_limited: Callable[[HttpAnswer], bool], inputs: InputCounters) -> None:
        self._inputs = inputs
        self._is_limited = is_limited
        self._endpoints: dict[Hashable, _Endpoint] = {}
        self._reason, self._paused_at = "", NEVER
        self._valid_from = NEVER

    @property
    def reason(self) -> str:
        """Why the sidecar asks less than usual, or an empty text."""
        return self._reason if self._reason and _now() - self._paused_at < _REMEMBERED else ""

    async def send(self, key: Hashable, request: _Request, *, joins: bool = False) -> HttpAnswer:
        """Send ``request`` to the endpoint ``key`` as soon as that is allowed, and return the answer.

        If an earlier request to the endpoint is still open, wait until it ends. With ``joins``, return the
        answer to that earlier request instead of sending a new one.

        After a rate limit has refused a request, the endpoint is paused. During the pause, nothing is sent,
        and the stored refusal (status 429) is returned.

        If the caller's timeout cancels this call, the request continues in the background.
        """
        endpoint = self._endpoints.setdefault(key, _Endpoint())
        if joins and endpoint.open is not None:
            return await asyncio.shield(endpoint.open)
        while endpoint.open is not None or _now() < endpoint.due:
            if endpoint.open is not None:
                await asyncio.wait({endpoint.open})
            elif endpoint.refusal is not None:
                return endpoint.refusal
            else:
                await asyncio.sleep(endpoint.due - _now())
        gave_up = False
        sent = self._start(endpoint, request, lambda: gave_up, is_kept=not joins)
        try:
            return await asyncio.shield(sent)
        finally:
            gave_up = not sent.done()

    def latest(self, key: Hashable, request: _Request) -> Exchange | None:
        """Return the last request to the endpoint ``key`` that has ended, or None if it is too old.

        Also send ``request`` in the background, unless one is open or the endpoint is paused. These requests
        cause no pause for being slow, because their answers would then be too old.
        """
        endpoint = self._endpoints.setdefault(key, _Endpoint())
        if endpoint.open is None and _now() >= endpoint.due:
            self._start(endpoint, request, lambda: False, is_kept=True)
        return endpoint.last if endpoint.last and self._is_usable(endpoint.last) else None

    def last_duration(self) -> float:
        """Return the seconds that the newest of the answers for :meth:`latest` took. 0 if there is none."""
        usable = (each.last for each in self._endpoints.values() if each.last and self._is_usable(each.last))
        newest = max(usable, key=lambda exchange: exchange.ended_at, default=None)
        return 0.0 if newest is None else newest.ended_at - newest.sent_at

    def forget_answers(self) -> None:
        """Keep :meth:`latest` from returning any request that was sent so far, as with a former token."""
        self._valid_from = _now()

    def count_late(self, successive: int) -> None:
        """Mark the server as slow if too many ``successive`` answers came after the end of their poll."""
        if successive >= _SLOW:
            self._reason, self._paused_at = _IS_SLOW, _now()

    def close(self) -> None:
        """End the open requests."""
        for endpoint in self._endpoints.values():
            if endpoint.open is not None:
                endpoint.open.cancel()

    def _is_usable(self, exchange: Exchange) -> bool:
        return exchange.sent_at >= self._valid_from and _now() - exchange.sent_at < LATE_VALID

    def _start(
        self, endpoint: _Endpoint, request: _Request, gave_up: Callable[[], bool], *, is_kept: bool
    ) -> asyncio.Task[HttpAnswer]:
        def ended(sent: asyncio.Task[HttpAnswer]) -> None:
            if is_kept and not sent.cancelled():
                endpoint.last = Exchange(sent, began, _now())
            self._done(endpoint, sent, _now() - began if gave_up() else None)

        self._inputs.requests += 1
        began, endpoint.open = _now(), start_once(PATIENT, request())
        endpoint.open.add_done_callback(ended)
        return endpoint.open

    def _done(self, endpoint: _Endpoint, sent: asyncio.Task[HttpAnswer], late_after: float | None) -> None:
        now, endpoint.open = _now(), None
        answer = None if sent.cancelled() or sent.exception() else sent.result()
        endpoint.late = 0 if answer is None or late_after is None else endpoint.late + 1
        endpoint.refusal = answer if answer is not None and self._is_limited(answer) else None
        if endpoint.refusal is not None:
            again = now - endpoint.refused_at < _REMEMBERED
            endpoint.refused_at, endpoint.pause = now, min(2 * endpoint.pause if again else 2, _LIMITED_PAUSE)
            self._pause(endpoint, endpoint.pause, IS_LIMITED)
        elif late_after is not None and endpoint.late >= _SLOW:
            self._pause(endpoint, min(2 * late_after, _SLOW_PAUSE), _IS_SLOW)

    def _pause(self, endpoint: _Endpoint, seconds: float, reason: str) -> None:
        endpoint.due = _now() + seconds
        self._reason, self._paused_at = reason, _now()


def _now() -> float:
    return asyncio.get_running_loop().time()
