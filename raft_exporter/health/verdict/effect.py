"""The one word that says what all problems together mean for the cluster. ``status.py`` chooses it."""

from enum import StrEnum
from typing import Final


class Effect(StrEnum):
    """What all problems together mean for the cluster, in one word, such as ``writes_blocked``."""

    WRITES_BLOCKED = "writes_blocked"
    AT_RISK = "at_risk"
    RESTARTING = "restarting"
    NEEDS_ATTENTION = "needs_attention"
    HEALTHY = "healthy"
    UNKNOWN = "unknown"


EFFECT_LABELS: Final[dict[str, str]] = {
    Effect.WRITES_BLOCKED: "✕ Writes blocked",
    Effect.AT_RISK: "▲ At risk",
    Effect.RESTARTING: "↻ Restarting",
    Effect.NEEDS_ATTENTION: "! Needs attention",
    Effect.HEALTHY: "✓ Healthy",
    Effect.UNKNOWN: "? Unknown",
}
EFFECT_NUMBERS: Final = {
    Effect.WRITES_BLOCKED: 0,
    Effect.AT_RISK: 1,
    Effect.RESTARTING: 2,
    Effect.NEEDS_ATTENTION: 3,
    Effect.HEALTHY: 4,
}
"""The values of ``raft_cluster_effect``."""
