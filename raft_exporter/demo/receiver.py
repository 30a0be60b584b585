"""A webhook receiver that records the notifications of Alertmanager."""

import http.server
import socket
import threading
import time
from collections.abc import Callable
from datetime import datetime
from types import TracebackType
from typing import Final, Self

import msgspec
from msgspec import Struct

_MAX_BODY: Final = 1 << 20


class NotifiedAlert(Struct, frozen=True, rename="camel"):
    """An alert in a notification."""

    status: str
    labels: dict[str, str]
    annotations: dict[str, str]
    starts_at: datetime | None = None
    ends_at: datetime | None = None

    @property
    def name(self) -> str:
        """The label ``alertname``."""
        return self.labels["alertname"]


class Notification(Struct, frozen=True, rename="camel"):
    """A webhook call of Alertmanager (``webhook_config``, version 4), received at the Unix time ``at``."""

    receiver: str
    status: str
    group_key: str
    alerts: tuple[NotifiedAlert, ...]
    at: float = 0.0


_NOTIFICATION: Final = msgspec.json.Decoder(Notification)
"""The decoder of a notification.

It is created at import, because msgspec can crash if two threads decode a type for the first time together.
"""


class Receiver:
    """A web server that records notifications while the context is open."""

    def __init__(self, listen: Callable[[], socket.socket] | None = None) -> None:
        """Create the server. ``listen`` returns its socket. By default, it uses a free loopback port."""
        self.notifications: list[Notification] = []
        sock = listen() if listen is not None else socket.create_server(("127.0.0.1", 0))
        host, port = sock.getsockname()[:2]
        self.url = f"http://{host}:{port}"
        self._server = _Server(self.notifications, sock)
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05})

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._server.shutdown()
        self._thread.join()
        self._server.server_close()


class _Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, notifications: list[Notification], sock: socket.socket) -> None:
        super().__init__(sock.getsockname()[:2], _Handler, bind_and_activate=False)
        self.socket.close()
        self.socket = sock
        self.notifications = notifications


class _Handler(http.server.BaseHTTPRequestHandler):
    server: _Server
    timeout = 10

    def do_POST(self) -> None:
        """Record a notification."""
        try:
            body = self.rfile.read(min(int(self.headers["Content-Length"]), _MAX_BODY))
            notification = _NOTIFICATION.decode(body)
        except msgspec.MsgspecError, TypeError, ValueError:
            self.send_error(400)
            return
        self.server.notifications.append(msgspec.structs.replace(notification, at=time.time()))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        """Log nothing."""
