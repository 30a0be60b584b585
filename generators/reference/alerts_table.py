"""Writes the rows of the health checks into the table of docs/alerting.md."""

import re
from pathlib import Path
from typing import Final

from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck

PAGE: Final = Path(__file__).resolve().parents[2] / "docs" / "alerting.md"
ROWS: Final = re.compile(r"(?:^\| \[Raft.* \| `\w+` \|\n)+", re.MULTILINE)
"""The rows with a check. Those of the alerts that only Prometheus raises follow them."""


def _row(check: HealthCheck) -> str:
    cells = (
        f"[{check.alert}](alerts.md#{check.alert.lower()})",
        check.severity,
        f"{check.raise_after(Thresholds.of(1.0)):g} s",
        f"`{check.name}`",
    )
    return f"| {' | '.join(cells)} |\n"


def rows() -> str:
    """Return the rows in Markdown."""
    return "".join(map(_row, CHECKS))


if __name__ == "__main__":
    PAGE.write_text(ROWS.sub(lambda _: rows(), PAGE.read_text()))
