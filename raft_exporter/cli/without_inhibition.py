"""Rewrites the alert rules for ``rules --without-inhibition``, so that they need no inhibit rules.

An alert that Alertmanager would inhibit then does not fire at all. For most warnings, the sidecar decides
that: it sets the label ``raft_part_of`` if the problem is a part of another one. For the remaining inhibit
rules in ``health/problems/inhibit_rules.py``, the rule of the inhibited alert gets an ``unless``.
"""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Mapping
from typing import Any, Final

from raft_exporter.health.alert_timers import PAGE_RANGE
from raft_exporter.health.checks import CHECK_OF_ALERT
from raft_exporter.health.problems.inhibit_rules import INHIBIT_RULES, InhibitRule, Reach

_NO_PART: Final = 'raft_part_of=""'

_KNOWN_TO_SIDECARS: Final = CHECK_OF_ALERT.keys() - {"RaftWritesUnknown", "RaftNodeIsolated"}
"""The alerts whose inhibition a sidecar can decide by itself.

RaftWritesUnknown and RaftNodeIsolated are left out, because a sidecar with one of these problems does not
know what the others report.
"""
_SUSPICIONS: Final = {"RaftQuorumLost", "RaftNoLeader", "RaftWritesUnknown"}
"""The alerts that can fire while the sidecars only suspect the problem, and have not confirmed it.

The metric ``raft_cluster_alert`` does not show whether one of these alerts fires. So a rule that depends on
one of them reads the series ``ALERTS`` instead.
"""


def _needs_prometheus(row: InhibitRule, inhibited: str) -> bool:
    """Return whether the alert rule of ``inhibited`` needs an ``unless`` to replace the inhibit rule ``row``.

    For most warnings it does not, because the sidecars apply the row themselves. It does in three cases:

    - ``row`` has a ``target_matcher``. The sidecars ignore such a row.
    - One of the two alerts is not in ``_KNOWN_TO_SIDECARS``, so a sidecar can't apply the row.
    - ``row`` lets RaftTwoClusters inhibit the alert in the whole cluster. Critical alerts normally do not
      suppress each other. But while there are two clusters, following the other alert's advice can destroy
      data.
    """
    is_dangerous = row.alert == "RaftTwoClusters" and row.reach is Reach.CLUSTER
    return is_dangerous or bool(row.target_matcher) or not {row.alert, inhibited} <= _KNOWN_TO_SIDECARS


def _source(row: InhibitRule) -> str:
    """Return the PromQL expression that has a result while the inhibiting alert of ``row`` applies.

    Where possible, the expression reads the sidecars' metric ``raft_cluster_alert`` instead of the series
    ``ALERTS``. There are two reasons. The inhibiting alert is missing from ``ALERTS`` if a third alert
    suppresses it. Also, some rule engines do not store ``ALERTS``.
    """
    matcher = row.source_matcher.replace(" ", "")
    if row.alert in _SUSPICIONS or row.alert not in CHECK_OF_ALERT:
        return f'ALERTS{{alertname="{row.alert}", alertstate="firing"{matcher and f", {matcher}"}}}'
    check = f'raft_check="{CHECK_OF_ALERT[row.alert]}"'
    # If the row has a ``source_matcher``, read only the present samples. With ``last_over_time``, the last
    # sample of a dead sidecar would still count, and could suppress a new critical alert.
    if matcher:
        return f"raft_cluster_alert{{{check}, raft_{matcher}}} >= 2"
    return f"last_over_time(raft_cluster_alert{{{check}}}[{PAGE_RANGE}s]) >= 2"


def _unless(row: InhibitRule) -> str:
    # A ``target_matcher`` such as peer="" limits the row to the alerts in which that label is empty. To get
    # the same effect, the ``unless`` compares that label, and ``group by`` drops it from the right side. The
    # right side then matches only the alerts whose label is empty.
    if row.target_matcher:
        label = row.target_matcher.removesuffix(' = ""')
        return (
            f"unless on (cluster, namespace, raft_{label}) group by (cluster, namespace) ({_source(row)})\n"
        )
    member = ", raft_peer" if row.reach is Reach.SAME_MEMBER else ""
    return f"unless on (cluster, namespace{member}) {_source(row)}\n"


def _exceptions() -> dict[str, str]:
    found: defaultdict[str, str] = defaultdict(str)
    for row in INHIBIT_RULES:
        for inhibited in row.inhibits:
            if _needs_prometheus(row, inhibited):
                found[inhibited] += _unless(row)
    return dict(sorted(found.items()))


EXCEPTIONS: Final = _exceptions()
"""The ``unless`` clauses that replace Alertmanager's inhibit rules, by the name of the inhibited alert."""


def add_exceptions(rule: dict[str, Any]) -> None:
    """Change a rule in place, so that its alert does not fire while one of its :data:`EXCEPTIONS` applies."""
    if exceptions := EXCEPTIONS.get(rule["alert"]):
        rule["expr"] = f"(\n{textwrap.indent(rule['expr'], '  ')})\n{exceptions}"


def leave_out_parts(rule: dict[str, Any]) -> None:
    """Change a warning's alert rule in place, so that it does not fire for a consequence of another problem.

    A sidecar marks such a consequence with the label ``raft_part_of``. The changed rule selects only the
    series without that label.
    """
    labels = rule["labels"]
    if labels.get("severity") == "warning" and "check" in labels:
        own = f'raft_check="{labels["check"]}"'
        rule["expr"] = rule["expr"].replace(own, f"{own}, {_NO_PART}")


def need_inhibition(queries: Mapping[str, str]) -> bool:
    """Return whether the loaded rules rely on inhibit rules. ``queries`` has their expressions by name."""
    return _NO_PART not in queries.get("RaftPeerOffline", "")
