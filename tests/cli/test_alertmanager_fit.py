"""The warnings of ``test-alert`` about the configuration of an Alertmanager."""

import subprocess

import pytest
import yaml

from lab.alertmanager_example import ROUTE, SENDING, SETTINGS
from lab.programs import find
from raft_exporter.cli.alert_path.fit import LoadedRules, misfits, ticket_receivers
from raft_exporter.cli.alert_path.routing import parse_routing
from tests.rules.rulebook import ALERTS

TEST = {"alertname": "RaftTestAlert", "severity": "critical", "cluster": "orders", "peer": "n1", "team": "db"}
LABELS = {name: rule.source["labels"] for name, rule in ALERTS.items()}
MINIMAL = SETTINGS | {"inhibit_rules": []}
RIGHT = ["cluster", "alertname", "missing", "worsened"]


def warnings(config, peers=1):
    rules = LoadedRules(LABELS, {"cluster", "namespace"})
    return misfits(parse_routing(yaml.safe_dump(config)), rules, TEST, peers)


def routed(routes=(), **route):
    """Return a file with these routes, and then one that drops the severity ``info``."""
    routes = [*routes, {"match": {"severity": "info"}, "receiver": "none"}]
    return MINIMAL | {"route": {"receiver": "pager", "group_by": RIGHT, "routes": routes} | route}


def shared(*routes, **root):
    """Return the file of a company, whose default receiver is ``email``."""
    return SETTINGS | {"route": {"receiver": "email", "routes": list(routes)} | root}


@pytest.mark.parametrize("config", [SETTINGS, MINIMAL])
def test_the_example_fits_with_and_without_its_inhibit_rules(config):
    assert warnings(config) == []


@pytest.mark.parametrize("peers", [1, 2, 3])
def test_the_pasted_route_inherits_no_fault_from_the_company(peers):
    assert warnings(shared(ROUTE, group_by=["team"], group_interval="5s"), peers) == []


@pytest.mark.parametrize(
    ("peers", "interval", "wait", "enough"),
    [(2, "10s", "15s", "20s"), (2, "15s", "15s", "20s"), (3, "30s", "30s", "35s"), (4, "35s", "45s", "50s")],
)
def test_an_interval_that_ends_while_the_last_peer_waits_is_named(peers, interval, wait, enough):
    assert warnings(shared(ROUTE | {"group_interval": interval}), peers) == [
        f"an alert can come again after its resolved message: the last of {peers} Alertmanagers waits {wait} "
        f"by default, and the route to {receiver} has group_interval: {interval}. Set it to {enough} or more"
        for receiver in ("pager", "ticket")
    ]
    assert warnings(shared(ROUTE | {"group_interval": enough}), peers) == []


@pytest.mark.parametrize(
    ("peers", "root", "count"),
    [(2, "10s", 2), (1, "10s", 0), (2, "1m30s", 0), (2, "1y", 0), (3, "", 0)],
)
def test_an_inherited_interval_counts(peers, root, count):
    found = warnings(shared(ROUTE | {"group_interval": ""}, group_interval=root), peers)
    assert ["group_interval: 10s" in each for each in found] == [True] * count


FLAT = [each | {"routes": []} for each in SENDING]


@pytest.mark.parametrize(
    ("routes", "receiver"),
    [
        (FLAT, "email"),
        ([ROUTE | {"receiver": ""}], "email"),
        ([*FLAT, {"match": {"team": "db"}, "receiver": "slack"}], "slack"),
    ],
    ids=["no route for info", "our route inherits the receiver", "a general route"],
)
def test_a_receiver_that_gets_info_by_accident_is_named(routes, receiver):
    (found,) = warnings(shared(*routes))
    assert found.startswith(
        f"alerts of severity info, such as RaftOverrideActive, notify the receiver {receiver},"
    )


@pytest.mark.parametrize(
    "routes",
    [
        [ROUTE | {"receiver": "slack"}],
        [*FLAT, {"match": {"severity": "info"}, "receiver": "slack"}],
        [{"receiver": "slack", "group_by": ["..."], "continue": True}, ROUTE],
    ],
    ids=["in our route", "in a route for info", "a copy of all alerts"],
)
def test_info_may_be_sent_on_purpose(routes):
    assert warnings(shared(*routes)) == []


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
        f"Alertmanager's route with {named} takes the alerts before their own route does. "
        "Move the route of raft-exporter above it"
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
