"""Ambiguous requests that a proxy could parse differently, and path traversal.

See RFC 9112, sections 2.2, 3.2, 5.1, 5.2, 6.1 to 6.3 and 7.1.
"""

import json
import socket

import pytest

from tests.security.raw_requests import PUT
from tests.security.target import HOST, Target

SMUGGLED = "GET /-/healthy HTTP/1.1\r\nHost: x\r\n\r\n"
"""A second request on the same connection. The server must not answer it."""

MALFORMED = {
    "a length, then chunked": f"{PUT}Content-Length: 4\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    "chunked, then a length": f"{PUT}Transfer-Encoding: chunked\r\nContent-Length: 5\r\n\r\n0\r\n\r\n",
    "two lengths": f"{PUT}Content-Length: 0\r\nContent-Length: {len(SMUGGLED)}\r\n\r\n",
    "two equal lengths": f"{PUT}Content-Length: 2\r\nContent-Length: 2\r\n\r\n{{}}",
    "a list of lengths": f"{PUT}Content-Length: 0, {len(SMUGGLED)}\r\n\r\n",
    "a length with a sign": f"{PUT}Content-Length: +0\r\n\r\n",
    "a negative length": f"{PUT}Content-Length: -1\r\n\r\n",
    "a length in hexadecimal": f"{PUT}Content-Length: 0x2\r\n\r\n{{}}",
    "a length beyond 64 bits": f"{PUT}Content-Length: 18446744073709551618\r\n\r\n{{}}",
    "a length with a space in it": f"{PUT}Content-Length: 1 2\r\n\r\n",
    "an unknown transfer coding": f"{PUT}Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n",
    "chunked before another transfer coding": f"{PUT}Transfer-Encoding: chunked, identity\r\n\r\n0\r\n\r\n",
    "chunked twice": f"{PUT}Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    "a folded header": f"{PUT}A: b\r\n Content-Length: 5\r\n\r\n",
    "a folded first header": "GET / HTTP/1.1\r\n Host: x\r\n\r\n",
    "a space before the colon": f"{PUT}Content-Length : {len(SMUGGLED)}\r\n\r\n",
    "a space before the colon of the coding": f"{PUT}Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n",
    "a header without a name": f"{PUT}: b\r\n\r\n",
    "a header without a colon": f"{PUT}Content-Length 5\r\n\r\n",
    "only line feeds": "GET /metrics HTTP/1.1\nHost: x\n\n",
    "a carriage return without a line feed": f"{PUT}A: b\rContent-Length: {len(SMUGGLED)}\r\n\r\n",
    "a NUL in a value": f"{PUT}A: b\0c\r\n\r\n",
    "a NUL in a name": f"{PUT}A\0: b\r\n\r\n",
    "a NUL in the path": "GET /metrics\0 HTTP/1.1\r\nHost: x\r\n\r\n",
    "an invalid chunk size": f"{PUT}Transfer-Encoding: chunked\r\n\r\nxyz\r\n\r\n0\r\n\r\n",
    "a chunk size with a sign": f"{PUT}Transfer-Encoding: chunked\r\n\r\n-1\r\n\r\n0\r\n\r\n",
    "a chunk size with 0x": f"{PUT}Transfer-Encoding: chunked\r\n\r\n0x2\r\n{{}}\r\n0\r\n\r\n",
    "a chunk size beyond 64 bits": f"{PUT}Transfer-Encoding: chunked\r\n\r\n{'f' * 17}2\r\n{{}}\r\n0\r\n\r\n",
    "a chunk longer than its size": f"{PUT}Transfer-Encoding: chunked\r\n\r\n1\r\n{{}}\r\n0\r\n\r\n",
    "only a line feed after a chunk size": f"{PUT}Transfer-Encoding: chunked\r\n\r\n2\n{{}}\r\n0\r\n\r\n",
    "no host": "GET /metrics HTTP/1.1\r\n\r\n",
    "two hosts": "GET /metrics HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n",
    "a URL of another scheme": "GET file:///etc/passwd HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "GET with an authority instead of a path": "GET localhost:22 HTTP/1.1\r\nHost: localhost:22\r\n\r\n",
    "a byte that is not ASCII in the path": "GET /\xff HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "no path": "GET  HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "a path without a slash": "GET metrics HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "a space in the path": "GET /metrics /x HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "another protocol": "GET /metrics HTTP/2.0\r\nHost: localhost\r\n\r\n",
    "the preface of HTTP/2": "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
    "HTTP/0.9": "GET /metrics\r\n",
    "an invalid method": "G=T /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n",
    "a TLS handshake": "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03",
}
PATHS = (
    *(
        f"/page/{step}"
        for step in ("..", "../", "../app.py", "..%2fapp.py", "%2e%2e%2fapp.py", "%2e%2e/app.py")
    ),
    *("/..", "/../../../../etc/passwd", "/%2e%2e/%2e%2e/etc/passwd", "/..%2f..%2f..%2fetc%2fpasswd"),
    *(
        "/page/..%5c..%5capp.py",
        "/page/..\\app.py",
        "/page/....//....//app.py",
        "/page/%252e%252e%252fapp.py",
    ),
    *("/page/..%c0%afapp.py", "/page/%00", "/page/main.js%00", "/metrics%00", "/%00", "/page//etc/passwd"),
    *(
        "//",
        "//metrics",
        "//etc/passwd",
        "///etc/passwd",
        "//example.org/metrics",
        "/page",
        "/page/.",
    ),
    *(
        "/.git/config",
        "/static/index.html",
        "/page/README.md",
        "/metrics/",
        "/metrics;x",
        "/%2fmetrics",
        "/./metrics",
    ),
    *(
        "/api/v1/overrides/..",
        "/api/v1/../metrics",
        "/api/v1/overrides/%2e%2e%2f%2e%2e",
        "/%ff%fe",
        "/%",
        "/%zz",
    ),
    *("/page/../metrics", "/" + "a" * 8000, "/" + "../" * 2000, "/" + "%2e%2e%2f" * 800),
)


