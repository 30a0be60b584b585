"""The colours for the cluster's overall condition (``Effect``), such as healthy or at risk.

Terminals and dashboards use them, and ``page.css`` has the same ones.
"""

from typing import Final

from raft_exporter.health.verdict.effect import Effect

EFFECT_COLOURS: Final[dict[str, str]] = {
    Effect.WRITES_BLOCKED: "#B91414",
    Effect.AT_RISK: "#FFB055",
    Effect.RESTARTING: "#80C8FF",
    Effect.NEEDS_ATTENTION: "#F0E442",
    Effect.HEALTHY: "#008060",
    Effect.UNKNOWN: "#D8D8D8",
}
