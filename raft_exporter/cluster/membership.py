"""The members of the cluster: who joins, who leaves, and who is restored after a restart of the sidecar.

``ClusterState`` decides which list of servers applies, and calls :meth:`Members.change` with it.
"""

from collections.abc import Collection, Mapping, Sequence

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Seat, Server, Sign
from raft_exporter.cluster.member import Member, Transition
from raft_exporter.cluster.names import short_names
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import Reports
from raft_exporter.cluster.roster import Roster
from raft_exporter.cluster.saved_state import MAX_AGE, Memory, RememberedMember
from raft_exporter.cluster.states import NEVER, Reason, State
from raft_exporter.cluster.thresholds import Thresholds


class Members(dict[str, Member]):
    """The members by id.

    A voter that was down when the cluster removed it stays here, marked as ``removed``, until a new voter
    replaces it. Consul's autopilot removes a dead server within seconds, and no alert could name it
    otherwise. When a member leaves or changes its address, what the ``reports`` say about it is dropped.
    """

    def __init__(self, reports: Reports) -> None:
        super().__init__()
        self.changes: list[Transition] = []
        """The members that joined or left since the last :meth:`ClusterState.detect`."""
        self.names: Mapping[str, str] = {}
        """The short name of each member, by id."""
        self._reports = reports
        self._remembered: dict[str, RememberedMember] = {}
        self._remembered_at = NEVER

    @property
    def voters(self) -> list[Member]:
        """The members that count for the majority."""
        return [member for member in self.values() if member.is_voter]

    @property
    def remembered(self) -> tuple[Server, ...]:
        """The members that were stored before this sidecar restarted."""
        return tuple(member.server for member in self._remembered.values())

    @property
    def host_names(self) -> dict[str, str]:
        """The known host names, by member id."""
        return {peer: member.host_name for peer, member in self.items() if member.host_name}

    def add_host_names(self, reporter: str, names: Mapping[str, str]) -> None:
        """Add the host names from the sidecar of ``reporter``.

        Any sidecar can supply a missing host name, but only the member's own sidecar can change a known one.
        """
        for peer, name in names.items():
            member = self.get(peer)
            if member and name not in {"", member.host_name} and (peer == reporter or not member.host_name):
                member.host_name = name
                self._update_names()

    def add_server_names(self, servers: Sequence[Server]) -> None:
        """Add the names that the system gives to members which have none yet."""
        for server in servers:
            if server.name and (member := self.get(server.id)) and not member.server.name:
                member.server = replace(member.server, name=server.name)
                self._update_names()

    def add_replacements(self, signs: Sequence[tuple[str, str]]) -> None:
        """Mark each offline member that another sidecar reports as replaced by a new voter.

        ``signs`` are pairs of a member's id and a :class:`Sign`, from that sidecar's report. Most sidecars
        see the new voter join, and mark the member themselves. The new voter's own sidecar starts too late
        for that, so it depends on the reports.
        """
        for peer, sign in signs:
            if sign == Sign.REPLACED and peer in self:
                self[peer].is_replaced |= self[peer].detected.state is State.OFFLINE

    def restore(self, memory: Memory, age: float, now: float) -> None:
        """Restore the members that were stored ``age`` seconds ago.

        A stored member that is not known yet is restored later, when a source reports it.
        """
        self._remembered = {member.server.id: member for member in memory.members}
        self._remembered_at = now - age
        for member in self.values():
            self._restore(member, now)

    def forget_restored(self, now: float) -> None:
        """Undo :meth:`restore`, because the stored members are those of another node."""
        if self._remembered:
            self._remembered = {}
            self.update({peer: Member(member.server, now) for peer, member in self.items()})

    def change(
        self,
        servers: Sequence[Server],
        own: str | None,
        thresholds: Thresholds,
        now: float,
        *,
        grace: float | None = None,
        configured: Collection[str] = (),
        left: Collection[str] = (),
    ) -> None:
        """Add and remove members so that they match ``servers``. ``own`` is the id of this node.

        - ``grace`` is the time in seconds that a new member has to start. None means that the members have
          not just joined: this sidecar is only learning who they are.
        - ``configured`` are the members whose address is in the sidecar's own configuration. They keep their
          evidence if their Raft address changes.
        - ``left`` are the members that may have left the cluster on purpose. Normally, a voter that is down
          when it is removed stays here, so that alerts can name it. A member in ``left`` is forgotten
          instead.
        """
        wanted = {server.id: self.named(server) for server in servers}
        voters_before = self.voters
        self._remove_others(wanted, own, left, thresholds, now)
        joined = [] if grace is None else [peer for peer in wanted if peer not in self]
        for peer, server in wanted.items():
            if peer not in self:
                member = self[peer] = Member(server, now, grace)
                self._restore(member, now)
            elif self[peer].server.address != server.address and peer not in configured:
                self[peer].move(server, now)
                self._reports.forget(peer)
            else:
                self[peer].server = server
        # A new voter has joined. It may replace any voter that is down at this moment.
        if grace is not None and not set(voters_before).issuperset(self.voters):
            for voter in voters_before:
                voter.is_replaced |= voter.has_failed(thresholds, now)
        self._update_names()
        self.changes += [
            Transition(wanted[peer], None, self[peer].detected, name=self.names[peer]) for peer in joined
        ]
        self._reports.keep_only({peer for peer, member in self.items() if not member.removed})

    def _remove_others(
        self,
        wanted: Mapping[str, Server],
        own: str | None,
        left: Collection[str],
        thresholds: Thresholds,
        now: float,
    ) -> None:
        """Remove the members that are not ``wanted``. Those that had failed stay, marked as removed."""
        voters = len(self.voters)
        # Raft needs a majority of the old voters to remove a server. So if fewer of them remain, the cluster
        # was recovered with peers.json.
        recovered = sum(voter.server.id in wanted for voter in self.voters) < majority(voters)
        for peer, member in list(self.items()):
            if peer in wanted:
                if member.removed:
                    self._forget(peer)  # a removed member rejoins, and starts as a new one
            elif not member.removed:
                self.changes.append(Transition(member.server, member.detected, None, name=self.names[peer]))
                failed = member.has_failed(thresholds, now)
                was_left_out = recovered and (failed or self._was_cut_off(member, wanted))
                was_removed_as_dead = failed and peer not in left
                stays = was_left_out or was_removed_as_dead
                if stays and member.is_voter and peer != own:
                    member.removed, member.abandoned = True, recovered
                else:
                    self._forget(peer)

    def _was_cut_off(self, member: Member, wanted: Mapping[str, Server]) -> bool:
        """Return whether a member's state is unknown only because this node is, or was, isolated."""
        if any(server.address == member.server.address for server in wanted.values()):
            return False  # only its id has changed, for example because the sidecar got a token
        stored = self._remembered.get(member.server.id) if member.evidence.contact_at == NEVER else None
        return member.detected.reason is Reason.ISOLATED or (
            stored is not None and stored.reason is Reason.ISOLATED
        )

    def successor(self, peer: str) -> Member | None:
        """Return the present member at the address of the removed member ``peer``, or None.

        A server that loses its data can rejoin at the same address with a new id.
        """
        old = self[peer]
        same = (member for member in self.values() if member.server.address == old.server.address)
        return next((member for member in same if not member.removed), None) if old.removed else None

    def seats(self) -> tuple[list[Seat], list[Seat]]:
        """Return a :class:`Seat` (id, name and address) for each voter, and one for each removed member."""
        seats = {
            member: Seat(
                peer,
                self.names[peer],
                member.server.address,
                abandoned=member.abandoned,
                failed=member.removed or member.is_replaced,
            )
            for peer, member in self.items()
        }
        return [seats[each] for each in self.voters], [seat for each, seat in seats.items() if each.removed]

    def drop_removed(self, roster: Roster) -> None:
        """Forget each removed member that a new voter has replaced, or that is online again.

        A member that a recovery left out (``abandoned``) stays even if it is online, because its old data can
        form a second cluster.
        """
        for peer, member in list(self.items()):
            is_back = member.detected.state is State.ONLINE and not member.abandoned
            if member.removed and (is_back or not roster.has_seat(peer)):
                self._forget(peer)
                self._update_names()

    def _update_names(self) -> None:
        present = [member.server for member in self.values() if not member.removed]
        removed = [member.server for member in self.values() if member.removed]
        self.names = short_names(present, removed, self.host_names)

    def named(self, server: Server) -> Server:
        """Return ``server`` with a name: its own, or else the one that is already known for its id."""
        member = self.get(server.id) or self._remembered.get(server.id)
        return server if server.name or member is None else replace(server, name=member.server.name)

    def _forget(self, peer: str) -> None:
        del self[peer]
        self._remembered.pop(peer, None)
        self._reports.forget(peer)

    def _restore(self, member: Member, now: float) -> None:
        remembered = self._remembered.get(member.server.id)
        age = now - self._remembered_at
        if remembered and age <= MAX_AGE and remembered.server.address == member.server.address:
            member.restore(remembered, age, now)
