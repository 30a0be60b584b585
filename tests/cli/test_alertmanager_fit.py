"""The warnings of ``test-alert`` about the configuration of an Alertmanager."""

import subprocess

import pytest
import yaml

from lab.alertmanager_example import SETTINGS
from lab.programs import find
from raft_exporter.cli.alert_path.fit import LoadedRules, misfits, ticket_receivers
from raft_exporter.cli.alert_path.routing import parse_routing
from tests.rules.rulebook import ALERTS

TEST = {"alertname": "RaftTestAlert", "severity": "critical", "cluster": "orders", "peer": "n1", "team": "db"}
LABELS = {name: rule.source["labels"] for name, rule in ALERTS.items()}
MINIMAL = SETTINGS | {"inhibit_rules": []}
RIGHT = ["cluster", "alertname", "missing", "worsened"]


def warnings(config):
    rules = LoadedRules(LABELS, {"cluster", "namespace"})
    return misfits(parse_routing(yaml.safe_dump(config)), rules, TEST)


def routed(**route):
    return MINIMAL | {"route": {"receiver": "pager", "group_by": RIGHT} | route}


@pytest.mark.parametrize("config", [SETTINGS, MINIMAL])
def test_the_example_fits_with_and_without_its_inhibit_rules(config):
    assert warnings(config) == []


@pytest.mark.parametrize(
    ("group_by", "what", "labels"),
    [
        (["namespace"], "an outage", "alertname, cluster, missing, worsened"),
        (["alertname", "missing", "worsened"], "an outage", "cluster"),
        (["alertname", "cluster", "worsened"], "the page about another missing voter", "missing"),
        (["alertname", "cluster", "missing"], "the page about a graver effect", "worsened"),
        (
            ["alertname", "cluster"],
            "the page about another missing voter or a graver effect",
            "missing, worsened",
        ),
    ],
)
def test_the_labels_that_group_by_lacks_are_named(group_by, what, labels):
    remedy = f"Add {labels} to group_by in Alertmanager's route to pager"
    assert warnings(routed(group_by=group_by)) == [f"{what} can wait up to 5m behind another page. {remedy}"]


def before_ours(*routes):
    return SETTINGS | {"route": SETTINGS["route"] | {"routes": [*routes, *SETTINGS["route"]["routes"]]}}


@pytest.mark.parametrize(
    ("route", "named"),
    [
        ({"matchers": ['severity="critical"']}, "'severity=\"critical\"'"),
        ({"match": {"severity": "warning"}}, "'severity=\"warning\"'"),
        ({"match_re": {"team": "db|web"}}, "'team=~\"db|web\"'"),
        ({}, "no matchers"),
    ],
)
def test_a_route_that_hides_ours_is_named(route, named):
    assert warnings(before_ours(route | {"receiver": "pager"})) == [
        f"Alertmanager's route with {named} takes the alerts before their own routes do. "
        "Move the routes of raft-exporter above it"
    ]


def test_a_route_that_hides_ours_is_found_at_any_depth():
    general = {"matchers": ['severity="critical"'], "receiver": "pager"}
    team = {"match": {"team": "db"}, "routes": SETTINGS["route"]["routes"]}
    for routes in ([general, team], [team | {"routes": [general, *team["routes"]]}]):
        (warning,) = warnings(SETTINGS | {"route": SETTINGS["route"] | {"routes": routes}})
        assert warning.startswith("Alertmanager's route with 'severity=")


@pytest.mark.parametrize(
    "route",
    [
        {"match": {"team": "web"}},
        {"match": {"severity": "critical"}, "continue": True, "receiver": "none"},
        {"match": {"team": "db"}, "routes": SETTINGS["route"]["routes"]},
    ],
)
def test_a_route_that_lets_the_alerts_reach_ours_hides_nothing(route):
    assert warnings(before_ours(route)) == []


def test_grouping_by_all_labels_fits():
    assert warnings(routed(group_by=["..."])) == []


