"""The reports of the other sidecars: indirect evidence about the members.

One sidecar alone can't tell a dead member from a broken link to it. :class:`Reports` keeps the latest report
of each other sidecar, and :func:`summarize` reduces them to the failure detector's input for one member.
``health`` reads the same reports for the restart advice.
"""

from collections.abc import Collection
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Assessment, Report, ReportedMember
from raft_exporter.cluster.states import NEVER
from raft_exporter.cluster.thresholds import Thresholds

MAX_REPORTERS: Final = 8
"""The most other sidecars whose reports one sidecar fetches.

Without a limit, the number of requests would grow with the square of the cluster's size.
"""


class ReportedContact(Struct, frozen=True):
    """What one sidecar reported about one member. Times are in seconds of the sidecar's monotonic clock."""

    contact_at: float
    """That sidecar's last direct contact of any kind with the member."""
    main_loop_at: float
    """When the member last answered a Raft probe of that sidecar."""
    silent_since: float
    """The last contact, or when that sidecar started to watch the member."""
    refused: bool
    """The member's Raft port is closed. Without a port: its process has ended."""
    host_at: float
    """The last answer of the member's host."""
    unanswered: bool
    """The member does not answer that sidecar, although its host does."""
    unconnected: float | None = None
    """The seconds for which that sidecar can't connect to the member's Raft port. None if it can."""
    never_connected: bool = False


class ReceivedReport(Struct, frozen=True):
    """The latest report of one other sidecar. ``at`` is when it was created, by this sidecar's clock.

    ``members`` has the report's rows by member id, with times of this sidecar's clock in place of ages.
    ``assessment`` is empty if the report has none.
    """

    report: Report
    at: float
    members: dict[str, ReportedContact]
    assessment: Assessment

    @property
    def leader(self) -> str:
        """The id of the leader that the reporter names, or an empty text."""
        return self.report.reporter if self.report.leads else self.assessment.leader

    @property
    def denies_leading(self) -> bool:
        """Whether the reporter's node is known not to lead: it reports another role, or no leader."""
        return self.report.follows or self.assessment.leaderless

    @classmethod
    def of(cls, report: Report, thresholds: Thresholds, now: float) -> ReceivedReport:
        """Convert a report that arrived at ``now``, and turn its ages into times of this sidecar's clock.

        If the reporter's node has a longer HeartbeatTimeout than this node, the reporter probes less often.
        Its contacts would then look outdated too early. So their times are moved forward by the difference
        between the two values of ``suspect_after``: for example by 1.4 s, if they are 2 s and 0.6 s.
        """
        at = now - report.age
        suspect_after = (report.heartbeat_timeout or thresholds.unit) * thresholds.policy.suspect_after
        shifted_at = at + max(suspect_after - thresholds.suspect_after, 0.0)
        members = {row.peer: _contact(row, shifted_at, thresholds) for row in report.members}
        return cls(report=report, at=at, members=members, assessment=report.assessment or Assessment())


class ReportSummary(Struct, frozen=True):
    """What the other sidecars report about one member, as fields of ``MemberEvidence``.

    Only credible reports count: those that are recent, and not from an isolated node.
    """

    reported_at: float = NEVER
    reported_main_loop_at: float = NEVER
    silent_reporters: int = 0
    reported_host_at: float = NEVER
    installing_snapshot: bool = False
    main_loop_stopped: bool = False
    reported_unanswered_at: float = NEVER
    reported_closed_at: float = NEVER
    reported_missing: bool = False


class Reports:
    """The latest report of each other sidecar.

    A report is credible if it is younger than ``suspect_after`` and its node is not isolated.
    """

    def __init__(self) -> None:
        self._latest: dict[str, ReceivedReport] = {}

    def take(self, report: Report, thresholds: Thresholds, now: float) -> None:
        """Replace the last report of the same sidecar."""
        self._latest[report.reporter] = ReceivedReport.of(report, thresholds, now)

    def keep_only(self, members: Collection[str]) -> None:
        """Remove the reports of sidecars whose nodes are not in ``members``."""
        self._latest = {
            reporter: received for reporter, received in self._latest.items() if reporter in members
        }

    def forget(self, peer: str) -> None:
        """Remove what was reported about a member that left or has a new address."""
        for received in self._latest.values():
            received.members.pop(peer, None)

    def credible(self, thresholds: Thresholds, now: float) -> dict[str, ReceivedReport]:
        """Return the reports that are recent and not from an isolated node, by reporter."""
        return {
            reporter: received
            for reporter, received in self._latest.items()
            if not received.report.isolated and now - received.at < thresholds.suspect_after
        }

    def own_report(self, peer: str, thresholds: Thresholds, now: float) -> ReceivedReport | None:
        """Return the report of a member's own sidecar, or None if it is older than ``suspect_after``.

        The report counts even if the member is isolated, because a sidecar still knows the state of its own
        node.
        """
        received = self._latest.get(peer)
        return received if received is not None and now - received.at < thresholds.suspect_after else None

    def leader(self, thresholds: Thresholds, now: float) -> str | None:
        """Return the member whose sidecar reports that it leads. None if no member or several members do.

        Old reports and those from isolated nodes do not count.
        """
        leaders = [peer for peer, received in self.credible(thresholds, now).items() if received.report.leads]
        return leaders[0] if len(leaders) == 1 else None

    def latest(self) -> dict[str, ReceivedReport]:
        """Return the last report of each other sidecar, even if it is old or from an isolated node."""
        return dict(self._latest)


