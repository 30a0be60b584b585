"""Writes docs/metrics.md from the definitions of the metrics."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Final

from raft_exporter.sources.node_api.adapter import Condition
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
}
"""As ``Adapter.exports``, for a service with the observer."""


def markdown() -> str:
    """Return the content of docs/metrics.md."""
    lines = [
        "# Metrics",
        "",
        "`make docs` generates this page from `raft_exporter/views/metrics.py`.",
        "",
        "- The label `peer` is the server id of a member.",
        "- The series of a member end when it leaves the configuration.",
        "- An unknown value is NaN, not 0.",
        "- `/metrics?series=small` returns [fewer series](fleet.md#the-small-set).",
        "- Prometheus adds the labels `cluster`, `instance` and `job`.",
        "- The last column lists the [systems](systems.md) on which a metric has a value. Requirements are",
        '  in brackets. "Go service" means a service with the observer. The certificate metric requires TLS.',
        "  For a described program, the fields of its description decide.",
        "- On other systems, or without the requirement, a gauge is NaN or has no series. **A counter or",
        "  histogram stays 0**, because earlier releases promise its series.",
        "",
        *_HEAD_WITH_SYSTEMS,
        *(
            f"{_row(metric.name, metric.kind, metric.labels, metric.help)} {systems_of(metric.name)} |"
            for metric in metrics.METRICS
        ),
        "",
        "## Process metrics",
        "",
        "The standard metrics of Prometheus' Python client. `process_*` needs `/proc`.",
        "",
        *_HEAD,
        *(_row(metric.name, metric.kind, metric.labels, metric.help) for metric, _ in process_metrics()),
    ]
    return "\n".join(lines) + "\n"


def systems_of(metric: str) -> str:
    """Return the systems on which a metric has a value, in words."""
    exports = {name: each.exports for each in SYSTEMS.values() for name in each.names} | {_GO: OF_GO_SERVICE}
    names: dict[Condition, list[str]] = {}
    for name, conditions in exports.items():
        names.setdefault(conditions.get(metric, Condition.ALWAYS), []).append(name)
    return "; ".join(
        ("all" if len(of) == len(exports) else ", ".join(of))
        + ("" if each is Condition.ALWAYS else f" ({each})")
        for each, of in names.items()
        if each is not Condition.NEVER
    )


def _row(name: str, kind: str, labels: Iterable[str], meaning: str) -> str:
    return f"| `{name}` | {kind} | {', '.join(f'`{label}`' for label in labels)} | {meaning} |"


if __name__ == "__main__":
    sys.stdout.write(markdown())