@pytest.mark.parametrize(("receiver", "count"), [("pager", 1), ("none", 0)])
def test_a_route_that_the_test_alert_does_not_take_counts_if_it_notifies(receiver, count):
    route = {"match": {"check": "quorum_lost", "team": "db"}, "group_by": ["cluster"], "receiver": receiver}
    found = warnings(routed(group_interval="2m", routes=[route]))
    assert [each.startswith("an outage can wait up to 2m") for each in found] == [True] * count


def test_tickets_without_a_route_are_named():
    (found,) = warnings(
        routed(receiver="none", routes=[{"match": {"severity": "critical"}, "receiver": "pager"}])
    )
    assert found.startswith("tickets can get lost: Alertmanager sends no notification for Raft")


def test_the_example_sends_tickets_to_their_receiver():
    rules = LoadedRules(LABELS, {"cluster"})
    assert ticket_receivers(parse_routing(yaml.safe_dump(SETTINGS)), rules, TEST) == {"ticket"}


@pytest.mark.parametrize(
    ("change", "count"),
    [
        ({}, 1),
        ({"equal": ["instance"]}, 1),
        ({"equal": ["team"]}, 1),
        ({"equal": ["instance"], "source_matchers": ['instance=~".+"']}, 0),
        ({"equal": ["instance"], "source_matchers": ['instance!=""']}, 0),
        ({"equal": ["instance"], "source_match": {"instance": "db1"}}, 0),
        ({"equal": ["team", "instance"], "source_match_re": {"instance": "db.*"}}, 0),
        ({"equal": ["instance"], "source_matchers": ['instance=~".*"']}, 1),
        ({"equal": ["instance"], "source_matchers": ['instance!="db1"']}, 1),
        ({"equal": ["team"], "source_matchers": ['instance=~".+"']}, 1),
        ({"equal": ["alertname", "instance"]}, 0),
        ({"equal": ["cluster"]}, 0),
        ({"source_match": {"alertname": "HostDown"}, "equal": ["instance"]}, 1),
        ({"source_match": {"alertname": "RaftQuorumLost"}}, 0),
        ({"source_matchers": ['alertname!~"Raft.*"']}, 1),
        ({"target_matchers": ['alertname!~"Raft.*"']}, 0),
    ],
)
def test_an_inhibit_rule_that_lets_unrelated_alerts_hide_tickets_is_named(change, count):
    rule = {"source_match": {"severity": "critical"}, "target_match": {"severity": "warning"}}
    found = warnings(MINIMAL | {"inhibit_rules": [rule | change]})
    assert ["inhibit rule 1, an unrelated alert can hide" in each for each in found] == [True] * count


@pytest.mark.parametrize("matcher", [r'team=~"\\pL+"', 'team=~"[[:alpha:]]+"', "team"])
def test_an_unreadable_matcher_is_reported(matcher):
    (found,) = warnings(routed(routes=[{"matchers": [matcher]}]))
    assert found.startswith("can't check the routes")


@pytest.mark.lab
@pytest.mark.parametrize(
    "first",
    [
        {},
        {"continue": True},
        {"match": {"team": "web"}},
        {"match_re": {"team": "d"}},
        {"match_re": {"team": "web|db"}},
        {"matchers": ['team!="db"']},
        {"matchers": ['zone=""', 'team!~"w.*"']},
        {"matchers": [r'peer=~"n\\d"']},
        {"routes": [{"match": {"team": "db"}}]},
        {"routes": [{"match": {"team": "web"}, "receiver": "pager"}]},
    ],
)
def test_an_alert_takes_the_same_routes_as_in_amtool(first, tmp_path):
    file = tmp_path / "alertmanager.yml"
    file.write_text(yaml.safe_dump(routed(routes=[first | {"receiver": "ticket"}, {"receiver": "pager"}])))
    command = [find("amtool"), "config", "routes", "test", f"--config.file={file}"]
    real = subprocess.check_output([*command, *map("=".join, TEST.items())], text=True, timeout=30)
    assert ",".join(each.receiver for each in parse_routing(file.read_text()).routes_of(TEST)) == real.strip()
