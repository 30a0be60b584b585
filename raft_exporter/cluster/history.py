"""Remembers what the cluster has committed, and notices if that is lost.

Raft promises never to lose a committed entry. A foreign leader, empty volumes, and old servers after a
recovery all break that promise, while every server looks healthy. So the sidecar watches the promise itself,
with a record of two things: the identity of the data (``known_identity.py``), and the highest applied index
(``mark.py``). The check ``data_lost`` reports the result.

The records of two sidecars are not merged. Otherwise, one outdated database would make all sidecars page.
docs/development/architecture.md has the situations, under "What was committed".
"""

from collections.abc import Collection, Mapping
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Acceptance, NodeStatus, Report, ReportedHistory, Role, Suffrage
from raft_exporter.cluster.known_identity import KnownIdentity, is_same
from raft_exporter.cluster.mark import AppliedMark, LeaderLog
from raft_exporter.cluster.node import Node
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import NEVER

ANNOUNCED_FOR: Final = 7200.0
"""Seconds for which an announcement accepts losses, and for which the sidecars pass any acceptance on."""
SHORT_LOG_PAGE: Final = 1800.0
"""Seconds after which a loss of entries ends by itself. Nothing could ever show that they are back."""
_CURRENT: Final = 600.0
"""Seconds without a leader that agrees with the record, after which the record may be outdated."""
_RECENT: Final = 3.0
"""Seconds for which a report or an applied index describes the present."""

_Heard = Mapping[str, tuple[Report, float]]


class Loss(Struct, frozen=True):
    """Committed writes are missing. It was found at the time ``at``. In the database, that is an age."""

    at: float
    leader: str
    """The id or the address of the leader that lacks the writes. Empty if it is unknown."""
    entries: int = 0
    """How many entries its log lacked at least. 0 if the leader has another identity."""
    holder: str = ""
    """The id of another member that had applied those entries, and may still have their data."""
    is_witnessed: bool = False
    """Whether the record was current until the loss. If not, the other sidecars may know better."""


class StoredHistory(Struct, frozen=True):
    """The record as it is stored at the Unix time ``at``. The other times are ages in seconds."""

    at: float
    identity: tuple[str, ...] = ()
    mark: int | None = None
    loss: Loss | None = None
    acceptance: Acceptance | None = None
    expects_short_log: bool = False
    cluster: str = ""
    """The setting ``cluster.name`` of the sidecar that stored the record. Empty if it is unknown."""

    def is_for(self, cluster: str) -> bool:
        """Return whether a sidecar whose cluster has this name may restore the record.

        A host that was cloned for another cluster has another name, and its servers never had this data. A
        renamed cluster looks the same. It learns a new record within seconds, but must keep an open loss.
        """
        return not (self.cluster and cluster) or self.cluster == cluster or self.loss is not None


