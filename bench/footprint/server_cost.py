"""What the sidecars cost the servers, on the secured clusters of the examination.

One cluster is measured alone, with its sidecars, and with a scrape of each server's own metrics every 15 s.
"""

import math
import os
import random
import statistics
import sys
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, nullcontext
from enum import StrEnum
from pathlib import Path
from typing import Any, Final

import requests
from msgspec import Struct, field
from msgspec.structs import replace
from prometheus_client.parser import text_string_to_metric_families

from bench.shared.checkout import baseline_source
from bench.shared.summary import table
from bench.shared.usage import usage
from lab.servers.cluster import on_own_hosts
from lab.servers.openbao import AUDIT_LOG
from lab.servers.variants import VARIANTS
from raft_exporter.demo.cluster import until

_SCRAPE: Final = 15.0
_SETTLE: Final = 12.0
"""Seconds after which the sidecars have their usual pace."""
_BUSY: Final = 2.0
"""Seconds of each measurement of the writes. They are short, so that all watchers see the same machine."""
_ROUNDS: Final = 10
"""The writes are measured so many times as often as the elections."""
_WARM_UP: Final = 0.5
_THAW: Final = 6.5
"""Seconds of writes before a measurement. After a pause, a sidecar asks its server more for five seconds."""
_CLIENTS: Final = 4
_DAY: Final = 86_400
_OWN_METRICS: Final = {
    "consul": "/v1/agent/metrics?format=prometheus",
    "nomad": "/v1/metrics?format=prometheus",
    "vault": "/v1/sys/metrics?format=prometheus",
    "openbao": "/v1/sys/metrics?format=prometheus",
    "rqlite": "/status",
}
"""rqlite has no metrics for Prometheus. Its exporters read the status."""
PARTS: Final = ("idle", "writes", "election")


class Watcher(StrEnum):
    """What monitors the servers."""

    NONE = "alone"
    SCRAPE = "scrape every 15 s"
    SIDECARS = "sidecars"
    BASELINE = "sidecars of the baseline"
    """They are only measured while the cluster is idle."""


class Cost(Struct):
    """The figures of one system with one watcher. Those of the idle cluster are the mean of its servers."""

    system: str
    watcher: Watcher
    requests: float | None = None
    """Per second, to the API. Probes of the Raft port are apart."""
    probes: float | None = None
    cpu: float | None = None
    """In percent of a core."""
    log: float | None = None
    audit: float | None = None
    """MB per day. The audit log is the sum of all servers."""
    sidecar_idle: float | None = None
    sidecar_memory: float | None = None
    """The mean of the sidecars, in percent of a core and in MB."""
    writes: list[float] = field(default_factory=list)
    sidecar_cpu: list[float] = field(default_factory=list)
    """That of the busiest sidecar during the writes, in percent of a core."""
    elections: list[float] = field(default_factory=list)


