"""Simulates what the routes and the inhibit rules of an Alertmanager would do with an alert.

``test-alert`` uses this to check the alerts that it does not send.
"""

import re
import warnings
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from functools import cache
from typing import Any, Final, TypeAlias

import msgspec
import yaml
from msgspec import Struct, field
from msgspec.structs import replace

AlertLabels: TypeAlias = Mapping[str, str]

_MATCHER: Final = re.compile(r'\s*(".+?"|[^\s=!]+)\s*(=~|!~|!=|=)\s*(.*?)\s*', re.DOTALL)
_RAFT_ALERT: Final = re.compile(r"\s*alertname\s*=\W*Raft")
_INHERITED: Final = ("receiver", "group_by", "group_wait", "group_interval")


class UnreadableMatcherError(Exception):
    """This module can't parse a matcher in Alertmanager's configuration. The argument is that matcher."""


class Route(Struct):
    """A route with its children."""

    receiver: str = ""
    group_by: tuple[str, ...] = ()
    group_wait: str = ""
    group_interval: str = ""
    matchers: tuple[str, ...] = ()
    match: dict[str, str] = field(default_factory=dict)
    match_re: dict[str, str] = field(default_factory=dict)
    continues: bool = field(default=False, name="continue")
    mute_time_intervals: tuple[str, ...] = ()
    active_time_intervals: tuple[str, ...] = ()
    routes: tuple[Route, ...] = ()

    def timed_receivers(self, inherited: str = "") -> set[str]:
        """Return the receivers of the routes that send no notifications at some times."""
        receiver = self.receiver or inherited
        own = {receiver} if self.mute_time_intervals or self.active_time_intervals else set()
        return own.union(*(each.timed_receivers(receiver) for each in self.routes))

    def ends(self, alert: AlertLabels, parent: Route) -> list[Route]:
        """Return the routes that finally handle an alert, each with the settings that it inherits."""
        own = replace(self, **{name: getattr(self, name) or getattr(parent, name) for name in _INHERITED})
        found: list[Route] = []
        for child in self._matching(alert):
            found += child.ends(alert, own)
            if not child.continues:
                break
        return found or [own]

    def hiding(self, alert: AlertLabels) -> Iterator[Route]:
        """Yield each route below this one that keeps an alert from a later route for raft-exporter's alerts.

        Alertmanager stops at the first route that matches, unless it has ``continue``.
        """
        matching = list(self._matching(alert))
        for number, route in enumerate(matching, 1):
            yield from route.hiding(alert)
            if not route.continues:
                if not route.is_for_raft(alert) and any(
                    each.is_for_raft(alert) for each in matching[number:]
                ):
                    yield route
                return

    def is_for_raft(self, alert: AlertLabels) -> bool:
        """Return whether this route, or one below it that matches an alert, names raft-exporter's alerts."""
        names_ours = any(map(_RAFT_ALERT.match, self.conditions))
        return names_ours or any(each.is_for_raft(alert) for each in self._matching(alert))

    def _matching(self, alert: AlertLabels) -> Iterator[Route]:
        """Yield the children that match. An unreadable matcher raises only when its route is reached."""
        return (each for each in self.routes if _selects(alert, each.matchers, each.match, each.match_re))

    @property
    def conditions(self) -> list[str]:
        """All matchers of the route, including those in a deprecated form."""
        return [
            *self.matchers,
            *(f'{name}="{value}"' for name, value in self.match.items()),
            *(f'{name}=~"{value}"' for name, value in self.match_re.items()),
        ]

    @property
    def labels(self) -> set[str]:
        """The labels that the route's own matchers test."""
        return {_parts(each)[0] for each in self.conditions}


_DEFAULTS: Final = Route(group_wait="30s", group_interval="5m")


