"""The alert of each health check, for the generated part of raft.alerts.yml."""

from __future__ import annotations

from typing import Final

from raft_exporter.cli.site_rules import EXTERNAL, PLACE
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.node import SOURCE_DOWN, STATE_UNKNOWN, TOKEN_REFUSED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST, TWO_CLUSTERS, WRITES_UNKNOWN
from raft_exporter.health.published import Witness, keep_firing
from raft_exporter.views import metrics
from raft_exporter.views.discovery import RUNBOOK_PATH

_WITHOUT_ID: Final = {SOURCE_DOWN, STATE_UNKNOWN, TOKEN_REFUSED}
_NEXT_LINE: Final = "\n      "
_ON: Final = "on (cluster, namespace)"
_TEXTS: Final = "raft_title, raft_text, raft_step, raft_more, raft_url"
_ALERT: Final = """
  - alert: {check.alert}
    expr: {expression}
    keep_firing_for: {keep}s
    labels: {{<<: {labels}, check: {check.name}}}
    annotations:
      <<: *texts
      summary: "{summary}"
      runbook_url: "{runbook}"
"""


_SHARED: Final = {
    "*critical": "&critical {<<: *member, severity: critical}",
    "*warning": "&warning {<<: *member, severity: warning}",
    "*member": (
        '&member {<<: *cluster, peer: "{{or $labels.raft_peer ``}}", name: "{{or $labels.raft_member ``}}"}'
    ),
    "*texts": (
        "&texts\n        dashboard_url: *page\n        description: >-\n"
        "          {{with $labels.raft_text}}{{.}} {{end}}{{or $labels.raft_step `Run raft-exporter health\n"
        "          on a host of the cluster.`}}{{with $labels.raft_more}} {{.}}{{end}}"
    ),
}
"""The first alert that uses an alias defines it."""


def groups() -> str:
    """Return three groups. Mimir and Azure allow 20 rules in each."""
    pages = [check for check in CHECKS if check.severity is Severity.CRITICAL]
    of_nodes = [check for check in CHECKS if check not in pages and check.subject is Subject.NODE]
    others = [check for check in CHECKS if check not in (*pages, *of_nodes)]
    text = "".join(
        f"- name: raft.{name}\n  interval: 5s\n  rules:{''.join(map(_alert, checks))}\n"
        for name, checks in (("pager", pages), ("health", others), ("nodes", of_nodes))
    )
    for alias, definition in _SHARED.items():
        text = text.replace(alias, definition, 1)
    return text


def _stays(check: HealthCheck) -> bool:
    """Return whether an alert stays while no sidecar can tell."""
    return check.affects_writes or check in {TWO_CLUSTERS, QUORUM_AT_RISK, PEER_OFFLINE}


def _alert(check: HealthCheck) -> str:
    path = f"{RUNBOOK_PATH}#{check.alert.lower()}"
    return _ALERT.format(
        check=check,
        expression=_expression(check),
        keep=keep_firing(check),
        labels=_labels(check),
        summary=f"{EXTERNAL}{PLACE}: {{{{or $labels.raft_title {_usual_title(check)}}}}}",
        runbook=f"{{{{with $labels.raft_url}}}}{{{{.}}}}{path}{{{{end}}}}"
        if _stays(check)
        else f"{{{{$labels.raft_url}}}}{path}",
    )


def _labels(check: HealthCheck) -> str:
    if check.subject is Subject.CLUSTER:
        return f"*cluster, severity: {check.severity}"
    return f"*{check.severity}"


def _usual_title(check: HealthCheck) -> str:
    """Return the title as a template, for an older sidecar, or while no sidecar answers."""
    before, is_named, after = check.headline.partition("{member}")
    parts = [before and f"`{before}`", is_named and _name(check), after and f"`{after}`"]
    return f"(print {' '.join(filter(None, parts))})" if is_named else parts[0]


def _name(check: HealthCheck) -> str:
    """Return the name of the member. Without its source, a sidecar may not know its node."""
    return "(or $labels.raft_member `a node`)" if check in _WITHOUT_ID else "$labels.raft_member"


def _expression(check: HealthCheck) -> str:
    key = named = "cluster, namespace"
    if check.subject is not Subject.CLUSTER:
        key, named = f"{key}, raft_peer", f"{key}, raft_peer, raft_member"
    problem = f'raft_cluster_alert{{raft_check="{check.name}"}}'
    best = f"topk by ({key}) (1, max by ({named}, {_TEXTS}) ({problem}))"
    if check.needs_one_sidecar:
        lines = [f"{best} > 0"]
    else:
        # A sidecar that sees nothing may not be a member yet. The members then export no veto.
        veto = metrics.WITNESS if check is WRITES_UNKNOWN else metrics.VETO
        lines = [best, f"> {_ON} group_left max by (cluster, namespace) ({veto.name})"]
    if _stays(check):
        lines += [
            f"or on ({key}) last_over_time(max by ({named}) (max_over_time({problem}[15s]))[1h:15s]) > 1",
            f"unless {_ON} {metrics.VETO.name} >= {Witness.FEW_REPORTS:d}",
        ]
    usual = _NEXT_LINE.join(lines)
    if check is not QUORUM_LOST:
        return usual
    # A sidecar that is cut off reports a lost quorum, possibly before the others export their veto.
    # So a sidecar that is not cut off overrules it, unless such a sidecar reports the loss too.
    not_cut_off = f"{metrics.WITNESS.name} >= {Witness.FEW_REPORTS:d}"
    confirmed = f"{problem} > {Witness.FEW_REPORTS:d}"
    return f"({usual}){_NEXT_LINE}unless {_ON} ({not_cut_off} unless {_ON} {confirmed})"
