"""A whole sidecar in the process of the test, with fake Raft ports and a fake observer."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import msgpack

from raft_exporter.config import Config, NodeConfig, ObserverConfig, PeerConfig, ProbeConfig, WebConfig
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.probe.wire import PROBE

H = 0.1


class RaftPort:
    """A fake Raft port that responds with ``node_id``."""

    def __init__(self, node_id: bytes) -> None:
        self.node_id = node_id
        self.connections = 0

    async def serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.connections += 1
        body = {"ID": self.node_id, "Addr": b"", "Term": 3, "LastLog": 7}
        while await reader.read(len(PROBE)):
            writer.write(b"\xa0" + msgpack.packb(body, use_bin_type=False))
        writer.close()

    @asynccontextmanager
    async def open(self) -> AsyncIterator[str]:
        server = await asyncio.start_server(self.serve, "127.0.0.1", 0)
        try:
            yield f"127.0.0.1:{server.sockets[0].getsockname()[1]}"
        finally:
            server.close()
            await server.wait_closed()


@asynccontextmanager
async def running(config: Config) -> AsyncIterator[tuple[Sidecar, list[str]]]:
    sidecar, stop = Sidecar(config), asyncio.Event()
    urls = await sidecar.start()
    judging = asyncio.create_task(sidecar.run_until(stop))
    try:
        yield sidecar, urls
    finally:
        stop.set()
        await judging
        await sidecar.stop()


def config(
    node: NodeConfig | None = None,
    peers: tuple[PeerConfig, ...] = (),
    observer: tuple[str, ...] = (),
    probe: ProbeConfig | None = None,
) -> Config:
    return Config(
        node=node or NodeConfig(heartbeat_timeout=H),
        peers=peers,
        observer=ObserverConfig(listen=observer),
        probe=probe or ProbeConfig(),
        web=WebConfig(listen=("127.0.0.1:0",)),
    )


def states(sidecar: Sidecar) -> dict[str, str]:
    return {member.id: str(member.state) for member in sidecar.view().members}


async def connect_observer(path: Path, *messages: dict[str, object]) -> asyncio.StreamWriter:
    _, writer = await asyncio.open_unix_connection(path)
    hello = {"type": "hello", "stream_version": 1, "node_id": "n1", "heartbeat_timeout_ms": H * 1000}
    for message in (hello, *messages):
        writer.write(json.dumps({"age_ms": 0} | message).encode() + b"\n")
    return writer


def configuration(**addresses: str) -> dict[str, object]:
    servers = [{"id": each, "address": address, "suffrage": "Voter"} for each, address in addresses.items()]
    return {"type": "configuration", "servers": servers}
