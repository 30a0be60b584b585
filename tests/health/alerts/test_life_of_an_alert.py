"""The example in Architecture, and the settings from which the times of an alert follow."""

import re
from pathlib import Path

import yaml

from raft_exporter.config.durations import parse_duration
from raft_exporter.health import alert_timers
from raft_exporter.health.checks import CHECKS
from tests.health.sidecars import Sidecars

ROOT = Path(__file__).parents[3]
KEYS = ("quorum_at_risk", ""), ("peer_offline", "n3")


def state_of(story, key):
    """Return the state of an alert, in the words of the drawing."""
    series = story.series.get(key)
    if series is None:
        verdict = story.verdict()
        states = {each.key: "pending" for each in verdict.pending}
        return (states | {each.key: "covered" for each in verdict.problems}).get(key, "no alert")
    return "held" if series.has_ended else "open"


def test_the_example_in_architecture_has_the_real_times():
    sidecars, changes = Sidecars(), [(0.0, ["no alert"] * 2)]
    killed_at = sidecars.now
    while (second := sidecars.now - killed_at) < 170:
        sidecars.dead = {"n3"} if second < 100 else set()
        leader = sidecars.run(0.5)["n1"]
        states = [state_of(leader, key) for key in KEYS]
        if states != changes[-1][1]:
            changes.append((second + 0.5, states))
    section = (ROOT / "docs/development/architecture.md").read_text().partition("## The life of an alert")[2]
    rows = re.findall(r"(?m)^\| ([\d.]+) \|[^|]+\| ([^|]+)\| ([^|]*)\|$", section)
    described = [(float(at), [cell_state(page), cell_state(ticket)]) for at, page, ticket in rows]
    assert described == changes[1:]


def cell_state(cell):
    return re.match(r"pending|covered|open|held|no alert", cell or "no alert")[0]


def groups_by_alert():
    groups = yaml.safe_load((ROOT / "rules/raft.alerts.yml").read_text())["groups"]
    return {rule["alert"]: (group, rule) for group in groups for rule in group["rules"] if "alert" in rule}


def test_the_timers_assume_the_intervals_of_the_shipped_rules():
    found = groups_by_alert()
    intervals = {alert: parse_duration(group["interval"]) for alert, (group, _) in found.items()}
    assert {intervals[check.alert] for check in CHECKS} == {alert_timers.EVALUATION}
    _, no_reporters = found["RaftNoReporters"]
    too_old = int(re.search(r"timestamp\(raft_cluster_witness\) < (\d+)", no_reporters["expr"])[1])
    assert (
        too_old + intervals["RaftNoReporters"] + parse_duration(no_reporters["for"]) < alert_timers.PAGE_RANGE
    )
