"""A server that returns the metrics of all simulated sidecars, and the configuration of Prometheus for it."""

import asyncio
import contextlib
import gzip
import re
from collections.abc import AsyncIterator, Iterator, Sequence
from pathlib import Path
from typing import Final

import yaml
from aiohttp import web

from bench.fleet.cluster import NODES, SyntheticCluster, only, series

_ONE_IN: Final = 50
"""One of so many clusters has a dead member."""
_TURN_SECONDS: Final = 5
"""The interval at which the values change. The simulation must leave CPU time for the scrapes."""
_MEMBER: Final = re.compile(r'(?<=")(?=n\d)')
"""The beginning of a label value that is the id or the name of a member."""


def faulty(cluster: int) -> bool:
    """Return whether the cluster with this number has a dead member."""
    return cluster % _ONE_IN == _ONE_IN - 1


def targets(size: int) -> Iterator[tuple[str, str, str]]:
    """Yield the labels ``cluster`` and ``instance`` of each sidecar, and the path of its metrics."""
    for cluster in range(size):
        for node in NODES:
            kind = "faulty" if faulty(cluster) else "healthy"
            yield f"c{cluster}", f"c{cluster}-{node}:19641", f"/{kind}/{node}/c{cluster}"


def configuration(size: int, server: str, scrape: float, rules: Sequence[Path]) -> str:
    """Return a Prometheus configuration that scrapes ``size`` clusters from one server (HOST:PORT)."""
    sidecars = [
        {"targets": [server], "labels": {"cluster": cluster, "instance": instance, "__metrics_path__": path}}
        for cluster, instance, path in targets(size)
    ]
    settings = {
        "global": {"scrape_interval": f"{scrape:g}s", "scrape_timeout": f"{scrape:g}s"},
        "rule_files": [str(path) for path in rules],
        "scrape_configs": [{"job_name": "raft", "static_configs": sidecars}],
    }
    return yaml.dump(settings, Dumper=getattr(yaml, "CSafeDumper", yaml.SafeDumper))


class Fleet:
    """Serves the metrics of the sidecars on loopback. Healthy clusters differ only in their members."""

    def __init__(self, names: frozenset[str], *, small: bool = True) -> None:
        self._names: frozenset[str] | None = names
        self._clusters = {
            kind: SyntheticCluster(faulty=kind == "faulty", small=small) for kind in ("healthy", "faulty")
        }
        self._parts: dict[str, list[str]] = {}
        self._render()

    def text(self, path: str) -> str:
        """Return the metrics at this path. The ids and names of the members start with their cluster."""
        sidecar, _, cluster = path.rpartition("/")
        return f"{cluster}-".join(self._parts[sidecar])

    def serve_all(self) -> None:
        """From now on, serve all metrics that the sidecars export."""
        self._names = None
        self._render()

    def exported(self, size: int) -> tuple[int, int]:
        """Return how many series ``size`` clusters export, and how many of them are served."""
        every, served = 0, 0
        for kind, count in self._count(size).items():
            texts = [self._clusters[kind].text(node) for node in NODES]
            every += count * sum(map(series, texts))
            served += count * sum(series(self._served(text)) for text in texts)
        return every, served

    @contextlib.asynccontextmanager
    async def served(self) -> AsyncIterator[str]:
        """Start the server, yield its HOST:PORT, and simulate the clusters."""
        app = web.Application()
        app.router.add_get("/{kind}/{node}/{cluster}", self._answer)
        runner = web.AppRunner(app, access_log=None)
        await runner.setup()
        turns = asyncio.create_task(self._turn())
        try:
            site = web.TCPSite(runner, "127.0.0.1", 0, backlog=1024)
            await site.start()
            host, port = runner.addresses[0][:2]
            yield f"{host}:{port}"
        finally:
            turns.cancel()
            await runner.cleanup()

    def _served(self, text: str) -> str:
        return text if self._names is None else only(text, self._names)

    def _count(self, size: int) -> dict[str, int]:
        unhealthy = sum(faulty(cluster) for cluster in range(size))
        return {"healthy": size - unhealthy, "faulty": unhealthy}

    async def _turn(self) -> None:
        while True:
            await asyncio.sleep(_TURN_SECONDS)
            for cluster in self._clusters.values():
                cluster.turn()
            self._render()

    def _render(self) -> None:
        self._parts = {
            f"/{kind}/{node}": _MEMBER.split(self._served(cluster.text(node)))
            for kind, cluster in self._clusters.items()
            for node in NODES
        }

    async def _answer(self, request: web.Request) -> web.Response:
        body = gzip.compress(self.text(request.path).encode(), compresslevel=1)
        headers = {"Content-Type": "text/plain; version=0.0.4", "Content-Encoding": "gzip"}
        return web.Response(body=body, headers=headers)
