"""Writes docs/metrics.md, or with --for-rules docs/development/rule-metrics.md."""

import sys
from collections.abc import Iterable, Iterator
from typing import Final

from raft_exporter.sources.node_api.adapter import OF_WRITE_PROBE, Adapter, Condition
from raft_exporter.sources.node_api.registry import SYSTEMS
from raft_exporter.views import metrics
from raft_exporter.views.process_metrics import process_metrics

_HEAD: Final = ("| metric | type | labels | meaning |", "|---|---|---|---|")
_HEAD_WITH_SYSTEMS: Final = ("| metric | type | labels | meaning | systems |", "|---|---|---|---|---|")
_GO: Final = "Go service"
OF_GO_SERVICE: Final = {
    metrics.NODE_VERSION.name: Condition.NEVER,
    metrics.NODE_SEALED.name: Condition.NEVER,
    metrics.NODE_CERTIFICATE_EXPIRY.name: Condition.PROBE_TLS,
    metrics.NODE_DISK_FREE.name: Condition.DATA_DIR,
    metrics.NODE_DATA.name: Condition.DATA_DIR,
    metrics.NODE_OPERATION_P99.name: Condition.TELEMETRY,
    metrics.PEER_AUTOPILOT_HEALTHY.name: Condition.NEVER,
    **dict.fromkeys(OF_WRITE_PROBE, Condition.NEVER),
}
"""As ``Adapter.exports``, for a service with the observer."""
_OF_SIDECAR: Final = ("raft_exporter_", "raft_health_check", "raft_peer_override")
"""The prefixes of the metrics that describe the sidecar itself."""
_ON_ALL_SYSTEMS: Final = {
    "raft_up",
    "raft_cluster_alone",
    "raft_cluster_away",
    "raft_cluster_repair",
    "raft_cluster_empty",
    "raft_cluster_acceptance",
    "raft_cluster_effect",
    "raft_node_info",
    "raft_node_role",
    "raft_node_voter",
    "raft_node_in_configuration",
    "raft_node_has_leader",
    "raft_node_isolated",
    "raft_node_leader_info",
    "raft_node_leader_changes_total",
    "raft_node_elections_total",
    "raft_cluster_alert",
    "raft_cluster_witness",
    "raft_cluster_peer",
    "raft_cluster_wait_seconds",
    "raft_cluster_share",
    "raft_cluster_members",
    "raft_cluster_quorum",
    "raft_cluster_voters_online",
    "raft_cluster_failure_tolerance",
    "raft_cluster_writes_possible",
    "raft_peer_info",
    "raft_peer_name",
    "raft_peer_abandoned",
    "raft_peer_not_counted",
    "raft_peer_state",
    "raft_peer_judged_state",
    "raft_peer_judged_state_age_seconds",
    "raft_peer_silence_seconds",
    "raft_peer_last_contact_timestamp_seconds",
    "raft_peer_link_state",
    "raft_peer_probes_total",
    "raft_peer_probe_failures_total",
    "raft_peer_probe_duration_seconds",
    "raft_peer_transitions_total",
    "raft_peer_flapping",
}
_MOST_NEEDED: Final = {
    "raft_cluster_writes_possible": "Can clients write?",
    "raft_cluster_failure_tolerance": "How many more voters can fail?",
    "raft_health_check": "Which problems does this sidecar find?",
    "raft_up": "Is this server up?",
    "raft_peer_state": "Is each member online?",
    "raft_node_role": "Is this server the leader?",
    "raft_node_leader_changes_total": "How often does the leader change?",
    "raft_node_commit_index": "Are entries being committed?",
    "raft_node_disk_free_bytes": "How much space is left on the data disk?",
    "raft_node_certificate_expiry_timestamp_seconds": "When does the server's certificate expire?",
}
QUERIES: Final = {
    "Writes are blocked now.": (
        "last_over_time((\n"
        "  max by (cluster) (raft_cluster_writes_possible) >= 0\n"
        "  or 1 - min by (cluster) (raft_node_isolated) == 0\n"
        ")[1m:5s]) == 0"
    ),
    "The availability over 30 days, from 0 to 1. Needs the write probe.": (
        "1 - avg_over_time(quantile by (cluster) (0.5,\n"
        "  irate(raft_cluster_writes_blocked_seconds_total[150s])\n"
        "  and raft_cluster_writes_blocked_seconds_total\n"
        "  and raft_cluster_writes_blocked_seconds_total offset 15s\n"
        ")[30d:15s])"
    ),
    "The mean write latency, in seconds. Needs the write probe.": (
        "sum by (cluster) (rate(raft_write_probe_duration_seconds_sum[2m]))\n"
        "/ sum by (cluster) (rate(raft_write_probe_duration_seconds_count[2m]) > 0)"
    ),
    "No further voter may fail, or no sidecar can tell.": (
        "group by (cluster) (raft_up) unless max by (cluster) (raft_cluster_failure_tolerance) >= 1"
    ),
    "Most sidecars report a member as offline.": (
        'avg by (cluster, peer) (raft_peer_state{state="offline"}) > 0.5'
    ),
    "The leader changed more than three times in an hour.": (
        "max by (cluster) (increase(raft_node_leader_changes_total[1h])) > 3"
    ),
    "A disk will be full within a day.": "predict_linear(raft_node_disk_free_bytes[6h], 86400) < 0",
}
_FOR_RULES: Final = (
    metrics.ALERT,
    metrics.REPAIR,
    metrics.WITNESS,
    metrics.PEER,
    metrics.AWAY,
    metrics.LEADER_TERM,
    metrics.SHARE,
    metrics.PEER_NAME,
    metrics.EMPTY,
    metrics.ACCEPTANCE,
)


