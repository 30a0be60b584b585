"""Which voters the cluster should have: its intended size, and the seats that are vacant.

The Raft configuration forgets a voter as soon as an autopilot removes it. The roster keeps that voter's seat
vacant until a new voter fills it, so the health checks can name what is missing. Time never removes a seat.
The quorum always follows from the Raft configuration, not from the roster.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import ReportedRoster, Seat, ServerOpinion

FAULT_TOLERANT: Final = 3
"""The smallest number of voters that tolerates a failure."""

_LASTING: Final = 86_400.0
"""Seconds for which the cluster must have had more voters before its intended size grows.

For example, three voters become four while a host is replaced, and then three again. Without this wait, the
fourth voter would be reported as missing. Up to three voters, the intended size grows at once.
"""
_NEW: Final = 15.0
"""Seconds for which a new sidecar copies the roster from the other sidecars' reports.

The roster lists the voters that the cluster should have. A sidecar that has a roster in its database uses
that one instead.
"""


class StoredRoster(Struct, frozen=True):
    """The voters that the cluster should have, as they are stored in the database.

    ``unchanged_for`` is the number of seconds for which the cluster has had at least as many voters as
    ``voters`` lists.
    """

    size: int
    voters: tuple[Seat, ...] = ()
    vacancies: tuple[Seat, ...] = ()
    unchanged_for: float = 0.0
    cluster_id: str = ""


class Roster:
    """The voters that the cluster should have, as this sidecar knows them.

    Each voter has a seat. When a voter leaves, its seat is vacant until a new voter fills it.
    """

    def __init__(self, configured: int | None = None, *, has_new_id: bool = False) -> None:
        self.configured = configured
        """The setting ``cluster.expected_voters``, or None. It takes precedence over any other size."""
        self.bootstrap_expect = 0
        """The server's setting ``bootstrap_expect``, or 0.

        The value is never stored, so that a corrected setting takes effect.
        """
        self.vacancies: dict[str, Seat] = {}
        """The voters that have left the cluster and are not replaced yet, by id, the oldest first."""
        self.is_adopted = False
        """Whether the intended voters came from other sidecars' reports, which may be unauthenticated."""
        self._has_new_id = has_new_id
        """Whether the node has got a new id. The removed members may then be those of a former cluster."""
        self._size = 0
        self._voters: dict[str, Seat] = {}
        self._cluster_id = ""
        self._reached_at: dict[int, float] = {}
        """For each number of voters, since when the cluster has had at least that many."""
        self._new_until = self._now = 0.0

    @property
    def size(self) -> int:
        """How many voters the cluster should have. 0 if that is unknown."""
        return self.configured or max(self._size, self.bootstrap_expect)

    @property
    def is_stated(self) -> bool:
        """Whether the size comes from a setting: ``cluster.expected_voters`` or ``bootstrap_expect``."""
        return bool(self.configured or self.bootstrap_expect)

    def has_seat(self, peer: str) -> bool:
        """Return whether a server is a voter, or is a former voter that no new voter has replaced yet."""
        return peer in self._voters or peer in self.vacancies

    def update(
        self, voters: Sequence[Seat], removed: Sequence[Seat], opinion: ServerOpinion, now: float
    ) -> None:
        """Update the intended and the missing voters from the present Raft configuration.

        Call this only while the node has a leader. ``removed`` are the members that were down when the
        cluster removed them.
        """
        self.bootstrap_expect, self._now = opinion.expected_voters or 0, now
        is_other_cluster = opinion.cluster_id and self._cluster_id not in {"", opinion.cluster_id}
        if not self._size or is_other_cluster:
            self._begin(voters if self._has_new_id else [*voters, *removed], now)
        self._cluster_id = opinion.cluster_id or self._cluster_id
        before, self._voters = self._voters, {seat.id: seat for seat in voters}
        self.vacancies |= {peer: before[peer] for peer in sorted(before.keys() - self._voters.keys())}
        self.vacancies |= {seat.id: seat for seat in removed if seat.id in self.vacancies}
        self._resize(sum(not seat.failed for seat in voters), now)
        self._fill([seat for seat in voters if seat.id not in before])

    def vacate(self, peers: Collection[str]) -> None:
        """Record that these voters have left, although no leader can confirm it yet."""
        self.vacancies |= {peer: self._voters.pop(peer) for peer in sorted(peers) if peer in self._voters}

    def adopt(self, reported: Sequence[ReportedRoster]) -> None:
        """Take the intended size and the missing voters from what most other sidecars have ``reported``.

        This happens only in the first seconds of a sidecar that has no stored roster.
        """
        if reported and self._now < self._new_until:
            ((common, _),) = Counter(reported).most_common(1)
            self.is_adopted |= common.size != self._size or bool(common.vacancies)
            self._size = common.size
            self.vacancies = {seat.id: seat for seat in common.vacancies} | self.vacancies
            self._fill(())

    def report(self) -> ReportedRoster | None:
        """Return the intended number of voters and the missing ones, for the report to the other sidecars.

        Addresses are left out. The result is None while the roster is unknown, or may still be adopted from
        other sidecars.
        """
        if not self._size or self._now < self._new_until:
            return None
        vacancies = (replace(seat, address="") for seat in self.vacancies.values())
        return ReportedRoster(self._size, tuple(vacancies))

    def remember(self) -> StoredRoster | None:
        """Return what is stored for the next start of the sidecar. None while the roster is new."""
        if self.report() is None:
            return None
        seats = tuple(self._voters.values()), tuple(self.vacancies.values())
        unchanged_for = self._now - self._reached_at.get(len(self._voters), self._now)
        return StoredRoster(self._size, *seats, unchanged_for, self._cluster_id)

    def restore(self, stored: StoredRoster, now: float) -> None:
        """Restore the intended and the missing voters from the database, however old the record is."""
        self._size, self._cluster_id, self.is_adopted = stored.size, stored.cluster_id, False
        self._voters = {seat.id: seat for seat in stored.voters}
        self.vacancies = {seat.id: seat for seat in stored.vacancies}
        self._reached_at = dict.fromkeys(range(len(stored.voters) + 1), now - stored.unchanged_for)
        self._new_until = self._now = now

    def _begin(self, seats: Sequence[Seat], now: float) -> None:
        self._size, self._reached_at, self._new_until = len(seats), {}, now + _NEW
        self._voters, self.vacancies = {seat.id: seat for seat in seats}, {}

    def _resize(self, voters: int, now: float) -> None:
        self._reached_at = {count: self._reached_at.get(count, now) for count in range(voters + 1)}
        lasting = (count for count, at in self._reached_at.items() if now - at >= _LASTING)
        self._size = max(self._size, min(voters, FAULT_TOLERANT), *lasting)
        if self.configured:
            self._size = min(self._size, self.configured)

    def _fill(self, new_voters: Sequence[Seat]) -> None:
        """Decide which former voters are replaced by ``new_voters``, and remove those from ``vacancies``.

        A new voter replaces the former voter with the same id, address or name. If there is none, it replaces
        the voter that left last. Voters that left while healthy are replaced before voters that had failed.

        For example, n1 has failed and was removed. Later, an operator replaces the healthy n2 with n4. n4
        then counts as the replacement of n2, so the alert about the missing n1 stays open.
        """
        vacant = [
            seat
            for seat in self.vacancies.values()
            if seat.id not in self._voters
            and not any(seat.address == new.address or seat.name == new.name for new in new_voters)
        ]
        missing = max(self.size - len(self._voters), 0)
        staying = sorted(vacant, key=lambda seat: not seat.failed)[:missing]
        self.vacancies = {seat.id: seat for seat in vacant if seat in staying}
