"""The alert of each health check, for the generated part of raft.alerts.yml."""

import textwrap
from typing import Final

from raft_exporter.cli.site_rules import EXTERNAL, PLACE, TEXT_LABELS
from raft_exporter.health.alert_timers import PAGE_RANGE, TICKET_RANGE
from raft_exporter.health.alerts.gravity import Gravity, gravity_of
from raft_exporter.health.alerts.repair import ending_repair
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import NO_LEADER
from raft_exporter.health.checks.members import VOTERS_MISSING
from raft_exporter.health.checks.node import (
    NODE_ISOLATED,
    NODE_REMOVED,
    SOURCE_DOWN,
    STATE_UNKNOWN,
    TEST_ALERT,
    TOKEN_REFUSED,
)
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST
from raft_exporter.health.checks.writes_unknown import WRITES_UNKNOWN
from raft_exporter.views.discovery import RUNBOOK_PATH

_GROUP_SIZE: Final = 20
"""Mimir and Azure allow no more rules in a group."""

_TICKET: Final = """\
# 2 or more: the sidecar is not alone.
# The range keeps the ticket while a sidecar restarts, and finds the problem again.
last_over_time({problem}[{ticket_range}s]) >= 2"""

_PAGE: Final = """\
# 2 or more: the sidecar is not alone.
# The range keeps the page until a silent sidecar is back, or RaftNoReporters fires.
last_over_time({problem}[{page_range}s]) >= 2"""

_UNLESS_REPAIRED: Final = """
# After a repair, only a sidecar that answers counts. After 75 s, a sample is too old.
unless on (cluster, namespace) raft_cluster_repair >= {repair}
# The old sample does not begin the alert again when that repair expires.
unless on (cluster, namespace)
(max_over_time(raft_cluster_repair[{range}s]) >= {repair} unless on (cluster, namespace) {firing})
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
    {with_sources}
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

_OTHER_DATA: Final = """
or on (cluster, namespace)
# 3: the sidecars are new, and only Prometheus knows that the cluster had other data. This adds a link.
(raft_cluster_witness and on (cluster, namespace) raft:data_missing == 3)
or on (cluster, namespace)
# The page stays while those sidecars restart.
({firing} and on (cluster, namespace) raft:data_missing)"""

_OWN_CONDITIONS: Final = {
    DATA_LOST: _PAGE + _OTHER_DATA,
    QUORUM_LOST: _QUORUM_LOST + _WITH_RESOLUTION,
    QUORUM_AT_RISK: _QUORUM_AT_RISK,
    NO_LEADER: _NO_LEADER + _WITH_RESOLUTION,
    WRITES_UNKNOWN: _WRITES_UNKNOWN + _WITH_RESOLUTION,
}
"""A sidecar can't distinguish "I am cut off" from "the others are dead". Prometheus can."""

