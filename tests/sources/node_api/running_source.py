"""The source for a node's API, running beside a fake server."""

from contextlib import asynccontextmanager

from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.config.schema import ApiConfig, NodeConfig
from raft_exporter.sources.http import open_session
from raft_exporter.sources.node_api.source import ApiTiming, NodeSource
from tests.sources.node_api.fake import PATIENCE, served, stop_patient_requests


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