class ConfiguredInhibitRule(Struct):
    """An inhibit rule of Alertmanager.

    While a source alert fires, the target alerts that share its ``equal`` labels send nothing.
    """

    source_matchers: tuple[str, ...] = ()
    source_match: dict[str, str] = field(default_factory=dict)
    source_match_re: dict[str, str] = field(default_factory=dict)
    target_matchers: tuple[str, ...] = ()
    target_match: dict[str, str] = field(default_factory=dict)
    target_match_re: dict[str, str] = field(default_factory=dict)
    equal: tuple[str, ...] = ()

    @property
    def has_raft_source(self) -> bool:
        """Whether the rule names alerts of raft-exporter as its source, the alerts that inhibit others."""
        deprecated = (f"{name}={value}" for name, value in (self.source_match | self.source_match_re).items())
        return any(map(_RAFT_ALERT.match, (*self.source_matchers, *deprecated)))

    def source_requires(self, label: str) -> bool:
        """Return whether an alert must have this label to inhibit others through this rule."""
        matchers = [each for each in self.source_matchers if _parts(each)[0] == label]
        values, patterns = (
            {label: each[label]} if label in each else {}
            for each in (self.source_match, self.source_match_re)
        )
        return not _selects({}, matchers, values, patterns)

    def targets(self, alert: AlertLabels) -> bool:
        """Return whether an alert matches the target side of the rule."""
        return _selects(alert, self.target_matchers, self.target_match, self.target_match_re)


class Routing(Struct):
    """The configuration of an Alertmanager. The methods that take alerts can raise UnreadableMatcherError."""

    receivers: list[dict[str, Any]]
    route: Route = field(default_factory=Route)
    inhibit_rules: tuple[ConfiguredInhibitRule, ...] = ()

    def integrations(self) -> dict[str, Counter[str]]:
        """Return the integrations of each receiver."""
        return {
            str(receiver.get("name")): Counter(
                key.removesuffix("_configs")
                for key, entries in receiver.items()
                if key.endswith("_configs")
                for _ in entries
            )
            for receiver in self.receivers
        }

    def routes_of(self, alert: AlertLabels) -> list[Route]:
        """Return the routes that send a notification for an alert."""
        integrations = self.integrations()
        return [each for each in self.route.ends(alert, _DEFAULTS) if integrations.get(each.receiver)]


def parse_routing(text: str) -> Routing | None:
    """Parse the YAML configuration that Alertmanager's API returns. None if parsing fails."""
    try:  # BaseLoader creates only texts, lists and dictionaries
        return msgspec.convert(yaml.load(text, yaml.BaseLoader), Routing, strict=False)  # noqa: S506 # nosec B506
    except yaml.YAMLError, msgspec.ValidationError, RecursionError:
        return None


def _selects(alert: AlertLabels, matchers: Iterable[str], values: AlertLabels, patterns: AlertLabels) -> bool:
    """Return whether an alert fits all ``matchers``, ``values`` and ``patterns``.

    The last two are Alertmanager's deprecated forms of matchers, such as ``match`` and ``match_re``.
    """
    return (
        all(alert.get(name, "") == value for name, value in values.items())
        and all(_compiled(pattern).fullmatch(alert.get(name, "")) for name, pattern in patterns.items())
        and all(_matches(alert, each) for each in matchers)
    )


def _parts(matcher: str) -> tuple[str, str, str]:
    """Return the label, the operator and the value of a matcher."""
    parts = _MATCHER.fullmatch(matcher)
    if parts is None:
        raise UnreadableMatcherError(matcher)
    return _unquoted(parts[1]), parts[2], _unquoted(parts[3])


def _matches(alert: AlertLabels, matcher: str) -> bool:
    label, operator, wanted = _parts(matcher)
    value = alert.get(label, "")
    is_equal = bool(_compiled(wanted).fullmatch(value)) if "~" in operator else value == wanted
    return is_equal != operator.startswith("!")


def _unquoted(text: str) -> str:
    return re.sub(r'\\(["\\])', r"\1", text[1:-1]) if text.startswith('"') else text


@cache
def _compiled(pattern: str) -> re.Pattern[str]:
    try:
        with warnings.catch_warnings(action="error"):  # Python only warns about [[:alpha:]], and misreads it
            return re.compile(pattern)
    except (re.error, FutureWarning) as error:
        raise UnreadableMatcherError(pattern) from error
