"""Results of panel queries for simulated clusters, evaluated by promtool."""

import json
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import NamedTuple

import pytest
import yaml

from grafana.states import NO_DATA, NO_DATA_TOLERANCE, NO_MAJORITY, STATE_NUMBERS
from tests.grafana.queries import load, queries

MEMBERS = ("n1", "n2", "n3")
PROBLEMS = {"dashboard": "raft-cluster", "panel": "Problems"}
ALIVE = "5m"
"""How long the sidecars of a simulated cluster answer. Queries run at this time or later."""
SCRAPES = 60

Views = Mapping[str, Mapping[str, str]]
"""The state of each member by sidecar. Missing members are online."""


class Answer(NamedTuple):
    """One series of a result."""

    labels: dict[str, str]
    value: float


@dataclass(frozen=True)
class Cluster:
    """The series that the sidecars of three members export."""

    name: str
    views: Views = field(default_factory=dict)
    isolated: tuple[str, ...] = ()
    overridden: str = ""
    checks: tuple[tuple[str, str], ...] = ()
    named: tuple[str, ...] = ()
    older: tuple[str, ...] = ()
    """Sidecars of a released version, which export no names and no start of a problem."""
    past: Mapping[str, str] = field(default_factory=dict)
    """The first samples of some metrics, in the notation of promtool."""

    def series(self):
        """Return all series with their values."""
        found = {}
        for node in MEMBERS:
            target = {"instance": f"{node}:19641", "job": "raft"}
            if self.name:
                target["cluster"] = self.name

            def export(metric, value, labels=target, **more):
                shown = ", ".join(f"{name}={json.dumps(text)}" for name, text in (labels | more).items())
                found[f"{metric}{{{shown}}}"] = f"{self.past.get(metric, '')} {value}".strip()

            export("up", 1)
            export("raft_up", 1)
            export("raft_node_info", 1, id=node, address=f"{node}:7000", kind="", protocol_version="3")
            export("raft_node_isolated", float(node in self.isolated))
            export("raft_node_in_configuration", 1)
            export("raft_node_leader_info", 1, leader="n2", address="n2:7000")
            export("raft_node_leader_silence_seconds", 0.5)
            export("raft_node_term", 4)
            for role in ("leader", "follower", "candidate", "shutdown", "unknown"):
                export("raft_node_role", float(role == ("leader" if node == "n2" else "follower")), role=role)
            export("raft_exporter_threshold_seconds", 5.5, threshold="gone_after")
            for check, subject in self.checks:
                export("raft_health_check", 1, check=check, peer=subject)
            for check, subject in () if node in self.older else self.checks:
                export("raft_health_check_since_timestamp_seconds", 120, check=check, peer=subject)
            for peer in () if node in self.older else self.named:
                export("raft_peer_name", 1, peer=peer, name=f"web-{peer}")
            online = sum(self.views.get(node, {}).get(peer, "online") == "online" for peer in MEMBERS)
            export("raft_cluster_members", 3, suffrage="voter")
            export("raft_cluster_voters_online", online)
            export("raft_cluster_failure_tolerance", online - 2)
            blocked = {"quorum_lost", "leader_stalled"}.intersection(check for check, _ in self.checks)
            if node not in self.isolated:
                export("raft_cluster_writes_possible", float(not blocked))
            for peer in MEMBERS:
                state = self.views.get(node, {}).get(peer, "online")
                export("raft_peer_info", 1, peer=peer, address=f"{peer}:7000", suffrage="voter")
                export("raft_peer_judged_state_age_seconds", 30, peer=peer)
                for each in STATE_NUMBERS:
                    export("raft_peer_judged_state", float(each == state), peer=peer, state=each)
                    export("raft_peer_state", float(each == state), peer=peer, state=each)
                if peer == self.overridden:
                    export("raft_peer_override", 1, peer=peer, state="ignore")
                    export("raft_peer_override_expiry_timestamp_seconds", 7200, peer=peer)
        return found


