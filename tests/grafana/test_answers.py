"""Results of panel queries for simulated clusters, evaluated by promtool."""

import json
import math
from collections.abc import Mapping
from dataclasses import dataclass, field, replace

import pytest

from grafana.states import (
    ALL_ONLINE,
    ISOLATED,
    LINK_NUMBERS,
    LOST_BY_SURVIVORS,
    NO_DATA,
    STATE_NUMBERS,
    SURVIVOR,
    UNKNOWN_WRITES,
)
from lab.programs import find
from raft_exporter.health.alerts.series import LAST_STEP
from raft_exporter.health.checks import BY_NAME
from tests.grafana.promtool import Answer, evaluate
from tests.grafana.queries import load, queries

pytestmark = pytest.mark.lab  # they need promtool

MEMBERS = ("n1", "n2", "n3")
ALIVE = "5m"
"""How long the sidecars of a simulated cluster answer. Queries run at this time or later."""
SCRAPES = 60
NOT_KNOWN = "NaN " * (SCRAPES + 1) + "0"
"""The values of a series that is NaN until ``ALIVE``."""

Views = Mapping[str, Mapping[str, str]]
"""The state of each member by sidecar. Missing members are online."""


@dataclass(frozen=True)
class Cluster:
    """The series that the sidecars of three members export."""

    name: str
    views: Views = field(default_factory=dict)
    isolated: tuple[str, ...] = ()
    overridden: str = ""
    checks: tuple[tuple[str, str], ...] = ()
    named: tuple[str, ...] = ()
    witness: Mapping[str, int | None] = field(default_factory=dict)
    """By default 4, or 1 for an isolated node. None: a filter has dropped the series."""
    past: Mapping[str, str] = field(default_factory=dict)
    """The first samples of some metrics, in the notation of promtool."""
    reporting: tuple[str, ...] = MEMBERS
    """The sidecars that have the checks in their verdict."""
    more: tuple[str, ...] = ()
    """Other series with the value 1, such as alerts."""
    values: Mapping[str, float | str] = field(default_factory=dict)
    """Series with other values. They replace the usual ones."""

    def name_of(self, peer):
        return f"web-{peer}" if peer in self.named else peer

    def problem(self, check, peer):
        """Return the labels of a problem."""
        return {
            "raft_check": check,
            "raft_peer": peer,
            "raft_member": self.name_of(peer),
            "raft_severity": BY_NAME[check].severity,
            "raft_section": BY_NAME[check].alert.lower(),
            "raft_title": f"Text of {check}.",
            "raft_step": "Step.",
        }

    def series(self):
        """Return all series with their values."""
        found = dict.fromkeys(self.more, 1)
        for node in MEMBERS:
            target = {"cluster": self.name, "job": "raft", "instance": f"{node}:19641"}

            def export(metric, value, labels=target, **more):
                shown = ", ".join(
                    f"{name}={json.dumps(text)}" for name, text in (labels | more).items() if text
                )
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
            checks = self.checks if node in self.reporting else ()
            witness = self.witness.get(node, 1 if node in self.isolated else 4)
            if witness is not None:
                export("raft_cluster_witness", witness, raft_peer=node, raft_member=self.name_of(node))
            for check, subject in checks:
                export("raft_health_check", 1, check=check, peer=subject)
                export("raft_health_check_since_timestamp_seconds", 120, check=check, peer=subject)
                export("raft_cluster_alert", (witness or 0) + 0.1, **self.problem(check, subject))
            for peer in self.named:
                export("raft_peer_name", 1, peer=peer, name=self.name_of(peer))
            online = sum(self.views.get(node, {}).get(peer, "online") == "online" for peer in MEMBERS)
            export("raft_cluster_members", 3, suffrage="voter")
            export("raft_cluster_voters_online", online)
            export("raft_cluster_failure_tolerance", online - 2)
            blocked = {"quorum_lost", "leader_stalled"}.intersection(check for check, _ in checks)
            if node not in self.isolated:
                export("raft_cluster_writes_possible", float(not blocked))
            export("raft_node_has_leader", 1)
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
        return found | dict(self.values)


