"""``python -m rules``: write an alert for each health check to ``rules/raft.alerts.yml``.

It also writes the names of the checks for which one sidecar is enough into ``rules/raft.rules.yml``.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Final

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Check, Severity, Subject
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK, QUORUM_LOST

FILE: Final = Path(__file__).parent / "raft.alerts.yml"
RULES: Final = Path(__file__).parent / "raft.rules.yml"

_NAMES: Final = re.compile(r'(?<=:raft_health_check:last\{check=~")[^"]+')

_HEAD: Final = """\
# Generated from raft_exporter/health/checks by `make rules`: an alert for each health check.
# They need raft.rules.yml, which counts the votes. docs/alerts.md explains each alert.
# Severities: critical pages, warning opens a ticket.
groups:
"""

_GROUP: Final = """\
  - name: {name}
    interval: 2s
    rules:
"""

_ALERT: Final = """\
      - alert: {alert}
        expr: cluster:raft_problem:active{{check="{name}"}}
        keep_firing_for: {keep}m
        labels: {{severity: {severity}}}
        annotations:
          summary: {summary}
          description: {description}
          runbook_url: {runbook_url}
"""

_CLUSTER: Final = "{{ with $labels.cluster }}Cluster {{ . }}: {{ end }}"

_NAME: Final = "{{ $labels.name }}"
_NODE_NAME: Final = "{{ or $labels.name `a node without id` }}"


def _query(promql: str, *labels: str) -> str:
    """Return the part of a template that runs a query. It has a ``%q`` for each of these labels."""
    return f"printf `{promql}` {' '.join(f'$labels.{each}' for each in labels)} | query"


def _action(check: Check, name: str) -> str:
    """Return the first step. It is another one if the cluster was recovered without the member."""
    action = check.action.format(member=name)
    if not check.abandoned_action:
        return action
    of_member = check.subject is Subject.MEMBER
    instead = check.abandoned_action.format(member=name)
    promql = "raft_peer_abandoned{cluster=%q" + (", peer=%q}" if of_member else "}")
    abandoned = _query(promql, "cluster", *(["peer"] if of_member else []))
    return f"{{{{ if {abandoned} }}}}{instead}{{{{ else }}}}{action}{{{{ end }}}}"


def _where(check: Check) -> str:
    """Return the end of the description: the members that are down, or the address to go to."""
    if check in {QUORUM_LOST, QUORUM_AT_RISK}:
        promql = (
            "topk by (peer) (1, raft_peer_info{cluster=%q}) and on (peer) "
            '(raft_peer_state{cluster=%q, state=~"offline|stalled|recovering"} == 1 '
            "unless on (cluster, job, instance) raft_node_in_configuration{cluster=%q} == 0)"
        )
        each = "{{ with .Labels.name }}{{ . }} at {{ end }}{{ .Labels.address }}"
        members = '{{ range $i, $_ := sortByLabel "address" . }}{{ if $i }},{{ end }} ' + each + "{{ end }}"
        return f"{{{{ with {_query(promql, *['cluster'] * 3)} }}}} Down:{members}{{{{ end }}}}"
    if check.subject is Subject.MEMBER and check.severity is Severity.CRITICAL:
        found = _query("raft_peer_info{cluster=%q, peer=%q}", "cluster", "peer")
        return f"{{{{ with {found} }}}} Address: {{{{ (first .).Labels.address }}}}{{{{ end }}}}"
    if check.subject is Subject.NODE:
        found = _query(
            f'instance:raft_health_check:last{{cluster=%q, check="{check.name}", peer=""}}', "cluster"
        )
        sidecars = f"{{{{ range {found} }}}} Sidecar: {{{{ .Labels.instance }}}}{{{{ end }}}}"
        return f"{{{{ if not $labels.peer }}}}{sidecars}{{{{ end }}}}"
    return ""


def alert(check: Check) -> str:
    """Return the alert for a check."""
    name = _NODE_NAME if check.subject is Subject.NODE else _NAME
    summary = check.headline.format(member=name)
    return _ALERT.format(
        alert=check.alert,
        name=check.name,
        keep=check.keep_minutes,
        severity=check.severity,
        summary=f'"{summary}"' if "{" in summary else summary,
        description=f">-\n            {_CLUSTER}{_action(check, name)}{_where(check)}",
        runbook_url=check.runbook_url,
    )


def document() -> str:
    """Return the content of the file. Mimir allows 20 rules in a group."""
    of_nodes = [check for check in CHECKS if check.subject is Subject.NODE]
    others = [check for check in CHECKS if check not in of_nodes]
    groups = [
        _GROUP.format(name=name) + "\n".join(map(alert, checks))
        for name, checks in (("raft.health", others), ("raft.nodes", of_nodes))
    ]
    return _HEAD + "\n".join(groups)


def recording_rules() -> str:
    """Return the content of the file with the recording rules."""
    names = "|".join(check.name for check in CHECKS if check.needs_one_sidecar)
    return _NAMES.sub(names, RULES.read_text(encoding="utf-8"))


if __name__ == "__main__":
    RULES.write_text(recording_rules(), encoding="utf-8")
    FILE.write_text(document(), encoding="utf-8")