class PanelQuery:
    """Evaluates the query of a panel with promtool."""

    def __init__(self, tool, place):
        self.tool, self.place = tool, place

    def __call__(self, *clusters, dashboard, panel, ref="A", at=ALIVE, **chosen):
        (query_of_panel,) = [
            query for query in queries(load(dashboard), **chosen) if (query.panel, query.ref) == (panel, ref)
        ]
        series = {name: value for cluster in clusters for name, value in cluster.series().items()}
        # promtool prints the result only if a test fails.
        unexpected = {"labels": '{__name__="unexpected"}', "value": -1}
        test = {
            "interval": "5s",
            "input_series": [
                # The target remains after its sidecar stopped.
                {
                    "series": name,
                    "values": f"{value}x{SCRAPES} " + ("0x200" if name.startswith("up{") else "stale"),
                }
                for name, value in series.items()
            ],
            "promql_expr_test": [{"expr": query_of_panel.expr, "eval_time": at, "exp_samples": [unexpected]}],
        }
        path = self.place / "test.yml"
        path.write_text(yaml.safe_dump({"evaluation_interval": "5s", "tests": [test]}, width=10**6))
        result = subprocess.run(
            [self.tool, "test", "rules", str(path)], capture_output=True, text=True, check=False, timeout=60
        )
        output = (result.stdout + result.stderr).split("got:")
        assert len(output) == 2, output
        return sorted(
            _answers(output[1].strip().splitlines()[0]), key=lambda answer: sorted(answer.labels.items())
        )


def _answers(text):
    """Parse samples in Go's format: ``{a="b"} 1E+00, {...} 2E+00``, or ``nil``."""
    decoder = json.JSONDecoder()
    found = []
    while text.startswith("{"):
        labels = {}
        text = text[1:]
        while not text.startswith("}"):
            name, _, text = text.partition("=")
            value, end = decoder.raw_decode(text)
            labels[name.strip(", ")] = value
            text = text[end:]
        value, _, text = text[1:].partition(",")
        found.append(Answer(labels, float(value)))
        text = text.strip()
    return found


@pytest.fixture
def ask(need, tmp_path):
    return PanelQuery(need("promtool", lambda: shutil.which("promtool")), tmp_path)


def by(label, answers):
    return {answer.labels[label]: answer.value for answer in answers}


KILLED = {
    "n2": {"n1": "offline"},
    "n3": {"n1": "offline"},
    "n1": {"n1": "offline"},
}
CUT_OFF = {
    "n1": {"n2": "unknown", "n3": "unknown"},
    "n2": {"n1": "offline"},
    "n3": {"n1": "offline"},
}


@pytest.mark.parametrize("name", ["", "orders"])
def test_healthy_cluster(ask, name):
    cluster = Cluster(name)
    shown = {"cluster": name or ".*"}
    table = {"dashboard": "raft-fleet", "panel": "All clusters"}
    assert ask(cluster, **table, ref="A") == [Answer(shown, 1)]
    assert ask(cluster, **table, ref="B") == [Answer(shown, 1)]
    assert ask(cluster, **table, ref="C") == []
    assert ask(cluster, **table, ref="D") == [Answer(shown | {"member": "n2"}, 3)]
    assert ask(cluster, dashboard="raft-fleet", panel="Quorum lost") == [Answer({}, 0)]
    assert ask(cluster, **PROBLEMS, ref="A") == []
    assert ask(cluster, **PROBLEMS, ref="B") == [Answer({"severity": "ok", "runbook": "alerts"}, 3)]
    leader = ask(cluster, dashboard="raft-cluster", panel="Leader")
    assert by("member", leader) == {"n2": 1}
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member")
    assert by("peer", states) == dict.fromkeys(MEMBERS, STATE_NUMBERS["online"])


@pytest.mark.parametrize("name", ["", "orders"])
def test_killed_member_reduces_the_failure_tolerance(ask, name):
    cluster = Cluster(name, KILLED)
    assert ask(cluster, dashboard="raft-cluster", panel="Failure tolerance") == [Answer({}, 0)]
    assert ask(cluster, dashboard="raft-fleet", panel="At risk") == [Answer({}, 1)]


def test_problems_have_severity_member_since_and_runbook(ask):
    cluster = Cluster("orders", checks=(("replication_stalled", "n3"), ("quorum_at_risk", "")))
    problems = ask(cluster, **PROBLEMS, ref="B")
    at_risk = {"severity": "critical", "runbook": "raftquorumatrisk", "step": "quorum_at_risk"}
    stalled = {"severity": "warning", "runbook": "raftreplicationstalled", "step": "replication_stalled"}
    assert problems == [
        Answer({"cluster": "orders", "member": "n3"} | stalled, 3),
        Answer({"cluster": "orders"} | at_risk, 3),
    ]
    since = ask(cluster, **PROBLEMS, ref="A")
    assert [answer.labels for answer in since] == [answer.labels for answer in problems]
    assert [answer.value for answer in since] == [120_000, 120_000]


