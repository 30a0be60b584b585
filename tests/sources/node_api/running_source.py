"""The source for a node's API, running beside a fake server."""

import asyncio
from contextlib import asynccontextmanager

from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config.schema import ApiConfig, NodeConfig
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.source import ApiTiming, NodeSource
from tests.sources.node_api.fake import PATIENCE, idle_clock, served, stop_patient_requests


class Source(NodeSource):
    """The API source of a node. The test starts each poll."""

    def __init__(self, url, session, **config):
        self.inputs = InputCounters()
        self.evidence = []
        self.timing = ApiTiming(1.0, PATIENCE)
        node = NodeConfig(api=ApiConfig(url=url, **config))
        super().__init__(
            node, session, timing=lambda: self.timing, take=self.evidence.append, inputs=self.inputs
        )

    async def update(self):
        self.evidence.clear()
        await self.poll()
        return list(self.evidence)


@asynccontextmanager
async def beside(node, **config):
    async with served(node) as url, open_session() as session:
        yield Source(url, session, **config)
        await stop_patient_requests()


@asynccontextmanager
async def polled(node, **config):
    """Yield the source, and a function that polls once a second and returns the evidence of each second."""
    with idle_clock(longest_wait=0.002):
        async with beside(node, **config) as source:
            source.timing = ApiTiming(1.0, 0.8)

            async def second():
                await asyncio.gather(source.update(), asyncio.sleep(1))
                return list(source.evidence)

            async def polls(count):
                return [await second() for _ in range(count)]

            yield source, polls


def of(kind, *polls):
    return [each for evidence in polls for each in evidence if isinstance(each, kind)]
