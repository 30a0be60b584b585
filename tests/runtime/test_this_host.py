import socket

import pytest

from raft_exporter.runtime.this_host import is_this_host


@pytest.mark.parametrize(
    ("name", "own", "others"),
    [
        ("vault-1", ["127.0.0.1"], ["192.0.2.1", "2001:db8::1"]),
        ("vault-1", ["127.0.0.2"], ["224.0.0.1"]),  # like a second address, it is not the default source
        ("vault-1", ["localhost", "LocalHost"], ["localhost.example.net"]),
        ("vault-1", ["vault-1", "vault-1.vault-internal"], ["vault-10", "vault-2.vault-internal"]),
        ("vault-1", ["VAULT-1.example.net"], [""]),
        ("Vault-1.example.net", ["vault-1"], ["vault", "vault-1.other.net"]),
    ],
)
def test_names_and_addresses_of_this_host(monkeypatch, name, own, others):
    monkeypatch.setattr(socket, "gethostname", lambda: name)
    assert [host for host in own + others if is_this_host(host)] == own
