"""Asks the servers and their sidecars, and records the numbers that stay untrue."""

import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor

from prometheus_client.parser import text_string_to_metric_families

from generators.reference.metrics import OF_GO_SERVICE
from lab.servers.go_service import GoServer
from lab.timeline import Span
from raft_exporter.sources.node_api.adapter import Condition
from tests.exam import answers
from tests.exam.claimed import adapter_of, is_met
from tests.exam.numbers import Look, Moment, Scrape, untrue

LATE = 45.0
"""Seconds for which a number may be late. The sidecar sends its rarest request every 30 s."""
_PAUSE = 3.0
_CERTIFICATE = "raft_node_certificate_expiry_timestamp_seconds"
_BLOCKED = "raft_cluster_writes_blocked_seconds_total"
"""Unlike the released counters, it has no series without its source."""
_OF_MAIN_LOOP = {"raft_node_main_loop_silence_seconds", "raft_node_thread_saturation"}


class Comparison:
    """Remembers the end of the previous step."""

    def __init__(self, cluster, history):
        self._cluster, self._history = cluster, history
        self._is_go = cluster.kind is GoServer
        self._calm = Moment({}, {})
        self._reported = set()
        self._with_value = set() if cluster.variant.tls else {_CERTIFICATE}
        """The metrics that have had a value, or need none."""
        self._with_value |= set() if cluster.kind.samples_main_loop else _OF_MAIN_LOOP

    def compare(self, *, is_calm):
        """Record each number that is untrue in all looks within ``LATE`` seconds."""
        began, before, wrong = time.time(), self._moment(), None
        while wrong is None or (wrong and time.time() < began + LATE):
            time.sleep(_PAUSE)
            now = self._moment()
            found = self._untrue(before, now, is_calm)
            wrong = {key: found[key] for key in found.keys() & (found if wrong is None else wrong)}
            wrong = {key: text for key, text in wrong.items() if key not in self._reported}
        self._reported |= wrong.keys()
        step = self._history.step_at(began).name
        self._history.untrue += [Span(f"{text} ({step})", began) for text in sorted(wrong.values())]
        if is_calm:
            self._calm = Moment(now.answers, now.scrapes, before.answers)

    def _untrue(self, before, now, is_calm):
        hosts = {each.name: each.host for each in self._cluster.nodes.values()}
        impaired = {
            hosts[each.name]: each.began for each in self._history.absences if each.ended > time.time()
        }
        found = self._undocumented(now) if is_calm else {}
        for name, host in hosts.items():
            if host in now.scrapes:
                sentences = untrue(Look(host, before, now, self._calm, impaired, is_calm, self._is_go))
                found |= {(name, key): f"sidecar of {name}: {text}" for key, text in sentences.items()}
        return found

    def _undocumented(self, now):
        """Return the metrics that contradict the column "systems" of docs/metrics.md."""
        variant, system = self._cluster.variant, self._cluster.kind.system
        found = {}
        for name, condition in (OF_GO_SERVICE if self._is_go else adapter_of(system).exports).items():
            series = f"{name}_count" if name.endswith("_duration_seconds") else name
            values = [value for each in now.scrapes.values() for _, value in each.of(series)]
            is_zero_without_source = series.endswith(("_total", "_count")) and series != _BLOCKED
            has_value = any(values) if is_zero_without_source else bool(values)
            self._with_value |= {name} if has_value else set()
            if has_value and condition is Condition.NEVER:
                found[name] = f"{name} has a value, but docs/metrics.md says that it has none"
            elif name not in self._with_value and is_met(condition, variant):
                found[name] = f"{name} has no value at any sidecar, but docs/metrics.md says that it has one"
        return found

    def _moment(self):
        members, servers = list(self._cluster.servers), list(self._cluster.nodes.values())
        serving = {each.name for each in self._history.writes_since(time.time() - 2) if each.acknowledged}
        with ThreadPoolExecutor(len(servers)) as threads:
            scrapes = dict(
                zip((each.host for each in members), threads.map(self._scrape, members), strict=True)
            )
            asked = threads.map(lambda each: answers.ask(each, serves=each.name in serving), servers)
            found = dict(zip((each.host for each in servers), asked, strict=True))
        return Moment(found, {host: each for host, each in scrapes.items() if each})

    def _scrape(self, server):
        sidecar, samples = self._cluster.sidecars.get(server.id), defaultdict(list)
        if not (text := sidecar and sidecar.metrics()):
            return None
        at = time.time()
        for family in text_string_to_metric_families(text):
            for sample in family.samples:
                samples[sample.name].append((sample.labels, sample.value))
        return Scrape(at, samples)
