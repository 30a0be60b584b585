import asyncio
import math
from pathlib import Path
from typing import Any

import pytest
import yaml
from prometheus_client.parser import text_string_to_metric_families

from bench.fleet import command as fleet
from bench.fleet.cluster import NODES, VICTIM, SyntheticCluster, only, read_by, series
from bench.fleet.prometheus import Evaluations, paced
from bench.fleet.server import Fleet, configuration
from bench.fleet.trial import Cost, Pace
from lab.guide import GUIDE
from lab.programs import find
from raft_exporter.views.metrics import METRICS

FILES = GUIDE.rule_files
RULES = """\
groups:
  - name: one
    rules:
      # raft_node_term is not read
      - record: cluster:raft_up:sum
        expr: sum by (cluster) (raft_up)
      - alert: Down
        expr: raft_peer_state{state="offline"} == 1 or raft_peer_probe_duration_seconds_bucket
        annotations:
          summary: One is down.
          description: '{{ query "raft_peer_term" }}'
"""


def answer(*groups: tuple[str, float, str, float, list[tuple[str, float]]]) -> dict[str, Any]:
    return {
        "data": {
            "groups": [
                {
                    "name": name,
                    "interval": interval,
                    "lastEvaluation": at,
                    "evaluationTime": seconds,
                    "rules": [
                        {"name": rule, "lastEvaluation": at, "evaluationTime": took} for rule, took in rules
                    ],
                }
                for name, interval, at, seconds, rules in groups
            ]
        }
    }


def cost(cores: float) -> Cost:
    return Cost(
        clusters=1000,
        series=3000,
        samples_per_second=200,
        scraping=0.3,
        rules=cores,
        missed=0,
        samples_read={"a.yml": 1000},
        memory=2**30,
        groups={"fast": 0.1, "slow": 0.2},
        rule_times={f"r{n}": 1 / (n + 2) for n in range(8)},
        panels={},
    )


def states(cluster: SyntheticCluster, node: str) -> dict[str, str]:
    families = text_string_to_metric_families(cluster.text(node))
    samples = [sample for family in families for sample in family.samples]
    return {
        sample.labels["peer"]: sample.labels["state"]
        for sample in samples
        if sample.name == "raft_peer_judged_state" and sample.value
    }


@pytest.mark.slow
@pytest.mark.parametrize("node", NODES)
def test_simulated_sidecars_report_the_expected_states(node: str) -> None:
    assert states(SyntheticCluster(faulty=False), node) == dict.fromkeys(NODES, "online")
    dead = dict.fromkeys(NODES, "online") | {VICTIM: "offline"}
    assert states(SyntheticCluster(faulty=True), node) == dead


@pytest.mark.slow
def test_a_dead_member_raises_its_alert() -> None:
    families = text_string_to_metric_families(SyntheticCluster(faulty=True).text("n1"))
    (alerts,) = (family.samples for family in families if family.name == "raft_cluster_alert")
    assert [each.labels["raft_check"] for each in alerts if each.value >= 2] == ["peer_offline"]


@pytest.mark.slow
def test_a_simulated_sidecar_exports_all_metrics() -> None:
    text = SyntheticCluster(faulty=False).text("n1")
    assert [metric.name for metric in METRICS if f"# TYPE {metric.name} " not in text] == []


@pytest.mark.slow
def test_the_metrics_of_rules_are_found_in_expressions_and_annotations() -> None:
    assert read_by(RULES) == {
        "raft_up",
        "raft_peer_state",
        "raft_peer_probe_duration_seconds",
        "raft_peer_term",
    }


@pytest.mark.slow
def test_every_metric_that_the_shipped_rules_read_is_exported() -> None:
    text = SyntheticCluster(faulty=False).text("n1")
    for path in FILES:
        for name in read_by(path.read_text()):
            only_while_active = name.endswith(
                ("_active", "_alert", "_alone", "_away", "_cause", "_repair", "_timestamp_seconds")
            ) or name in {"raft_cluster_empty", "raft_cluster_acceptance"}
            assert series(only(text, frozenset({name}))) or only_while_active


