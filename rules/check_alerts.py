"""The alert of each health check, for the generated part of raft.alerts.yml."""

from __future__ import annotations

import textwrap
from typing import Final

from raft_exporter.cli.site_rules import EXTERNAL, PLACE, TEXT_LABELS
from raft_exporter.health.alert_timers import PAGE_RANGE
from raft_exporter.health.alerts.repair import ending_repair
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.node import SOURCE_DOWN, STATE_UNKNOWN, TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.views.discovery import RUNBOOK_PATH

_GROUP_SIZE: Final = 20
"""Mimir and Azure allow no more rules in a group."""

_TICKET: Final = """\
# 2 or more: the sidecar is neither alone nor outvoted.
# The range keeps the ticket while a sidecar restarts, and finds the problem again.
last_over_time({problem}[150s]) >= 2"""

_PAGE: Final = """\
# 2 or more: the sidecar is neither alone nor outvoted.
# The range keeps the page until a silent sidecar is back, or RaftNoReporters fires.
last_over_time({problem}[{page_range}s]) >= 2"""

_UNLESS_REPAIRED: Final = """
# After a repair, only a sidecar that answers counts. After 75 s, a sample is too old.
unless on (cluster, namespace) raft_cluster_repair >= {repair}
or
({problem} >= 2 and time() - timestamp({problem}) < 75)"""

_WITH_RESOLUTION: Final = """
or
# A suspicion that has ended raises nothing. It gives a firing alert the text for its end.
({resolution} > 0 and on (cluster, namespace) {firing})"""

_QUORUM_LOST: Final = """\
# 2 or more: the loss is proven.
{problem} >= 2
or
(
  # Above 1: a sidecar that is alone suspects it. After 75 s, a sample is too old.
  ({problem} > 1 and time() - timestamp({problem}) < 75)
  or
  # The alert stays while a target is down, and for an hour after the last report.
  (
    {firing}
    and on (cluster, namespace)
    (up == 0 or last_over_time({problem}[1h]))
  )
)
# 3 or more: a sidecar that is not alone overrules both, until its sample is 90 s old.
unless on (cluster, namespace)
(raft_cluster_witness >= 3 and time() - timestamp(raft_cluster_witness) < 90)"""

_QUORUM_AT_RISK: Final = (
    _PAGE
    + _UNLESS_REPAIRED
    + """
or
# 1: the sidecar is alone, and has dropped the series. A dead host's repair counts until its scrape fails.
(last_over_time({problem}[75s]) >= 2 and on (cluster, namespace, job, instance) raft_cluster_witness == 1)"""
)

_NO_LEADER: Final = (
    _PAGE
    + _UNLESS_REPAIRED
    + """
or
(
  # Above 1: a sidecar that is alone suspects it. After 75 s, a sample is too old.
  ({problem} > 1 and time() - timestamp({problem}) < 75)
  # 3 or more: a sidecar that is not alone overrules it, until its sample is 90 s old.
  unless on (cluster, namespace)
  (raft_cluster_witness >= 3 and time() - timestamp(raft_cluster_witness) < 90)
)"""
)

_WRITES_UNKNOWN: Final = """\
(
  # A sidecar sees no leader. After 75 s, a sample is too old.
  ({problem} and time() - timestamp({problem}) < 75)
  # A sidecar that knows more overrules it, until its sample is 90 s old.
  > on (cluster, namespace) group_left ()
  max by (cluster, namespace) (raft_cluster_witness and time() - timestamp(raft_cluster_witness) < 90)
)
or
(
  # The range keeps the page until a silent sidecar is back, or RaftNoReporters fires. 0 means solved.
  (last_over_time({problem}[{page_range}s]) > 0 unless time() - timestamp({problem}) < 75)
  and on (cluster, namespace)
  {firing}
  unless on (cluster, namespace) raft_cluster_repair >= {repair}
)"""

_STATE_UNKNOWN: Final = (
    f"(\n{textwrap.indent(_TICKET + _UNLESS_REPAIRED, '  ')}\n)"
    """
# If a sidecar is down, the others miss its reports. Its own alert names the host to repair.
unless on (cluster, namespace) ALERTS{{alertname="RaftExporterDown"}}"""
)

_OWN_CONDITIONS: Final = {
    QUORUM_LOST: _QUORUM_LOST + _WITH_RESOLUTION,
    QUORUM_AT_RISK: _QUORUM_AT_RISK,
    NO_LEADER: _NO_LEADER + _WITH_RESOLUTION,
    WRITES_UNKNOWN: _WRITES_UNKNOWN + _WITH_RESOLUTION,
    STATE_UNKNOWN: _STATE_UNKNOWN,
}
"""A sidecar can't distinguish "I am cut off" from "the others are dead". Prometheus can."""

_EXPRESSION: Final = """\
topk by ({identity}) (1,
  max by (cluster, namespace, {text_labels}) (
{condition}
  )
)"""

_FOR_EACH_HOST: Final = """
or
# Servers that have never joined have no id. Each gets an alert with the name of its host.
"""