class PanelQuery:
    """Evaluates the query of a panel with promtool."""

    def __init__(self, tool, place):
        self.tool, self.place = tool, place

    def __call__(self, *clusters, dashboard, panel, ref="A", at=ALIVE, **chosen):
        (query_of_panel,) = [
            query for query in queries(load(dashboard), **chosen) if (query.panel, query.ref) == (panel, ref)
        ]
        series = {name: value for cluster in clusters for name, value in cluster.series().items()}
        # The target remains after its sidecar stopped.
        samples = {
            name: f"{value}x{SCRAPES} " + ("0x200" if name.startswith("up{") else "stale")
            for name, value in series.items()
        }
        return evaluate(self.tool, self.place, query_of_panel.expr, samples, interval="5s", at=at)

    def problems(self, *clusters, dashboard="raft-cluster", **chosen):
        """Return the rows of all queries of the table "Problems"."""
        refs = [query.ref for query in queries(load(dashboard)) if query.panel == "Problems"]
        return [
            answer.labels
            for ref in refs
            for answer in self(*clusters, dashboard=dashboard, panel="Problems", ref=ref, **chosen)
        ]


@pytest.fixture
def ask(tmp_path):
    return PanelQuery(find("promtool"), tmp_path)


def by(label, answers):
    return {answer.labels[label]: answer.value for answer in answers}


def rows(problems):
    return sorted((each["severity"], each["problem"].partition("\n")[0]) for each in problems)


def sections(problems):
    return sorted(each["runbook"] for each in problems)


def of_node(node, metric, labels=""):
    return f'{metric}{{cluster="orders", job="raft", instance="{node}:19641"{", " * bool(labels)}{labels}}}'


def of_n1(metric, labels=""):
    return of_node("n1", metric, labels)


def firing(name, severity, labels=""):
    labels = f'alertname="{name}", alertstate="firing", severity="{severity}", {labels}'
    return f'ALERTS{{cluster="orders", {labels}}}'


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
    assert ask(cluster, **table, ref="C") == [Answer(shown, 1)]
    assert ask(cluster, **table, ref="D") == [Answer(shown | {"member": "n2"}, 1)]
    assert ask(cluster, dashboard="raft-fleet", panel="Quorum lost") == [Answer({}, 0)]
    assert rows(ask.problems(cluster)) == [("ok", "No problems.")]
    leader = ask(cluster, dashboard="raft-cluster", panel="Leader")
    assert by("member", leader) == {"n2": 1}
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member")
    assert by("member", states) == dict.fromkeys(MEMBERS, STATE_NUMBERS["online"])


@pytest.mark.parametrize("name", ["", "orders"])
def test_killed_member_reduces_the_failure_tolerance(ask, name):
    cluster = Cluster(name, KILLED)
    assert ask(cluster, dashboard="raft-cluster", panel="Failure tolerance") == [Answer({}, 0)]
    assert ask(cluster, dashboard="raft-fleet", panel="At risk") == [Answer({}, 1)]


def test_a_problem_has_the_text_and_the_whole_step_of_the_sidecar_that_knows_most(ask):
    best = of_n1(
        "raft_cluster_alert",
        'raft_check="peer_offline", raft_peer="n3", raft_member="n3", raft_severity="warning", '
        'raft_section="raftpeeroffline", raft_title="n3 is sealed.", raft_step="Unseal", raft_more="n3."',
    )
    assert ask.problems(Cluster("orders", checks=(("peer_offline", "n3"),), values={best: 4.4})) == [
        {
            "cluster": "orders",
            "severity": "warning",
            "problem": "n3 is sealed.\nFirst step: Unseal n3.",
            "runbook": "raftpeeroffline",
        }
    ]


@pytest.mark.parametrize(
    ("checks", "shown"), [((), ["Ended: n3 is down."]), ((("quorum_lost", ""),), [])], ids=["over", "worse"]
)
def test_an_ended_problem_is_listed_only_if_no_other_one_goes_on(ask, checks, shown):
    ended = of_n1(
        "raft_cluster_alert",
        'raft_check="quorum_at_risk", raft_severity="critical", raft_section="raftquorumatrisk", '
        f'raft_title="n3 is down.", raft_step="{LAST_STEP}"',
    )
    rows = ask.problems(Cluster("orders", checks=checks, values={ended: 4.05}))
    assert len(rows) == 1
    assert [row["problem"].splitlines()[0] for row in rows if row["runbook"] == "raftquorumatrisk"] == shown


def test_each_open_alert_has_one_row(ask):
    checks = (("quorum_at_risk", ""), ("peer_offline", "n2"))
    found = ask.problems(Cluster("orders", checks=checks))
    assert sorted(sections(found)) == ["raftpeeroffline", "raftquorumatrisk"]
    away = of_n1("raft_cluster_wait_seconds", 'raft_peer="n3", raft_member="n3"')
    assert sections(ask.problems(Cluster("orders", more=(away,)))) == ["restarts"]
    outage = Cluster("orders", checks=(("quorum_lost", ""),), more=(away,))
    assert sections(ask.problems(outage)) == ["raftquorumlost"]


