"""The event stream for the status page (docs/api.md).

https://html.spec.whatwg.org/multipage/server-sent-events.html
"""

import asyncio
from collections.abc import Callable, Sequence
from typing import Final, Literal

import msgspec
from aiohttp import web
from msgspec import Struct

from raft_exporter import __version__
from raft_exporter.cluster.override import FORCED
from raft_exporter.cluster.states import REASONS, Reason
from raft_exporter.storage.events import Entry
from raft_exporter.views.api_responses import Events, named_events
from raft_exporter.views.api_types import ClusterView
from raft_exporter.web.access import Rights

MAX_STREAMS: Final = 64
"""The maximum number of open streams. At the limit, a new stream replaces the oldest one."""
SHOWN_EVENTS: Final = 100
"""The number of events at the start of a stream."""

_INTERVAL: Final = 1.0
"""Seconds between two messages with the state of the cluster."""
_UNREAD_SECONDS: Final = 10.0
"""Seconds after which a stream is closed if the page does not read it."""
_HEADERS: Final = {"Content-Type": "text/event-stream; charset=utf-8", "X-Accel-Buffering": "no"}


class Hello(Struct, frozen=True):
    """The first message of the status page's event stream: the version, and the options for overrides."""

    version: str
    changes: Literal["token", "none"]
    """Whether changes, such as an override, need a token (``token``), or are not possible (``none``).

    They are not possible if the sidecar has no token.
    """
    forced: tuple[str, ...]
    reasons: dict[Reason, str]


class Seconds:
    """A shared clock that wakes all streams once per second, so that they can send the same message."""

    def __init__(self, interval: float = _INTERVAL) -> None:
        self._interval = interval
        self._stopped = asyncio.Event()

    async def wait(self) -> bool:
        """Wait for the next second. Return False if the sidecar stops."""
        due = (self.turn() + 1) * self._interval
        try:
            async with asyncio.timeout_at(due):
                await self._stopped.wait()
        except TimeoutError:
            return True
        return False

    def turn(self) -> int:
        """Return the number of the present second."""
        return int(asyncio.get_running_loop().time() / self._interval)

    def stop(self) -> None:
        """End all streams."""
        self._stopped.set()


class PageStream:
    """Sends the state of the cluster and new events to all open pages.

    The message with the state is created once per second for all pages, and only if a page is open.
    """

    def __init__(
        self,
        view: Callable[[], ClusterView],
        events: Callable[[int, int, str | None], Sequence[Entry]],
        pace: Seconds,
        rights: Callable[[], Rights],
    ) -> None:
        self._view = view
        self._events = events
        self._pace = pace
        self._open: dict[asyncio.Transport, None] = {}
        self._made: tuple[int, bytes] = (-1, b"")
        self._rights = rights

    async def serve(self, request: web.Request) -> web.StreamResponse:
        """Stream the cluster's state and events to one status page.

        The stream ends when the page closes, stops reading or is replaced by a newer one, or when a reload
        changes the access rights.
        """
        transport = request.transport
        # The client has gone, or wants only the headers.
        if transport is None or request.method == "HEAD":
            return web.Response(headers=_HEADERS)
        rights = self._rights()
        journal, last = self._since(0)
        first = _hello(rights) + _message("journal", journal) + self._cluster()
        response = web.StreamResponse(headers=_HEADERS)
        if len(self._open) >= MAX_STREAMS:
            oldest = next(iter(self._open))
            del self._open[oldest]
            oldest.abort()
        self._open[transport] = None
        try:
            await response.prepare(request)
            await _write(response, first)
            while await self._pace.wait() and self._rights() is rights:
                news, last = self._since(last)
                more = _message("news", news) if news.entries else b""
                await _write(response, more + self._cluster())
        except ConnectionError:
            pass  # the page was closed
        except TimeoutError:
            transport.abort()
        finally:
            self._open.pop(transport, None)
        return response

    def _cluster(self) -> bytes:
        turn = self._pace.turn()
        if self._made[0] != turn:
            self._made = (turn, _message("cluster", self._view()))
        return self._made[1]

    def _since(self, last: int) -> tuple[Events, int]:
        entries = self._events(last, SHOWN_EVENTS, None)
        latest = entries[-1].id if entries else last
        return Events(named_events(entries, self._view()) if entries else (), latest), latest


async def _write(response: web.StreamResponse, message: bytes) -> None:
    async with asyncio.timeout(_UNREAD_SECONDS):
        await response.write(message)


def _hello(rights: Rights) -> bytes:
    return _message("hello", Hello(__version__, "token" if rights.with_token else "none", FORCED, REASONS))


def _message(kind: str, content: Struct) -> bytes:
    # JSON from msgspec has no line breaks, so it needs only one line.
    return b"event: %b\ndata: %b\n\n" % (kind.encode(), msgspec.json.encode(content))