def test_the_fleet_shows_names_of_members_and_otherwise_their_ids(ask):
    cluster = Cluster("orders", checks=(("peer_offline", "n3"), ("disk_full", "n1")), named=("n2", "n3"))
    problems = {"dashboard": "raft-fleet", "panel": "Problems"}
    assert by("member", ask(cluster, **problems, ref="A")) == {"web-n3": 120_000, "n1": 120_000}
    assert by("member", ask(cluster, **problems, ref="B")) == {"web-n3": 3, "n1": 3}
    assert by("member", ask(cluster, dashboard="raft-fleet", panel="All clusters", ref="D")) == {"web-n2": 3}


@pytest.mark.parametrize(("older", "shown"), [(MEMBERS[1:], "web-n3"), (MEMBERS, "n3")])
def test_the_fleet_also_counts_sidecars_of_an_older_version(ask, older, shown):
    cluster = Cluster("orders", checks=(("peer_offline", "n3"),), named=("n3",), older=older)
    assert by("member", ask(cluster, dashboard="raft-fleet", panel="Problems", ref="B")) == {shown: 3}


def test_the_fleet_shows_the_name_of_an_isolated_node(ask):
    cluster = Cluster("orders", checks=(("node_isolated", "n3"),), named=("n3",))
    for ref in "AB":
        assert by("member", ask(cluster, dashboard="raft-fleet", panel="Problems", ref=ref)).keys() == {
            "web-n3"
        }


@pytest.mark.parametrize(("at", "silent"), [(ALIVE, 0), ("8m", 2)])
def test_the_fleet_counts_the_clusters_without_data(ask, at, silent):
    clusters = (Cluster("orders"), Cluster("stock", isolated=MEMBERS))
    assert ask(*clusters, dashboard="raft-fleet", panel="No data", at=at) == [Answer({}, silent)]


def test_writes_are_accepted_or_blocked_since_a_time(ask):
    writes = {"dashboard": "raft-cluster", "panel": "Writes"}
    assert [each.value for each in ask(Cluster("orders"), **writes)] == [1]
    assert ask(Cluster("orders"), **writes, ref="B") == []
    blocked = Cluster("orders", checks=(("leader_stalled", "n2"),))
    assert [each.value for each in ask(blocked, **writes)] == [0]
    assert [each.value for each in ask(blocked, **writes, ref="B")] == [120_000]
    assert [each.value for each in ask(Cluster("orders", isolated=MEMBERS), **writes)] == [0]


def test_stalled_leader_is_shown(ask):
    leader = ask(
        Cluster("orders", checks=(("leader_stalled", "n2"),)), dashboard="raft-cluster", panel="Leader"
    )
    assert by("member", leader) == {"n2, stalled": 0}


def test_quorum_is_lost_if_all_sidecars_are_isolated(ask):
    cluster = Cluster("orders", isolated=MEMBERS)
    assert ask(cluster, dashboard="raft-cluster", panel="Failure tolerance") == [Answer({}, -1)]
    assert by("runbook", ask(cluster, **PROBLEMS, ref="B")) == {"raftquorumlost": 3}


def test_quorum_is_not_lost_while_one_sidecar_is_not_isolated(ask):
    assert by("runbook", ask(Cluster("orders", isolated=MEMBERS[1:]), **PROBLEMS, ref="B")) == {"alerts": 3}


def test_isolated_node_has_no_vote(ask):
    cluster = Cluster("orders", CUT_OFF, isolated=("n1",))
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member")
    assert by("peer", states) == {"n1": STATE_NUMBERS["offline"], "n2": 1, "n3": 1}
    matrix = ask(cluster, dashboard="raft-cluster", panel="Who reaches whom")
    assert {(answer.labels["from"], answer.labels["to"]): answer.value for answer in matrix} == {
        ("n1", "n1"): 1,
        ("n1", "n2"): STATE_NUMBERS["unknown"],
        ("n1", "n3"): STATE_NUMBERS["unknown"],
        **{(node, "n1"): STATE_NUMBERS["offline"] for node in ("n2", "n3")},
        **{(node, peer): 1 for node in ("n2", "n3") for peer in ("n2", "n3")},
    }