NO_LINK = "none"
AT_RISK = (("quorum_at_risk", ""),)


@pytest.mark.parametrize(
    ("cluster", "expected"),
    [
        (Cluster("orders", checks=AT_RISK), ["raftquorumatrisk"]),
        (Cluster("orders", checks=AT_RISK, reporting=("n1",), witness={"n1": 3}), ["raftquorumatrisk"]),
        (Cluster("orders", checks=(("quorum_lost", ""),), isolated=MEMBERS), ["raftquorumlost"]),
        (Cluster("orders", checks=(("quorum_lost", ""),), reporting=("n1",), isolated=("n1",)), [NO_LINK]),
        (Cluster("orders", more=(firing("RaftSplitBrain", "critical"),)), ["raftsplitbrain"]),
        (Cluster("orders", more=(firing("RaftNoLeader", "critical", 'check="no_leader"'),)), [NO_LINK]),
    ],
    ids=["all", "the last release", "all alone", "one alone", "only Prometheus", "solved"],
)
def test_problems_are_those_of_the_verdict(ask, cluster, expected):
    assert sections(ask.problems(cluster)) == expected


@pytest.mark.parametrize("dashboard", ["raft-cluster", "raft-fleet"])
@pytest.mark.parametrize(("peer", "shown"), [('peer="n3"', "web-n3"), ("", "10.0.0.3:19641")])
def test_a_sidecar_that_is_down_has_the_name_of_its_member(ask, dashboard, peer, shown):
    down = firing("RaftExporterDown", "warning", f'job="raft", instance="10.0.0.3:19641", {peer}')
    names = [
        of_node(node, "raft_cluster_peer", 'raft_peer="n3", raft_member="web-n3"') for node in ("n1", "n2")
    ]
    rows = ask.problems(Cluster("orders", more=(down, *names)), dashboard=dashboard)
    assert [row["problem"] for row in rows] == [f"Prometheus cannot scrape the sidecar on {shown}."]


@pytest.mark.parametrize(
    "cluster",
    [
        Cluster("orders", past={"raft_cluster_writes_possible": "NaN " * 61}),
        Cluster("orders", past={"raft_cluster_writes_possible": "0x60"}),
        *(Cluster("orders", witness=dict.fromkeys(MEMBERS, each)) for each in (None, 0, 1, 2)),
    ],
    ids=["can't tell", "blocked but muted", "no verdict", "no members", "alone", "starting"],
)
def test_no_problems_needs_a_verdict_of_each_cluster_that_writes_are_accepted(ask, cluster):
    (row,) = ask.problems(cluster, Cluster("stock"), dashboard="raft-fleet")
    assert (row["cluster"], row["severity"]) == ("orders", "unknown")


def test_the_last_alerts_stay_if_no_sidecar_answers(ask):
    alerts = (
        firing("RaftQuorumLost", "critical", 'check="quorum_lost"'),
        firing("RaftNoReporters", "critical"),
    )
    cluster = Cluster("orders", values=dict.fromkeys(alerts, "1x100 1"))
    assert rows(ask.problems(cluster, at="8m")) == [
        ("critical", "No sidecar of the cluster answers Prometheus."),
        ("critical", "RaftQuorumLost "),
    ]


def test_the_leader_is_that_of_the_highest_term(ask):
    newer = {of_n1("raft_node_leader_info", 'leader="n1"'): 1, of_n1("raft_node_term"): 5}
    older = of_n1("raft_node_leader_info", 'leader="n2", address="n2:7000"')
    cluster = Cluster("orders", named=("n1",), values=newer | {older: "_ stale _"})
    assert by("member", ask(cluster, dashboard="raft-cluster", panel="Leader")) == {"n1": 1}
    assert by("member", ask(cluster, dashboard="raft-fleet", panel="All clusters", ref="D")) == {"web-n1": 1}


@pytest.mark.parametrize(("witness", "tolerance"), [({"n2": 2, "n3": 2}, 0), ({"n1": 2}, 1), ({}, 0)])
def test_the_best_informed_sidecars_give_the_failure_tolerance(ask, witness, tolerance):
    cluster = Cluster("orders", {"n1": {"n3": "offline"}}, witness=witness)
    assert ask(cluster, dashboard="raft-cluster", panel="Failure tolerance") == [Answer({}, tolerance)]


