"""An HTTP server that repeats the secrets of a request in every part of its responses."""

import re
import socketserver
import ssl
import threading
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from typing import Final

_LONGEST: Final = 64 * 1024
_TOKEN: Final = re.compile(rb"(?im)^x-consul-token: (.*?)\r$")


def responses_with_token(request: bytes) -> Sequence[bytes]:
    """Return responses that contain the token of the request, as some nodes and proxies send them."""
    match = _TOKEN.search(request)
    token = match[1] if match is not None else b"none"
    return (
        _response(b"Permission denied: token %b" % token, b"403 Forbidden"),
        _response(b"<p>%b</p>" % token, b"500 Internal Server Error", b"text/html"),
        _response(b'{"Config": {"NodeID": "%b' % token, kind=b"application/json"),
        _response(b'{"Config": "%b", "%b": 1}' % (token, token), kind=b"application/json"),
        _response(b'{"Config": {"Server": "%b"}, "Stats": []}' % token, kind=b"application/json"),
        _response(b'["%b"]' % token, kind=b"application/json"),
        _response(b"\xff%b" % token, kind=b"application/json"),
        _response(b"", kind=b"text/%b" % token),
        _response(b"", b"307 Temporary Redirect", more=b"Location: http://127.0.0.1:1/%b\r\n" % token),
        _response(b"", b"599 %b" % token),
        _response(b"", b"%b OK" % token),
        _response(b"", more=b"%b\x01: %b\r\n" % (token, token)),
        _response(b"", more=b"Content-Encoding: %b\r\nSet-Cookie: a=%b\r\n" % (token, token)),
        b"%b\r\n\r\n%b" % (token, token),
        _response(b"", more=b"Transfer-Encoding: chunked\r\n") + token,
    )


def responses_without_proof(secret: bytes) -> Callable[[bytes], Sequence[bytes]]:
    """Return a function that creates invalid reports and error responses with ``secret`` in them."""
    document = b'{"version": 2, "node": {"id": "%b"}, "members": [], "%b": 1}' % (secret, secret)
    return lambda _: (
        _response(document, kind=b"application/json"),
        _response(secret, b"401 Unauthorized"),
        _response(document, kind=b"application/json", more=b"Raft-Report-Proof: %b\r\n" % secret),
        _response(secret, b"500 Internal Server Error"),
    )


class Echo(socketserver.ThreadingTCPServer):
    """Send the responses in turn, repeatedly. ``all_sent`` is set after all were sent once."""

    daemon_threads = True

    def __init__(self, responses: Callable[[bytes], Sequence[bytes]], context: ssl.SSLContext | None) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.responses = responses
        self.context = context
        self.sent = 0
        self.all_sent = threading.Event()
        self.lock = threading.Lock()

    @property
    def address(self) -> str:
        """The host and port of the server."""
        return f"127.0.0.1:{self.server_address[1]}"

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore errors. The client can close the connection at any time."""


class _Connection(socketserver.BaseRequestHandler):
    server: Echo

    def handle(self) -> None:
        sock = self.request
        if self.server.context is not None:
            sock = self.server.context.wrap_socket(sock, server_side=True)
        with sock:
            request = b""
            while b"\r\n\r\n" not in request and len(request) < _LONGEST:
                data = sock.recv(_LONGEST)
                if not data:
                    return
                request += data
            responses = self.server.responses(request)
            with self.server.lock:
                response = responses[self.server.sent % len(responses)]
                self.server.sent += 1
            sock.sendall(response)
            if self.server.sent > len(responses):
                self.server.all_sent.set()


@contextmanager
def echo(
    responses: Callable[[bytes], Sequence[bytes]], context: ssl.SSLContext | None = None
) -> Iterator[Echo]:
    """Run the server in a thread."""
    with Echo(responses, context) as server:
        thread = threading.Thread(target=server.serve_forever, args=(0.05,))
        thread.start()
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


def _response(
    body: bytes, status: bytes = b"200 OK", kind: bytes = b"text/plain", more: bytes = b""
) -> bytes:
    head = b"HTTP/1.1 %b\r\nContent-Type: %b\r\nConnection: close\r\n%b" % (status, kind, more)
    return head + b"Content-Length: %d\r\n\r\n%b" % (len(body), body)
