"""Writes the table of checks and systems into docs/systems.md."""

import re
from pathlib import Path
from typing import Final

from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.sources.node_api.adapter import Adapter, Condition
from raft_exporter.sources.node_api.registry import SYSTEMS

PAGE: Final = Path(__file__).resolve().parents[2] / "docs" / "systems.md"
TABLE: Final = re.compile(r"^\| check \|.*\n(?:\|.*\n)+", re.MULTILINE)

_ORDER: Final = tuple(Condition)


def condition_of(check: HealthCheck, adapter: type[Adapter]) -> Condition:
    """Return when the check works: the condition that is the hardest to meet."""
    found = [adapter.delivers[need] for need in check.detection.needs]
    return adapter.check_conditions.get(check.name) or max(found, key=_ORDER.index, default=Condition.ALWAYS)


def table() -> str:
    """Return the table in Markdown. It has the checks that do not always work on each system."""
    names = (" and ".join(adapter.names) for adapter in SYSTEMS.values())
    lines = [f"| check | {' | '.join(names)} |", "|---" * (1 + len(SYSTEMS)) + "|"]
    for check in CHECKS:
        conditions = {system: condition_of(check, adapter) for system, adapter in SYSTEMS.items()}
        if set(conditions.values()) != {Condition.ALWAYS}:
            lines.append(
                f"| [{check.name}](alerts.md#{check.alert.lower()}) | {' | '.join(conditions.values())} |"
            )
    return "\n".join(lines) + "\n"


if __name__ == "__main__":
    PAGE.write_text(TABLE.sub(lambda _: table(), PAGE.read_text()))
