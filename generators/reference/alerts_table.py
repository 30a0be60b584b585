"""Writes the rows of the health checks into the table of docs/alerting.md."""

import re
from pathlib import Path
from typing import Final

from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.checks import CHECKS, members
from raft_exporter.health.checks.check import HealthCheck
from raft_exporter.health.checks.node import NODE_ISOLATED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW, COMMITS_SLOW_FOR
from raft_exporter.health.moment.writes import Obstacle
from raft_exporter.health.problems import of_members, of_writes

PAGE: Final = Path(__file__).resolve().parents[2] / "docs" / "alerting.md"
ROWS: Final = re.compile(r"(?:^\| \[Raft.* \| `\w+` \|\n)+", re.MULTILINE)
"""The rows with a check. Those of the alerts that only Prometheus raises follow them."""

_USUAL: Final = Thresholds.of(1.0)
_USUAL_OBSTACLES: Final = (
    *(Obstacle.QUORUM_LOST, Obstacle.NO_LEADER, Obstacle.LEADER_STALLED),
    *(Obstacle.NOT_SERVING, Obstacle.NOT_APPLYING, Obstacle.LEADER_UNSEEN),
)
_WITHOUT_CONDITION: Final = {
    **{
        of_writes.ROWS[each].check: of_writes.ROWS[each].pages_after(_USUAL.no_leader_after)
        for each in _USUAL_OBSTACLES
    },
    **dict.fromkeys((QUORUM_AT_RISK, members.PEER_OFFLINE, members.PEER_STALLED), _USUAL.join_grace),
    members.REPLICATION_STALLED: members.WITHOUT_ENTRIES + _USUAL.join_grace,
    members.PEER_UNREACHABLE: of_members.LINK_TICKET_WAIT,
    NODE_ISOLATED: of_members.ISOLATION_WAIT,
    COMMIT_SLOW: COMMITS_SLOW_FOR,
    **dict.fromkeys((members.PEER_FLAPPING, members.LEADER_UNSTABLE), 0),  # they count, and do not wait
}
"""Which of the waits in ``health/problems`` is the usual one of each check."""


def usual_wait(check: HealthCheck) -> float:
    """Return the seconds after which a check usually fires, with a HeartbeatTimeout of 1 s."""
    return check.raise_after(_USUAL) if check.condition else _WITHOUT_CONDITION[check]


def _row(check: HealthCheck) -> str:
    cells = (
        f"[{check.alert}](alerts.md#{check.alert.lower()})",
        check.severity,
        f"{usual_wait(check):g} s",
        f"`{check.name}`",
    )
    return f"| {' | '.join(cells)} |\n"


def rows() -> str:
    """Return the rows in Markdown."""
    return "".join(map(_row, CHECKS))


if __name__ == "__main__":
    PAGE.write_text(ROWS.sub(lambda _: rows(), PAGE.read_text()))
