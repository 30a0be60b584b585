"""Oversized requests do not increase the memory usage, and do not block scrapes."""

import itertools
import socket
import threading
import zlib
from collections.abc import Iterable, Iterator
from contextlib import suppress

import pytest

from tests.security.raw_requests import GET, PUT, scrape
from tests.security.target import HOST, Target

MEGABYTE = 1 << 20
SIZE = 100 * MEGABYTE
GROWTH = 24
"""The allowed growth of the resident memory in MiB, with buffers and the free memory that Python keeps."""

BLOCK = b"a" * 65536


def repeated(block: bytes) -> Iterator[bytes]:
    return itertools.repeat(block, SIZE // len(block))


def compressed(head: str) -> Iterator[bytes]:
    """Yield a request with 100 MB of zeros, compressed with gzip."""
    compressor = zlib.compressobj(1, wbits=31)
    body = b"".join([*map(compressor.compress, repeated(bytes(MEGABYTE))), compressor.flush()])
    yield f"{head}Content-Encoding: gzip\r\nContent-Length: {len(body)}\r\n\r\n".encode()
    yield body


def with_head(head: str, rest: Iterable[bytes]) -> Iterator[bytes]:
    return itertools.chain([head.encode()], rest)


OVERSIZED_REQUESTS = {
    "a body of known length": with_head(f"{PUT}Content-Length: {SIZE}\r\n\r\n", repeated(BLOCK)),
    "a body of a GET request": with_head(f"{GET}Content-Length: {SIZE}\r\n\r\n", repeated(BLOCK)),
    "a body in chunks": with_head(
        f"{PUT}Transfer-Encoding: chunked\r\n\r\n", repeated(b"10000\r\n%b\r\n" % BLOCK)
    ),
    "a body in chunks of one byte": with_head(
        f"{PUT}Transfer-Encoding: chunked\r\n\r\n", repeated(b"1\r\na\r\n" * 10000)
    ),
    "one endless chunk": with_head(f"{PUT}Transfer-Encoding: chunked\r\n\r\nffffffff\r\n", repeated(BLOCK)),
    "an endless chunk extension": with_head(f"{PUT}Transfer-Encoding: chunked\r\n\r\n1;", repeated(BLOCK)),
    "an endless trailer": with_head(
        f"{PUT}Transfer-Encoding: chunked\r\n\r\n0\r\n", repeated(b"a: b\r\n" * 10000)
    ),
    "a compressed body": compressed(PUT),
    "a compressed body of a GET request": compressed(GET),
    "a header line of a megabyte": [GET.encode(), b"A: ", b"a" * MEGABYTE, b"\r\n\r\n"],
    "a name of a megabyte": [GET.encode(), b"a" * MEGABYTE, b": b\r\n\r\n"],
    "a path of a megabyte": [b"GET /", b"a" * MEGABYTE, b" HTTP/1.1\r\nHost: x\r\n\r\n"],
    "a method of a megabyte": [b"a" * MEGABYTE, b" / HTTP/1.1\r\nHost: x\r\n\r\n"],
    "ten thousand headers": [GET.encode(), *(b"a%d: b\r\n" % number for number in range(10000)), b"\r\n"],
    "endless headers": with_head(GET, repeated(b"a: b\r\n" * 10000)),
    "endless large headers": with_head(GET, repeated(b"a: %b\r\n" % (b"b" * 8000))),
    "endless empty lines": repeated(b"\r\n" * 32768),
    "ten thousand requests": [b"GET /-/healthy HTTP/1.1\r\nHost: x\r\n\r\n" * 10000],
}


class Sender(threading.Thread):
    """Send a request until the server closes the connection. With ``reads``, discard the response."""

    def __init__(self, victim: Target, request: Iterable[bytes], *, reads: bool) -> None:
        super().__init__()
        self._request = request
        self.sock = socket.create_connection((HOST, victim.port))
        self._reader = threading.Thread(target=self._read) if reads else None

    def run(self) -> None:
        if self._reader:
            self._reader.start()
        try:
            for block in self._request:
                self.sock.sendall(block)
            self.sock.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # the server closed the connection
        if self._reader:
            self._reader.join()

    def _read(self) -> None:
        with suppress(OSError):
            while self.sock.recv(MEGABYTE):
                pass


@pytest.mark.slow
@pytest.mark.parametrize("request_", OVERSIZED_REQUESTS.values(), ids=OVERSIZED_REQUESTS.keys())
def test_an_oversized_request_uses_little_memory_and_does_not_block_scrapes(victim, request_):
    scrape(victim)
    before = peak = victim.resident
    sender = Sender(victim, request_, reads=True)
    sender.start()
    while sender.is_alive():
        scrape(victim)
        peak = max(peak, victim.resident)
        sender.join(0.05)
    sender.sock.close()
    assert peak - before < GROWTH


def test_unread_responses_use_little_memory(victim):
    scrape(victim)
    before = victim.resident
    requests = b"GET /page/main.js HTTP/1.1\r\nHost: x\r\n\r\n" * 10000
    senders = [Sender(victim, [requests], reads=False) for _ in range(20)]
    try:
        for sender in senders:
            sender.start()
        for _ in range(20):
            scrape(victim)
        assert victim.resident - before < GROWTH
    finally:
        for sender in senders:
            sender.sock.shutdown(socket.SHUT_RDWR)
            sender.join()
            sender.sock.close()