def test_different_reports_give_no_majority(ask):
    views = {"n1": {"n3": "asymmetric"}, "n2": {"n3": "offline"}}
    states = ask(Cluster("orders", views), dashboard="raft-cluster", panel="State of each member")
    assert by("peer", states) == {"n1": 1, "n2": 1, "n3": NO_MAJORITY}


@pytest.mark.parametrize("name", ["", "orders"])
def test_ended_series_show_no_data_for_one_hour(ask, name):
    cluster = Cluster(name)
    fleet = {"dashboard": "raft-fleet", "panel": "All clusters"}
    assert ask(cluster, **fleet, at="8m") == [Answer({"cluster": name or ".*"}, NO_DATA_TOLERANCE)]
    assert ask(cluster, **fleet, at="70m") == []
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member", at="8m")
    assert by("peer", states) == dict.fromkeys(MEMBERS, NO_DATA)
    roles = ask(cluster, dashboard="raft-node", panel="Role", at="8m")
    assert by("reporter", roles) == dict.fromkeys(MEMBERS, NO_DATA)
    wrong = ask(cluster, **PROBLEMS, ref="B", at="8m")
    assert {(each.labels["member"], each.labels["runbook"], each.value) for each in wrong} == {
        (node, "raftexporterdown", 1) for node in MEMBERS
    }


def test_nothing_is_known_without_sidecars(ask):
    answer = Answer({"severity": "unknown", "runbook": "raftnoreporters"}, 0)
    assert ask(Cluster("orders"), **PROBLEMS, ref="B", cluster="stock") == [answer]


def test_override_is_shown_with_its_end(ask):
    members = {"dashboard": "raft-cluster", "panel": "Members", "ref": "I"}
    ends = ask(Cluster("orders", KILLED, overridden="n1"), **members)
    assert by("member", ends) == {"n1": 7_200_000}
    assert ask(Cluster("orders", KILLED), **members) == []


def test_several_clusters_are_separate_and_selectable(ask):
    clusters = (Cluster("orders", KILLED), Cluster("stock"))
    tolerances = {"dashboard": "raft-fleet", "panel": "All clusters"}
    assert by("cluster", ask(*clusters, **tolerances)) == {"orders": 0, "stock": 1}
    assert by("cluster", ask(*clusters, **tolerances, cluster="stock")) == {"stock": 1}
    states = ask(*clusters, dashboard="raft-cluster", panel="State of each member", cluster="orders")
    assert by("peer", states) == {"n1": STATE_NUMBERS["offline"], "n2": 1, "n3": 1}
    lost = {"dashboard": "raft-fleet", "panel": "Clusters with reduced failure tolerance"}
    assert by("cluster", ask(*clusters, **lost)) == {"orders": 0}


@pytest.mark.parametrize(
    "past",
    [
        {"raft_cluster_voters_online": "3 2"},
        {"raft_cluster_voters_online": "4 4 3", "raft_cluster_members": "4 4 4"},
        {"raft_cluster_voters_online": "3 NaN"},
    ],
    ids=["a short failure", "a failed voter was removed", "a voter was unknown"],
)
def test_the_history_of_the_fleet_has_the_clusters_that_lost_a_voter_earlier(ask, past):
    reduced = {"dashboard": "raft-fleet", "panel": "Clusters with reduced failure tolerance"}
    assert by("cluster", ask(Cluster("orders", past=past), Cluster("stock"), **reduced)) == {"orders": 1}


def test_the_history_of_the_fleet_has_each_failure_tolerance(ask):
    clusters = (Cluster("a"), Cluster("b"), Cluster("killed", KILLED), Cluster("cut", isolated=MEMBERS))
    counts = ask(*clusters, dashboard="raft-fleet", panel="Clusters by failure tolerance")
    assert by("tolerance", counts) == {
        "quorum lost": 1,
        "failure tolerance 0": 1,
        "failure tolerance 1 or more": 2,
    }
    reduced = ask(*clusters, dashboard="raft-fleet", panel="Clusters with reduced failure tolerance")
    assert by("cluster", reduced) == {"killed": 0, "cut": -1}
