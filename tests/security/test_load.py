"""More clients than the server accepts."""

import socket
from contextlib import ExitStack, suppress

import pytest

from raft_exporter.demo.cluster import until
from raft_exporter.web.server import MAX_CONNECTIONS, MAX_HEADERS
from tests.security.raw_requests import GET, scrape
from tests.security.target import HOST

pytestmark = pytest.mark.part("other")

OTHERS = 50
"""The number of descriptors that are not client connections."""
HEADER = GET.encode() + b"A: %b\r\n" % (b"a" * 8000) * (MAX_HEADERS - 2)


def test_a_flood_of_incomplete_requests_uses_bounded_memory_and_descriptors(victim):
    scrape(victim)
    before = victim.resident
    with ExitStack() as clients:
        for _ in range(2 * MAX_CONNECTIONS):
            client = clients.enter_context(socket.create_connection((HOST, victim.port)))
            with suppress(ConnectionError):
                client.sendall(HEADER)
        limit = MAX_CONNECTIONS + OTHERS
        until("some connections are closed", lambda: MAX_CONNECTIONS < victim.open_files < limit, 60.0)
        assert victim.resident - before < 160
    until("all connections are closed", lambda: victim.open_files < OTHERS, 60.0)
    scrape(victim)
