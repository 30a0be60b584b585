"""The simulated members of a cluster of any size, with their Raft ports and sidecars on loopback.

One real sidecar is part of this cluster. It probes all members and fetches the reports of all sidecars, and
they fetch its report.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
from collections.abc import AsyncIterator
from functools import partial
from typing import Final

import aiohttp
import msgpack
from aiohttp import web

from raft_exporter.sources.probe.wire import PROBE

OWN: Final = "n1"
_HOST: Final = "127.0.0.1"
_REPORT: Final = "/api/v1/report"


class Members:
    """The members of a cluster: the node of the real sidecar, and others with a simulated sidecar each.

    ``probes`` and ``reports`` count the received requests.
    """

    def __init__(self, size: int) -> None:
        self.ids = [f"n{number}" for number in range(1, size + 1)]
        self.raft: dict[str, str] = {}
        self.sidecars: dict[str, str] = {}
        self.probes = 0
        self.reports = 0
        self._writers: set[asyncio.StreamWriter] = set()

    @contextlib.asynccontextmanager
    async def serving(self) -> AsyncIterator[None]:
        """Open all ports while the context is open."""
        async with contextlib.AsyncExitStack() as stack:
            for each in self.ids:
                server = await asyncio.start_server(partial(self._answer, each), _HOST, 0)
                stack.push_async_callback(server.wait_closed)
                stack.callback(server.close)
                self.raft[each] = f"{_HOST}:{server.sockets[0].getsockname()[1]}"
                if each != OWN:
                    self.sidecars[each] = await self._serve_report(each, stack)
            stack.callback(self._hang_up)
            yield

    def config(self, listen: str, store: str) -> str:
        """Return the configuration of the real sidecar as JSON."""
        others = [each for each in self.ids if each != OWN]
        return json.dumps(
            {
                "node": {"id": OWN, "raft": self.raft[OWN]},
                "web": {"listen": [listen]},
                "observer": {"listen": []},
                "peers": [{"id": each, "address": self.raft[each]} for each in others],
                "reports": {"sidecars": [{"id": each, "url": self.sidecars[each]} for each in others]},
                "store": {"path": store},
            }
        )

    async def ask_for_reports(self, url: str, session: aiohttp.ClientSession) -> None:
        """Fetch the report of the real sidecar as often as it fetches those of the others."""
        asked = 0
        while True:
            if asked < self.reports:
                asked += 1
                async with session.get(url + _REPORT) as answer:
                    await answer.read()
            else:
                await asyncio.sleep(0.02)

    async def _answer(self, each: str, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        answer = {
            "Addr": self.raft[each].encode(),
            "ID": each.encode(),
            "LastLog": 12345,
            "NoRetryBackoff": False,
            "ProtocolVersion": 3,
            "Success": False,
            "Term": 2,
        }
        packed = msgpack.packb("", use_bin_type=False) + msgpack.packb(answer, use_bin_type=False)
        self._writers.add(writer)
        with contextlib.suppress(ConnectionError, asyncio.IncompleteReadError):
            while await reader.readexactly(len(PROBE)):
                self.probes += 1
                writer.write(packed)
        self._writers.discard(writer)
        writer.close()

    def _hang_up(self) -> None:
        for writer in list(self._writers):
            writer.close()

    async def _serve_report(self, each: str, stack: contextlib.AsyncExitStack) -> str:
        report = {
            "version": 1,
            "node": {"id": each, "address": self.raft[each], "role": "follower", "term": 2},
            "members": [
                {"id": member, "silence_seconds": 0.2, "heartbeat_seconds": None, "raft_seconds": 0.2}
                for member in self.ids
            ],
        }
        body = json.dumps(report).encode()

        async def answer(_: web.Request) -> web.Response:
            self.reports += 1
            return web.Response(body=body, content_type="application/json")

        app = web.Application()
        app.router.add_get(_REPORT, answer)
        runner = web.AppRunner(app, access_log=None)
        await runner.setup()
        stack.push_async_callback(runner.cleanup)
        await web.TCPSite(runner, _HOST, 0).start()
        host, port = runner.addresses[0][:2]
        return f"http://{host}:{port}"