def is_watched(peer: str, credible: dict[str, ReceivedReport]) -> bool:
    """Return whether a reporter would have contact with ``peer``'s process even while its main loop hangs.

    Only two sidecars have such contact: the member's own, and the leader's if it can connect to the member.
    """
    of_leaders = (received.members.get(peer) for received in credible.values() if received.report.leads)
    return peer in credible or any(contact and contact.unconnected is None for contact in of_leaders)


def summarize(peer: str, credible: dict[str, ReceivedReport], thresholds: Thresholds) -> ReportSummary:
    """Summarize what the other sidecars' recent reports (``credible``) say about the member ``peer``.

    The member's own sidecar does not count among the ``silent_reporters``: it runs on the same host, so it
    can't confirm that this host is down.
    """
    reported_at = reported_main_loop_at = reported_host_at = unanswered_at = closed_at = NEVER
    silent, missing = 0, False
    # ``needed`` is how long a reporter must have had no contact with the member to confirm its failure. That
    # time is measured up to when the report was written, and not up to now. The reporter may have had contact
    # since, in a newer report that has not arrived here.
    needed = thresholds.gone_after - thresholds.unit
    for reporter, received in credible.items():
        contact = received.members.get(peer)
        if contact is None:
            continue
        if contact.contact_at > reported_at:  # noqa: PLR1730 - the hottest loop: max() takes twice as long
            reported_at = contact.contact_at
        if contact.main_loop_at > reported_main_loop_at:  # noqa: PLR1730
            reported_main_loop_at = contact.main_loop_at
        if contact.host_at > reported_host_at:  # noqa: PLR1730
            reported_host_at = contact.host_at
        if contact.unanswered and received.at > unanswered_at:
            unanswered_at = received.at
        missing = missing or received.at - contact.contact_at >= thresholds.suspect_after
        if reporter != peer:
            silent += received.at - contact.silent_since >= needed
        elif contact.refused:
            closed_at = received.at
    own = credible.get(peer)
    return ReportSummary(
        reported_at=reported_at,
        reported_main_loop_at=reported_main_loop_at,
        silent_reporters=silent,
        reported_host_at=reported_host_at,
        installing_snapshot=own is not None and own.report.installing_snapshot,
        main_loop_stopped=own is not None and peer in own.members and own.members[peer].unanswered,
        reported_unanswered_at=unanswered_at,
        reported_closed_at=closed_at,
        reported_missing=missing,
    )


def own_contact_at(peer: str, credible: dict[str, ReceivedReport]) -> float:
    """Return the last contact with ``peer`` that its own sidecar reports."""
    received = credible.get(peer)
    contact = received.members.get(peer) if received is not None else None
    return NEVER if contact is None else contact.contact_at


def _contact(row: ReportedMember, at: float, thresholds: Thresholds) -> ReportedContact:
    heartbeat_at = NEVER if row.heartbeat is None else at - row.heartbeat
    main_loop_at = NEVER if row.raft is None else at - row.raft
    contact_at = max(heartbeat_at, main_loop_at)
    return ReportedContact(
        contact_at=contact_at,
        main_loop_at=main_loop_at,
        silent_since=max(at - row.silence, contact_at),
        refused=row.gone or (row.refusals > 1 and row.refused_for >= thresholds.refusal_span),
        host_at=NEVER if row.host is None else at - row.host,
        unanswered=row.unanswered,
        unconnected=0.0 if row.unconnected is None and row.refusals else row.unconnected,
        never_connected=row.never_connected,
    )
