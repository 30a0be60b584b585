"""TLS contexts for client connections."""

import ssl

import pytest
import trustme

from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.tls import TlsLayer, tls_context


def test_private_cas_without_optional_extensions_are_accepted():
    context = tls_context(TlsConfig())
    assert not context.verify_flags & ssl.VERIFY_X509_STRICT
    assert context.verify_flags & ssl.VERIFY_X509_PARTIAL_CHAIN
    assert context.verify_mode is ssl.CERT_REQUIRED


def test_the_issuing_ca_is_enough_without_its_root(tmp_path):
    issuer = trustme.CA().create_child_ca()
    issuer.cert_pem.write_to_path(tmp_path / "ca.pem")
    server = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    issuer.issue_cert("a.example").configure_cert(server)
    incoming, outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
    accepting = server.wrap_bio(incoming, outgoing, server_side=True)
    client = TlsLayer(tls_context(TlsConfig(ca_file=str(tmp_path / "ca.pem"))), "a.example")
    client.begin()
    incoming.write(client.outgoing())
    with pytest.raises(ssl.SSLWantReadError):
        accepting.do_handshake()
    client.received(outgoing.read())
    assert client.established


@pytest.mark.parametrize("name", ["missing", "empty"])
@pytest.mark.parametrize("key", ["ca_file", "cert_file"])
def test_an_invalid_file_is_an_error(key, name, tmp_path):
    (tmp_path / "empty").touch()
    with pytest.raises(NodeError, match=rf"^TLS files: .*/{name}$") as error:
        tls_context(TlsConfig(**{key: str(tmp_path / name)}))
    assert error.value.reason == "tls"
