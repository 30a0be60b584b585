"""Follows the tickets through the routes and inhibit rules of an Alertmanager, without sending one."""

from collections.abc import Iterator, Sequence
from typing import Final

from raft_exporter.cli.alert_path.routing import AlertLabels, ConfiguredInhibitRule, Routing

_OURS: Final = {"alertname", "check", "cluster", "peer"}
"""The labels that show that two alerts are related, if both alerts have the same value.

An inhibit rule with one of these labels in ``equal``, such as ``equal: [cluster]``, is considered harmless
for a ticket (a warning alert) that has the label.
"""


def lost_tickets(routing: Routing, tickets: Sequence[AlertLabels]) -> Iterator[str]:
    """Yield a warning for each way in which one of these tickets can get lost."""
    if unsent := [each for each in tickets if not routing.routes_of(each)]:
        yield (
            f"tickets can get lost: Alertmanager sends no notification for {_named(unsent)}. "
            'Add a route for severity="warning", to a receiver with an integration'
        )
    for number, rule in enumerate(routing.inhibit_rules, 1):
        if hidden := [each for each in tickets if _lets_unrelated_alert_hide(rule, each)]:
            yield (
                f"tickets can get lost: with Alertmanager's inhibit rule {number}, an unrelated alert "
                f'can hide {_named(hidden)}. Add alertname!~"Raft.*" to its target_matchers'
            )


def _lets_unrelated_alert_hide(rule: ConfiguredInhibitRule, ticket: AlertLabels) -> bool:
    """Return whether the inhibit rule lets an unrelated alert suppress ``ticket``, a warning alert.

    Alertmanager treats a label in ``equal`` as equal if both alerts lack it. Suppose that the rule has
    ``equal: [instance]``, and the ticket has no label ``instance``. Any source alert without that label then
    suppresses the ticket. The ticket is safe if the rule requires the label on its source alerts, as with
    ``instance=~".+"``.
    """
    is_related = rule.has_raft_source or any(ticket.get(name) for name in _OURS.intersection(rule.equal))
    if is_related or not rule.targets(ticket):
        return False
    return not any(rule.source_requires(name) for name in rule.equal if not ticket.get(name))


def _named(tickets: Sequence[AlertLabels]) -> str:
    first, *others = (each["alertname"] for each in tickets)
    return f"{first} and {len(others)} more" if others else first