_SPLIT: Final = 'ALERTS{alertname="RaftSplitBrain", alertstate="firing", term=""}'
_TWO_CLUSTERS: Final = f'last_over_time(raft_cluster_alert{{raft_check="two_clusters"}}[{PAGE_RANGE}s]) >= 2'
_DATA_LOST: Final = 'raft_cluster_alert{raft_check="data_lost"} >= 2'
_DATA_MISSING: Final = "raft:data_missing >= 2"
_DATA_WAS_MISSING: Final = f"max_over_time(raft:data_missing[{TICKET_RANGE}s]) >= 2"
"""Tickets wait longer, because the sidecars still hold the series of what was repaired just before."""
_UNKNOWN: Final = 'ALERTS{alertname="RaftWritesUnknown", alertstate="firing"}'
_COVERED_BY: Final = {
    QUORUM_AT_RISK: (_TWO_CLUSTERS, _SPLIT, _DATA_LOST, _DATA_MISSING),
    VOTERS_MISSING: (_TWO_CLUSTERS, _SPLIT, _DATA_LOST, _DATA_WAS_MISSING),
    # The alert RaftQuorumLost can outlast its problem until a sidecar can judge, and would hide a new step.
    WRITES_UNKNOWN: ('raft_cluster_alert{raft_check="quorum_lost"} > 1', _SPLIT, _DATA_LOST, _DATA_MISSING),
    NODE_ISOLATED: (
        'ALERTS{alertname=~"RaftQuorumLost|RaftNoLeader|RaftQuorumAtRisk", alertstate="firing"}',
    ),
    SOURCE_DOWN: (_UNKNOWN, _DATA_WAS_MISSING),
    NODE_REMOVED: (_DATA_WAS_MISSING,),
    TOKEN_REFUSED: (_UNKNOWN, _SPLIT, _DATA_LOST, _DATA_WAS_MISSING),
    STATE_UNKNOWN: (_UNKNOWN, _SPLIT, _DATA_LOST, _DATA_WAS_MISSING),
}
"""The alerts that cover that of a check, although its sidecar can't know that they fire.

They come from Prometheus, from a suspicion, or from sidecars whose reports it lacks.
"""
_UNLESS_COVERED: Final = """
# It does not begin beside an alert that its sidecar can't know of.
unless on (cluster, namespace) (({covering}) unless on (cluster, namespace) {firing})"""
_UNLESS: Final = {
    NODE_ISOLATED: """
# Below 0: a sidecar that is not alone (3 or more) misses the node, and notifies about it.
unless on (cluster, namespace, raft_peer)
(raft_cluster_peer < 0 and ignoring (raft_peer, raft_member, raft_override, raft_url)
  raft_cluster_witness >= 3)""",
    STATE_UNKNOWN: """
# If a sidecar is down, the others miss its reports. Its own alert names the host to repair.
unless on (cluster, namespace) ALERTS{alertname="RaftExporterDown"}""",
}

_WHILE_UNSEEN: Final = """
# A lost scrape is no repair. A 0 from a sidecar that can judge is one.
or on ({identity}) group by ({labels}) (
  {firing}
  and on {unseen}
  unless on ({identity}) (
    ({problem} == 0 and on {judge}{solved})
    # After a restart of Prometheus, old samples linger.
    unless on (cluster, namespace, job, instance) raft:sidecar_unseen
  )
)"""
_OF_NODE: Final = {
    # The range lets a sidecar that has restarted find its problem again.
    "unseen": f"(cluster, namespace, raft_peer) last_over_time(raft:sidecar_unseen[{TICKET_RANGE}s])",
    "judge": "(cluster, namespace, job, instance, raft_peer) raft:sidecar_witness",
    # A sidecar that has restarted exports no 0. The others get a text for the end only from its report.
    "solved": ' or raft_cluster_alert{{raft_check="{name}", raft_resolution!=""}}',
}
_OF_CLUSTER: Final = {
    "unseen": "(cluster, namespace) raft:cluster_unseen",
    "judge": "(cluster, namespace, job, instance) raft:sidecar_witness >= 3",
    "solved": "",
}
_SOURCES: Final = {
    "peer": "raft_peer",
    "name": "raft_member",
    "missing": "raft_missing",
    "worsened": "raft_worsened",
}
"""Each label that tells the alerts of one check apart, and the label of the series from which it comes."""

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
    "{{or $labels.raft_step `STEP`}}"
    "{{with $labels.raft_more}} {{.}}{{end}}"
)
_USUAL_STEP: Final = "Run raft-exporter health on a host of the cluster."
_OWN_STEPS: Final = {
    DATA_LOST: "The servers do not have the data that they had before. New sidecars do not show that. Keep "
    "the clients away, and delete no volume. Mount the old volumes again, or restore a backup. If this was "
    "planned, run raft-exporter accept-loss."
}
"""The first step of an alert for which no sidecar exports one."""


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


def _own_labels(check: HealthCheck) -> dict[str, str]:
    """Return the part of ``_SOURCES`` that the alert of a check has."""
    names = ["peer", "name"] if check.subject is not Subject.CLUSTER else []
    names += ["missing"] if check is QUORUM_AT_RISK else []
    names += ["worsened"] if gravity_of(check) >= Gravity.OUTAGE else []
    return {name: _SOURCES[name] for name in names}