_ALERT: Final = """
  - alert: {check.alert}
    expr: |
{expression}
{keep}    labels:
      severity: {check.severity}
      check: {check.name}
{labels}
    annotations:
{annotations}
"""
_EXTERNAL_CLUSTER: Final = (
    "{{with $externalLabels.cluster}}{{if ne . (or $labels.cluster .)}}{{.}}{{end}}{{end}}"
)
_DESCRIPTION: Final = (
    "{{with $labels.raft_text}}{{.}} {{end}}"
    "{{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}"
    "{{with $labels.raft_more}} {{.}}{{end}}"
)


def groups() -> str:
    """Return the groups of the pages, of the tickets about the cluster, and of those about a node."""
    pages = [check for check in CHECKS if check.severity is Severity.CRITICAL]
    of_nodes = [check for check in CHECKS if check not in pages and check.subject is Subject.NODE]
    others = [check for check in CHECKS if check not in (*pages, *of_nodes)]
    text = ""
    for name, checks in (("pager", pages), ("health", others), ("nodes", of_nodes)):
        for number, start in enumerate(range(0, len(checks), _GROUP_SIZE), 1):
            alerts = "".join(map(_alert, checks[start : start + _GROUP_SIZE]))
            text += f"- name: raft.{name}{number if start else ''}\n  interval: 5s\n  rules:{alerts}\n"
    return text


def _alert(check: HealthCheck) -> str:
    identity, text_labels = "cluster, namespace", list(TEXT_LABELS)
    labels = {"external_cluster": _EXTERNAL_CLUSTER}
    if check.subject is not Subject.CLUSTER:
        identity, text_labels = f"{identity}, raft_peer", ["raft_peer", "raft_member", *text_labels]
        labels = {"peer": "{{or $labels.raft_peer ``}}", "name": "{{or $labels.raft_member ``}}"} | labels
    if check is QUORUM_AT_RISK:
        identity, text_labels = f"{identity}, raft_missing", ["raft_missing", *text_labels]
        labels = {"missing": "{{or $labels.raft_missing ``}}"} | labels
    annotations = {
        "summary": f"{EXTERNAL}{PLACE}: {{{{or $labels.raft_title {_usual_title(check)}}}}}",
        "description": _DESCRIPTION,
        "resolution": "{{with $labels.raft_resolution}}" + EXTERNAL + PLACE + ": {{.}}{{end}}",
        "runbook_url": _link(f"{RUNBOOK_PATH}#{check.alert.lower()}"),
        "dashboard_url": _link("/"),
    }
    expression = _expression(check, identity, text_labels)
    if check is SOURCE_DOWN:
        of_hosts = _expression(check, f"{identity}, raft_member", text_labels, ', raft_peer=""')
        expression = _expression(check, identity, text_labels, ', raft_peer!=""') + _FOR_EACH_HOST + of_hosts
    return _ALERT.format(
        check=check,
        expression=textwrap.indent(expression, " " * 6),
        keep=f"    keep_firing_for: {check.delivery.keep_firing}s\n" if check.delivery.keep_firing else "",
        labels=_mapping(labels | dict.fromkeys(text_labels, "")),
        annotations=_mapping(annotations),
    )


def _expression(check: HealthCheck, identity: str, text_labels: list[str], matchers: str = "") -> str:
    """Return the query with one series for each value of the labels in ``identity``."""
    condition = textwrap.indent(_condition(check, matchers), " " * 4)
    return _EXPRESSION.format(identity=identity, text_labels=", ".join(text_labels), condition=condition)


def _condition(check: HealthCheck, matchers: str) -> str:
    is_page = check.severity is Severity.CRITICAL and check is not TEST_ALERT
    repair = ending_repair(check)
    usual = (_PAGE if is_page else _TICKET) + (_UNLESS_REPAIRED if repair else "")
    return _OWN_CONDITIONS.get(check, usual).format(
        repair=repair,
        page_range=PAGE_RANGE,
        resolution=f'raft_cluster_alert{{raft_check="{check.name}", raft_resolution!=""}}',
        problem=f'raft_cluster_alert{{raft_check="{check.name}"{matchers}}}',
        firing=f'ALERTS{{alertname="{check.alert}", alertstate="firing"}}',
    )


def _mapping(values: dict[str, str]) -> str:
    return "\n".join(f'      {name}: "{value}"' for name, value in values.items())


def _link(path: str) -> str:
    return "{{with $labels.raft_url}}{{.}}" + path + "{{end}}"


def _usual_title(check: HealthCheck) -> str:
    """Return the title as a template, for an alert that still fires while no sidecar answers."""
    before, is_named, after = check.headline.partition("{member}")
    parts = [before and f"`{before}`", is_named and _name(check), after and f"`{after}`"]
    return f"(print {' '.join(filter(None, parts))})" if is_named else parts[0]


def _name(check: HealthCheck) -> str:
    """Return the name of the member. Without its source, a sidecar may not know its node."""
    return "(or $labels.raft_member `a node`)" if check.detection.may_lack_id else "$labels.raft_member"
