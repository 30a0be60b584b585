"""The simulated members of a cluster of any size, with their Raft ports and sidecars on loopback.

One real sidecar is part of this cluster. It probes all members and exchanges reports with the others.
"""

import asyncio
import contextlib
import json
import sys
import time
from collections.abc import AsyncIterator, Iterable
from functools import partial
from pathlib import Path
from typing import Final

import aiohttp
import msgpack
from aiohttp import web
from msgspec.structs import replace

from bench.shared.checkout import output_of
from raft_exporter.cluster.evidence import Assessment, Configuration, Report, ReportedMember, Server, Suffrage
from raft_exporter.cluster.observation import (
    LogChange,
    LogExcerpt,
    SeenMember,
    SidecarObservation,
    Sight,
    StreamExcerpt,
)
from raft_exporter.sources.probe.wire import PROBE
from raft_exporter.sources.sidecars.others import choose_reporters
from raft_exporter.sources.sidecars.report import encode

OWN: Final = "n1"
_HOST: Final = "127.0.0.1"
_REPORT: Final = "/api/v1/report"
_INTERVAL: Final = 0.5
_CALM_INTERVAL: Final = 1.5
"""Seconds between two requests of a sidecar: at its fast pace, and at its calm pace."""
_ANSWERS: Final = ReportedMember(
    "", silence=1 / 7, heartbeat=1 / 3, raft=1 / 7, host=1 / 7, port_answered=True
)
"""Real ages have as many digits."""
_REFUSES: Final = ReportedMember("", silence=60.0, refusals=60, refused_for=60.0, port_answered=True)
_PRINT_REPORTS: Final = """
import json, sys
from bench.footprint.members import Members
raft, voters, down = json.loads(sys.argv[1])
members = Members(len(raft), voters)
members.raft, members._down = raft, set(down)
print(json.dumps({peer: members._report(peer).decode() for peer in raft}))
"""


