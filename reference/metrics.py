"""Writes docs/metrics.md from the definitions of the metrics."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from typing import Final

from raft_exporter.views import metrics
from raft_exporter.views.process_metrics import process_metrics

_HEAD: Final = ("| metric | type | labels | meaning |", "|---|---|---|---|")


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
        "",
        *_HEAD,
        *(_row(metric.name, metric.kind, metric.labels, metric.help) for metric in metrics.METRICS),
        "",
        "## Process metrics",
        "",
        "The standard metrics of Prometheus' Python client. `process_*` needs `/proc`.",
        "",
        *_HEAD,
        *(_row(metric.name, metric.kind, metric.labels, metric.help) for metric, _ in process_metrics()),
    ]
    return "\n".join(lines) + "\n"


def _row(name: str, kind: str, labels: Iterable[str], meaning: str) -> str:
    return f"| `{name}` | {kind} | {', '.join(f'`{label}`' for label in labels)} | {meaning} |"


if __name__ == "__main__":
    sys.stdout.write(markdown())