def test_nodes_have_their_names_or_else_their_instances(ask):
    cluster = Cluster("orders", named=("n1",), witness={"n3": None})
    roles = by("reporter", ask(cluster, dashboard="raft-node", panel="Role"))
    assert roles == {"web-n1": 1, "n2": 3, "n3:19641": 1}


@pytest.mark.parametrize(("at", "silent"), [(ALIVE, 0), ("8m", 2)])
def test_the_fleet_counts_the_clusters_without_data(ask, at, silent):
    clusters = (Cluster("orders"), Cluster("stock", isolated=MEMBERS))
    assert ask(*clusters, dashboard="raft-fleet", panel="Unknown", at=at) == [Answer({}, silent)]


def test_a_stalled_leader_counts_as_blocked_writes_and_is_the_default_cluster(ask):
    clusters = (
        Cluster("a"),
        Cluster("b", checks=(("peer_offline", "n1"),)),
        Cluster("c", checks=(("leader_stalled", "n2"),)),
    )
    assert ask(*clusters, dashboard="raft-fleet", panel="Writes blocked") == [Answer({}, 1)]
    ranks = by("cluster", ask(*clusters, dashboard="raft-cluster", panel="cluster", ref="cluster"))
    assert ranks["c"] < ranks["b"] < ranks["a"]


@pytest.mark.parametrize(
    ("cluster", "at", "shown"),
    [
        (Cluster("orders"), ALIVE, -1),
        (Cluster("orders"), "8m", -2),
        (Cluster("orders", checks=(("leader_stalled", "n2"),)), "150s", 0),
        (Cluster("orders", checks=(("leader_stalled", "n2"),)), ALIVE, 3),
        (Cluster("orders", isolated=MEMBERS), ALIVE, 0),
    ],
    ids=["accepted", "unknown", "blocked", "blocked for minutes", "all alone"],
)
def test_writes_are_accepted_or_blocked_for_a_time(ask, cluster, at, shown):
    assert ask(cluster, dashboard="raft-cluster", panel="Writes", at=at) == [Answer({}, shown)]


def test_availability_counts_outages_and_keeps_unknown_time_apart(ask):
    # 5 s per sample: accepted, blocked for 50 s, unknown for 20 s, accepted, blocked for 10 s until the end.
    cluster = Cluster("orders", past={"raft_cluster_writes_possible": "1x20 0x9 NaN NaN NaN NaN 1x23 0 0"})
    figures = {
        title: ask(cluster, dashboard="raft-cluster", panel=title, at="302s", range="5m")[0].value
        for title in ("Availability", "Outages", "Time blocked", "Time unknown")
    }
    assert figures == {
        "Availability": pytest.approx(44 / 56),
        "Outages": 2,
        "Time blocked": 60,
        "Time unknown": 20,
    }


def test_a_short_unknown_time_is_on_the_timeline_of_writes(ask):
    cluster = Cluster("orders", past={"raft_cluster_writes_possible": "1x58 NaN"})
    assert ask(cluster, dashboard="raft-cluster", panel="Writes over time") == [Answer({}, UNKNOWN_WRITES)]


def test_time_in_which_prometheus_did_not_scrape_is_unknown(ask):
    cluster = Cluster(
        "orders", past={"raft_cluster_writes_possible": "1 _x60", "raft_node_isolated": "0 _x60"}
    )
    (unknown,) = ask(cluster, dashboard="raft-cluster", panel="Time unknown", at="302s", range="5m")
    assert unknown.value >= 230


def test_stalled_leader_is_shown(ask):
    leader = ask(
        Cluster("orders", checks=(("leader_stalled", "n2"),)), dashboard="raft-cluster", panel="Leader"
    )
    assert by("member", leader) == {"n2, stalled": 0}


def test_quorum_is_lost_if_all_sidecars_are_isolated(ask):
    cluster = Cluster("orders", isolated=MEMBERS)
    assert ask(cluster, dashboard="raft-cluster", panel="Failure tolerance") == [Answer({}, -1)]


@pytest.mark.parametrize(("instance", "severity"), [(".*", "ok"), ("n3:19641", "unknown")])
def test_quorum_is_not_lost_while_any_sidecar_is_not_isolated(ask, instance, severity):
    cluster = Cluster("orders", isolated=MEMBERS[1:])
    problems = ask.problems(cluster, dashboard="raft-fleet", instance=instance)
    assert [each["severity"] for each in problems] == [severity]