class _Lab:
    """A cluster whose watcher can be changed."""

    def __init__(self, cluster: Any, baseline: Sequence[str] = ()) -> None:
        self.cluster = cluster
        self._baseline = baseline
        self.scrapes = 0
        self._frozen = False
        self._random = random.Random(0)
        for sidecar in cluster.sidecars.values():
            sidecar.stop()

    @contextmanager
    def watched(self, watcher: Watcher) -> Iterator[None]:
        """Run a watcher."""
        with ExitStack() as stack:
            if watcher is Watcher.SIDECARS and self._frozen:
                for sidecar in self.cluster.sidecars.values():
                    sidecar.thaw()
                    stack.callback(sidecar.freeze)
            elif watcher is Watcher.SIDECARS:
                self._start_sidecars(stack)
            elif watcher is Watcher.BASELINE:
                current = self.cluster.sidecars
                stack.callback(setattr, self.cluster, "sidecars", current)
                self.cluster.sidecars = {
                    key: each.with_program(self._baseline) for key, each in current.items()
                }
                self._start_sidecars(stack)
            elif watcher is Watcher.SCRAPE:
                stopped = threading.Event()
                scraping = stack.enter_context(ThreadPoolExecutor(1)).submit(self._scrape, stopped)
                stack.callback(scraping.result)
                stack.callback(stopped.set)
            yield

    @contextmanager
    def with_frozen_sidecars(self) -> Iterator[None]:
        """Let :meth:`watched` thaw the sidecars instead of starting them, which takes much longer."""
        with ExitStack() as stack:
            self._start_sidecars(stack)
            for sidecar in self.cluster.sidecars.values():
                sidecar.freeze()
                stack.callback(sidecar.thaw)
            self._frozen = True
            yield
            self._frozen = False

    def idle(self, cost: Cost, seconds: float) -> None:
        """Measure the servers without clients."""
        before, began = self._totals(), time.monotonic()
        time.sleep(seconds)
        elapsed, servers = time.monotonic() - began, len(self.cluster.servers)
        api, probes, cpu, log, audit, own_cpu = (
            (b - a) / elapsed for a, b in zip(before, self._totals(), strict=True)
        )
        cost.requests, cost.probes, cost.cpu = api / servers, probes / servers, 100 * cpu / servers
        cost.log, cost.audit = log / servers * _DAY / 1e6, audit * _DAY / 1e6
        if own_cpu:
            cost.sidecar_idle = 100 * own_cpu / servers
            cost.sidecar_memory = statistics.mean(
                usage(each.pid).resident for each in self.cluster.sidecars.values()
            )

    def writes(self, cost: Cost) -> None:
        """Measure the writes per second of clients that wait only for their answers."""
        leader = self.cluster.leader()
        begin = time.monotonic() + (_THAW if cost.watcher is Watcher.SIDECARS else _WARM_UP)
        end = begin + _BUSY

        def write(number: int) -> int:
            method, path, body = leader.write_request("value", f"busy-{number}")
            count = 0
            with leader.new_session() as session:
                while time.monotonic() < end:
                    answer = session.request(method, leader.url + path, json=body, headers=leader.headers)
                    count += leader.acknowledged(answer) and begin <= time.monotonic() < end
            return count

        with ThreadPoolExecutor(_CLIENTS) as pool:
            counts = pool.map(write, range(_CLIENTS))
            used = []
            for moment in (begin, end):
                time.sleep(max(moment - time.monotonic(), 0))
                used.append([usage(each.pid).cpu for each in self.cluster.sidecars.values()])
            cost.writes.append(sum(counts) / _BUSY)
        if cost.watcher is Watcher.SIDECARS:
            cost.sidecar_cpu.append(100 * max(b - a for a, b in zip(*used, strict=True)) / _BUSY)

    def election(self) -> float:
        """Kill the leader, and return the seconds until another server accepts a write."""
        leader, others = self.cluster.leader(), self.cluster.followers()
        leader.kill()
        began = time.monotonic()
        until("a write", lambda: any(each.leads() and each.put("key", "value") for each in others), 120)
        seconds = time.monotonic() - began
        leader.start()
        self.cluster.unseal([leader])
        self.cluster.until_healthy()
        return seconds

    def _start_sidecars(self, stack: ExitStack) -> None:
        for sidecar in self.cluster.sidecars.values():
            sidecar.start()
            stack.callback(sidecar.stop)
        until("the sidecars see all members online", self._all_online, 120)
        time.sleep(_SETTLE)

    def _all_online(self) -> bool:
        views = [each.view() or {} for each in self.cluster.sidecars.values()]
        return all(
            [each["state"] for each in view.get("members", ())] == ["online"] * len(views) for view in views
        )

    def _scrape(self, stopped: threading.Event) -> None:
        """Scrape the servers in turn, as Prometheus spreads its targets over the interval."""
        servers, path = self.cluster.servers, _OWN_METRICS[self.cluster.kind.system]
        pause = self._random.uniform(0, _SCRAPE / len(servers))
        with servers[0].new_session() as session:
            while not stopped.wait(pause):
                pause = _SCRAPE / len(servers)
                server = servers[self.scrapes % len(servers)]
                self.scrapes += 1
                try:
                    answer = session.get(server.url + path, headers=server.headers, allow_redirects=False)
                except requests.ConnectionError:
                    continue  # the measurement of an election has killed it
                if answer.status_code in {400, 403, 404, 415}:
                    answer.raise_for_status()

    def _totals(self) -> tuple[float, ...]:
        servers = self.cluster.servers
        running = [each for each in self.cluster.sidecars.values() if each.running]
        texts = [requests.get(f"{each.url}/metrics", timeout=10).text for each in running]
        samples = [
            each
            for text in texts
            for family in text_string_to_metric_families(text)
            for each in family.samples
        ]
        audit_logs = [each.audit_disk.path / AUDIT_LOG for each in servers if each.has_audit_log]
        return (
            self.scrapes
            + sum(each.value for each in samples if each.name == "raft_exporter_api_requests_total"),
            sum(
                each.value
                for each in samples
                if each.name == "raft_peer_probes_total" and each.labels["probe"] != "sidecar"
            ),
            sum(usage(each.pid).cpu for each in servers),
            sum(each.log.stat().st_size for each in servers),
            sum(each.stat().st_size for each in audit_logs if each.exists()),
            sum(usage(each.pid).cpu for each in running),
        )


