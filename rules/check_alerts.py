"""The alert of each health check, for the generated part of raft.alerts.yml."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from raft_exporter.cli.site_rules import EXTERNAL, PLACE
from raft_exporter.health.alerts import keep_firing
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Severity, Subject
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, TWO_CLUSTERS
from raft_exporter.health.published import Sight
from raft_exporter.views.discovery import RUNBOOK_PATH

_NAMES: Final = {
    Subject.CLUSTER: "",
    Subject.MEMBER: "{{$labels.raft_member}}",
    Subject.NODE: "{{or $labels.raft_member `a node without id`}}",
}

_ALERT: Final = """
  - alert: {check.alert}
    expr: {expression}
    keep_firing_for: {keep}s
    labels: {{<<: *{labels}, severity: {check.severity}, check: {check.name}}}
    annotations:
      <<: *texts
      summary: "{summary}"
      runbook_url: "{runbook}"
"""


_SHARED: Final = {
    "*member": (
        '&member {<<: *cluster, peer: "{{or $labels.raft_peer ``}}", name: "{{or $labels.raft_member ``}}"}'
    ),
    "*texts": (
        "&texts\n        dashboard_url: *page\n        description: >-\n"
        "          {{or $labels.raft_text `No sidecar gives details.`}}\n"
        "          {{or $labels.raft_step `Run raft-exporter health on a host of the cluster.`}}\n"
        f"          {{{{with $labels.raft_more}}}}{{{{.}}}} {{{{end}}}}Cluster: {EXTERNAL}{PLACE}."
    ),
}
"""The first alert that uses an alias defines it."""


def groups() -> str:
    """Return three groups. Mimir and Azure allow 20 rules in each."""
    pages = [each for each in CHECKS if each.severity is Severity.CRITICAL]
    of_nodes = [each for each in CHECKS if each not in pages and each.subject is Subject.NODE]
    others = [each for each in CHECKS if each not in (*pages, *of_nodes)]
    text = "".join(
        f"- name: raft.{name}\n  interval: 4s\n  rules:{''.join(map(_alert, checks))}\n"
        for name, checks in (("pager", pages), ("health", others), ("nodes", of_nodes))
    )
    for alias, definition in _SHARED.items():
        text = text.replace(alias, definition, 1)
    return text


def _stays(check: HealthCheck) -> bool:
    """Return whether an alert stays while no sidecar can tell. Each such rule reads all sidecars."""
    return check.stops_writes or check in {TWO_CLUSTERS, QUORUM_AT_RISK, PEER_OFFLINE}


def _alert(check: HealthCheck) -> str:
    lines = list(_expression(check))
    path = f"{RUNBOOK_PATH}#{check.alert.lower()}"
    return _ALERT.format(
        check=check,
        expression="\n      ".join([">", *lines] if len(lines) > 1 else lines),
        keep=keep_firing(check),
        labels="cluster" if check.subject is Subject.CLUSTER else "member",
        summary=f"{EXTERNAL}{PLACE}: {check.headline.format(member=_NAMES[check.subject])}",
        runbook=f"{{{{with $labels.raft_url}}}}{{{{.}}}}{path}{{{{end}}}}"
        if _stays(check)
        else f"{{{{$labels.raft_url}}}}{path}",
    )


def _expression(check: HealthCheck) -> Iterator[str]:
    key = named = "cluster, namespace"
    if check.subject is not Subject.CLUSTER:
        key, named = f"{key}, raft_peer", f"{key}, raft_peer, raft_member"
    problem = f'raft_cluster_alert{{raft_check="{check.name}"}}'
    best = f"topk by ({key}) (1, max by ({named}, raft_text, raft_step, raft_more, raft_url) ({problem}))"
    if check.needs_one_sidecar:
        yield f"{best} > 0"
    else:
        yield best
        yield "> on (cluster, namespace) group_left () max by (cluster, namespace) (raft_cluster_witness)"
    if _stays(check):
        yield f"or on ({key}) last_over_time(max by ({named}) (max_over_time({problem}[15s]))[1h:15s]) > 1"
        yield f"unless on (cluster, namespace) raft_cluster_witness >= {Sight.FEW_REPORTS:d}"
