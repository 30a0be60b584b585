"""Finds the Alertmanager settings that can lose, delay or multiply the notifications of raft-exporter."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import suppress
from math import inf
from typing import Final, NamedTuple

from raft_exporter.cli.alert_path.routing import AlertLabels, Route, Routing, UnreadableMatcherError
from raft_exporter.cli.alert_path.tickets import lost_tickets
from raft_exporter.config.durations import format_duration, parse_duration
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import shown

PEER_TIMEOUT: Final = 15.0
"""The default of Alertmanager's ``--cluster.peer-timeout``, in seconds. Its API does not show the flag."""
_GOSSIP: Final = 5.0
"""Seconds by which the peers may differ in when they receive an alert, and hear of a notification."""
_OF_ONE_ALERT: Final = {"check", "peer", "name", "missing", "worsened"}
_NEWS: Final = {"missing": "another missing voter", "worsened": "a graver effect"}
"""The labels that distinguish the pages of one alert, and what the later page is about."""


class LoadedRules(NamedTuple):
    """The alert rules of raft-exporter in Prometheus."""

    labels: dict[str, dict[str, str]]
    """The labels that each rule sets, by the name of its alert. Some values are templates."""
    identity: set[str]
    """The labels by which the rules distinguish clusters."""


def misfits(routing: Routing, rules: LoadedRules, test: AlertLabels, peers: int) -> list[str]:
    """Return a warning for each setting that can lose, delay or multiply notifications, with the remedy.

    ``test`` has the labels of the test alert, from which the labels of all other alerts are derived.
    ``peers`` is the number of Alertmanagers in the cluster.
    """
    alerts = _examples(rules, test)
    try:
        # The settings of a route that hides ours are meant for other alerts, so they need no warning.
        of_routes = _hiding_routes(routing, alerts) or [
            *_shared_groups(routing, alerts, rules.identity),
            *_short_intervals(routing, alerts, peers),
            *_sent_info(routing, alerts),
        ]
        return [*of_routes, *lost_tickets(routing, _tickets(alerts))]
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
        f"Alertmanager's route with {matchers} takes the alerts before their own route does. "
        "Move the route of raft-exporter above it"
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


def _short_intervals(routing: Routing, alerts: Sequence[AlertLabels], peers: int) -> Iterator[str]:
    """Yield a warning for each route whose ``group_interval`` ends while the last peer still waits.

    An Alertmanager reads a group's alerts, waits once for each peer before it, and then sends what differs
    from the last notification of any peer. Suppose that the interval is 10 s, and that the second peer reads
    a firing alert at 0 s. The first one sends the resolved message at 10 s, so the second pages at 15 s.
    """
    wait = (peers - 1) * PEER_TIMEOUT
    routes = (route for alert in alerts for route in routing.routes_of(alert))
    for receiver, interval in dict.fromkeys((each.receiver, each.group_interval) for each in routes):
        if _seconds(interval) <= wait:
            yield (
                f"an alert can come again after its resolved message: the last of {peers} Alertmanagers "
                f"waits {format_duration(wait)} by default, and the route to {receiver} has group_interval: "
                f"{interval}. Set it to {format_duration(wait + _GOSSIP)} or more"
            )


def _seconds(duration: str) -> float:
    """Return the seconds of a duration. One that can't be read, such as ``1y``, counts as endless."""
    try:
        return parse_duration(duration)
    except ConfigError:
        return inf


def _sent_info(routing: Routing, alerts: Sequence[AlertLabels]) -> Iterator[str]:
    """Yield a warning for each receiver that gets the alerts of severity ``info`` without asking for them."""
    names: defaultdict[str, list[str]] = defaultdict(list)
    for alert in (each for each in alerts if each.get("severity") == "info"):
        for route in routing.routes_of(alert):
            if route.receiver == routing.route.receiver or not _is_deliberate(route):
                names[route.receiver].append(alert["alertname"])
    for receiver, sent in names.items():
        yield (
            f"alerts of severity info, such as {min(sent)}, notify the receiver {receiver}, but need no "
            "action. Use the route in deploy/alertmanager/alertmanager.yml, which sends them to a receiver "
            "without an integration"
        )


def _is_deliberate(route: Route) -> bool:
    """Return whether a route selects its alerts by name or severity, or only takes copies, as for a log."""
    return route.continues or not route.labels.isdisjoint({"alertname", "severity"})