def _alert(check: HealthCheck) -> str:
    own = _own_labels(check)
    identity = ", ".join(["cluster", "namespace", *(each for name, each in own.items() if name != "name")])
    text_labels = [*own.values(), *TEXT_LABELS]
    labels = {name: "{{or $labels." + each + " ``}}" for name, each in own.items()}
    labels["external_cluster"] = _EXTERNAL_CLUSTER
    annotations = {
        "summary": f"{EXTERNAL}{PLACE}: {{{{or $labels.raft_title {_usual_title(check)}}}}}",
        "description": _DESCRIPTION.replace("STEP", _OWN_STEPS.get(check, _USUAL_STEP)),
        "resolution": "{{with $labels.raft_resolution}}" + EXTERNAL + PLACE + ": {{.}}{{end}}",
        "runbook_url": _link(f"{RUNBOOK_PATH}#{check.alert.lower()}"),
        "dashboard_url": _link("/"),
    }
    expression = _expression(check, identity, text_labels)
    if check is SOURCE_DOWN:
        of_hosts = _expression(check, f"{identity}, raft_member", text_labels, ', raft_peer=""')
        expression = _expression(check, identity, text_labels, ', raft_peer!=""') + _FOR_EACH_HOST + of_hosts
    if check not in {QUORUM_LOST, TEST_ALERT}:
        expression += _while_unseen(check, identity)
    return _ALERT.format(
        check=check,
        expression=textwrap.indent(expression, " " * 6),
        keep=f"    keep_firing_for: {check.delivery.keep_firing}s\n" if check.delivery.keep_firing else "",
        labels=_mapping(labels | dict.fromkeys(text_labels, "")),
        annotations=_mapping(annotations),
    )


def _expression(check: HealthCheck, identity: str, text_labels: list[str], matchers: str = "") -> str:
    """Return the query with one series for each value of the labels in ``identity``."""
    condition, exceptions = _condition(check, matchers), _UNLESS.get(check, "")
    if covering := _COVERED_BY.get(check):
        exceptions += _UNLESS_COVERED.format(covering=" or ".join(covering), firing=_firing(check))
    if exceptions:
        condition = f"(\n{textwrap.indent(condition, '  ')}\n){exceptions}"
    condition = textwrap.indent(condition, " " * 4)
    return _EXPRESSION.format(identity=identity, text_labels=", ".join(text_labels), condition=condition)


def _condition(check: HealthCheck, matchers: str) -> str:
    is_page = check.severity is Severity.CRITICAL and check is not TEST_ALERT
    repair = ending_repair(check)
    usual = (_PAGE if is_page else _TICKET) + (_UNLESS_REPAIRED if repair else "")
    return _OWN_CONDITIONS.get(check, usual).format(
        repair=repair,
        page_range=PAGE_RANGE,
        ticket_range=TICKET_RANGE,
        range=PAGE_RANGE if is_page else TICKET_RANGE,
        resolution=f'raft_cluster_alert{{raft_check="{check.name}", raft_resolution!=""}}',
        problem=f'raft_cluster_alert{{raft_check="{check.name}"{matchers}}}',
        firing=_firing(check),
        with_sources=_with_sources(check),
    )


def _firing(check: HealthCheck) -> str:
    return f'ALERTS{{alertname="{check.alert}", alertstate="firing"}}'


def _with_sources(check: HealthCheck) -> str:
    """Return the query for a firing alert, with the labels of the series from which it came."""
    firing = _firing(check)
    for name, source in _own_labels(check).items():
        # In the series ALERTS, a label whose template had no result has the template's text.
        firing = f'label_replace({firing}, "{source}", "$1", "{name}", "([^{{].*)")'
    return firing


def _while_unseen(check: HealthCheck, identity: str) -> str:
    """Return the clause that keeps an alert firing while Prometheus can't see whether it has ended."""
    parts = _OF_NODE if check.subject is Subject.NODE else _OF_CLUSTER
    return _WHILE_UNSEEN.format(
        identity=identity,
        labels=", ".join(["cluster", "namespace", *_own_labels(check).values()]),
        firing=_with_sources(check),
        problem=f'raft_cluster_alert{{raft_check="{check.name}"}}',
        **{part: text.format(name=check.name) for part, text in parts.items()},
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
