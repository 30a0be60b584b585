"""The memory usage of each decoder with its worst known input."""

import asyncio
import subprocess
import sys
from collections.abc import Callable
from contextlib import AsyncExitStack, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final, NamedTuple

import msgspec
import pytest

from raft_exporter import config
from raft_exporter.config.strict_yaml import MAX_BYTES
from raft_exporter.demo.cluster import until
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api import adapter, vault_answers
from raft_exporter.sources.node_api import client as node_api
from raft_exporter.sources.observer import stream
from raft_exporter.sources.probe import wire
from raft_exporter.sources.sidecars import report
from raft_exporter.sources.sidecars.proof import prove_overrides
from raft_exporter.sources.telemetry import prometheus_parser, statsd_parser
from raft_exporter.storage import evidence_log
from raft_exporter.views.api_responses import Events
from raft_exporter.web import client
from tests.integration.kernel import memory
from tests.integration.scrape import PATIENCE
from tests.integration.standalone_sidecar import StandaloneSidecar
from tests.serving import serving

GROWTH: Final = 48.0
"""The allowed memory for one input in MiB. An idle sidecar uses more."""

MEMBERS: Final = 30
SIDECAR: Final = 64.0
"""The memory of a sidecar with so many members in MiB (docs/development/measurements.md)."""
RAFT_BOMB: Final = b"\xdc\xff\xff" * 1000
"""Nested lists. The header of each one announces 65,535 items."""

TOKEN: Final = Secret("the-token-of-the-operators")
REPORT: Final = b'{"version":2,"node":{"id":"n1"},"members":['
STREAM: Final = (
    b'],"observations":{"streams":[{"node":"n1","process":1,"until":1,"changes":[{"at":1,"seen":{"members":{'
)
HEARTBEATS: Final = b'"peer":"a","count":0,"last_age_ms":0,"sum_ms":0,"total":0,"buckets":['
EVENT: Final = b'{"id":1,"at":1,"kind":"started","evidence":{'


class Case(NamedTuple):
    """A decoder, an input that it accepts, and its worst input."""

    decode: Callable[[bytes], object]
    normal: bytes
    worst: Callable[[], bytes]


