"""A source that listens for an observer, and the lines that the tests send to it."""

import json
from contextlib import asynccontextmanager
from pathlib import Path

from raft_exporter.cluster.evidence import NodeStatus
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config import Config, ObserverConfig
from raft_exporter.sources.observer.source import SOURCE, ObserverSource

HELLO = {
    "type": "hello",
    "stream_version": 1,
    "node_id": "n1",
    "address": "a:1",
    "heartbeat_timeout_ms": 1000,
}
DROPPED = {"type": "dropped", "age_ms": 0, "count": 3}


class Sidecar:
    """A source with its evidence and its counts."""

    def __init__(self):
        self.taken = []
        self.now = 0.0
        self.inputs = InputCounters()
        self.source = ObserverSource(self.taken.append, self.inputs, lambda: self.now)

    @property
    def up(self):
        return self.inputs.up[SOURCE]

    @property
    def statuses(self):
        return [each for each in self.taken if isinstance(each, NodeStatus)]


@asynccontextmanager
async def listening(*addresses):
    """Listen on addresses or paths, or on the default socket."""
    where = tuple(f"unix:{each}" if isinstance(each, Path) else each for each in addresses)
    sidecar = Sidecar()
    try:
        await sidecar.source.start(Config(observer=ObserverConfig(listen=where or None)))
        yield sidecar
    finally:
        await sidecar.source.close()


def lines(*messages):
    return b"".join(json.dumps(message).encode() + b"\n" for message in messages)


async def hang_up(writer):
    writer.close()
    await writer.wait_closed()