def test_the_survivors_view_appears_only_if_all_sidecars_are_alone(ask):
    where = {"dashboard": "raft-cluster", "panel": "State of each member", "ref": "B"}
    views = {node: {"n3": "unknown"} for node in MEMBERS}
    up, lost = LOST_BY_SURVIVORS - 1, LOST_BY_SURVIVORS
    assert by("member", ask(Cluster("orders", views, isolated=MEMBERS), **where)) == {
        "n1": up,
        "n2": up,
        "n3": lost,
    }
    assert ask(Cluster("orders", CUT_OFF, isolated=("n1",)), **where) == []


def test_connectivity_shows_each_sidecars_own_links_although_all_members_are_online(ask):
    of_n1 = 'cluster="orders", job="raft", instance="n1:19641"'
    silence = {"n1": 0.3, "n2": 0.1, "n3": 9}
    values = {
        f'raft_peer_link_state{{{of_n1}, peer="n1", state="refused"}}': 0,
        f'raft_peer_link_state{{{of_n1}, peer="n2", state="no_connection"}}': 1,
        f'raft_peer_link_state{{{of_n1}, peer="n3", state="no_answer"}}': 1,
        of_node("n2", "raft_peer_silence_seconds", 'peer="n3", source="any"'): 9,
    } | {
        f'raft_peer_silence_seconds{{{of_n1}, peer="{peer}", source="any"}}': s for peer, s in silence.items()
    }
    matrix = ask(Cluster("orders", values=values), dashboard="raft-cluster", panel="Connectivity")
    assert {(each.labels["from"], each.labels["to"]): each.value for each in matrix} == {
        ("sidecar of n1", "n1"): LINK_NUMBERS["connected"],
        ("sidecar of n1", "n2"): LINK_NUMBERS["no_connection"],
        ("sidecar of n1", "n3"): LINK_NUMBERS["no_answer"],
        ("sidecar of n2", "n3"): LINK_NUMBERS["connected"],
    }


def test_the_view_of_an_isolated_node_is_only_in_the_matrix(ask):
    cluster = Cluster("orders", CUT_OFF, isolated=("n1",))
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member")
    assert by("member", states) == {"n1": STATE_NUMBERS["offline"], "n2": 1, "n3": 1}
    matrix = ask(cluster, dashboard="raft-cluster", panel="What each sidecar sees")
    cells = {
        (each.labels["from"].removeprefix("sidecar of "), each.labels["to"]): each.value for each in matrix
    }
    assert cells == {
        ("n1", "n1"): 1,
        ("n1", "n2"): STATE_NUMBERS["unknown"],
        ("n1", "n3"): STATE_NUMBERS["unknown"],
        **{(node, "n1"): STATE_NUMBERS["offline"] for node in ("n2", "n3")},
        **{(node, peer): 1 for node in ("n2", "n3") for peer in ("n2", "n3")},
    }


def test_an_isolated_node_is_not_online_in_its_own_row(ask):
    states = ask(Cluster("orders", CUT_OFF, isolated=("n1",)), dashboard="raft-node", panel="Nodes", ref="B")
    assert by("instance", states) == {"n1:19641": ISOLATED, "n2:19641": 1, "n3:19641": 1}


def after_power_failure():
    """Return a cluster in which only n1 has had power for the last minute."""
    cluster = Cluster("orders", {"n1": CUT_OFF["n1"]}, isolated=("n1",))
    ended = {
        name: "1x48 0" if name.startswith("up{") else f"{value}x48 stale _"
        for name, value in cluster.series().items()
        if 'instance="n1:' not in name
    }
    return replace(cluster, values=ended)


def test_the_survivor_of_a_power_failure_is_not_the_faulty_node(ask):
    nodes = {"dashboard": "raft-node", "panel": "Nodes"}
    assert by("instance", ask(after_power_failure(), **nodes, ref="B"))["n1:19641"] == SURVIVOR
    answering = by("instance", ask(after_power_failure(), **nodes, ref="J"))
    assert answering == {"n1:19641": 1, "n2:19641": 0, "n3:19641": 0}


def test_an_isolated_node_is_no_survivor_if_only_its_sidecar_is_selected(ask):
    cluster = Cluster("orders", CUT_OFF, isolated=("n1",))
    states = ask(cluster, dashboard="raft-node", panel="Nodes", ref="B", instance="n1:19641")
    assert by("instance", states) == {"n1:19641": ISOLATED}