class Members:
    """The members of a cluster: the node of the real sidecar, and others with a simulated sidecar each.

    The first ``voters`` vote, by default all. ``probes`` and ``reports`` count the received requests.
    A sidecar ignores reports of another format. So for a sidecar of another version, ``source`` has that
    version's files, which then write the reports.
    """

    def __init__(self, size: int, voters: int | None = None, source: Path | None = None) -> None:
        self.ids = [f"n{number}" for number in range(1, size + 1)]
        self.voters = set(self.ids[:voters])
        self.raft: dict[str, str] = {}
        self.sidecars: dict[str, str] = {}
        self.probes = 0
        self.reports = 0
        self.answers = 0
        """The reports that the real sidecar has returned."""
        self.answer_bytes = 0
        self._source = source
        self._writers: dict[asyncio.StreamWriter, str] = {}
        self._ports: dict[str, asyncio.Server] = {}
        self._down: set[str] = set()
        self._bodies: dict[str, bytes] = {}
        self._asked_at: dict[str, float] = {}
        self._interval = _CALM_INTERVAL

    @contextlib.asynccontextmanager
    async def serving(self) -> AsyncIterator[None]:
        """Open all ports while the context is open."""
        async with contextlib.AsyncExitStack() as stack:
            for peer in self.ids:
                server = self._ports[peer] = await asyncio.start_server(partial(self._answer, peer), _HOST, 0)
                stack.push_async_callback(server.wait_closed)
                stack.callback(server.close)
                self.raft[peer] = f"{_HOST}:{server.sockets[0].getsockname()[1]}"
                if peer != OWN:
                    self.sidecars[peer] = await self._serve_report(peer, stack)
            stack.callback(self.kill, self.ids)
            yield

    def kill(self, peers: Iterable[str]) -> None:
        """Close the Raft ports of these members. Their sidecars keep running, and all report the refusals."""
        self._down.update(peers)
        self._bodies.clear()
        for peer in self._down:
            self._ports[peer].close()
        for writer, peer in self._writers.items():
            if peer in self._down:
                writer.close()

    def config(self, listen: str, store: str) -> str:
        """Return the configuration of the real sidecar as JSON."""
        others = [peer for peer in self.ids if peer != OWN]
        return json.dumps(
            {
                "node": {"id": OWN, "raft": self.raft[OWN]},
                "web": {"listen": [listen]},
                "observer": {"listen": []},
                "peers": [
                    {"id": each.id, "address": each.address, "suffrage": each.suffrage}
                    for each in map(self._server, others)
                ],
                "reports": {"sidecars": [{"id": peer, "url": self.sidecars[peer]} for peer in others]},
                "store": {"path": store},
            }
        )

    @property
    def askers(self) -> int:
        """How many sidecars fetch the report of the real one."""
        return sum(OWN in choose_reporters(self.ids, peer, None, self.voters) for peer in self.ids)

    async def ask_for_reports(self, url: str) -> None:
        """Fetch the report of the real sidecar as the others do: each has its own connection and phase.

        They ask at the pace at which the real sidecar asks them, as sidecars of the same version would.
        """
        askers = self.askers
        async with asyncio.TaskGroup() as tasks:
            for number in range(askers):
                tasks.create_task(self._ask(url, number / askers))

    async def _ask(self, url: str, phase: float) -> None:
        async with aiohttp.ClientSession(raise_for_status=True) as session:
            while True:
                interval = self._interval
                await asyncio.sleep(interval - (time.monotonic() + phase * interval) % interval)
                with contextlib.suppress(aiohttp.ClientConnectionError, aiohttp.ClientPayloadError):
                    async with session.get(url + _REPORT) as answer:
                        body = await answer.read()
                    self.answer_bytes += len(body)
                    self.answers += 1

    def _server(self, peer: str) -> Server:
        return Server(peer, self.raft[peer], Suffrage.VOTER if peer in self.voters else Suffrage.NONVOTER)

    async def _answer(self, peer: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        answer = {
            "Addr": self.raft[peer].encode(),
            "ID": peer.encode(),
            "LastLog": 12345,
            "NoRetryBackoff": False,
            "ProtocolVersion": 3,
            "Success": False,
            "Term": 2,
        }
        packed = msgpack.packb("", use_bin_type=False) + msgpack.packb(answer, use_bin_type=False)
        self._writers[writer] = peer
        with contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):
            while await reader.readexactly(len(PROBE)):
                self.probes += 1
                writer.write(packed)
        del self._writers[writer]
        writer.close()

    def _report(self, peer: str) -> bytes:
        """Return a report with all that a real one has about each member."""
        views = {
            each: SeenMember(sight=Sight.DOWN if each in self._down else Sight.WELL) for each in self.ids
        }
        change = LogChange(time.monotonic(), SidecarObservation(frozendict(views), frozenset(self.voters)))
        stream = StreamExcerpt(peer, 1, until=0.0, changes=(change,))
        report = Report(
            peer,
            tuple(replace(_REFUSES if each in self._down else _ANSWERS, peer=each) for each in self.ids),
            address=self.raft[peer],
            configuration=Configuration(tuple(map(self._server, self.ids)), None),
            host_names=tuple((each, f"host-{number}") for number, each in enumerate(self.ids)),
            assessment=Assessment(),
            observations=LogExcerpt((stream,), is_whole=True),
        )
        return encode(report)

    def _reports(self) -> dict[str, bytes]:
        if self._source is None:
            return {peer: self._report(peer) for peer in self.ids}
        cluster = json.dumps([self.raft, len(self.voters), sorted(self._down)])
        printed = output_of([sys.executable, "-c", _PRINT_REPORTS, cluster], self._source)
        return {peer: body.encode() for peer, body in json.loads(printed).items()}

    def _follow_pace(self, peer: str) -> None:
        """Choose the interval that is nearest to the time since the last request for this member's report."""
        now = time.monotonic()
        passed = now - self._asked_at.get(peer, now - _CALM_INTERVAL)
        self._asked_at[peer] = now
        self._interval = min((_INTERVAL, _CALM_INTERVAL), key=lambda each: abs(each - passed))

    async def _serve_report(self, peer: str, stack: contextlib.AsyncExitStack) -> str:
        async def answer(_: web.Request) -> web.Response:
            self.reports += 1
            self._follow_pace(peer)
            self._bodies = self._bodies or self._reports()
            # An observation counts only while its sidecar keeps confirming it.
            body = self._bodies[peer].replace(b'"until":0.0', b'"until":%.3f' % time.monotonic())
            return web.Response(body=body, content_type="application/json")

        app = web.Application()
        app.router.add_get(_REPORT, answer)
        runner = web.AppRunner(app, access_log=None)
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        await web.TCPSite(runner, _HOST, 0).start()
        host, port = runner.addresses[0][:2]
        return f"http://{host}:{port}"