@pytest.mark.slow
def test_an_exposition_is_reduced_to_some_metrics() -> None:
    text = (
        "# HELP raft_up Whether.\n# TYPE raft_up gauge\nraft_up 1.0\n"
        "# HELP raft_up_too Long.\n# TYPE raft_up_too histogram\n"
        'raft_up_too_bucket{le="+Inf"} 1.0\nraft_up_too_count 1.0\nraft_up_too_sum 1.0\n'
    )
    assert series(text) == 4
    assert only(text, frozenset({"raft_up"})) == "".join(text.splitlines(keepends=True)[:3])
    assert series(only(text, frozenset({"raft_up_too"}))) == 3


@pytest.mark.slow
def test_prometheus_scrapes_five_sidecars_per_cluster() -> None:
    (job,) = yaml.safe_load(configuration(100, "127.0.0.1:1", 15, [Path("a.yml")]))["scrape_configs"]
    labels = [target["labels"] for target in job["static_configs"]]
    assert len({each["instance"] for each in labels}) == 500
    assert len({each["cluster"] for each in labels}) == 100
    faulty = {each["cluster"] for each in labels if each["__metrics_path__"].startswith("/faulty/")}
    assert faulty == {"c49", "c99"}


@pytest.mark.slow
def test_a_cluster_of_five_has_at_most_2000_series() -> None:
    exported, _ = Fleet(frozenset()).exported(50)
    assert exported <= 50 * 2000


@pytest.mark.slow
def test_each_cluster_has_members_of_its_own() -> None:
    text = Fleet(frozenset({"raft_peer_name"})).text("/faulty/n1/c49")
    assert [line for line in text.splitlines() if not line.startswith("#")] == [
        'raft_peer_name{peer="c49-n1",name="c49-n1.example"} 1',
        'raft_peer_name{peer="c49-n5",name="c49-n5.example"} 1',
    ]


@pytest.mark.slow
def test_the_number_of_series_is_that_of_all_clusters() -> None:
    served = Fleet(frozenset({"raft_up"}))
    exported, loaded = served.exported(100)
    assert loaded == 500
    assert exported == 98 * served.exported(1)[0] + 2 * (served.exported(50)[0] - 49 * served.exported(1)[0])


@pytest.mark.slow
def test_each_evaluation_counts_once() -> None:
    evaluations = Evaluations()
    timings = (("t0", 9.0), ("t1", 0.1), ("t1", 0.1), ("t2", 0.9), ("t2", 0.9), ("t2", 0.9), ("t3", 0.2))
    for at, seconds in timings:
        slow = ("slow", 30, "t0" if at == "t0" else "t1", 0.6, [("a", 0.6)])
        evaluations.take(answer(("fast", 30, at, seconds, [("a", seconds / 2)]), slow))
    assert evaluations.groups() == {"fast": 0.2, "slow": 0.6}
    assert evaluations.rules() == {"fast[0] a": 0.1, "slow[0] a": 0.6}


@pytest.mark.slow
def test_slow_groups_get_the_longest_interval() -> None:
    shipped = "groups: [{name: a, interval: 1m, rules: [{record: r, expr: up}]}]"
    for longest, interval in ((30, "30s"), (math.inf, "60s")):
        assert yaml.safe_load(paced(shipped, longest))["groups"][0]["interval"] == interval
    for path in FILES:
        groups, same = (
            yaml.safe_load(text)["groups"] for text in (path.read_text(), paced(path.read_text(), 30))
        )
        assert [group["rules"] for group in groups] == [group["rules"] for group in same]


@pytest.mark.slow
def test_the_output_has_the_ratios_and_the_most_expensive_rules() -> None:
    figures, groups, rules = fleet.lay_out(["new", "old"], [cost(0.02), cost(0.05)]).split("\n\n")
    assert "| CPU for the rules, ms per second | 20 | 50 | 0.4 |" in " ".join(figures.split())
    assert [line.split()[1] for line in groups.splitlines()[2:]] == ["slow", "fast"]
    assert [line.split()[1] for line in rules.splitlines()[2:]] == [f"r{n}" for n in range(6)]


@pytest.mark.lab
def test_a_real_prometheus_evaluates_the_guides_rules_over_a_fleet() -> None:
    find("prometheus")
    guide, pace = GUIDE._replace(scrape_interval=5), Pace(settle=0, watch=1.5, longest_interval=1)
    (measured,) = asyncio.run(fleet.measure([guide], 1, pace, panels=True))
    assert measured.groups["raft.pager"] > 0
    assert measured.scraping > 0
    assert measured.samples_read["raft.alerts.yml"] > 0
