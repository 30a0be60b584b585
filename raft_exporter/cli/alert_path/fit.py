"""Finds the Alertmanager settings that can lose, delay or multiply the notifications of raft-exporter."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Final, NamedTuple

from raft_exporter.cli.alert_path.routing import AlertLabels, Routing, UnreadableMatcherError
from raft_exporter.cli.alert_path.tickets import lost_tickets
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.runtime.text import shown

_OF_ONE_ALERT: Final = {"check", "peer", "name", "missing", "worsened"}
_NEWS: Final = {"missing": "another missing voter", "worsened": "a graver effect"}
"""The labels that distinguish the pages of one alert, and what the later page is about."""


class LoadedRules(NamedTuple):
    """The alert rules of raft-exporter in Prometheus."""

    labels: dict[str, dict[str, str]]
    """The labels that each rule sets, by the name of its alert. Some values are templates."""
    identity: set[str]
    """The labels by which the rules distinguish clusters."""


def misfits(routing: Routing, rules: LoadedRules, test: AlertLabels) -> list[str]:
    """Return a warning for each setting that can lose, delay or multiply notifications, with the remedy.

    ``test`` has the labels of the test alert, from which the labels of all other alerts are derived.
    """
    alerts = _examples(rules, test)
    try:
        # The settings of a route that hides ours are meant for other alerts, so they need no warning.
        return [
            *(_hiding_routes(routing, alerts) or _shared_groups(routing, alerts, rules.identity)),
            *lost_tickets(routing, _tickets(alerts)),
        ]
    except UnreadableMatcherError as error:
        return [
            f"can't check the routes and inhibit rules: unknown syntax in {shown(str(error))}. "
            "Compare them with deploy/alertmanager/alertmanager.yml"
        ]


def ticket_receivers(routing: Routing, rules: LoadedRules, test: AlertLabels) -> set[str]:
    """Return the receivers that would send tickets."""
    with suppress(UnreadableMatcherError):  # ``misfits`` warns about an unreadable matcher
        return {
            route.receiver for each in _tickets(_examples(rules, test)) for route in routing.routes_of(each)
        }
    return set()


def _tickets(alerts: Sequence[AlertLabels]) -> list[AlertLabels]:
    return [each for each in alerts if each.get("severity") == Severity.WARNING]


def _examples(rules: LoadedRules, test: AlertLabels) -> list[AlertLabels]:
    return [_example(name, own, test) for name, own in rules.labels.items() if name != TEST_ALERT.alert]


def _example(name: str, own: AlertLabels, test: AlertLabels) -> AlertLabels:
    """Return the labels that an alert would have for the cluster and the member of the test alert."""
    of_site = {label: value for label, value in test.items() if label not in _OF_ONE_ALERT}
    of_member = dict.fromkeys(own.keys() & _OF_ONE_ALERT, test.get("peer", "n1"))
    fixed = {label: own[label] for label in own.keys() & {"severity", "check"}}
    return of_site | of_member | fixed | {"alertname": name}


def _hiding_routes(routing: Routing, alerts: Sequence[AlertLabels]) -> list[str]:
    """Return a warning for each route that takes alerts of raft-exporter before their own route."""
    hiding = (route.conditions for alert in alerts for route in routing.route.hiding(alert))
    names = (shown(", ".join(conditions)) if conditions else "no matchers" for conditions in hiding)
    return [
        f"Alertmanager's route with {matchers} takes the alerts before their own routes do. "
        "Move the routes of raft-exporter above it"
        for matchers in dict.fromkeys(names)
    ]


def _shared_groups(routing: Routing, alerts: Sequence[AlertLabels], identity: set[str]) -> Iterator[str]:
    """Yield a warning for each route whose ``group_by`` puts different pages into one group.

    A page that joins an existing group waits for that group's next ``group_interval``.
    """
    needed = {"alertname", *_NEWS, "external_cluster", *identity}
    lacking: defaultdict[tuple[str, str], set[str]] = defaultdict(set)
    for page in (each for each in alerts if each.get("severity") == Severity.CRITICAL):
        for route in routing.routes_of(page):
            if "..." not in route.group_by and (absent := (needed & page.keys()) - set(route.group_by)):
                lacking[route.receiver, route.group_interval] |= absent
    for (receiver, interval), labels in lacking.items():
        news = " or ".join(text for label, text in _NEWS.items() if label in labels)
        what = f"the page about {news}" if labels <= _NEWS.keys() else "an outage"
        yield (
            f"{what} can wait up to {interval} behind another page. "
            f"Add {', '.join(sorted(labels))} to group_by in Alertmanager's route to {receiver}"
        )
