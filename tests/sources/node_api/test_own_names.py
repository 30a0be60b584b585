"""A sidecar finds its server by a DNS name that is not the host's own name."""

import socket

import pytest

from raft_exporter.cluster.evidence import Server
from raft_exporter.config.schema import NodeConfig
from raft_exporter.sources.node_api import own_names
from raft_exporter.sources.node_api.registry import class_of
from tests.waiting import until

SERVERS = [Server(f"id-{number}", f"vault-{number}.example:8201") for number in (1, 2, 3)]


@pytest.fixture
def addresses(monkeypatch):
    """Return what the name server knows. ``asked`` has the names that it was asked for."""

    class Addresses(dict):
        asked = ()

    known = Addresses({"vault-1.example": "198.51.100.1", "vault-2.example": "127.0.0.2"})

    def look_up(host, *_):
        known.asked += (host,)
        if host not in known:
            raise socket.gaierror(socket.EAI_AGAIN, "no answer")
        return [(socket.AF_INET, socket.SOCK_STREAM, 0, "", (known[host], 0))]

    monkeypatch.setattr(socket, "getaddrinfo", look_up)
    monkeypatch.setattr(own_names, "_ASKED_EVERY", 0.0)
    return known


async def test_a_standby_is_found_by_an_alias_and_stays_found_while_the_name_server_fails(addresses):
    adapter = class_of("vault")(NodeConfig())

    def found():
        return adapter._find_own(SERVERS, None, "127.0.0.1")

    await until(found)
    assert (found().id, "id" in adapter.hints) == ("id-2", False)
    addresses.clear()
    addresses.asked = ()
    await until(lambda: not found() or len(addresses.asked) > 2 * len(SERVERS))
    assert found().id == "id-2"
    addresses["vault-2.example"] = "198.51.100.2"
    await until(lambda: not found())


async def test_the_name_server_is_not_asked_if_the_id_is_known(addresses):
    adapter = class_of("vault")(NodeConfig())
    assert adapter._find_own(SERVERS, "id-3", "127.0.0.1").id == "id-3"
    assert adapter._own_names._lookup is None
