"""HTTP requests as bytes, for the tests that bypass a client library."""

import socket

from tests.security.target import HOST, Target
from tests.web.fake_sidecar import TOKEN

GET = "GET /metrics HTTP/1.1\r\nHost: localhost\r\n"


def scrape(victim: Target) -> None:
    """Scrape on a new connection."""
    with socket.create_connection((HOST, victim.port), timeout=60.0) as sock:
        sock.sendall(f"{GET}Connection: close\r\n\r\n".encode())
        answer = b"".join(iter(lambda: sock.recv(65536), b""))
    assert answer.startswith(b"HTTP/1.1 200 OK\r\n")
    assert b'raft_series{number="199"} 199' in answer


PUT = (
    "PUT /api/v1/overrides/n2 HTTP/1.1\r\nHost: localhost\r\n"
    f"Authorization: Bearer {TOKEN}\r\nContent-Type: application/json\r\n"
)
