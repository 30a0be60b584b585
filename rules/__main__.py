"""``python -m rules``: write the rule files from the health checks and from ``raft.rules.in``."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Final

import yaml

from raft_exporter.cli.site_rules import GROUPING
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck, Subject
from raft_exporter.health.parts import LOSE_A_VOTER
from rules import texts
from rules.inhibitions import with_inhibitions

FILE: Final = Path(__file__).parent / "raft.alerts.yml"
RULES: Final = Path(__file__).parent / "raft.rules.yml"
SOURCE: Final = Path(__file__).parent / "raft.rules.in"
ALERTMANAGER_FILES: Final = [
    Path(__file__).parents[1] / "deploy" / folder / "alertmanager.yml"
    for folder in ("alertmanager", "compose")
]

_RULES_HEAD: Final = """\
# Generated from rules/raft.rules.in by `make rules`. raft.alerts.yml has the alerts of the health checks.
# These rules count the votes of all sidecars of a cluster, and raise the alerts that no sidecar can judge.
# The labels `cluster` and `namespace` identify a cluster. `raft-exporter rules` can use others.
# Requires Prometheus 2.42 (keep_firing_for). Do not raise the intervals. See docs/development/rules.md.
"""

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
"""

_NAME: Final = "{{ $labels.name }}"
_NODE_NAME: Final = "{{ or $labels.name `a node without id` }}"

_SHORT_ALERT: Final = re.compile(
    r"(- alert: (\w+)\n.*?)^( +severity: .*?\n)(?=\n|\Z)", re.DOTALL | re.MULTILINE
)
_SELECTOR: Final = re.compile(r'(\w+)\{(\w+):(=~?"[^"]+")\}')


def alert(check: HealthCheck) -> str:
    """Return the alert for a check."""
    name = _NODE_NAME if check.subject is Subject.NODE else _NAME
    description = texts.cause(check) + texts.action(check, name) + texts.where(check)
    head = _ALERT.format(alert=check.alert, name=check.name, keep=check.keep_minutes)
    summary = check.headline.format(member=name)
    return head + texts.labels_and_annotations(check.alert, check.severity, summary, description)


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
    """Return the content of the file with the recording rules. The head of its source explains the steps."""
    source = SOURCE.read_text(encoding="utf-8")
    text = re.sub(r"\(cluster(?=[,)])", GROUPING, source[source.index("groups:\n") :])
    text = _SELECTOR.sub(r'(\1{\2\3, exported_\2=""} or \1{exported_\2\3})', text)
    text = re.sub(r"OWN\((\w+)\)", r'"\1", "$1", "exported_\1", "(.+)"', text)
    for word, names in (
        ("CLUSTER_CHECKS", (check.name for check in CHECKS if check.subject is Subject.CLUSTER)),
        ("LOST_VOTER_CHECKS", LOSE_A_VOTER),
        ("ONE_SIDECAR_CHECKS", (check.name for check in CHECKS if check.needs_one_sidecar)),
    ):
        text = text.replace(word, "|".join(names))
    return _RULES_HEAD + _SHORT_ALERT.sub(_completed, text)


def _completed(found: re.Match[str]) -> str:
    return found[1] + texts.labels_and_annotations(found[2], **yaml.safe_load(found[3]))


if __name__ == "__main__":
    RULES.write_text(recording_rules(), encoding="utf-8")
    FILE.write_text(document(), encoding="utf-8")
    for path in ALERTMANAGER_FILES:
        path.write_text(with_inhibitions(path.read_text(encoding="utf-8")), encoding="utf-8")