def measure(
    system: str,
    variant: str,
    parts: Sequence[str],
    *,
    n: int,
    seconds: float,
    home: Path,
    spare_core: bool,
    baseline: str | None = None,
) -> list[Cost]:
    """Measure one system. It moves this process into a network of its own.

    With a ``spare_core``, the sidecars run on one core, and the servers and their client on the others.
    """
    exporter = [sys.executable, "-m", "raft_exporter"]
    if spare_core:
        spare, *others = sorted(os.sched_getaffinity(0))
        os.sched_setaffinity(0, others)
        exporter = ["taskset", "--cpu-list", str(spare), *exporter]
    older = [] if baseline is None else ["env", f"--chdir={baseline_source(baseline, home)}", *exporter]
    is_possible = {Watcher.SCRAPE: VARIANTS[variant].telemetry, Watcher.BASELINE: bool(older)}
    costs = [Cost(system, watcher) for watcher in Watcher if is_possible.get(watcher, True)]
    with on_own_hosts(
        system, replace(VARIANTS[variant], prometheus=True), home, exporter=exporter
    ) as cluster:
        lab = _Lab(cluster, older)
        time.sleep(_SETTLE)
        steps: dict[str, tuple[int, Callable[[Cost], None]]] = {
            "idle": (1, lambda cost: lab.idle(cost, seconds)),
            "writes": (_ROUNDS * n, lab.writes),
            "election": (n, lambda cost: cost.elections.append(lab.election())),
        }
        for part in parts:
            print(f"measuring: {system}, {part}", file=sys.stderr)
            rounds, step = steps[part]
            measured = [each for each in costs if part == "idle" or each.watcher is not Watcher.BASELINE]
            with lab.with_frozen_sidecars() if part == "writes" else nullcontext():
                # The order changes, so that no watcher always follows the same one.
                for cost in (each for number in range(rounds) for each in measured[:: (-1) ** number]):
                    with lab.watched(cost.watcher):
                        step(cost)
    return costs


def lay_out(costs: Sequence[Cost]) -> str:
    """Return a Markdown table."""
    header = ["system", "monitored by", "API requests/s", "probes/s", "CPU, % of a core", "log, MB/day"]
    header += ["audit log, MB/day", "idle sidecar, % of a core", "sidecar, MB"]
    header += ["writes/s", "ratio to alone", "sidecar, % of a core", "election, s"]
    alone = next((each.writes for each in costs if each.watcher is Watcher.NONE), [])
    return table(
        header,
        [
            [
                each.system,
                each.watcher,
                *(
                    "" if value is None else f"{value:.2f}"
                    for value in (each.requests, each.probes, each.cpu)
                ),
                *("" if value is None else f"{value:.1f}" for value in (each.log, each.audit)),
                *(
                    "" if value is None else f"{value:.2f}"
                    for value in (each.sidecar_idle, each.sidecar_memory)
                ),
                _spread(each.writes, 0),
                "" if each.writes is alone else ratio(each.writes, alone),
                _spread(each.sidecar_cpu, 1),
                _spread(each.elections, 1),
            ]
            for each in costs
        ],
    )


def _spread(values: Sequence[float], digits: int) -> str:
    """Return the median, with the lowest and the highest value."""
    if not values:
        return ""
    median, lowest, highest = (f"{each(values):.{digits}f}" for each in (statistics.median, min, max))
    return f"{median} ({lowest} to {highest})"


def ratio(values: Sequence[float], base: Sequence[float]) -> str:
    """Return the ratio of two sums with its 95 % confidence interval. Both have one value for each round."""
    if len(values) < 2 or not sum(base):
        return ""
    mean = sum(values) / sum(base)
    errors = [value - mean * other for value, other in zip(values, base, strict=True)]
    return f"{mean:.3f} ± {2 * statistics.stdev(errors) / statistics.mean(base) / math.sqrt(len(base)):.3f}"
