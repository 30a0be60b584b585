"""Converts the reports of earlier releases, and adds to this sidecar's report what only those releases read.

So ``health`` needs no code for older versions.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Assessment, Report, ReportedVoter, Sign
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.checks.leader import LEADER_STALLED, NO_LEADER
from raft_exporter.health.checks.members import PEER_OFFLINE, PEER_STALLED, REPLICATION_STALLED
from raft_exporter.health.voters.standing import Absence, Standing

_LOST: Final = {check.name for check in (PEER_OFFLINE, PEER_STALLED, REPLICATION_STALLED, LEADER_STALLED)}


def converted(report: Report, *, api_expired: bool = False) -> Report:
    """Convert a report from a sidecar before version 0.4.0, by deriving the conclusions that it lacks."""
    # A report from before version 0.3.0 has no assessment, so derive one. ``reserved=None`` means that the
    # reporting sidecar agrees to the restart of any member. Otherwise, old sidecars would block the restarts
    # during an upgrade.
    sent = report.assessment or Assessment(leader=report.leader, voters=tuple(_voters(report)), reserved=None)
    assessment = replace(
        sent,
        signs=((report.reporter, Sign.EXPIRED),) if api_expired else (),
        leaderless=not report.has_leader and (NO_LEADER.name, "") in (*report.checks, *sent.confirming),
        # After a restart, a sidecar of version 0.3.0 reports an ongoing problem as only pending for a minute.
        # That must not look like the end of the problem. So treat each pending check as one that the sidecar
        # can't judge.
        cant_tell=tuple(sorted({check for check, _ in sent.confirming})),
        cant_tell_members=tuple(
            voter.peer for voter in sent.voters if voter.standing == Standing.UNKNOWN and not voter.takes_part
        ),
    )
    return replace(report, assessment=assessment)


def with_earlier_signs(assessment: Assessment, report: Report, node: Node | None) -> Assessment:
    """Return ``assessment`` with the sign ``rejects_token`` added, if this node's server rejects the token.

    The sign is for sidecars of version 0.7.0. When they read it in this sidecar's report, they conclude that
    the server has returned without its data.
    """
    if node is None or report.api_down or not node.opinion.rejects_token:
        return assessment
    return replace(assessment, signs=(*assessment.signs, (report.reporter, "rejects_token")))


def _voters(report: Report) -> Iterator[ReportedVoter]:
    """Yield whether the cluster can rely on each voter, derived from a report from before version 0.3.0.

    Such a report has no conclusions, only evidence and firing checks:

    - A member is lost if a check in ``_LOST`` fires for it, such as the one for an offline member.
    - A member that has answered recently counts as taking part in writes. Its standing is still unknown,
      because the report does not show its log position.
    """
    lost = {peer for check, peer in report.checks if check in _LOST}
    yield from (ReportedVoter(peer, Standing.LOST, Absence.FAILED) for peer in sorted(lost))
    recent = Thresholds.of(report.heartbeat_timeout).suspect_after
    for row in report.members:
        if row.peer not in lost and row.silence < recent and not (row.refusals or row.unanswered):
            yield ReportedVoter(row.peer, Standing.UNKNOWN, takes_part=True)