def fill(size: int, head: bytes, item: bytes, tail: bytes = b"") -> bytes:
    """Repeat ``item`` between ``head`` and ``tail``, up to ``size`` bytes."""
    return head + item * ((size - len(head) - len(tail)) // len(item)) + tail


def fill_with_numbers(size: int, head: bytes, item: bytes, tail: bytes = b"") -> bytes:
    """Repeat ``item`` with a different number each time."""
    return head + b"".join(item % number for number in range(size // (len(item) + 5))) + tail


def with_proof(overrides: bytes) -> bytes:
    """Return a report with these overrides and a valid proof."""
    proof = prove_overrides(overrides, TOKEN).encode()
    return REPORT + b'],"overrides":%b,"overrides_proof":"%b"}' % (overrides, proof)


def node_json(body: bytes) -> object:
    return adapter.decode(
        "", node_api.HttpAnswer(200, "application/json", body), msgspec.json.Decoder(object)
    )


def evidence_file(line: bytes) -> bytes:
    """Return the content of a file with this record."""
    with TemporaryDirectory() as home:
        path = Path(home) / "evidence"
        evidence_log.write_file(path, [])
        return path.read_bytes() + line + b"\n"


CASES: Final = {
    "answer of a Raft port": Case(
        wire.AnswerReader().feed, b"\xa0\x82\xa4Term\x01\xa7LastLog\x01", lambda: RAFT_BOMB
    ),
    "members in a report": Case(
        lambda body: report.decode(body, 1.0),
        REPORT + b"]}",
        lambda: fill(report.MAX_BODY, REPORT, b'{"id":"a","silence_seconds":0},', b"0]}"),
    ),
    "overrides in a report": Case(
        lambda body: report.decode(body, 1.0, TOKEN),
        REPORT + b'],"overrides":[]}',
        lambda: with_proof(fill(report.MAX_BODY - 200, b"[", b"0,", b"0]")),
    ),
    "observations in a report": Case(
        lambda body: report.decode(body, 1.0),
        REPORT + STREAM + b"}}}]}]}}",
        lambda: fill_with_numbers(report.MAX_BODY, REPORT + STREAM, b'"%d":{},', b'"a":{}}}}]}]}}'),
    ),
    "line of the observer": Case(
        stream.decode,
        b'{"type":"dropped","count":1}',
        lambda: fill(
            stream.MAX_LINE,
            b'{"type":"heartbeats","age_ms":0,"peers":[{' + HEARTBEATS,
            b"999,",
            b"0]}]}",
        ),
    ),
    "telemetry packet": Case(
        statsd_parser.parse,
        b"raft.state.leader:1|c\n",
        lambda: fill(256 * 1024, b"", b"raft.replication.heartbeat:1|ms|#peer_id:ab\n"),
    ),
    "Prometheus metrics": Case(
        prometheus_parser.parse,
        b"raft_state_leader 1\n",
        lambda: fill(node_api.MAX_BODY, b"", b"raft_", b"\n"),
    ),
    "Prometheus metrics of Vault": Case(
        vault_answers.read_metrics,
        b"raft_state_leader 1\n",
        lambda: fill_with_numbers(node_api.MAX_BODY, b"", b'raft_storage_stats_term{peer_id="%d"} 1\n'),
    ),
    "JSON of the node": Case(
        node_json, b"[0]", lambda: fill(adapter.MAX_JSON, b"[", b"[" * 900 + b"]" * 900 + b",", b"0]")
    ),
    "configuration": Case(
        lambda text: config.parse(text.decode(), ""),
        b"{}",
        lambda: fill(MAX_BYTES, b"x: [", b"{a},", b"]"),
    ),
    "file of evidence": Case(
        lambda content: list(evidence_log.read_records(content, "")),
        evidence_file(b'["judged",1,1]'),
        lambda: evidence_file(
            fill(
                evidence_log.MAX_LINE - 1,
                b'["took",1,{"type":"HeartbeatsAnswered",' + HEARTBEATS,
                b"999,",
                b"0]}]",
            )
        ),
    ),
    "answer to a command": Case(
        lambda body: msgspec.json.decode(body, type=Events),
        b'{"latest":1,"entries":[]}',
        lambda: fill_with_numbers(
            client.MAX_BODY, b'{"latest":1,"entries":[' + EVENT, b'"%d":1,', b'"a":1}}]}'
        ),
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", CASES)
def test_the_worst_input_uses_little_memory(name):
    command = [sys.executable, "-m", "tests.security.test_decoders", name]
    growth = float(subprocess.run(command, check=True, capture_output=True, text=True).stdout)
    assert growth < GROWTH


async def test_oversized_answers_of_members_use_little_memory(tmp_path):
    async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.read(1)
        writer.write(RAFT_BOMB)
        await reader.read()

    async with AsyncExitStack() as stack:
        ports = [await stack.enter_async_context(serving(answer)) for _ in range(MEMBERS)]
        peers = [part for port in ports for part in ("--peer", f"n{port}=127.0.0.1:{port}")]
        sidecar = StandaloneSidecar(tmp_path, *peers)
        sidecar.start()
        try:

            def probed() -> bool:
                counts = sidecar.until_ready().rows("raft_peer_probes_total", probe="raft")
                return len(counts) == MEMBERS and min(each.value for each in counts) >= 3

            await asyncio.to_thread(until, "every member is probed", probed, PATIENCE)
            assert memory(sidecar.pid, "VmHWM") < SIDECAR + GROWTH
        finally:
            await asyncio.to_thread(sidecar.stop)


def growth(case: Case) -> float:
    """Decode the normal input, then the worst one. Return the additional memory for the worst one in MiB."""
    assert case.decode(case.normal)
    worst = case.worst()
    Path("/proc/self/clear_refs").write_text("5")  # reset VmHWM (proc(5))
    before = memory("self")
    with suppress(Exception):
        case.decode(worst)
    return memory("self", "VmHWM") - before


if __name__ == "__main__":
    sys.stdout.write(f"{growth(CASES[sys.argv[1]])}\n")
