"""The shipped example for Alertmanager, and what its matchers and inhibit rules do."""

import re
from pathlib import Path

import yaml

from raft_exporter.config.durations import parse_duration

CONFIG = Path(__file__).parents[1] / "deploy" / "alertmanager" / "alertmanager.yml"
SETTINGS = yaml.safe_load(CONFIG.read_text())
(ROUTE,) = SETTINGS["route"]["routes"]
"""The one route that users paste into a shared Alertmanager."""
SENDING = [ROUTE | each for each in ROUTE["routes"]]
"""The routes of the pages and of the tickets, each with the settings that it inherits."""
GROUP_INTERVAL = parse_duration(ROUTE["group_interval"])
"""Seconds for which a resolved message can wait in Alertmanager."""
MATCHER = re.compile(r'(\w+) (=~|!~|=) "?([^"]*)"?')


def matches(matchers, labels):
    found = [MATCHER.fullmatch(matcher) for matcher in matchers]
    assert all(found), matchers
    return all(
        bool(re.fullmatch(re.escape(value) if sign == "=" else value, labels.get(label, "")))
        != (sign == "!~")
        for label, sign, value in (match.groups() for match in found if match)
    )


def inhibits(source, target):
    """Return whether the first alert inhibits the second (Alertmanager's inhibit.go)."""
    return any(
        matches(rule["source_matchers"], source)
        and matches(rule["target_matchers"], target)
        and all(source.get(label, "") == target.get(label, "") for label in rule["equal"])
        for rule in SETTINGS["inhibit_rules"]
    )
