"""The Prometheus metrics."""

import logging
import math
import re
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Final

import pytest
from prometheus_client.openmetrics.parser import text_string_to_metric_families as parse_openmetrics
from prometheus_client.parser import text_string_to_metric_families

from generators.reference.metrics import for_rules, markdown
from raft_exporter.cluster.evidence import (
    Configuration,
    Evidence,
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Role,
    Server,
    Suffrage,
    Timed,
    Timer,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config.reloader import Reloads
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.runtime.log_rate import LogRate
from raft_exporter.runtime.logs import Output
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.metrics import HEALTH_CHECK, METRICS, MetricType
from tests.health.sidecars import Sidecars
from tests.views.states import empty

DOCS = Path(__file__).parents[2] / "docs"
SERVERS = (Server("n1", "a:1"), Server("n2", "b:1"), Server("n3", "c:1", Suffrage.NONVOTER))
STATUS = NodeStatus(Role.LEADER, 3, 10, 9, 8, 5, 1, 3, "n1", "a:1", None)
NOW = 20.0
WALL = 1_700_000_000.0
STANDARD = {
    "process_virtual_memory_bytes": set(),
    "process_resident_memory_bytes": set(),
    "process_start_time_seconds": set(),
    "process_cpu_seconds": set(),
    "process_open_fds": set(),
    "process_max_fds": set(),
    "python_info": {"version", "implementation", "major", "minor", "patchlevel"},
    "python_gc_objects_collected": {"generation"},
    "python_gc_objects_uncollectable": {"generation"},
    "python_gc_collections": {"generation"},
}
"""The standard process metrics and their labels."""


class Scrape:
    """One scrape. ``value`` returns one sample."""

    def __init__(
        self, table: ClusterState, now: float = NOW, reloads: Callable[[], Reloads] | None = None, **more
    ) -> None:
        ticks = iter((1.0, 1.25))
        exposition = Exposition(
            table,
            now=lambda: now,
            perf=lambda: next(ticks),
            wall=lambda: WALL,
            lag=lambda: 0.5,
            store_errors=lambda: 3,
            reloads=reloads,
            **more,
        )
        self.text = exposition.text()
        families = text_string_to_metric_families(self.text)
        self.samples: dict[tuple[object, ...], float] = {
            (sample.name, *sorted(sample.labels.items())): sample.value
            for family in families
            for sample in family.samples
        }

    def value(self, name: str, /, **labels: str) -> float:
        return self.samples[name, *sorted(labels.items())]


def watched() -> ClusterState:
    table = empty()
    before: tuple[Evidence, ...] = (NodeIdentity("n1", "a:1", 1.0), Configuration(SERVERS, 4), STATUS)
    for evidence in before:
        table.take(evidence, NOW - 2)
    for evidence in (
        STATUS,
        HeartbeatsAnswered("n2", 3, 0.006, (0, 3, *[0] * (len(BOUNDS) - 1)), 0.1),
        HeartbeatFailed("n3"),
        ProbeResult("n1", ProbeKind.RAFT, Outcome.OK, 0.002, 0.0, term=3, last_log_index=10),
        ProbeResult("n3", ProbeKind.RAFT, Outcome.REFUSED, None, 0.0),
    ):
        table.take(evidence, NOW - 1)
    table.detect(NOW - 1)
    return table


@pytest.mark.parametrize("table", [empty(), watched()], ids=["nothing known", "a cluster"])
def test_the_exported_metrics_are_those_of_the_documentation(table: ClusterState) -> None:
    families = {family.name: family for family in parse_openmetrics(exposition(table).text(openmetrics=True))}
    assert list(families) == [metric.family for metric in METRICS] + list(STANDARD)
    for metric in METRICS:
        family = families[metric.family]
        assert (family.type, family.documentation) == (metric.kind, metric.help)
        for sample in family.samples:
            assert set(sample.labels) - {"le"} == set(metric.labels), metric.name
            suffixes = ("_bucket", "_sum", "_count") if metric.kind is MetricType.HISTOGRAM else ("",)
            assert sample.name in {metric.name + suffix for suffix in suffixes}


def test_a_server_that_waits_to_join_has_no_share() -> None:
    table = empty()
    table.take(NodeIdentity("n4", "d:1", 1.0), NOW - 2)
    assert Scrape(table).value("raft_cluster_share") == 0
    assert Scrape(watched()).value("raft_cluster_share") == pytest.approx(1 / len(SERVERS))


def test_the_standard_process_metrics_are_exported() -> None:
    scrape = Scrape(empty())
    families = text_string_to_metric_families(scrape.text)
    standard = [family for family in families if not family.name.startswith("raft_")]
    assert {family.name: set(family.samples[0].labels) for family in standard} == STANDARD
    assert 0 < scrape.value("process_start_time_seconds") < time.time()
    assert scrape.value("process_cpu_seconds_total") > 0
    assert 0 < scrape.value("process_open_fds") < scrape.value("process_max_fds")


def exposition(table: ClusterState) -> Exposition:
    return Exposition(
        table, now=lambda: NOW, perf=lambda: 0.0, wall=lambda: WALL, lag=lambda: 0.0, store_errors=lambda: 0
    )


def test_the_documentation_is_up_to_date() -> None:
    assert (DOCS / "metrics.md").read_text() == markdown(), "run `make generate`"
    assert (DOCS / "development/rule-metrics.md").read_text() == for_rules(), "run `make generate`"


def test_the_documented_command_writes_the_documentation() -> None:
    command = [sys.executable, "-m", "generators.reference.metrics"]
    result = subprocess.run(command, capture_output=True, text=True, check=True)
    assert result.stdout == markdown()


@pytest.mark.parametrize("table", [empty(), watched()], ids=["nothing known", "a cluster"])
def test_openmetrics_is_valid_and_has_no_created_series(table: ClusterState) -> None:
    text = exposition(table).text(openmetrics=True)
    families = {family.name for family in parse_openmetrics(text)}
    assert families == {metric.family for metric in METRICS} | STANDARD.keys()
    assert "_created" not in text


def test_node_metrics() -> None:
    scrape = Scrape(watched())
    assert scrape.value("raft_up") == 1
    assert scrape.value("raft_node_info", id="n1", address="a:1", kind="raft", protocol_version="3") == 1
    assert {role: scrape.value("raft_node_role", role=role) for role in Role} == {
        role: float(role is Role.LEADER) for role in Role
    }
    for name, value in {
        "term": 3,
        "last_log_index": 10,
        "commit_index": 9,
        "applied_index": 8,
        "snapshot_index": 5,
        "fsm_pending": 1,
        "voter": 1,
        "in_configuration": 1,
        "has_leader": 1,
        "leader_silence_seconds": 1,
        "main_loop_silence_seconds": 1,
        "leader_changes_total": 0,
        "elections_total": 0,
    }.items():
        assert scrape.value(f"raft_node_{name}") == value, name
    assert scrape.value("raft_node_leader_info", leader="n1", address="a:1") == 1


def test_metrics_and_api_agree_on_a_node_outside_the_configuration() -> None:
    table = watched()
    table.take(Configuration(SERVERS[1:]), NOW - 1)
    table.take(STATUS, NOW - 1)
    scrape, node = Scrape(table), cluster_view(table, NOW, WALL).node
    assert node.term == scrape.value("raft_node_term") == 3
    assert node.last_log_index == scrape.value("raft_node_last_log_index") == 10
    assert scrape.value("raft_node_in_configuration") == 0


def test_timers_of_the_node() -> None:
    table = watched()
    assert math.isnan(Scrape(table).value("raft_node_thread_saturation", thread="main"))
    table.take(Timed(Timer.COMMIT, 4, 0.5), NOW)
    table.take(Timed(Timer.COMMIT, 2, 0.25), NOW)
    table.take(Timed(Timer.MAIN_THREAD, 2, 0.5), NOW)
    table.take(Timed(Timer.MAIN_THREAD, 0, 0.0), NOW)
    scrape = Scrape(table)
    assert scrape.value("raft_node_operations_total", operation="commit") == 6
    assert scrape.value("raft_node_operation_seconds_total", operation="commit") == 0.75
    assert scrape.value("raft_node_operations_total", operation="store_logs") == 0
    assert scrape.value("raft_node_thread_saturation", thread="main") == 0.25


def test_cluster_metrics() -> None:
    table, health = watched(), HealthChecks()
    health.update(table, NOW)
    scrape = Scrape(table, health=health)
    assert [scrape.value("raft_cluster_members", suffrage=each) for each in Suffrage] == [2, 1, 0]
    assert scrape.value("raft_cluster_quorum") == 2
    assert scrape.value("raft_cluster_voters_online") == 2
    assert scrape.value("raft_cluster_failure_tolerance") == 0
    assert scrape.value("raft_configuration_index") == 4


def test_an_active_check_is_1_unless_an_override_mutes_it() -> None:
    sidecars = Sidecars(5)
    sidecars.dead = {"n3", "n4"}
    story = sidecars.run(20)["n1"]

    def checks(small=True) -> dict[tuple[str, str], bool]:
        constants = dict.fromkeys(("perf", "wall", "lag", "store_errors"), int)
        exposition = Exposition(story.table, now=lambda: story.now, health=story.health, **constants)
        samples = dict(exposition.collect(small=small))[HEALTH_CHECK]
        return {(check, peer): bool(value) for (check, peer), value in samples}

    others = {("quorum_at_risk", ""): True, ("peer_offline", "n4"): True}
    assert checks() == others | {("peer_offline", "n3"): True}
    story.override("n3", IGNORE)
    assert checks() == others
    every = checks(small=False)
    assert {check for check, _ in every} == {check.name for check in CHECKS}
    assert {key for key, value in every.items() if value} == others.keys()
    assert every.keys() >= {
        ("quorum_lost", ""),
        ("disk_full", "n1"),
        ("peer_offline", "n2"),
        ("peer_offline", "n3"),
    }


def test_peer_metrics() -> None:
    scrape = Scrape(watched())
    assert scrape.value("raft_peer_info", peer="n3", name="", address="c:1", suffrage="nonvoter") == 1
    assert scrape.value("raft_peer_state", peer="n2", state="online") == 1
    assert scrape.value("raft_peer_state", peer="n2", state="offline") == 0
    assert scrape.value("raft_peer_state", peer="n3", state="suspect") == 1
    assert scrape.value("raft_peer_judged_state_age_seconds", peer="n2") == 1
    assert scrape.value("raft_peer_silence_seconds", peer="n2", source="heartbeat") == pytest.approx(1.1)
    assert scrape.value("raft_peer_silence_seconds", peer="n3", source="any") == 2
    assert scrape.value("raft_peer_last_contact_timestamp_seconds", peer="n2") == pytest.approx(WALL - 1.1)
    assert scrape.value("raft_peer_last_contact_timestamp_seconds", peer="n3") == 0
    assert scrape.value("raft_peer_heartbeats_total", peer="n2") == 3
    assert scrape.value("raft_peer_heartbeat_failures_total", peer="n3") == 1
    assert scrape.value("raft_peer_heartbeat_duration_seconds_bucket", peer="n2", le="0.001") == 3
    assert scrape.value("raft_peer_heartbeat_duration_seconds_sum", peer="n2") == 0.006
    assert scrape.value("raft_peer_probes_total", peer="n3", probe="raft") == 1
    assert scrape.value("raft_peer_probe_failures_total", peer="n3", probe="raft", reason="refused") == 1
    assert scrape.value("raft_peer_probe_failures_total", peer="n1", probe="raft", reason="refused") == 0
    assert scrape.value("raft_peer_probe_duration_seconds_count", peer="n1", probe="raft") == 1
    assert scrape.value("raft_peer_term", peer="n1") == 3
    assert math.isnan(scrape.value("raft_peer_term", peer="n2"))
    assert scrape.value("raft_peer_transitions_total", peer="n2", to="online") == 1


def test_only_a_link_that_is_not_known_to_work_has_a_series():
    table = watched()
    table.take(Configuration((*SERVERS, Server("n9", "z:1")), 5), NOW)
    assert re.findall(r"^raft_peer_link_state.*", Scrape(table).text, re.MULTILINE) == [
        'raft_peer_link_state{peer="n3",state="refused"} 1',
        'raft_peer_link_state{peer="n9",state="unknown"} 1',
    ]


def test_only_an_abandoned_member_has_that_series():
    table = watched()
    table.members["n2"].abandoned = True
    assert re.findall(r"^raft_peer_abandoned.*", Scrape(table).text, re.MULTILINE) == [
        'raft_peer_abandoned{peer="n2"} 1'
    ]


def test_a_node_that_the_cluster_has_removed_is_no_voter(monkeypatch):
    monkeypatch.setattr(ClusterState, "is_member", False)
    scrape = Scrape(watched())
    assert (scrape.value("raft_node_voter"), scrape.value("raft_node_in_configuration")) == (0, 0)


def test_exporter_metrics() -> None:
    scrape = Scrape(watched())
    assert scrape.value("raft_exporter_threshold_seconds", threshold="suspect_after") == 2
    assert scrape.value("raft_exporter_event_loop_lag_seconds") == 0.5
    assert scrape.value("raft_exporter_scrape_duration_seconds") == 0.25
    assert scrape.value("raft_exporter_observations_total", kind="leader") == 0
    assert scrape.value("raft_exporter_config_last_reload_successful") == 1
    assert scrape.value("raft_exporter_config_last_reload_success_timestamp_seconds") == WALL


def test_a_failed_reload_keeps_the_time_of_the_last_success() -> None:
    scrape = Scrape(empty(), reloads=lambda: Reloads(successful=False, succeeded_at=WALL - 60))
    assert scrape.value("raft_exporter_config_last_reload_successful") == 0
    assert scrape.value("raft_exporter_config_last_reload_success_timestamp_seconds") == WALL - 60


def test_log_messages_are_counted_by_level(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    output = Output(LogRate(burst=2), later=lambda _, __: None)
    monkeypatch.setattr("raft_exporter.views.exposition.OUTPUT", output)
    fresh = Scrape(empty())
    for level in (logging.INFO, *[logging.WARNING] * 5):
        output.handle(logging.LogRecord("raft_exporter", level, "", 0, "joined", None, None))
    scrape = Scrape(empty())
    levels = ("debug", "info", "warning", "error")
    assert [fresh.value("raft_exporter_log_messages_total", level=each) for each in levels] == [0, 0, 0, 0]
    assert [scrape.value("raft_exporter_log_messages_total", level=each) for each in levels] == [0, 1, 2, 0]
    assert scrape.value("raft_exporter_log_messages_suppressed_total") == 3
    assert len(capsys.readouterr().err.splitlines()) == 3


def test_unknown_values_are_nan() -> None:
    scrape = Scrape(empty())
    for name in (
        "term",
        "last_log_index",
        "commit_index",
        "voter",
        "in_configuration",
        "has_leader",
        "leader_silence_seconds",
    ):
        assert math.isnan(scrape.value(f"raft_node_{name}")), name
    assert math.isnan(scrape.value("raft_configuration_index"))
    assert scrape.value("raft_up") == 0
    assert scrape.value("raft_node_role", role="unknown") == 1
    assert scrape.value("raft_node_leader_info", leader="", address="") == 1


ONLY_WHEN_USED: Final = {
    "raft_peer_abandoned",
    "raft_peer_not_counted",
    "raft_peer_autopilot_healthy",
    "raft_peer_name",
    "raft_health_check_since_timestamp_seconds",
    "raft_peer_override_active",
}


def test_other_series_of_a_member_exist_from_the_start() -> None:
    table = empty()
    table.take(Configuration(SERVERS[:1]), 0.0)
    found = {name for name, *labels in Scrape(table).samples if ("peer", "n1") in labels}
    fresh = {metric.name for metric in METRICS if metric.names & found}
    expected = {metric.name for metric in METRICS if "peer" in metric.labels}
    assert fresh == expected - ONLY_WHEN_USED


def test_a_member_that_leaves_has_no_series() -> None:
    table = watched()
    assert 'peer="n2"' in Scrape(table).text
    table.take(Configuration((SERVERS[0], SERVERS[2])), NOW)
    table.detect(NOW)
    assert "n2" not in Scrape(table).text


def test_label_values_are_escaped() -> None:
    table = empty()
    odd = 'n"\\\n1'
    table.take(Configuration((Server(odd, 'a"b:1'),)), 0.0)
    table.take(LeaderChanged(odd, 'a"b:1'), 0.0)
    scrape = Scrape(table, now=0.0)
    assert scrape.value("raft_peer_info", peer=odd, name="", address='a"b:1', suffrage="voter") == 1


def test_the_small_set_is_a_part_of_the_default_set_with_the_same_values():
    exposition = Exposition(watched(), now=lambda: NOW, perf=float, wall=float, lag=float, store_errors=int)
    small, every = (
        set(re.findall(r"^raft_.*", exposition.text(small=each), re.MULTILINE)) for each in (True, False)
    )
    assert small < every
    assert len(small) < len(every) / 2


def test_in_the_small_set_the_histograms_of_heartbeats_end_five_minutes_after_the_last_one():
    table, times = watched(), iter([NOW, NOW + 299, NOW + 300, NOW + 301])
    exposition = Exposition(
        table, now=lambda: next(times), perf=float, wall=float, lag=float, store_errors=int
    )

    def counts():
        return re.findall(r"raft_peer_heartbeat_duration_seconds_count\S+ (\d+)", exposition.text(small=True))

    assert [counts(), counts(), counts()] == [["3"], ["3"], []]
    table.take(HeartbeatsAnswered("n2", 1, 0.001, (1, *[0] * len(BOUNDS)), 0.1), NOW + 301)
    assert counts() == ["4"]


@pytest.mark.parametrize(
    ("small", "name", "value"),
    [(True, "_expiry_timestamp_seconds", 900), (True, "", 1), (True, "_active", 1), (False, "_active", 1)],
)
def test_a_series_that_ends_is_0_for_as_long_as_prometheus_looks_back(small, name, value):
    table, times = empty(), iter([1.0, 300.0, 301.0])
    table.take(Configuration(SERVERS), 0.0)
    exposition = Exposition(
        table, now=lambda: next(times), perf=float, wall=float, lag=float, store_errors=int
    )

    def values():
        found = {metric.name: samples for metric, samples in exposition.collect(small=small)}
        return [value for _, value in found[f"raft_peer_override{name}"]]

    table.overrides["n2"] = Override(0.0, "n1", "ignore", 900.0, "ann", "disk swap", "n2")
    assert values() == [value]
    table.overrides.clear()
    assert [values(), values()] == [[0], []]


def test_a_member_with_a_generated_id_has_its_short_name():
    table, peer, address = empty(), "1165ae2a-0000-4222-8333-444444444444", "vault-2.internal:8201"
    table.take(Configuration((Server(peer, address),)), 0.0)
    scrape = Scrape(table, now=0.0)
    assert scrape.value("raft_peer_info", peer=peer, name="vault-2", address=address, suffrage="voter") == 1


def test_only_an_online_voter_that_does_not_count_has_that_series():
    sidecars = Sidecars(5, writes=True).configure("n2", free_disk=0)
    sidecars.dead.add("n3")
    story = sidecars.run(10)["n1"]
    text = Scrape(story.table, story.now, health=story.health).text
    assert re.findall(r"^raft_peer_not_counted.*", text, re.MULTILINE) == [
        'raft_peer_not_counted{peer="n2"} 1'
    ]