def markdown() -> str:
    """Return the content of docs/metrics.md."""
    lines = [
        "# Metrics",
        "",
        "Most alerts and dashboards need only these ten metrics:",
        "",
        "| question | metric |",
        "|---|---|",
        *(f"| {question} | `{name}` |" for name, question in _MOST_NEEDED.items()),
        "",
        "## Queries",
        "",
        "Each sidecar exports its own view, so aggregate by `cluster`.",
        "In an alert, add `for: 1m` to ignore restarts and elections.",
        "",
        "```promql",
        "\n\n".join(f"# {meaning}\n{query}" for meaning, query in QUERIES.items()),
        "```",
        "",
        "- **Blocked writes:** the query also matches if each sidecar that answers is isolated, as when most",
        "  hosts are off. While no sidecar can tell, the query keeps its last result for a minute.",
        "- **Availability:** [Availability](availability.md) explains this figure, and its limits.",
        "  On VictoriaMetrics, allow 200,000 points in a subquery.",
        "- **Write latency:** only writes that worked count. Do not compute a percentile, because the",
        "  buckets are too coarse for that.",
        "- **Failure tolerance:** the metric is NaN if the sidecars can't tell, as when most hosts are off.",
        "  A plain `< 1` does not match NaN, so the query lists each cluster that is not proven to be safe.",
        "",
        "If all sidecars of a cluster are down, no query can show its state. RaftNoReporters pages then.",
        "",
        "## Reference",
        "",
        "The first table has the metrics that work on all [systems](systems.md). The second table names the",
        "systems on which a metric has a value, with any requirement in brackets.",
        '"Go service" means a service with the observer.',
        "",
        "- The label `peer` is the server id of a member. Its series end when it leaves the cluster.",
        "- An unknown value is NaN, not 0.",
        "- If a metric does not work on your system, a gauge is NaN or has no series, but **a counter or",
        "  histogram stays 0**. The metrics of the write probe have no series while the write probe is off.",
        "- The certificate metric requires TLS. For a program that you describe yourself, a metric needs the",
        "  matching field in your description.",
        "- `/metrics?series=small` returns [fewer series](fleet.md#the-small-set).",
        "",
        *_tables(metric for metric in metrics.METRICS if metric not in _FOR_RULES),
        "## Process metrics",
        "",
        "These are the standard ones of Prometheus' Python client. `process_*` needs `/proc`.",
        "",
        "| metric | type | labels |",
        "|---|---|---|",
        *(_row(metric) for metric, _ in process_metrics()),
        "",
        "## For the shipped rules",
        "",
        "The shipped rules and dashboards also read",
        "[further metrics](development/rule-metrics.md). Your own queries do not need them.",
    ]
    return "\n".join(lines) + "\n"


def for_rules() -> str:
    """Return the content of docs/development/rule-metrics.md."""
    lines = [
        "# Metrics for the shipped rules",
        "",
        "The [alert rules](rules.md) and dashboards read these. [Metrics](../metrics.md) has all others.",
        "`make generate` writes this reference.",
        "",
        *_tables(_FOR_RULES),
    ]
    return "\n".join(lines)


def systems_of(metric: str) -> str:
    """Return the systems on which a metric has a value, in words. LookupError if that is not declared."""
    exports = {name: system.exports for system in SYSTEMS.values() for name in system.names} | {
        _GO: OF_GO_SERVICE
    }
    is_common = metric in _ON_ALL_SYSTEMS or metric in Adapter.exports or metric.startswith(_OF_SIDECAR)
    if not is_common and not any(metric in conditions for conditions in exports.values()):
        raise LookupError(f"add {metric} to `exports` of the adapters that have it, or to _ON_ALL_SYSTEMS")
    default = Condition.ALWAYS if is_common else Condition.NEVER
    names: dict[Condition, list[str]] = {}
    for name, conditions in exports.items():
        names.setdefault(conditions.get(metric, default), []).append(name)
    return "; ".join(
        ("all" if len(systems) == len(exports) else ", ".join(systems))
        + ("" if condition is Condition.ALWAYS else f" ({condition})")
        for condition, systems in names.items()
        if condition is not Condition.NEVER
    )


def _tables(listed: Iterable[metrics.Metric]) -> Iterator[str]:
    """Yield a table of the metrics that all systems have, and one of the others."""
    common, others = [], []
    for metric in listed:
        row, systems = (
            f"{_row(metric)} {metric.help.removesuffix(' NaN if unknown.')} |",
            systems_of(metric.name),
        )
        if systems == "all":
            common.append(row)
        else:
            others.append(f"{row} {systems} |")
    yield from (*_HEAD, *common, "")
    if others:
        yield from ("These depend on the system:", "", *_HEAD_WITH_SYSTEMS, *others, "")


def _row(metric: metrics.Metric) -> str:
    return f"| `{metric.name}` | {metric.kind} | {', '.join(f'`{label}`' for label in metric.labels)} |"


if __name__ == "__main__":
    sys.stdout.write(for_rules() if sys.argv[1:] == ["--for-rules"] else markdown())
