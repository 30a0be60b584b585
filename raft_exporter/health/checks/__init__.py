"""All health checks. Alert rules, metrics, API, status page and commands are made from this list."""

from __future__ import annotations

from typing import Final

from raft_exporter.health.checks import members, node, quorum
from raft_exporter.health.checks.check import HealthCheck

CHECKS: Final = tuple(
    each
    for module in (quorum, members, node)
    for each in vars(module).values()
    if isinstance(each, HealthCheck)
)
"""The checks in the order of their definition, the most important first."""

BY_NAME: Final = {check.name: check for check in CHECKS}

STOP_WRITES: Final = frozenset(check.name for check in CHECKS if check.stops_writes)
"""The names of the checks during which the cluster accepts no writes."""

_SOLVED: Final = {check.name: check.solved for check in CHECKS}


def past_summary(check: str, name: str) -> str:
    """Return what was wrong with the member ``name``. Empty for a health check of another version."""
    return _SOLVED.get(check, "").format(member=name or "this node")
