"""Measures the CPU time of the rules' queries on stored samples, without scrapes.

Nothing depends on the clock, so this works on a busy machine. It omits the writing of the rules' results.
A rule needs no HTTP request, so the time of the query ``vector(1)`` is subtracted from each query.
"""

import asyncio
import contextlib
import json
import statistics
import tempfile
import time
from collections import defaultdict
from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final

import aiohttp
import yaml

from bench.fleet.cluster import read_by
from bench.fleet.history import read_for_hours, result_requests, write_requests
from bench.fleet.prometheus import Prometheus
from bench.fleet.server import Fleet
from bench.fleet.trial import prometheus_process, until_count
from bench.shared.usage import usage
from lab.guide import GUIDE
from raft_exporter.config.durations import parse_duration
from raft_exporter.demo.ports import free_ports

_PAST: Final = 4200
"""Seconds of samples for the longest range of a rule, which is an hour."""


async def group_costs(texts: Sequence[str], size: int, rounds: int) -> list[dict[str, float]]:
    """Return the cores for each group of each rule file. The files take turns in one Prometheus."""
    files = [yaml.safe_load(text)["groups"] for text in texts]
    fleet = Fleet(frozenset[str]().union(*(read_by(json.dumps({"groups": each})) for each in files)))
    address, costs = f"127.0.0.1:{free_ports(1)[0]}", [defaultdict[str, float](float) for _ in files]
    async with contextlib.AsyncExitStack() as stack:
        home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="raft-fleet-")))
        session = await stack.enter_async_context(aiohttp.ClientSession())
        prometheus, process = Prometheus(f"http://{address}", session), prometheus_process(home, address)
        process.start()
        stack.push_async_callback(asyncio.to_thread, process.stop)
        await until_count(prometheus, process, "vector(1)", 1)
        now, aged = int(time.time()), read_for_hours(texts)
        await prometheus.write(write_requests(fleet, size, GUIDE.scrape_interval, aged, 0, past=_PAST))
        await _record(prometheus, [group for groups in files for group in groups], now)

        async def seconds_for(queries: Sequence[str]) -> float:
            before = usage(process.pid).cpu
            for query in queries:
                await prometheus.vector(query, now)
            return usage(process.pid).cpu - before

        request = statistics.median([await seconds_for(["vector(1)"]) for _ in range(51)])
        for groups, cores in [*zip(files, costs, strict=True)] * rounds:
            for group in groups:
                queries = [rule["expr"] for rule in group["rules"]]
                seconds = await seconds_for(queries) - request * len(queries)
                cores[group["name"]] += seconds / rounds / parse_duration(group["interval"])
    return [dict(each) for each in costs]


async def _record(prometheus: Prometheus, groups: Sequence[dict[str, Any]], now: int) -> None:
    """Give each recorded series a past with its present value. Files share the series of the same name."""
    records = {
        rule["record"]: (rule["expr"], round(parse_duration(group["interval"])))
        for group in reversed(groups)
        for rule in group["rules"]
        if "record" in rule
    }
    for name, (expression, interval) in records.items():
        result = await prometheus.vector(expression, now)
        await prometheus.write(result_requests(name, result, range(now - _PAST, now, interval)))
