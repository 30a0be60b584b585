"""Reads how long a Prometheus evaluates its rules, how many series it has, and how much memory it uses."""

import asyncio
import io
import statistics
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Final

import aiohttp
import yaml
from prometheus_client.parser import text_string_to_metric_families

from bench.fleet.dashboard import RANGE, Query
from raft_exporter.config.durations import parse_duration
from raft_exporter.runtime.errors import DemoError

_MEMORY: Final = 10 * 2**30
"""In bytes. The benchmark stops if Prometheus uses more."""


class Evaluations:
    """Collects the evaluation times from ``/api/v1/rules``, each evaluation once."""

    def __init__(self) -> None:
        self._began = False
        self._known: set[tuple[str, str]] = set()
        self._groups: dict[str, list[float]] = {}
        self._rules: dict[str, list[float]] = {}

    def take(self, answer: Mapping[str, Any]) -> None:
        """Add a response. The first one only marks earlier evaluations as known."""
        for group in answer["data"]["groups"]:
            name = group["name"]
            self._count(self._groups, name, group)
            for number, rule in enumerate(group["rules"]):
                self._count(self._rules, f"{name}[{number}] {rule['name']}", rule)
        self._began = True

    def _count(self, times: dict[str, list[float]], name: str, entry: Mapping[str, Any]) -> None:
        evaluation = (name, entry["lastEvaluation"])
        if self._began and evaluation not in self._known:
            times.setdefault(name, []).append(entry["evaluationTime"])
        self._known.add(evaluation)

    def groups(self) -> dict[str, float]:
        """Return the median evaluation time of each group in seconds."""
        return {name: statistics.median(times) for name, times in self._groups.items()}

    def rules(self) -> dict[str, float]:
        """Return the median evaluation time of each rule in seconds."""
        return {name: statistics.median(times) for name, times in self._rules.items()}


def paced(rules: str, interval: float) -> str:
    """Return the rule file with at most this interval (in seconds) for all groups."""
    document = yaml.safe_load(rules)
    for group in document["groups"]:
        group["interval"] = f"{min(interval, parse_duration(group['interval'])):g}s"
    return yaml.safe_dump(document, sort_keys=False)


class Prometheus:
    """A client of the Prometheus at ``url``."""

    def __init__(self, url: str, session: aiohttp.ClientSession) -> None:
        self._url = url
        self._session = session

    async def evaluations(self) -> Mapping[str, Any]:
        """Return the response of ``/api/v1/rules``."""
        async with self._session.get(f"{self._url}/api/v1/rules") as answer:
            return dict(await answer.json())

    async def write(self, requests: Iterable[bytes]) -> None:
        """Send remote write requests; DemoError if Prometheus refuses one."""
        for request in requests:
            await self._post("api/v1/write", request)

    async def reload(self) -> None:
        """Let Prometheus read its configuration; DemoError if it is wrong."""
        await self._post("-/reload", b"")

    async def _post(self, path: str, body: bytes) -> None:
        url, headers = f"{self._url}/{path}", {"Content-Type": "application/x-protobuf"}
        async with self._session.post(url, data=io.BytesIO(body), headers=headers) as answer:
            if not answer.ok:
                raise DemoError(f"Prometheus refuses /{path}: {(await answer.text()).strip()}")

    async def count(self, selector: str) -> int:
        """Return the number of series of a selector, 0 if Prometheus does not answer."""
        try:
            async with self._session.get(
                f"{self._url}/api/v1/query", params={"query": f"count({selector})"}
            ) as answer:
                found = (await answer.json())["data"]["result"]
        except aiohttp.ClientError, TimeoutError, KeyError, ValueError:
            return 0
        return int(found[0]["value"][1]) if found else 0

    async def vector(self, query: str, at: int) -> list[dict[str, Any]]:
        """Return the result of a query at a Unix time; DemoError if it fails."""
        async with self._session.post(
            f"{self._url}/api/v1/query", data={"query": query, "time": at}
        ) as answer:
            document = await answer.json()
        if document["status"] != "success":
            raise DemoError(f"{document['error']}: {query}")
        return list(document["data"]["result"])

    async def samples_per_second(self, rules: str) -> float:
        """Return how many samples a rule file reads per second, by the statistics of its queries."""
        total = 0.0
        for group in yaml.safe_load(rules)["groups"]:
            for rule in group["rules"]:
                form = {"query": rule["expr"], "stats": "all"}
                async with self._session.post(f"{self._url}/api/v1/query", data=form) as answer:
                    answer.raise_for_status()
                    samples = (await answer.json())["data"]["stats"]["samples"]
                total += samples["totalQueryableSamples"] / parse_duration(group["interval"])
        return total

    async def seconds(self, panels: Mapping[str, Sequence[Query]]) -> dict[str, float]:
        """Return how long Prometheus takes for the queries of each panel: the median of five rounds.

        The panels take turns, so that one garbage collection does not delay all rounds of one panel.
        """
        times: dict[str, list[float]] = {title: [] for title in panels}
        for title in [*panels] * 5:
            began = time.monotonic()
            await asyncio.gather(*map(self._ask, panels[title]))
            times[title].append(time.monotonic() - began)
        return {title: statistics.median(each) for title, each in times.items()}

    async def _ask(self, query: Query) -> None:
        now = time.time()
        path, span = "query_range", {"start": now - RANGE, "end": now, "step": query.step}
        if query.step is None:
            path, span = "query", {}
        url, form = f"{self._url}/api/v1/{path}", {"query": query.expression, **span}
        async with self._session.post(url, data=form) as answer:
            document = await answer.json()
        if document["status"] != "success":
            raise DemoError(f"{document['error']}: {query.expression}")

    async def own(self, metric: str) -> float:
        """Return the sum of one of Prometheus' own metrics."""
        async with self._session.get(f"{self._url}/metrics") as answer:
            families = text_string_to_metric_families(await answer.text())
        return sum(sample.value for family in families for sample in family.samples if sample.name == metric)

    async def memory(self) -> int:
        """Return the resident memory in bytes; DemoError if it exceeds the limit."""
        resident = int(await self.own("process_resident_memory_bytes"))
        if resident > _MEMORY:
            raise DemoError(f"Prometheus uses {resident / 2**30:.1f} GiB; expected at most 10 GiB")
        return resident