@pytest.mark.parametrize(
    ("cluster", "at", "expected"),
    [
        pytest.param(Cluster("orders"), ALIVE, (1, 1, 1), id="healthy"),
        pytest.param(Cluster("orders", KILLED), ALIVE, (STATE_NUMBERS["offline"], 1, 1), id="killed"),
        pytest.param(
            after_power_failure(), ALIVE, (LOST_BY_SURVIVORS - 1, *[LOST_BY_SURVIVORS] * 2), id="power"
        ),
        pytest.param(Cluster("orders"), "8m", (NO_DATA,) * 3, id="no sidecar answers"),
    ],
)
def test_each_member_has_one_tile(ask, cluster, at, expected):
    tiles = {"dashboard": "raft-cluster", "panel": "Members now", "at": at}
    assert [(each.labels["peer"], each.value) for each in ask(cluster, **tiles)] == list(
        zip(MEMBERS, expected, strict=True)
    )
    assert tuple(by("member", ask(cluster, **tiles, ref="B"))) == MEMBERS


def test_the_worst_known_state_is_shown(ask):
    views = {"n1": {"n3": "asymmetric", "n2": "unknown"}, "n2": {"n3": "offline"}}
    states = ask(Cluster("orders", views), dashboard="raft-cluster", panel="State of each member")
    assert by("member", states) == {"n1": 1, "n2": 1, "n3": STATE_NUMBERS["offline"]}


@pytest.mark.parametrize("name", ["", "orders"])
def test_ended_series_show_no_data_for_one_hour(ask, name):
    cluster = Cluster(name)
    fleet = {"dashboard": "raft-fleet", "panel": "All clusters"}
    assert ask(cluster, **fleet, at="8m") == [Answer({"cluster": name or ".*"}, UNKNOWN_WRITES)]
    assert ask(cluster, **fleet, at="70m") == []
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member", at="8m")
    assert by("member", states) == dict.fromkeys(MEMBERS, NO_DATA)
    roles = ask(cluster, dashboard="raft-node", panel="Role", at="8m")
    assert by("reporter", roles) == dict.fromkeys(MEMBERS, NO_DATA)
    assert rows(ask.problems(cluster, at="8m")) == [
        ("critical", "No sidecar of the cluster answers Prometheus.")
    ]


def test_nothing_is_known_without_sidecars(ask):
    assert ask.problems(Cluster("orders"), cluster="stock") == []  # the panel shows its hint


def test_each_member_has_its_problem_and_the_end_of_its_maintenance(ask):
    gone = {of_n1("raft_cluster_witness", 'raft_peer="n1", raft_member="n1"'): "4 stale _"}
    cluster = Cluster("orders", checks=(("peer_offline", "n3"), *AT_RISK), overridden="n1", values=gone)
    members = {"dashboard": "raft-cluster", "panel": "Members"}
    found = {each.labels["peer"]: each.labels["raft_check"] for each in ask(cluster, **members, ref="F")}
    assert found == {"n1": "sidecar_down", "n2": "none", "n3": "peer_offline"}
    ends = by("peer", ask(cluster, **members, ref="E"))
    assert ends == pytest.approx({"n1": 7_200_000, "n2": math.nan, "n3": math.nan}, nan_ok=True)


def test_several_clusters_are_separate_and_selectable(ask):
    clusters = (Cluster("orders", KILLED), Cluster("stock"))
    tolerances = {"dashboard": "raft-fleet", "panel": "All clusters", "ref": "C"}
    assert by("cluster", ask(*clusters, **tolerances)) == {"orders": 0, "stock": 1}
    assert by("cluster", ask(*clusters, **tolerances, cluster="stock")) == {"stock": 1}
    states = ask(*clusters, dashboard="raft-cluster", panel="State of each member", cluster="orders")
    assert by("member", states) == {"n1": STATE_NUMBERS["offline"], "n2": 1, "n3": 1}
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
    assert by("cluster", ask(Cluster("orders", past=past), Cluster("stock"), **reduced)) == {
        "orders": ALL_ONLINE
    }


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
    others = ask(*clusters, dashboard="raft-fleet", panel="Clusters with reduced failure tolerance", ref="B")
    assert others == [Answer({}, ALL_ONLINE)]


def test_the_exporter_dashboard_lists_what_a_sidecar_reports_about_itself(ask):
    cluster = Cluster("orders", checks=(("reload_failed", "n1"), ("peer_offline", "n2")))
    assert by("member", ask(cluster, dashboard="raft-exporter", panel="Own health checks")) == {"n1": 180}


