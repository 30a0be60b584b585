"""The usual mistakes in the URL and the TLS settings of an API work, or have a message with the remedy."""

import ssl
from datetime import UTC, datetime

import pytest
import trustme

from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.urls import parse_api_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.sources.http import open_session
from tests.sources.node_api.bodies import rqlite_status
from tests.sources.node_api.fake import Node, returns, served
from tests.sources.node_api.running_source import Source


@pytest.mark.parametrize(
    ("prefix", "copied"),
    [("", "/ui"), ("", "/ui/dc1/services"), ("", "/ui?namespace=a"), ("/consul", "/consul/ui/ui/kv")],
)
async def test_the_url_of_the_web_interface_leads_to_the_api(prefix, copied):
    node = Node({f"{prefix}/status": returns(rqlite_status())})
    async with served(node) as url, open_session() as session:
        source = Source(url + copied, session, kind="rqlite")
        await source.update()
    assert (source.error, node.paths()) == ("", [f"{prefix}/status"])


@pytest.mark.parametrize("url", ["http://::1:8500", "https://fd00::2:8200/", "http://2001:db8:0:0:0:0:0:1"])
def test_an_ipv6_address_without_brackets_is_explained(url):
    with pytest.raises(ConfigError, match="write an IPv6 address in brackets"):
        parse_api_url(url)


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
@pytest.mark.parametrize(
    ("mistake", "words"),
    [
        ("", ""),
        ("no authority", "set node.api.tls.ca_file"),
        ("no certificate", "set node.api.tls.cert_file and key_file"),
        ("a foreign certificate", "node.api.tls.cert_file"),
        ("another name", "set node.api.tls.server_name"),
        ("expired", "certificate has expired"),
    ],
)
async def test_a_mistake_with_tls_names_its_setting(version, mistake, words, tmp_path):
    authority, context = trustme.CA(), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    end = datetime(2020, 1, 1, tzinfo=UTC) if mistake == "expired" else None
    name = "server.dc1.consul" if mistake == "another name" else "127.0.0.1"
    authority.issue_cert(name, not_after=end).configure_cert(context)
    authority.configure_trust(context)
    context.verify_mode, context.maximum_version = ssl.CERT_REQUIRED, version
    ca_file, cert_file = str(tmp_path / "ca.pem"), str(tmp_path / "client.pem")
    (trustme.CA() if mistake == "no authority" else authority).cert_pem.write_to_path(ca_file)
    issuer = trustme.CA() if mistake == "a foreign certificate" else authority
    issuer.issue_cert("client").private_key_and_cert_chain_pem.write_to_path(cert_file)
    tls = TlsConfig(ca_file=ca_file, cert_file=None if mistake == "no certificate" else cert_file)
    async with (
        served(Node({"/status": returns(rqlite_status())}), tls=context) as url,
        open_session() as session,
    ):
        source = Source(url, session, kind="rqlite", tls=tls)
        await source.update()
    assert words in source.error
    assert bool(source.error) is bool(mistake)
    assert "Error" not in source.error
