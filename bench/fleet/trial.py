"""Measures the files of one guide in a Prometheus of their own."""

import asyncio
import contextlib
import json
import math
import tempfile
import time
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from pathlib import Path
from typing import Final

import aiohttp
from msgspec import Struct

from bench.fleet.cluster import NODES, read_by
from bench.fleet.dashboard import RANGE, Query
from bench.fleet.history import DAY, read_for_hours, write_requests
from bench.fleet.prometheus import Evaluations, Prometheus, paced
from bench.fleet.server import Fleet, configuration
from bench.shared.usage import usage
from lab.guide import Guide
from lab.programs import find
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import DemoError

_PATIENCE: Final = 240.0
"""The timeout of the first scrapes in seconds."""
_MISSED: Final = "prometheus_rule_group_iterations_missed_total"


class Pace(Struct, frozen=True):
    """The durations of a trial in seconds."""

    settle: float = 30.0
    watch: float = 120.0
    """Go collects its garbage at least once in this time. The rules run twice as long: for each group."""
    longest_interval: float = math.inf


class Cost(Struct, frozen=True):
    """What some clusters cost Prometheus."""

    clusters: int
    series: int
    samples_per_second: float
    scraping: float
    """Cores for scraping all series of the guide's job, without rules."""
    rules: float
    """Cores that the guide's rules add."""
    missed: int
    """Evaluations that Prometheus skipped, because the previous one took too long."""
    samples_read: dict[str, int]
    """For each rule file, per cluster and day."""
    memory: int
    """Resident memory of Prometheus in bytes."""
    groups: dict[str, float]
    """Seconds for an evaluation."""
    rule_times: dict[str, float]
    panels: dict[str, float]
    """Seconds until the data of each panel of Raft / Fleet is there."""


class Trial:
    """A Prometheus that scrapes ``size`` clusters. Call :meth:`measure` inside :meth:`running`."""

    def __init__(self, guide: Guide, size: int, panels: Mapping[str, Sequence[Query]], pace: Pace) -> None:
        self._guide, self._size, self._panels, self._pace = guide, size, panels, pace
        self._texts = {file.name: file.read_text() for file in guide.rule_files}
        shown = [{"rules": [{"expr": each.expression} for each in panel]} for panel in panels.values()]
        read = map(read_by, (*self._texts.values(), json.dumps({"groups": shown})))
        self._fleet = Fleet(frozenset[str]().union(*read), small=guide.series == "small")

    @contextlib.asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Start Prometheus with the past of the fleet, and without rules."""
        address = f"127.0.0.1:{free_ports(1)[0]}"
        async with contextlib.AsyncExitStack() as stack:
            self._home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-fleet-")))
            self._server = await stack.enter_async_context(self._fleet.served())
            session = await stack.enter_async_context(aiohttp.ClientSession())
            self._prometheus = Prometheus(f"http://{address}", session)
            self._process = prometheus_process(self._home, address)
            self._process.start()
            stack.push_async_callback(asyncio.to_thread, self._process.stop)
            await until_count(self._prometheus, self._process, "vector(1)", 1)
            aged, shown = read_for_hours(self._texts.values()), RANGE if self._panels else 0
            await self._prometheus.write(
                write_requests(self._fleet, self._size, self._guide.scrape_interval, aged, shown)
            )
            await self._load(())
            await until_count(
                self._prometheus, self._process, "scrape_samples_scraped > 0", self._size * len(NODES)
            )
            yield

    async def measure(self) -> Cost:
        """Measure the rules, and then the scraping."""
        prometheus, pace, evaluations = self._prometheus, self._pace, Evaluations()
        await self._load(self._texts, pace.longest_interval)
        evaluations.take(await prometheus.evaluations())
        with_rules = await self._cores(2 * pace.watch)
        evaluations.take(await prometheus.evaluations())
        missed, panels = int(await prometheus.own(_MISSED)), await prometheus.seconds(self._panels)
        samples_read = await self._samples_read()
        await self._load(())
        without_rules = await self._cores(pace.watch)
        self._fleet.serve_all()
        series, _ = self._fleet.exported(self._size)
        return Cost(
            clusters=self._size,
            series=series,
            samples_per_second=series / self._guide.scrape_interval,
            scraping=await self._cores(pace.watch),
            rules=with_rules - without_rules,
            missed=missed,
            samples_read=samples_read,
            memory=await prometheus.memory(),
            groups=evaluations.groups(),
            rule_times=evaluations.rules(),
            panels=panels,
        )

    async def _samples_read(self) -> dict[str, int]:
        return {
            name: round(await self._prometheus.samples_per_second(text) * DAY / self._size)
            for name, text in self._texts.items()
        }

    async def _load(self, names: Iterable[str], longest_interval: float = math.inf) -> None:
        files = [self._home / name for name in names]
        for file in files:
            file.write_text(paced(self._texts[file.name], longest_interval))
        text = configuration(self._size, self._server, self._guide.scrape_interval, files)
        (self._home / "prometheus.yml").write_text(text)
        await self._prometheus.reload()

    async def _cores(self, seconds: float) -> float:
        await self._wait(self._pace.settle)
        began, before = time.monotonic(), usage(self._process.pid).cpu
        await self._wait(seconds)
        cores = (usage(self._process.pid).cpu - before) / (time.monotonic() - began)
        if failed := await self._prometheus.count(f"avg_over_time(up[{math.ceil(seconds)}s]) < 0.9"):
            raise DemoError(
                f"scrapes of {failed} targets have failed: this machine is too slow for that size"
            )
        return cores

    async def _wait(self, seconds: float) -> None:
        """Wait, and check the memory of Prometheus."""
        end = time.monotonic() + seconds
        while (left := end - time.monotonic()) > 0:
            await asyncio.sleep(min(left, 15))
            await self._prometheus.memory()


async def until_count(prometheus: Prometheus, process: Process, query: str, series: int) -> None:
    """Wait until a query has so many series; DemoError if it takes too long, or if Prometheus ends."""
    deadline = time.monotonic() + _PATIENCE
    while await prometheus.count(query) < series:
        if not process.running:
            raise DemoError(f"prometheus ended: {process.log.read_text()[-500:]}")
        if time.monotonic() > deadline:
            raise DemoError(f"expected {series} series of {query} within {_PATIENCE:g} s")
        await asyncio.sleep(1)


def prometheus_process(home: Path, address: str) -> Process:
    """Return a Prometheus without targets and rules, which accepts remote write."""
    config = home / "prometheus.yml"
    config.write_text("{}")
    command = [
        *(find("prometheus"), f"--config.file={config}", f"--storage.tsdb.path={home}/data"),
        *(f"--web.listen-address={address}", "--log.level=warn"),
        *("--web.enable-remote-write-receiver", "--web.enable-lifecycle"),
        # Otherwise, it compacts the whole day during the measurement.
        *("--storage.tsdb.min-block-duration=2d", "--storage.tsdb.max-block-duration=2d"),
    ]
    return Process("prometheus", command, home / "prometheus.log")