def test_a_node_without_a_value_keeps_its_position_and_so_its_colour(ask):
    disk = {"dashboard": "raft-cluster", "panel": "Free disk space"}
    only_n2 = Cluster(
        "orders", more=('raft_node_disk_free_bytes{cluster="orders", job="raft", instance="n2:19641"}',)
    )
    assert by("reporter", ask(only_n2, **disk)) == {"n1": -math.inf, "n2": 1, "n3": -math.inf}
    assert ask(Cluster("orders"), **disk) == []  # the panel shows its hint


def test_a_member_without_a_value_keeps_its_position_and_so_its_colour(ask):
    cluster = Cluster("orders", more=(of_n1("raft_peer_silence_seconds", 'peer="n3", source="any"'),))
    found = ask(cluster, dashboard="raft-cluster", panel="Last contact with each member")
    assert by("reporter", found) == {"n1": -math.inf, "n2": -math.inf, "n3": 1}


@pytest.mark.parametrize(("title", "operation"), [("Commits", "commit"), ("Writes to the log", "store_logs")])
def test_the_99th_percentile_of_an_operation_is_shown_with_telemetry(ask, title, operation):
    cluster = Cluster("orders", more=(of_n1("raft_node_operation_p99_seconds", f'operation="{operation}"'),))
    found = ask(cluster, dashboard="raft-node", panel=f"{title}, 99th percentile")
    assert by("reporter", found) == {"n1": 1, "n2": -math.inf, "n3": -math.inf}


@pytest.mark.parametrize("panel", [("raft-cluster", "Effect", "A"), ("raft-fleet", "All clusters", "F")])
@pytest.mark.parametrize(
    ("effects", "isolated", "shown"),
    [((4, 1, NOT_KNOWN), (), 1), ((4, 4, 1), ("n3",), 4), ((), MEMBERS, 0), ((), (), UNKNOWN_WRITES)],
    ids=["the worst", "only informed sidecars", "all are alone", "no series"],
)
def test_the_effect_is_that_of_the_sidecars(ask, panel, effects, isolated, shown):
    values = {
        f'raft_cluster_effect{{cluster="orders", job="raft", instance="{node}:19641"}}': effect
        for node, effect in zip(MEMBERS, effects, strict=False)
    }
    dashboard, title, ref = panel
    found = ask(
        Cluster("orders", isolated=isolated, values=values), dashboard=dashboard, panel=title, ref=ref
    )
    assert [each.value for each in found] == [shown]


@pytest.mark.parametrize(("at", "text"), [(ALIVE, "2 of 3"), ("8m", "unknown")])
def test_the_online_voters_are_shown_with_all_voters(ask, at, text):
    found = ask(Cluster("orders", KILLED), dashboard="raft-cluster", panel="Voters online", at=at)
    assert list(by("text", found)) == [text]


@pytest.mark.parametrize("dashboard", ["raft-node", "raft-fleet"])
def test_a_failover_counts_once_although_the_sidecars_count_it_at_different_times(ask, dashboard):
    # n2 wins at 55 s. n3 learns that one scrape later, and n1 when it returns at 155 s.
    counted = {"n1": "0x30 1", "n2": "0x10 1", "n3": "0x11 1"}
    leads = {"n1": "1x8 0", "n2": "0x10 1"}
    values = {of_node(node, "raft_node_leader_changes_total"): each for node, each in counted.items()}
    values |= {of_node(node, "raft_node_role", 'role="leader"'): each for node, each in leads.items()}
    cluster = Cluster("orders", values=values)
    bars = [
        [each.value for each in ask(cluster, dashboard=dashboard, panel="Leader changes", at=at)]
        for at in ("55s", "70s", "160s")
    ]
    assert bars == [[1], [], []]


def test_a_leader_that_is_gone_at_the_end_of_a_step_counts(ask):
    values = {
        of_n1("raft_node_leader_changes_total"): "0x10 1",
        of_n1("raft_node_role", 'role="leader"'): "0x10 1 0",
    }
    found = ask(Cluster("orders", values=values), dashboard="raft-node", panel="Leader changes", at="60s")
    assert by("cluster", found) == {"orders": 1}


