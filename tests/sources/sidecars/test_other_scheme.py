"""Why a sidecar gives no report, if TLS is the reason."""

import aiohttp
import pytest

from raft_exporter.sources.sidecars.other_scheme import OtherScheme
from raft_exporter.sources.sidecars.refusals import no_report
from raft_exporter.sources.tls import tls_context
from tests.sources.fake_tls import OTHER_CA, certificate, client_config, server_context
from tests.sources.node_api.fake import Node, served


async def error_at(url, context=True):
    async with aiohttp.ClientSession() as session:
        with pytest.raises(aiohttp.ClientError) as raised:
            await session.get(url, ssl=context)
    return no_report(raised.value)


@pytest.mark.parametrize(
    ("scheme", "words"), [("http", "it requires TLS, and this sidecar has none"), ("https", "without TLS")]
)
async def test_the_other_scheme_is_named_and_remembered_for_a_minute(scheme, words):
    now = 0.0
    async with served(Node({}), tls=server_context() if scheme == "http" else None) as real:
        url = f"{scheme}:{real.partition(':')[2]}"
        other = OtherScheme(url, lambda: now)
        assert not other.is_recent()
        assert words in await other.explain(await error_at(url))
    now = 59.0
    assert await other.explain(await error_at(url)) == ""  # it restarts
    assert other.is_recent()
    now = 61.0
    assert not other.is_recent()


async def test_a_closed_connection_alone_does_not_prove_tls():
    async with served(Node({})) as url:
        other = OtherScheme(url)
        assert await other.explain(no_report(aiohttp.ServerDisconnectedError())) == ""
    assert not other.is_recent()


@pytest.mark.parametrize(
    ("leaf", "words"),
    [
        (certificate(days=-1), "has expired"),
        (certificate(ca=OTHER_CA), "from a CA that"),
        (certificate("n9.example"), "lacks the host"),
    ],
)
async def test_the_hint_names_the_fault_of_the_certificate(leaf, words, tmp_path):
    async with served(Node({}), tls=server_context(leaf)) as url:
        assert words in (await error_at(url, tls_context(client_config(tmp_path)))).hint
