"""Runs probers and the command ``probe`` against the servers of the tests."""

import asyncio
from contextlib import asynccontextmanager

import msgpack
from click.testing import CliRunner

from raft_exporter.cli import main
from raft_exporter.sources.probe.raft_port import PLAIN
from raft_exporter.sources.probe.raft_probe import RaftConnection, RaftProber
from raft_exporter.sources.probe.timing import Timing
from tests.serving import serving
from tests.sources.fakes import advance, in_background
from tests.waiting import until

FAST = Timing(interval=0.01, timeout=5, retry=0.005)
UNRECOGNIZED_NAME = b"\x15\x03\x01\x00\x02\x02\x70"
"""The answer of Vault or OpenBao to a ClientHello."""


def answer(node_id="n2", term=3):
    """Return the answer of a Raft node to a probe."""
    body = {"ID": node_id.encode(), "Addr": b"a:1", "Term": term, "LastLog": 7, "Success": False}
    return b"\xa0" + msgpack.packb(body, use_bin_type=False)


async def ask_once(host, port, patience, protocol=PLAIN):
    """Probe a Raft port once. Connecting and answering can each take ``patience`` seconds."""
    connection = await RaftConnection.open(host, port, Timing.once(patience), protocol)
    return await connection.ask_once(patience)


@asynccontextmanager
async def probing(port, timing=FAST, *, prober=RaftProber, peer="n2", host="127.0.0.1", **options):
    """Run a prober. Yield the list of its results."""
    results = []
    async with in_background(prober(peer, (host, port), timing, results.append, **options).run()):
        yield results


async def probe(handler, count, timing=FAST, **options):
    """Serve a handler, and probe it until there are ``count`` results. Return them."""
    async with serving(handler) as port, probing(port, timing, **options) as results:
        await until(lambda: len(results) >= count)
    return results


async def time_out(results, count):
    """Let the timeout of an unanswered request pass, until there are ``count`` results."""
    while (before := len(results)) < count:
        advance(FAST.timeout)
        await until(lambda: len(results) > before)


def outcomes(results):
    return {result.outcome for result in results}


async def command(port, *args):
    """Return the exit code and the output of ``raft-exporter probe``."""
    result = await asyncio.to_thread(CliRunner().invoke, main, ["probe", f"127.0.0.1:{port}", *args])
    return result.exit_code, result.output