@pytest.mark.parametrize(
    ("dashboard", "panel", "counter"),
    [
        ("raft-cluster", "Failed heartbeats", of_n1("raft_peer_heartbeat_failures_total", 'peer="n1"')),
        ("raft-exporter", "Observations", of_n1("raft_exporter_observations_total")),
        ("raft-exporter", "Dropped observations", of_n1("raft_exporter_observations_dropped_total")),
    ],
)
def test_a_counter_of_the_observer_is_not_drawn_without_it(ask, dashboard, panel, counter):
    def lines(connected):
        values = {counter: 0, of_n1("raft_exporter_source_up", 'source="observer"'): connected}
        return by("reporter", ask(Cluster("orders", values=values), dashboard=dashboard, panel=panel))

    assert lines(1)["n1"] == 0
    assert lines(0) == lines(NOT_KNOWN) == {}  # the panel shows its hint


def test_operations_that_no_source_counts_are_not_drawn(ask):
    counters = ("raft_node_operations_total", "raft_node_operation_seconds_total")
    cluster = Cluster("orders", values={of_n1(each, 'operation="commit"'): 0 for each in counters})
    assert ask(cluster, dashboard="raft-node", panel="Commits, mean") == []


@pytest.mark.parametrize(("newest", "shown"), [("2.0.1", []), ("2.0.2", ["2.0.1", "2.0.1", "2.0.2"])])
def test_versions_are_shown_only_while_they_differ_within_a_cluster(ask, newest, shown):
    versions = {"n1": "2.0.1", "n2": "2.0.1", "n3": newest}
    series = [of_node(node, "raft_node_version_info", f'version="{each}"') for node, each in versions.items()]
    other = 'raft_node_version_info{cluster="stock", job="raft", instance="n1:19641", version="1.0"}'
    clusters = (Cluster("orders", more=tuple(series)), Cluster("stock", more=(other,)))

    def column(**chosen):
        return [each.labels["version"] for each in ask(*clusters, ref="I", **chosen)]

    assert column(dashboard="raft-cluster", panel="Members") == shown
    assert column(dashboard="raft-node", panel="Nodes") == shown
    assert column(dashboard="raft-node", panel="Nodes", instance="n3:19641") == shown[2:]


@pytest.mark.parametrize(
    ("dashboard", "panel", "ref", "label", "series"),
    [
        ("raft-cluster", "Members", "G", "sealed", of_n1("raft_node_sealed")),
        ("raft-node", "Nodes", "C", "sealed", of_n1("raft_node_sealed")),
        (
            "raft-cluster",
            "Member details",
            "H",
            "autopilot",
            of_n1("raft_peer_autopilot_healthy", 'peer="n3"'),
        ),
    ],
)
def test_seal_and_autopilot_have_a_column_only_on_systems_with_them(
    ask, *, dashboard, panel, ref, label, series
):
    column = {"dashboard": dashboard, "panel": panel, "ref": ref}
    assert list(by(label, ask(Cluster("orders", more=(series,)), **column))) == ["1"]
    assert ask(Cluster("orders", values={of_n1("raft_node_sealed"): NOT_KNOWN}), **column) == []


def test_the_certificate_that_expires_first_is_shown(ask):
    expiry = "raft_node_certificate_expiry_timestamp_seconds"
    cluster = Cluster("orders", values={of_n1(expiry, 'port="api"'): 9, of_n1(expiry, 'port="raft"'): 7})
    found = by("peer", ask(cluster, dashboard="raft-cluster", panel="Member details", ref="G"))
    assert found == pytest.approx({"n1": 7000, "n2": math.nan, "n3": math.nan}, nan_ok=True)


ENDED = "1x50 stale _"
BEGUN = "_x51 1"


def test_a_sidecar_has_the_name_of_its_present_server(ask):
    old, new = (
        of_n1("raft_cluster_witness", f'raft_peer="{name}", raft_member="{name}"') for name in ("n1", "new")
    )
    cluster = Cluster("orders", values={old: ENDED, new: BEGUN})
    assert by("reporter", ask(cluster, dashboard="raft-node", panel="Role")).keys() == {"new", "n2", "n3"}


def test_a_rebuilt_member_has_one_row_with_its_present_name(ask):
    old, new = (of_n1("raft_peer_info", f'peer="{peer}", name="vault3"') for peer in ("destroyed", "n3"))
    cluster = Cluster("orders", values={old: ENDED, new: BEGUN})
    states = ask(cluster, dashboard="raft-cluster", panel="State of each member")
    assert len(states) == 3
    assert by("member", states) == dict.fromkeys(("n1", "n2", "vault3"), STATE_NUMBERS["online"])