def exchange(victim: Target, text: str) -> bytes:
    """Send a text, and return all data until the server closes the connection."""
    with socket.create_connection((HOST, victim.port), timeout=10.0) as sock:
        sock.sendall(text.encode("latin-1"))
        answer = b""
        try:
            while part := sock.recv(65536):
                answer += part
        except ConnectionResetError:
            pass  # the server closed the connection before it had read everything
        return answer


def responses(text: bytes) -> list[tuple[int, bytes]]:
    """Return the status and body of each response."""
    found = []
    while text:
        head, _, rest = text.partition(b"\r\n\r\n")
        assert head.startswith(b"HTTP/1."), head
        length = int(head.lower().partition(b"content-length: ")[2].split(b"\r\n")[0])
        found.append((int(head.split()[1]), rest[:length]))
        text = rest[length:]
    return found


@pytest.mark.parametrize("request_", MALFORMED.values(), ids=MALFORMED.keys())
def test_an_ambiguous_request_is_rejected_and_later_ones_are_not_answered(victim, request_):
    ((status, _),) = responses(exchange(victim, request_ + SMUGGLED))
    assert 400 <= status < 500


@pytest.mark.parametrize("path", PATHS, ids=lambda path: path[:30])
def test_an_unknown_path_is_rejected(victim, path):
    for method in ("GET", "PUT", "DELETE", "POST", "OPTIONS"):
        head = (
            f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"
        )
        ((status, body),) = responses(exchange(victim, head))
        assert 400 <= status < 500, method
        assert json.loads(body).keys() == {"error"}


def test_pipelined_requests_are_answered_in_order(victim):
    paths = ["/-/healthy", "/nothing", "/-/ready", "/-/healthy"]
    text = "".join(f"GET {path} HTTP/1.1\r\nHost: x\r\n\r\n" for path in paths)
    found = responses(exchange(victim, f"{text}GET / HTTP/1.0\r\n\r\n"))
    assert [status for status, _ in found] == [200, 404, 200, 200, 200]
    assert found[0] == found[2] == found[3] == (200, b"ok\n")
