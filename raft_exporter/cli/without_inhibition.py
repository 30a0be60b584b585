"""The form of the alert rules that needs no inhibit rule: a hidden alert does not fire.

A sidecar marks the tickets that another of its problems hides. Prometheus decides the other cases.
"""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Mapping
from typing import Any, Final

from raft_exporter.health.alerts.repair import PAGE_RANGE
from raft_exporter.health.checks import CHECK_OF_ALERT
from raft_exporter.health.problems.covers import COVERS, Cover, Reach

_NO_PART: Final = 'raft_part_of=""'

_KNOWN_TO_SIDECARS: Final = CHECK_OF_ALERT.keys() - {"RaftWritesUnknown", "RaftNodeIsolated"}
"""A sidecar that reports one of those two does not know what the others report."""
_SUSPICIONS: Final = {"RaftQuorumLost", "RaftNoLeader", "RaftWritesUnknown"}
"""The weight of these problems does not show whether their alert fires."""


def _needs_prometheus(row: Cover, hidden: str) -> bool:
    """A page of the sidecars hides no other one, except where the advice of that one can destroy data."""
    is_dangerous = row.alert == "RaftTwoClusters" and row.reach is Reach.CLUSTER
    return is_dangerous or bool(row.target_matcher) or not {row.alert, hidden} <= _KNOWN_TO_SIDECARS


def _source(row: Cover) -> str:
    """Prefer the problem to its alert: that can be hidden too, and some engines do not store ALERTS."""
    matcher = row.source_matcher.replace(" ", "")
    if row.alert in _SUSPICIONS or row.alert not in CHECK_OF_ALERT:
        return f'ALERTS{{alertname="{row.alert}", alertstate="firing"{matcher and f", {matcher}"}}}'
    check = f'raft_check="{CHECK_OF_ALERT[row.alert]}"'
    if matcher:  # the last sample of a dead sidecar must not hide a new page
        return f"raft_cluster_alert{{{check}, raft_{matcher}}} >= 2"
    return f"last_over_time(raft_cluster_alert{{{check}}}[{PAGE_RANGE}s]) >= 2"


def _unless(row: Cover) -> str:
    if row.target_matcher:  # the group lacks the label, so it matches only the alerts that lack it too
        label = row.target_matcher.removesuffix(' = ""')
        return (
            f"unless on (cluster, namespace, raft_{label}) group by (cluster, namespace) ({_source(row)})\n"
        )
    member = ", raft_peer" if row.reach is Reach.SAME_MEMBER else ""
    return f"unless on (cluster, namespace{member}) {_source(row)}\n"


def _exceptions() -> dict[str, str]:
    found: defaultdict[str, str] = defaultdict(str)
    for row in COVERS:
        for hidden in row.hides:
            if _needs_prometheus(row, hidden):
                found[hidden] += _unless(row)
    return dict(sorted(found.items()))


EXCEPTIONS: Final = _exceptions()
"""The lines to append to the expression of an alert, by its name."""


def add_exceptions(rule: dict[str, Any]) -> None:
    """Let an alert not fire while one of its :data:`EXCEPTIONS` applies."""
    if exceptions := EXCEPTIONS.get(rule.get("alert", "")):
        rule["expr"] = f"(\n{textwrap.indent(rule['expr'], '  ')})\n{exceptions}"


def leave_out_parts(rule: dict[str, Any]) -> None:
    """Let the ticket of a check select only the problems that are not a part of another one."""
    labels = rule.get("labels", {})
    if labels.get("severity") == "warning" and "check" in labels:
        own = f'raft_check="{labels["check"]}"'
        rule["expr"] = rule["expr"].replace(own, f"{own}, {_NO_PART}")


def need_inhibition(queries: Mapping[str, str]) -> bool:
    """Return whether loaded rules have the usual form. ``queries`` are their expressions by name."""
    return _NO_PART not in queries.get("RaftPeerOffline", "")