class History:
    """The record of what was committed, the open loss, and the last acceptance by a person."""

    def __init__(self, node: Node) -> None:
        self.identity = KnownIdentity()
        self.mark = AppliedMark()
        self.loss: Loss | None = None
        self.has_returned = False
        """Whether the last loss has ended because the leader has the known identity again."""
        self.acceptance: Acceptance | None = None
        self._accepted_at = NEVER
        self._expects_short_log = False
        """Whether the next loss of entries is accepted. Old servers can cause another, which pages."""
        self._node = node
        self._restored_at = NEVER
        """When the record from the database last agreed with a leader, at the latest."""
        self._copied_at = NEVER
        """When this sidecar, which had no record, took the current one of another sidecar."""
        self._applied: tuple[int | None, float] = None, NEVER
        """The last applied index of the node that has counted for the mark, and its time."""
        self._heard: dict[str, tuple[Report, float]] = {}
        """The last report of each member and its time, even if that member is now in another cluster."""

    @property
    def is_restored(self) -> bool:
        """Whether the record comes from the database."""
        return self._restored_at > NEVER

    @property
    def had_data(self) -> bool:
        """Whether this sidecar has ever known the cluster with data."""
        return bool(self.identity.ids) or self.mark.index is not None

    def take_status(self, status: NodeStatus, before: NodeStatus | None, now: float) -> None:
        """Raise the mark with the node's applied index.

        The index of a follower counts only while it grows, because an overwritten server keeps its old one.
        """
        applied = status.applied_index
        if not applied or status.last_log_index is None or status.log_in_memory or self.identity.may_differ:
            return
        has_grown = before is not None and applied > (before.applied_index or applied)
        if status.role is Role.LEADER or (has_grown and self._node.has_leader):
            self._applied = applied, now - status.age
            self.mark.add_applied(applied, self._node.id or "", now)

    def hear(self, report: Report, now: float) -> None:
        """Keep the report of a member, to learn which leader it follows, and which data that leader has."""
        self._heard[report.reporter] = report, now - report.age

    def take_report(self, peer: str, theirs: ReportedHistory, age: float, now: float) -> None:
        """Use the record of the sidecar on ``peer``, from a report that is ``age`` seconds old."""
        is_empty = not self.identity.ids if theirs.identity else not self.had_data
        if is_empty and theirs.is_current:
            self.identity.ids, self.mark.index, self._copied_at = theirs.identity, theirs.mark, now
        self.identity.take_rotation(theirs.identity)
        if theirs.applied and self._is_ours(theirs.identity) and not self.identity.may_differ:
            self.mark.add_applied(theirs.applied, peer, now)
        if acceptance := theirs.acceptance:
            at = now - age - acceptance.age
            is_new = self.acceptance is None or acceptance.set_at > self.acceptance.set_at
            # The servers of a foreign cluster can bring the acceptance of their own rebuild.
            is_for_us = self._is_ours(acceptance.identity) or (self.loss is not None and at > self.loss.at)
            if is_new and is_for_us and now - at < ANNOUNCED_FOR:
                self._apply(acceptance, at, now)

    def accept(self, set_at: float, author: str, reason: str, now: float, *, announces: bool) -> None:
        """Accept the open loss. With ``announces``, also accept those that follow, for two hours."""
        after_last = self.acceptance.set_at + 0.001 if self.acceptance else set_at
        acceptance = Acceptance(max(set_at, after_last), author, reason, announces, self.identity.ids)
        self._apply(acceptance, now, now)

    def update(self, status: NodeStatus | None, voters: Collection[str], now: float) -> None:
        """Find, keep or end the loss. ``status`` is the node's recent one."""
        self._heard = {peer: each for peer, each in self._heard.items() if now - each[1] < _RECENT}
        if self._is_served_elsewhere():
            # Only this node is in another cluster, as after an initialization by mistake.
            self._end_foreign_loss()
        elif self.identity.differs:
            self._find_foreign_leader(now)
        elif self.identity.served:
            self._end_foreign_loss()
        log = None if self.identity.may_differ else self._leader_log(status, voters, now)
        if (entries := self.mark.missing_entries(log, now)) and log:
            is_witnessed = now - self.mark.agreed_at < _CURRENT
            self._find_short_log(Loss(now, log.leader, entries, self.mark.holder(log), is_witnessed))
        if self.loss and self.loss.entries and now - self.loss.at >= SHORT_LOG_PAGE:
            self.loss = None
        if self.loss and not self.loss.is_witnessed and self._is_outvoted(voters):
            self._start_again(now)

    def report(self, now: float) -> ReportedHistory:
        """Return the record for the other sidecars."""
        applied, applied_at = self._applied
        return ReportedHistory(
            identity=self.identity.ids,
            mark=self.mark.index,
            applied=applied if now - applied_at < _RECENT else None,
            agrees=self._agrees(),
            is_current=self.loss.is_witnessed if self.loss else self._is_current(now),
            acceptance=self.recent_acceptance(now),
        )

    def recent_acceptance(self, now: float) -> Acceptance | None:
        """Return the last acceptance with its age, for two hours."""
        age = now - self._accepted_at
        return replace(self.acceptance, age=age) if self.acceptance and age < ANNOUNCED_FOR else None

    def lacking_acceptance(self, peers: Collection[str]) -> list[str]:
        """Return those of the other members whose sidecars do not report this sidecar's acceptance."""
        ours = self.acceptance and self.acceptance.set_at
        having = {
            peer
            for peer, theirs in self._records().items()
            if theirs.acceptance and theirs.acceptance.set_at == ours
        }
        return [peer for peer in peers if peer not in having]

    def remember(self, wall: float, now: float, cluster: str = "") -> StoredHistory:
        """Return what is stored for the next start of the sidecar. ``cluster`` is the cluster's name."""
        loss = self.loss and replace(self.loss, at=now - self.loss.at)
        acceptance = self.recent_acceptance(now)
        return StoredHistory(
            wall, self.identity.ids, self.mark.index, loss, acceptance, self._expects_short_log, cluster
        )

    def restore(self, stored: StoredHistory, wall: float, now: float) -> None:
        """Restore the record, whatever its age and its node: a server that loses its data gets a new id."""
        stored_at = now - max(wall - stored.at, 0.0)
        self.identity.ids, self.mark.index, self._restored_at = stored.identity, stored.mark, stored_at
        if loss := stored.loss:
            # A person may have accepted the other identity long ago. A loss of entries ends soon anyway.
            self.loss = replace(loss, at=stored_at - loss.at, is_witnessed=bool(loss.entries))
            self._restored_at = self.loss.at
        if stored.acceptance:
            self.acceptance, self._accepted_at = stored.acceptance, stored_at - stored.acceptance.age
            self._expects_short_log = stored.expects_short_log

    def _apply(self, acceptance: Acceptance, at: float, now: float) -> None:
        """Take an acceptance that a person gave at the time ``at``, here or at another sidecar."""
        self.acceptance, self._accepted_at = acceptance, at
        has_committed_since = max(self.mark.agreed_at, self._restored_at) > at - _RECENT
        # Without a leader, all that can be lost is committed already. So the mark can start again at once,
        # and a loss of the writes after the recovery pages.
        self._expects_short_log = acceptance.announces and has_committed_since
        if self.loss and self.loss.at <= at + _RECENT:
            self._start_again(now)
        elif not has_committed_since:
            self.mark.start_again()

    def _find_foreign_leader(self, now: float) -> None:
        leader = self._node.leader_id or self._node.leader_address
        agreed_at = max(self.identity.agreed_at, self._restored_at)
        if self._is_announced(now) or self._accepted_at > agreed_at:
            self._start_again(now)
        elif self.loss and not self.loss.entries:
            self.loss = replace(self.loss, leader=leader or self.loss.leader)
        else:
            is_witnessed = now - max(self.identity.agreed_at, self._copied_at) < _CURRENT
            self._open(Loss(now, leader, is_witnessed=is_witnessed))

    def _find_short_log(self, loss: Loss) -> None:
        if self._expects_short_log and self._is_announced(loss.at):
            self._expects_short_log = False
        elif self.loss is None or self.loss.entries:
            self._open(loss)
        self.mark.start_again()

    def _open(self, loss: Loss) -> None:
        self.loss, self.has_returned = loss, False

    def _end_foreign_loss(self) -> None:
        """End a loss of the identity. A restore has a shorter log, so the mark starts again."""
        if self.loss and not self.loss.entries:
            self.loss, self.has_returned = None, True
            self.mark.start_again()

    def _start_again(self, now: float) -> None:
        """End the loss, and take the leader's data as that of the cluster."""
        if self.identity.differs or (self.loss and not self.loss.entries):
            self.identity.accept(now)
        self.loss = None
        self.mark.start_again()

    def _agrees(self) -> bool | None:
        """Return whether the node's present leader has what the record says. None if that is unknown."""
        if self.loss:
            return False
        node, identity = self._node, self.identity
        if not self.had_data or not node.has_leader or node.status_at == NEVER:
            return None
        is_identified = not identity.ids or identity.agreed_at >= node.leader_since
        return (is_identified and not identity.may_differ and self.mark.short_since is None) or None

    def _is_current(self, now: float) -> bool:
        return now - max(self.identity.agreed_at, self.mark.agreed_at) < _CURRENT

    def _is_announced(self, now: float) -> bool:
        acceptance = self.recent_acceptance(now)
        return acceptance is not None and acceptance.announces

    def _is_ours(self, identity: tuple[str, ...]) -> bool:
        return not identity or not self.identity.ids or is_same(identity, self.identity.ids)

    def _records(self) -> dict[str, ReportedHistory]:
        assessments = ((peer, report.assessment) for peer, (report, _) in self._heard.items())
        return {peer: each.history for peer, each in assessments if each and each.history}

    def _is_served_elsewhere(self) -> bool:
        """Return whether this node misses the known data, while the leader of another member has it."""
        if self.loss is None and not self.identity.differs:
            return False
        return any(
            each.agrees and is_same(each.identity, self.identity.ids) for each in self._records().values()
        )

    def _is_outvoted(self, voters: Collection[str]) -> bool:
        """Return whether the other sidecars show that this record is outdated, or of another cluster.

        None of them may miss anything, and those that agree with the leader must outnumber the silent ones.
        """
        opinions = [each.agrees for each in self._records().values()]
        silent = [peer for peer in voters if peer not in self._heard and peer != self._node.id]
        return False not in opinions and opinions.count(True) > len(silent) + opinions.count(None)

    def _leader_log(self, status: NodeStatus | None, voters: Collection[str], now: float) -> LeaderLog | None:
        """Return the end of the leader's log. None if it is unknown, or if there are several leaders."""
        node = self._node
        if self.mark.index is None:
            return None
        named = {peer: peer if report.leads else report.leader for peer, (report, _) in self._heard.items()}
        if status is not None:
            named[node.id or ""] = (node.id or "") if status.role is Role.LEADER else node.leader_id
        leaders = {*named.values()} - {""}
        if len(leaders) != 1:
            return None
        (leader,) = leaders
        followers = {peer for peer, each in named.items() if each == leader}
        if status is not None and status.role is Role.LEADER and status.last_log_index and status.log_index:
            commits = status.applied_index is not None and now - node.applied_at < _RECENT
            return LeaderLog(
                leader, status.log_index, node.status_at, commits or _are_most(followers, voters)
            )
        report, at = self._heard.get(leader, (None, NEVER))
        if report is None or not (report.leads and report.log and report.log.index):
            return None
        # After a recovery, the leader can have other voters than this node.
        servers = report.configuration.servers if report.configuration else ()
        its_voters = [each.id for each in servers if each.suffrage is Suffrage.VOTER] or voters
        return LeaderLog(leader, report.log.index, at - report.log.age, _are_most(followers, its_voters))


def _are_most(peers: set[str], voters: Collection[str]) -> bool:
    return len(peers.intersection(voters)) >= majority(len(voters))
