"""The sidecar watches each CA of a chain, wherever that CA is stored."""

import asyncio
import time

import pytest
import trustme
from aiohttp import ClientSession

from lab.certificates import authority_for
from raft_exporter.config import NodeConfig, PeerConfig, ProbeConfig
from raft_exporter.config.schema import ApiConfig, TlsConfig
from raft_exporter.config.server_tls import ServedChain
from raft_exporter.sources import certificate_files
from raft_exporter.sources.certificate_files import CertificateFiles, authorities_of
from raft_exporter.sources.node_api.new_connection import NewConnections
from raft_exporter.sources.tls import tls_context
from tests.running_sidecar import H, RaftPort, config, running
from tests.serving import serving
from tests.sources.fake_tls import Front, certificate, server_context
from tests.sources.node_api.bodies import rqlite_status
from tests.sources.node_api.fake import Node, returns, served
from tests.waiting import until

DAY = 86400
ROOT = trustme.CA()
ISSUING = authority_for(5, "Issuing", ROOT)
LEAF = certificate(days=265, ca=ISSUING)
CHAIN = b"".join(each.bytes() for each in LEAF.cert_chain_pems)
CA_FILES = pytest.mark.parametrize(
    "trusted", [[ISSUING], [ISSUING, ROOT], [ROOT]], ids=["intermediate", "both", "root"]
)


@pytest.fixture(autouse=True)
def quick(monkeypatch):
    monkeypatch.setattr(certificate_files, "_INTERVAL", 0.01)


def ca_file(home, *authorities):
    (home / "ca.pem").write_bytes(b"".join(each.cert_pem.bytes() for each in authorities))
    return str(home / "ca.pem")


def due(files):
    return [(each.key, each.certificate.name) for each in files if each.is_due(time.time())]


async def read_once(files):
    task = asyncio.create_task(files.run())
    await until(lambda: files.files)
    task.cancel()
    return files.files


@CA_FILES
async def test_the_intermediate_ca_of_the_api_is_due_and_limits_the_metric(trusted, tmp_path):
    async with served(Node({"/status": returns(rqlite_status())}), tls=server_context(LEAF)) as url:
        api = ApiConfig(url=url, kind="rqlite", tls=TlsConfig(ca_file=ca_file(tmp_path, *trusted)))
        settings = config(NodeConfig(heartbeat_timeout=H, api=api), probe=ProbeConfig(enabled=False))
        async with running(settings) as (sidecar, urls), ClientSession() as session:
            await until(lambda: due(sidecar.health.sidecar.certificate_files))
            assert due(sidecar.health.sidecar.certificate_files) == [("node.api.tls.ca_file", "Issuing")]
            metrics = await (await session.get(f"{urls[0]}/metrics")).text()
            checks = (await (await session.get(f"{urls[0]}/api/v1/checkup")).json())["checks"]
    (line,) = (each for each in metrics.splitlines() if each.startswith("raft_exporter_certificate_expiry"))
    assert float(line.split()[-1]) == pytest.approx(time.time() + 5 * DAY, abs=DAY)
    (failed,) = (each for each in checks if each["name"] == "certificate" and not each["ok"])
    assert failed["text"].startswith('The CA "Issuing" in ')


@CA_FILES
async def test_the_intermediate_ca_of_the_raft_port_is_due(trusted, tmp_path):
    async with serving(Front(RaftPort(b"n1").serve, context=server_context(LEAF))) as port:
        probe = ProbeConfig(tls=TlsConfig(ca_file=ca_file(tmp_path, *trusted)))
        peers = (PeerConfig("n1", f"127.0.0.1:{port}"),)
        async with running(config(NodeConfig(id="n1", heartbeat_timeout=H), peers, probe=probe)) as (
            sidecar,
            _,
        ):
            await until(
                lambda: due(sidecar.health.sidecar.certificate_files) == [("probe.tls.ca_file", "Issuing")]
            )


async def test_the_intermediate_ca_is_watched_without_a_ca_file():
    files = await read_once(CertificateFiles(dict, verified=lambda: {"node.api.tls": CHAIN}))
    assert due(files) == [("node.api.tls.ca_file", "Issuing")]


async def test_the_sidecars_own_certificates_rely_on_the_intermediate_ca_in_their_ca_file(tmp_path):
    alone, authorities = LEAF.cert_chain_pems[0], ca_file(tmp_path, ISSUING, ROOT)
    alone.write_to_path(tmp_path / "client.pem")
    settings = {
        "reports.tls": TlsConfig(ca_file=authorities),
        "node.api.tls": TlsConfig(ca_file=authorities, cert_file=str(tmp_path / "client.pem")),
    }
    files = await read_once(CertificateFiles(lambda: settings, lambda: ServedChain("tls.crt", alone.bytes())))
    assert due(files) == [("reports.tls.ca_file", "Issuing"), ("node.api.tls.ca_file", "Issuing")]


async def test_the_chain_stays_while_the_server_is_down(tmp_path):
    context = tls_context(TlsConfig(ca_file=ca_file(tmp_path, ROOT)))
    async with served(Node({}), tls=server_context(LEAF)) as url:
        connections = NewConnections(url, None)
        await connections.test(context)
    await connections.test(context)
    connections.reset(None)
    assert (connections.certificate, connections.chain) == (None, CHAIN + ROOT.cert_pem.bytes())


@pytest.mark.parametrize("same_key", [None, ISSUING], ids=["new key", "same key"])
def test_a_replaced_intermediate_ca_that_stays_in_the_file_is_not_due(same_key, tmp_path):
    new = authority_for(1000, "Issuing", ROOT, same_key)
    chain = certificate(ca=new).cert_chain_pems[0].bytes()
    (found,) = authorities_of(chain, "a.ca_file", ca_file(tmp_path, ISSUING, new, ROOT))
    assert not found.is_due(time.time())


def test_a_new_ca_in_the_file_does_not_hide_the_old_one_that_is_still_used(tmp_path):
    path = ca_file(tmp_path, ISSUING, authority_for(1000, "Issuing", ROOT))
    assert due(authorities_of(CHAIN, "a.ca_file", path)) == [("a.ca_file", "Issuing")]


def test_a_ca_above_another_intermediate_ca_is_due(tmp_path):
    chain = certificate(ca=authority_for(1000, "Lower", ISSUING)).cert_chain_pems
    found = authorities_of(b"".join(each.bytes() for each in chain), "a.ca_file", ca_file(tmp_path, ROOT))
    assert due(found) == [("a.ca_file", "Issuing")]
    assert [bool(each.path) for each in found] == [False, False, True]


@pytest.mark.parametrize(
    ("chain", "count"),
    [(b"", 0), (b"damaged", 0), (CHAIN + ROOT.cert_pem.bytes() * 2, 2)],
    ids=["empty", "damaged", "root"],
)
def test_a_damaged_chain_or_an_untrusted_root_ends_the_search(chain, count, tmp_path):
    assert len(authorities_of(chain, "a.ca_file", str(tmp_path / "missing"))) == count
