"""The cluster state: everything that one sidecar knows about its node and the members.

The sources pass their evidence to :meth:`ClusterState.take`. The sidecar calls :meth:`ClusterState.detect`
several times per second, which runs the failure detector for each member. The health checks, the metrics, the
API and the event log read the result.

This module does no I/O and reads no clock: ``now``, the observed time in seconds, is an argument.
"""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from typing import Any, Final

from msgspec.structs import replace

from raft_exporter.cluster.addresses import differ
from raft_exporter.cluster.closed_api import ClosedApi
from raft_exporter.cluster.departures import OwnKnowledge, departed_voters
from raft_exporter.cluster.evidence import (
    ClusterIdentity,
    Configuration,
    Evidence,
    HeartbeatFailed,
    HeartbeatsAnswered,
    Introduction,
    LeaderChanged,
    LeaderHeard,
    MainLoopWorked,
    MemberLog,
    NodeIdentity,
    NodeStatus,
    OtherReport,
    Outcome,
    ProbeKind,
    ProbeResult,
    Report,
    ReportedLog,
    RequestServed,
    Role,
    RoleChanged,
    Server,
    ServerOpinion,
    SidecarPaused,
    Sign,
    StatusLost,
    TelemetryHeard,
    Timed,
)
from raft_exporter.cluster.history import History
from raft_exporter.cluster.identity import Identities
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.member import HeartbeatSource, Member, Transition, age
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.mutes import Mutes
from raft_exporter.cluster.names import HOST_NAME, listed, spellings
from raft_exporter.cluster.node import LATE_VALID, Node
from raft_exporter.cluster.observation import Sight
from raft_exporter.cluster.observation_log import Log, LogEntry, only_of
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import (
    MAX_REPORTERS,
    ReceivedReport,
    Reports,
    is_watched,
    own_contact_at,
    summarize,
)
from raft_exporter.cluster.roster import Roster
from raft_exporter.cluster.saved_state import MAX_AGE, Memory
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.cluster.volume import DataVolume

TELEMETRY_GAP: Final = 3.0
"""The longest normal gap in a node's telemetry, in seconds.

An idle node sends telemetry once per second, and two packets in a row can be lost.
"""


class ClusterState:
    """What one sidecar knows about its cluster.

    ``static`` are the configured members. They are used until the node reports its Raft configuration.
    """

    def __init__(self, thresholds: Thresholds, static: Sequence[Server], now: float) -> None:
        self.thresholds = thresholds
        """The failure detector's present thresholds, in seconds."""
        self.started_at = now
        self.resumed_at = NEVER
        """When the last pause of the sidecar, or the last isolation of its node, ended."""
        self.paused_for = 0.0
        """The seconds of all pauses. The clock of ``observations`` includes them, and all others do not."""
        self.observations = Log()
        self.node = Node()
        self.inputs = InputCounters()
        self.configuration: Configuration | None = None
        """The last Raft configuration of this node. Reports of other sidecars never change it."""
        self._departed: set[str] = set()
        """The other voters that have left the cluster, according to the other sidecars' reports.

        A node without a leader does not learn of removals, so ``departures.py`` finds them in the reports.
        The set is emptied when this node has a leader again, because its own Raft configuration is then up to
        date.
        """
        self.isolated = False
        """Whether this node reaches no majority of the voters."""
        self.remaining_members: frozenset[str] | None = None
        """The cluster's members, if other sidecars report that this node was removed, and it has no leader.

        None in any other case.
        """
        self.reports = Reports()
        self.members = Members(self.reports)
        self.roster = Roster()
        self.overrides: dict[str, Override] = {}
        """The active overrides, by member. They change the shown state, never the detected one."""
        self.mutes = Mutes()
        self.closed_api = ClosedApi()
        self.identities = Identities(self.node, self.members, self.closed_api)
        self.history = History(self.node)
        self.volume = DataVolume()
        self.unnamed_without_volume: set[str] = set()
        """The members whose sidecars have no report, but last answered that the data volume is missing."""
        self._static = tuple(static)
        self.host_name = ""
        self._held_configuration: Configuration | None = None
        """A configuration that the node reported without a leader.

        Such a configuration may be outdated, so it is applied only when the node has a leader again.
        """
        self._is_of_former_id = False
        """Whether ``configuration`` was read before the node got a new id, perhaps in a new cluster."""
        self._reported_heartbeat_timeout: float | None = None
        self._reachable_since: float | None = None
        """While this node counts as isolated: since when it has been reaching a majority of the voters again.

        The value is None while the node reaches no majority. Normally, the isolation ends only after the node
        has reached a majority for a while. To skip that wait, the value is set to :data:`NEVER` when the
        voters or the node's id change.
        """
        self._takers: dict[type[Evidence], Callable[[Any, float], None]] = {
            ProbeResult: self._take_probe,
            HeartbeatsAnswered: self._take_heartbeats,
            HeartbeatFailed: self._take_failed_heartbeat,
            LeaderHeard: self._take_leader_heartbeat,
            TelemetryHeard: self._take_telemetry,
            Timed: self.node.add_timer,
            MainLoopWorked: self._take_main_loop,
            MemberLog: self._take_log,
            RequestServed: self.node.add_request,
            NodeStatus: self._take_status,
            StatusLost: self._lose_status,
            RoleChanged: self._take_role,
            LeaderChanged: self._take_leader,
            NodeIdentity: self._take_identity,
            Configuration: self._take_configuration,
            Report: self._take_report,
            OtherReport: self._take_other_report,
            ServerOpinion: self.node.add_opinion,
            ClusterIdentity: self.history.identity.take,
            SidecarPaused: self._resume,
            Introduction: self._take_introduction,
        }
        self._update_members(now)

    def take(self, evidence: Evidence, now: float) -> None:
        """Add evidence at the time ``now``.

        Evidence about a server that is not a member is ignored.
        """
        self.inputs.heard |= not isinstance(evidence, NodeIdentity)
        self._takers[type(evidence)](evidence, now)

    def adopt(self, thresholds: Thresholds, static: Sequence[Server], now: float) -> None:
        """Use the thresholds and static members of a reloaded configuration.

        If the node has reported its HeartbeatTimeout, that takes precedence over the one in ``thresholds``.
        """
        timeout = self._reported_heartbeat_timeout
        self.thresholds = thresholds if timeout is None else Thresholds.of(timeout, thresholds.policy)
        self._static = tuple(static)
        self._update_members(now, grace=self.thresholds.join_grace)

    def detect(self, now: float) -> list[Transition]:
        """Update all detected states. Return the changes since the last call, joins and leaves first."""
        transitions, self.members.changes = self.members.changes, []
        heartbeats = self.heartbeat_source(now)
        self._update_isolation(now, heartbeats)
        self.closed_api.update(now, is_closed=self.is_api_closed)
        self.identities.update(self.thresholds.gone_after, now)
        credible = self.reports.credible(self.thresholds, now)
        others = sum(not member.removed for member in self.members.values()) - 1
        maintenances = self._maintenances(now)
        for peer, member in self.members.items():
            if member.removed and self.members.successor(peer):
                # A new member has this removed member's address, so no answer from there is from the removed
                # one.
                continue
            own = peer == self.node.id
            reports = summarize(peer, credible, self.thresholds)
            if own:
                snapshot = self._installing_snapshot(now)
                reports = replace(reports, installing_snapshot=snapshot)
                member.evidence.main_loop_stopped = self._main_loop_stopped(now)
            elif member.detected.state is State.STALLED:
                member.evidence.reported_stalled = self._is_reported_stalled(peer, credible, now)
                if not (is_watched(peer, credible) or member.would_hear(self.thresholds, now, heartbeats)):
                    member.evidence.unwatched_at = now
            transition = member.detect(
                self.thresholds,
                now,
                heartbeats,
                reports,
                isolated=self.isolated and not own,
                reporters_needed=max(1, min(others, MAX_REPORTERS) // 2),
                maintenance=maintenances.get(peer),
            )
            if transition is not None and not member.removed:
                transitions.append(replace(transition, name=self.name_of(peer)))
        self._update_roster(credible, now)
        self.history.update(self.recent_status(now), [each.server.id for each in self.members.voters], now)
        self.node.set_all_follow(self._all_follow(credible, now), now)
        return transitions

    def _maintenances(self, now: float) -> dict[str, float]:
        """Return the members that are in maintenance at any sidecar, each with the time when it was set."""
        reported = (mute.override for mute in self.mutes.active(now))
        own = {peer: override.set_at for peer, override in self.overrides.items() if override.until_online}
        return {override.peer: override.set_at for override in reported if override.until_online} | own

    def _update_roster(self, reports: Mapping[str, ReceivedReport], now: float) -> None:
        if self.configuration is None or self._lacks_leader(now):
            return
        # The voters of a foreign or former cluster get no seats. Otherwise, they would be missed later.
        is_of_former_cluster = self._is_of_former_id and self.own is None
        if not (self.history.identity.may_differ or is_of_former_cluster):
            self.roster.update(*self.members.seats(), self.node.opinion, now)
            self.roster.adopt([each.report.roster for each in reports.values() if each.report.roster])
        self.members.drop_removed(self.roster)

    @property
    def is_large(self) -> bool:
        """Whether the cluster has ten or more members, so that each sidecar fetches only some reports."""
        return len(self.members) > MAX_REPORTERS + 1

    def detection_interval(self, now: float) -> float:
        """Return the seconds until :meth:`detect` has to be called again."""
        if self.is_calm(now):
            return self.thresholds.unit / 2
        # A large cluster gets a longer interval to save CPU time: each call judges all members, and such a
        # cluster often has a member that is down.
        return self.thresholds.unit / (4 if self.is_large else 10)

    def is_calm(self, now: float) -> bool:
        """Return whether no member needs close watching, so that the sidecar can work at a slower pace.

        Each member must be online, and have had contact with this sidecar within the last T. T is the
        HeartbeatTimeout, limited to between 0.3 and 1 s.

        The exception is an offline member without a vote. It does not affect the quorum, and a large cluster
        often has one for days.
        """
        return bool(self.members) and all(
            (member.detected.state is State.ONLINE and member.without_contact(now) < self.thresholds.unit)
            or (member.detected.state is State.OFFLINE and not member.is_voter)
            for member in self.members.values()
        )

    def report(self, now: float) -> Report | None:
        """Return the report for the other sidecars, or None if the node's id is unknown."""
        if self.node.id is None:
            return None
        heartbeats = self.heartbeat_source(now)
        credible = self.reports.credible(self.thresholds, now)
        rows = [
            member.report(self.thresholds, now, heartbeats, own_contact_at(peer, credible))
            for peer, member in self.members.items()
        ]
        # If this node's main loop hangs, mark the node's own row as unanswered. The rows have the result of
        # the last detect(), but newer telemetry may have shown the hang since.
        if self._main_loop_stopped(now):
            rows = [
                replace(row, unanswered=True) if row and row.peer == self.node.id else row for row in rows
            ]
        # The other sidecars would take a role or a leader for fresh, so those of a late status are left out.
        role = Role.UNKNOWN if self.node.is_late else self.role(now)
        has_leader = self._has_leader(now) and not self.node.is_late
        return Report(
            reporter=self.node.id,
            members=tuple(row for row in rows if row is not None),
            isolated=self.isolated,
            installing_snapshot=self._installing_snapshot(now),
            heartbeat_timeout=self.thresholds.unit,
            configuration=self._named_configuration(),
            leads=role is Role.LEADER and not self.node.is_standby,
            follows=role in {Role.FOLLOWER, Role.CANDIDATE},
            log=self._own_log(now),
            has_leader=has_leader,
            sealed=self.is_sealed(self.node.id, now),
            api_down=self.is_api_down,
            starting=self.is_starting(self.node.id, now),
            address=self.node.address,
            cluster_id=self.recent_opinion(now).cluster_id,
            leader=self.node.leader_id if has_leader else "",
            host_names=tuple(self.members.host_names.items()),
            server_version=self.recent_opinion(now).version,
            opaque_ports=self.opaque_ports(now),
            roster=self.roster.report(),
            leaderless_for=age(self.node.had_leader_at, now),
            member_logs=self._relayed_logs(now) if role is Role.LEADER else (),
        )

    def opaque_ports(self, now: float) -> tuple[tuple[str, float], ...]:
        """Return the members whose Raft ports have lately closed a probe, each with the seconds since."""
        ages = ((peer, now - member.evidence.opaque_at) for peer, member in self.members.items())
        return tuple((peer, max(each, 0.0)) for peer, each in ages if each < self.thresholds.suspect_after)

    def _relayed_logs(self, now: float) -> tuple[MemberLog, ...]:
        """Return the members' log positions that come from the leader's autopilot, for the report.

        The other sidecars need them, above all a sidecar whose server rejects its token: that one can neither
        read its server's log position, nor ask the autopilot.
        """
        return tuple(
            MemberLog(peer, member.last_log_index or 0, max(now - member.log_at, 0.0))
            for peer, member in self.members.items()
            if member.is_log_relayed
        )

    def _main_loop_stopped(self, now: float) -> bool:
        others = sum(not member.removed for member in self.members.values()) - 1
        return self.node.main_loop_stopped(self.thresholds.heartbeat_timeout, now, others=others)

    def _named_configuration(self) -> Configuration | None:
        """Return the configuration with all known names, even those that only a report had."""
        configuration = self.configuration
        return (
            None
            if configuration is None
            else replace(configuration, servers=tuple(map(self.members.named, configuration.servers)))
        )

    def remember(self, now: float) -> Memory:
        """Return what is stored for the next start of the sidecar."""
        members = tuple(
            replace(
                member.remember(self.thresholds, now),
                mutes=self.mutes.remember(peer, now),
                leaderless_for=age(self.node.had_leader_at, now) if member is self.own else None,
            )
            for peer, member in self.members.items()
        )
        return Memory(node=self.node.id, members=members)

    def restore(self, memory: Memory, age: float, now: float) -> bool:
        """Restore the state that was stored ``age`` seconds ago, and return whether it was used.

        A state that is older than an hour, from the future, or from another node is ignored. A member is
        restored only if it still has the same address. Until a source reports the members, the stored ones
        apply.
        """
        if not 0 <= age <= MAX_AGE or self.node.id not in {None, memory.node}:
            return False
        self.members.restore(memory, age, now)
        self.mutes.restore((mute for member in memory.members for mute in member.mutes), now - age)
        if self.node.id is None:
            self.node.id = memory.node
            for server in self.members.remembered:
                if server.id == memory.node:
                    self.node.address = server.address
        for stored in memory.members:
            if stored.leaderless_for is not None:
                self.node.had_leader_at = max(self.node.had_leader_at, now - age - stored.leaderless_for)
        self._update_members(now)
        # The stored members include voters that were removed while offline. The roster lists them as having
        # left, so they are marked as removed again.
        if self.configuration is None:
            self._drop_departed(self._other_voters & self.roster.vacancies.keys(), now)
        return True

    def is_foreign(self, report: Report) -> bool:
        """Return whether a report is from another cluster: no server is in both Raft configurations.

        Two clusters can use the same ids on the same hosts, so the addresses are compared too.
        """
        if self.configuration is None or report.configuration is None or not report.configuration.servers:
            return False
        own_servers = {(server.id, server.address) for server in self.configuration.servers}
        return own_servers.isdisjoint((server.id, server.address) for server in report.configuration.servers)

    def shown_state(self, peer: str) -> State:
        """Return the state to show for a member. An override takes precedence over the detected state."""
        forced = self.overrides[peer].state if peer in self.overrides else IGNORE
        return self.members[peer].detected.state if forced == IGNORE else State(forced)

    def muted(self, now: float) -> set[str]:
        """Return the members that have an override at any sidecar."""
        return {*self.overrides, *(mute.override.peer for mute in self.mutes.active(now))}

    @property
    def was_removed(self) -> bool:
        """Whether the reports show that the cluster has removed this node, which has no leader."""
        return self.remaining_members is not None

    @property
    def woke_at(self) -> float:
        """When this sidecar started, or when its last pause or the last isolation of its node ended."""
        return max(self.resumed_at, self.started_at)

    def has_just_woken(self, now: float) -> bool:
        """Return whether this sidecar has only just started, or come out of a pause or an isolation.

        Its evidence may then still be from before that moment.
        """
        return now - self.woke_at < self.thresholds.suspect_after

    def names(self) -> Mapping[str, str]:
        """Return the short name of each member, by id."""
        return self.members.names

    def name_of(self, peer: str) -> str:
        """Return the short name of a member, of a voter that has left and is not replaced, or of this node.

        This node has a name even if it is not a member. While its id is unknown, pass an empty ``peer``.
        """
        node = self.node
        if peer not in self.members and peer in self.roster.vacancies:
            return self.roster.vacancies[peer].name
        if peer in self.members or peer != (node.id or ""):
            return self.members.names.get(peer, peer)
        server = Server(peer, node.opinion.address or node.address, name=node.opinion.name)
        return spellings(server, self.host_name)[0]

    def set_host_name(self, name: str) -> None:
        """Set the name of the node's host. A name that is not a plain host name counts as unknown."""
        self.host_name, own = name if HOST_NAME.fullmatch(name) else "", self.node.id or ""
        self.members.add_host_names(own, {own: self.host_name})

    def names_of(self, peers: Iterable[str]) -> str:
        """Return the names of some members, as a list for a sentence."""
        return listed(sorted(map(self.name_of, peers)))

    @property
    def expected(self) -> set[str]:
        """The ids of the members, and of the voters that have left and are not replaced yet.

        An operator can set overrides only for these ids.
        """
        return {*self.members, *self.roster.vacancies}

    @property
    def knows_members(self) -> bool:
        """Whether the members are known, from a Raft configuration, the settings or the database."""
        own = self.node.id or self.node.address
        return self.configuration is not None or any(peer != own for peer in self.members)

    @property
    def had_data(self) -> bool:
        """Whether this sidecar has ever seen its node with the data of a cluster."""
        return self.configuration is not None or self.history.had_data

    def has_lost_data(self, now: float) -> bool:
        """Return whether this node had data, and now reports an empty Raft configuration or an empty log.

        A node with a leader does not count, because it gets the data again. Neither does a node that keeps
        its log in memory, and so begins without data at each start.
        """
        status = self.recent_status(now)
        if status is None or status.log_in_memory or not self.had_data or self.node.has_leader:
            return False
        return self.node.opinion.has_no_members or status.last_log_index == status.snapshot_index == 0

    @property
    def is_member(self) -> bool | None:
        """Whether this node is in the Raft configuration of the cluster. None if that is unknown."""
        if self.was_removed:
            return False
        return None if self.configuration is None or self.node.id is None else self.own is not None

    @property
    def is_unlisted(self) -> bool:
        """Whether this node is a member without a leader, and its own Raft configuration lacks it.

        For example, it has started with a ``peers.json`` that has a wrong id. Such a node never starts an
        election, and refuses its vote to the servers that its configuration lacks.
        """
        held, own = self._held_configuration, self.own
        if held is None or own is None or self.was_removed or self.node.status_at == NEVER:
            return False
        return all(server.id != own.server.id for server in held.servers)

    @property
    def speaks_for_cluster(self) -> bool:
        """Whether this sidecar can judge the cluster: its node belongs to it, and is not isolated."""
        return not self.isolated and not self.was_removed and not self.identities.is_outsider

    @property
    def own(self) -> Member | None:
        """This node as a member. None if its id is unknown or not in the configuration."""
        return self.members.get(self.node.id) if self.node.id is not None else None

    def node_up(self, now: float) -> bool:
        """Return whether the node has sent its status within the last 3 T, or ``LATE_VALID`` if it is late.

        T is the HeartbeatTimeout, limited to between 0.3 and 1 s. A healthy node sends a status every T.
        """
        return now - self.node.status_at < (LATE_VALID if self.node.is_late else 3 * self.thresholds.unit)

    def recent_status(self, now: float) -> NodeStatus | None:
        """Return the status of the node, or None if it has not sent one lately."""
        return self.node.status if self.node_up(now) else None

    def recent_opinion(self, now: float) -> ServerOpinion:
        """Return what the node's server reports besides Raft, such as its version and its autopilot's view.

        The result is empty if the node has sent no status lately.
        """
        return self.node.opinion if self.node_up(now) else ServerOpinion()

    def role(self, now: float) -> Role:
        """Return the role of the node, or unknown without a recent status."""
        return self.node.role if self.node_up(now) else Role.UNKNOWN

    def is_own_node_sealed(self, now: float) -> bool:
        """Return whether this node runs, but is sealed. Unlike :meth:`is_sealed`, this needs no member id."""
        return now - self.node.sealed_at < 3 * self.thresholds.unit

    def is_sealed(self, peer: str, now: float) -> bool:
        """Return whether a member runs, but is sealed, according to its own sidecar."""
        if peer == self.node.id:
            return self.is_own_node_sealed(now)
        if received := self.reports.own_report(peer, self.thresholds, now):
            return received.report.sealed
        return now - self.members[peer].sealed_at < self.thresholds.suspect_after

    def is_starting(self, peer: str, now: float) -> bool:
        """Return whether a member's server has not finished starting, according to its own sidecar.

        A server that opens no port during its start looks like a stopped one, and the result is false.
        """
        if peer == self.node.id:
            return self.closed_api.is_starting
        return now - self.members[peer].starting_at < self.thresholds.gone_after

    @property
    def is_api_closed(self) -> bool:
        """Whether the API of the node refuses connections."""
        return self.inputs.api_refuses or self.node.closed_since is not None

    @property
    def is_api_down(self) -> bool:
        """Whether the API of the node does not answer."""
        return self.inputs.up.get("node") is False

    def _all_follow(self, reports: Mapping[str, ReceivedReport], now: float) -> bool:
        """Return whether no voter leads: each one reports that it does not, or its process is gone.

        A voter that is offline because it hangs does not count as gone, since it can still be the leader.
        """
        if self.role(now) is not Role.FOLLOWER:
            return False
        following = {self.node.id, *(peer for peer, received in reports.items() if received.report.follows)}
        return all(
            member.server.id in following or (member.detected.state is State.OFFLINE and not member.hangs)
            for member in self.members.voters
        )

    def _has_leader(self, now: float) -> bool:
        return self.node_up(now) and self.node.has_leader

    def _lacks_leader(self, now: float) -> bool:
        """Return whether the node's data source reports leaders, but names none at present.

        Some sources never name the leader. With such a source, a missing name proves nothing, and the result
        is false. If a source that does name leaders has gone silent, the result is true.
        """
        status = self.node.status
        return status is not None and status.leader_id is not None and not self._has_leader(now)

    def _own_log(self, now: float) -> ReportedLog | None:
        status = self.recent_status(now)
        if status is None or status.log_index is None:
            return None
        return ReportedLog(status.log_index, max(now - self.node.status_at, 0.0), status.term)

    def heartbeat_source(self, now: float) -> HeartbeatSource:
        """Return whether the data source that reports the node's heartbeats is up.

        If that source is down, all heartbeats stop at once, which proves nothing about the members.
        """
        status = self.node.status
        if status is not None and status.heartbeats:
            return HeartbeatSource(up=self.node_up(now), leads_since=self._answered_leader_since(now))
        lag = now - self.node.telemetry_at
        if lag < max(self.thresholds.suspect_after, TELEMETRY_GAP):
            return HeartbeatSource(up=True, lag=lag)
        return HeartbeatSource(up=False)

    def _answered_leader_since(self, now: float) -> float:
        """Return since when this node leads, if any member has answered a heartbeat. Else :data:`NEVER`.

        One answer from any member shows that the source reports heartbeats at all.
        """
        answers = (member.evidence.heartbeat_at > NEVER for member in self.members.values())
        return self.node.leader_since if self.role(now) is Role.LEADER and any(answers) else NEVER

    def _update_isolation(self, now: float, heartbeats: HeartbeatSource) -> None:
        """Update whether this node is isolated: it reaches no majority of the voters, itself included.

        A voter that refuses connections counts as reached, because the refusal proves that the network works.
        When the isolation ends, each member's time without contact starts again. Otherwise, all members would
        be offline right after a network failure.
        """
        voters = self.members.voters
        reached = sum(
            member.server.id == self.node.id or not member.is_unreachable(self.thresholds, now, heartbeats)
            for member in voters
        )
        if voters and reached < majority(len(voters)):
            self.isolated, self._reachable_since = True, None
        elif self.isolated:
            if self._reachable_since is None:
                self._reachable_since = now
            # If the node reaches all voters, the isolation ends at once. If it reaches only a majority, it
            # must do so for twice suspect_after. Without that wait, a voter that answers now and then would
            # end the isolation again and again. Each end would reset every member's time without contact.
            if reached == len(voters) or now - self._reachable_since >= 2 * self.thresholds.suspect_after:
                self.isolated, self.resumed_at = False, now
                for member in self.members.values():
                    member.restart_watch(now if self._reachable_since == NEVER else self._reachable_since)

    def _resume(self, pause: SidecarPaused, now: float) -> None:
        """Handle the end of a pause of the sidecar: drop the reports, and restart the times without contact.

        The sidecar has observed nothing during the pause, so that time must not count against the members. On
        an isolated node, the times restart when the isolation ends.
        """
        self.resumed_at = now
        self.paused_for += pause.seconds
        self.reports.keep_only(())
        if not self.isolated:
            for member in self.members.values():
                member.restart_watch(now)

    def _is_reported_stalled(self, peer: str, reporters: Collection[str], now: float) -> bool:
        """Return whether another sidecar has seen a member stalled for longer than a frozen one can be.

        A member whose whole process is frozen becomes offline before that. So only its main loop hangs.
        """
        times = (now + self.paused_for - ago for ago in (0.0, 10 * self.thresholds.unit))
        rows = [self.observations.row(time) for time in times]
        return any(all(_sees_stalled(row.get(node), peer) for row in rows) for node in reporters)

    def _installing_snapshot(self, now: float) -> bool:
        status = self.recent_status(now)
        if status is not None and status.installing_snapshot:
            return True
        (seen_at, due), own = self.node.snapshot, self.own
        return now < due and own is not None and own.log_changed_at <= seen_at

    def _take_report(self, report: Report, now: float) -> None:
        reporter = self.members.get(report.reporter)
        if reporter is None or report.reporter == self.node.id:
            self.inputs.rejected["report", "not_a_member"] += 1
            return
        self._take_other_report(OtherReport(report.reporter, report), now)
        self.history.hear(report, now)
        reporter.starting_at = now if report.starting else NEVER
        if reporter.removed:
            # The reporter was removed from the cluster, so its report is based on an old Raft configuration.
            # Only three parts of the report are used: which members are muted there, whether the reporter's
            # server is starting, and whether it knows that it was removed.
            self.mutes.take(report, self.expected, now)
            if report.assessment and (report.reporter, Sign.REMOVED) in report.assessment.signs:
                reporter.knew_removal_at = now
        elif report.reporter in self.identities.strangers or self.is_foreign(report):
            self.inputs.rejected["report", "another_cluster"] += 1
        else:
            self.reports.take(report, self.thresholds, now)
            if report.observations:
                known = only_of(report.observations, {*self.members, *self.expected})
                self.observations.merge(report.reporter, known, now + self.paused_for - report.age)
            self.mutes.take(report, self.expected, now)
            if report.assessment and report.assessment.history:
                self.history.take_report(report.reporter, report.assessment.history, report.age, now)
            if row := next((entry for entry in report.members if entry.peer == report.reporter), None):
                reporter.add_own_report(row, now - report.age)
            self._take_answered_ports(report)
            if log := report.log:
                reporter.add_own_log(log.index, log.term, now - report.age - log.age)
            for relayed in report.member_logs:
                self._take_log(relayed, now - report.age)
            if report.leader == self.node.id:
                # A follower keeps naming a dead leader for up to three times the HeartbeatTimeout.
                self.closed_api.add_part(now - report.age - 3 * self.thresholds.heartbeat_timeout)
            self._take_names(report)
            self.members.add_replacements(report.assessment.signs if report.assessment else ())
            self._find_removals(now)

    def _take_answered_ports(self, report: Report) -> None:
        """Record which members' Raft ports have answered the reporter."""
        for row in report.members:
            if row.port_answered and (member := self.members.get(row.peer)):
                member.note_port_answered()

    def _take_other_report(self, other: OtherReport, now: float) -> None:
        member, report = self.members.get(other.peer), other.report
        if member is None:
            return
        self.identities.add_report(other.peer, report, now, node_up=self.node_up(now))
        # A server that stores its id with its data has a new id after it has lost that data.
        is_new_there = report.reporter not in self.members and report.address in {"", member.server.address}
        if (
            is_new_there
            and report.assessment
            and (report.reporter, Sign.NOT_JOINED) in report.assessment.signs
        ):
            member.emptied_at = now

    def _take_names(self, report: Report) -> None:
        """Add the host names and server names from a report. A Nomad server may know only its own name."""
        self.members.add_host_names(report.reporter, dict(report.host_names))
        self.members.add_server_names(report.configuration.servers if report.configuration else ())

    def _find_removals(self, now: float) -> None:
        """Find out from the other sidecars' reports whether this node or other voters were removed.

        This is needed only while this node has no leader, because a node learns of removals from its leader.

        If another sidecar's node has a leader, that node's Raft configuration is up to date. This node was
        removed if it is missing there. If no reporting node has a leader, ``departures.py`` looks for the
        newest configuration in the reports.

        A removed node may have received its own removal as its last entry. Its list of members never changes
        again, so its sidecar must not judge the cluster by that list either.
        """
        own = self.node.id
        if (self.own is None and not self._has_left) or self._has_leader(now):
            return
        reports = (received.report for received in self.reports.credible(self.thresholds, now).values())
        led = [report for report in reports if report.has_leader]
        current = (report.configuration for report in led if report.configuration)
        if members := frozenset(server.id for configuration in current for server in configuration.servers):
            self.remaining_members = None if own in members else members
        elif not led and (departed := self._departed_by_reports(now)):
            if own in departed:
                self.remaining_members = frozenset(self.members.keys() - departed)
            self._drop_departed(departed & self._other_voters, now)

    @property
    def _has_left(self) -> bool:
        """Whether no member has this node's id or its address. A member at that address is an earlier id."""
        return self.is_member is False and all(
            member.server.address != self.node.address for member in self.members.values()
        )

    def _departed_by_reports(self, now: float) -> set[str]:
        """Return the voters that are missing from a newer configuration in any recent report.

        Reports of isolated nodes count too, because such a node can have the newest configuration.
        """
        log = self._own_log(now)
        is_from_log = self.configuration is not None and not self.configuration.needs_leader
        own = OwnKnowledge(
            voters={member.server.id for member in self.members.voters} | self._departed,
            departed=self._departed,
            log_index=log.index if log and is_from_log else None,
            leaderless_for=age(self.node.had_leader_at, now),
        )
        recent = (self.reports.own_report(peer, self.thresholds, now) for peer in self.members)
        return departed_voters(own, (received.report for received in recent if received))

    @property
    def _other_voters(self) -> set[str]:
        return {member.server.id for member in self.members.voters if member is not self.own}

    def _drop_departed(self, peers: set[str], now: float) -> None:
        """Treat these voters as removed, unless the sidecar's own settings list the members."""
        if peers and (self.configuration is not None or not self._static):
            self._departed |= peers
            self.roster.vacate(peers)
            self._update_members(now)

    def _take_probe(self, result: ProbeResult, now: float) -> None:
        member = self.members.get(result.peer)
        if member is None:
            return
        if result.peer == self.node.id and self.node.role is Role.LEADER and _has_grown(member, result.term):
            # The node has a newer term than the one in which it led, so its role is outdated.
            self._set_role(Role.UNKNOWN)
        if result.lacks_volume:
            self.unnamed_without_volume.add(result.peer)
        elif result.kind is ProbeKind.SIDECAR:
            self.unnamed_without_volume.discard(result.peer)
        if member is self.own and result.kind is not ProbeKind.SIDECAR:
            self._take_own_probe(member, result, now)
        result = self.identities.as_evidence(result, now)
        member.add_probe(result, now, self.thresholds)
        if result.other_id and self.identities.other_id(result.peer):
            member.add_stranger()
        main_loop_answered = result.kind is ProbeKind.RAFT and result.round_trip is not None
        if main_loop_answered and result.peer == self.node.id and self.node.role is Role.LEADER:
            self.node.leader_contact_at = max(self.node.leader_contact_at, now - result.age)

    def _take_own_probe(self, own: Member, result: ProbeResult, now: float) -> None:
        """Use a probe of this node's Raft port to tell what a server with a closed API is doing.

        A port with TLS closes the probe without an answer. That counts as a contact only with other evidence
        that the node runs, which is usually its status. Without an API, its part in Raft is that evidence.
        """
        self.closed_api.add_probe(result, now)
        is_opaque = (result.kind, result.outcome) == (ProbeKind.RAFT, Outcome.BAD_ANSWER)
        if is_opaque and not result.other_id and self.closed_api.takes_part(now):
            own.add_process(now - result.age, self.thresholds)

    def _take_heartbeats(self, heartbeats: HeartbeatsAnswered, now: float) -> None:
        member = self.members.get(heartbeats.peer)
        if member is None:
            return
        member.count_heartbeats(heartbeats)
        at = now - heartbeats.age
        leads = self.node.role is Role.LEADER and at >= self.node.leader_since
        if leads and not self.identities.other_id(heartbeats.peer):
            member.add_heartbeat(at, self.thresholds, forgeable=heartbeats.forgeable)

    def _take_status(self, status: NodeStatus, now: float) -> None:
        """Use a status. A late one counts only without a timely status, and if no report names a leader."""
        if not status.late_by or not self._has_timely_source(now):
            self._add_status(status, now)
        elif self.node.is_late:
            self._lose_status(StatusLost(), now)

    def _has_timely_source(self, now: float) -> bool:
        if self.node_up(now) and not self.node.is_late:
            return True
        return any(received.leader for received in self.reports.credible(self.thresholds, now).values())

    def _add_status(self, status: NodeStatus, now: float) -> None:
        at = now - status.age
        # A Raft leader that is still a standby serves no client, and no other server can be active either. So
        # the node counts as having no leader.
        if status.standby and status.role is Role.LEADER:
            status = replace(status, leader_id="", leader_address="")
        node, before = self.node, self.node.status
        node.add_status(status, at)
        if status.leader_id == "" and before is not None and before.leader_id is None:
            # Before this status, no source could tell whether there is a leader. So the time without a leader
            # starts with this status.
            node.leader_since = at
        self._set_role(status.role)
        if status.leader_id is not None:
            self._set_leader(status.leader_id, status.leader_address, at, status.term)
        elif status.role is Role.LEADER:  # the source does not name the leader
            self._set_leader(node.id or "", node.address, at, status.term)
        elif node.leader_id == node.id:
            self._set_leader("", "", at)
        committed = 0 if before is None else before.committed or 0
        if (status.committed or 0) > committed > 0:
            node.previous_commit_at, node.committed_at = node.committed_at, at
            if node.main_loop_at > NEVER:
                self._add_main_loop(at)  # only the main loop raises the commit index
        if own := self.own:
            own.add_status(status, at, self.thresholds)
        self.history.take_status(status, before, now)
        if node.has_leader:
            self._trust_own_configuration(at)
        if status.last_contact is not None and status.role is Role.FOLLOWER:
            self._add_leader_contact(at - status.last_contact, forgeable=status.forgeable)
        if self._held_configuration is not None:
            self._take_configuration(self._held_configuration, at)

    def _trust_own_configuration(self, at: float) -> None:
        """Forget the removals of members that this sidecar has concluded from other sidecars' reports.

        Call this when the node has a leader. The node's own Raft configuration is then up to date.
        """
        self.remaining_members, self.node.had_leader_at = None, at
        if self._departed and self.configuration is not None:
            self._departed = set()
            self._update_members(at)

    def _lose_status(self, lost: StatusLost, now: float) -> None:
        self.node.status_at = NEVER
        self.node.sealed_at = now if lost.sealed else NEVER
        # The lost source also reported the activity of the main loop, so forget when the main loop last
        # worked. After a restart, the node may not report that activity, and the old time would then look
        # like a hang.
        if lost.main_loop:
            self.node.main_loop_at = NEVER
        self.node.closed_since = (self.node.closed_since or now) if lost.refused else None
        if own := self.own:
            own.evidence.status_at = NEVER
            own.ended_at = now if lost.main_loop else own.ended_at
            if lost.observer or lost.refused:
                own.add_disconnect(now)
        self._set_role(Role.UNKNOWN)

    def _take_failed_heartbeat(self, failed: HeartbeatFailed, now: float) -> None:
        if member := self.members.get(failed.peer):
            member.heartbeat_failures_total += 1
            at = now - failed.age
            if self.node.role is Role.LEADER and at >= self.node.leader_since:
                member.add_failed_heartbeat(at)

    def _take_leader_heartbeat(self, heard: LeaderHeard, now: float) -> None:
        node, at = self.node, now - heard.age
        node.leader_heartbeat_at = max(node.leader_heartbeat_at, at)
        leader = self.members.get(node.leader_id)
        if node.role is Role.FOLLOWER and not (leader and leader.may_be_succeeded(self.thresholds, at)):
            self._add_leader_contact(at, forgeable=heard.forgeable)
            if not node.leader_id and not node.finds_no_active:
                node.leader_contact_at = max(node.leader_contact_at, at)

    def _add_leader_contact(self, at: float, *, forgeable: bool) -> None:
        leader = self.members.get(self.node.leader_id)
        # A contact from before this leader was known does not count. Such a contact can be from an election,
        # because Raft records a granted vote as a contact too.
        if leader is not None and at >= self.node.leader_since:
            if at > leader.evidence.heartbeat_at:
                leader.add_heartbeat(at, self.thresholds, forgeable=forgeable)
            self.node.leader_contact_at = max(self.node.leader_contact_at, at)

    def _take_leader(self, change: LeaderChanged, now: float) -> None:
        at = now - change.age
        # The observer queues leader changes while it is disconnected. A change from before its present
        # connection is outdated, so ignore it.
        if at >= self.node.introduced_at:
            self._set_leader(change.leader_id, change.leader_address, at)

    def _take_role(self, change: RoleChanged, now: float) -> None:
        if now - change.age < self.node.introduced_at:
            return
        if change.role is Role.LEADER and self.node.role is not Role.LEADER and (own := self.own):
            # The node has won an election, so its recorded term is outdated. Forget that term. Otherwise, the
            # node would look like a second leader of the old term.
            own.term = None
        self._set_role(change.role)

    def _take_telemetry(self, heard: TelemetryHeard, now: float) -> None:
        if heard.main_loop is not None:
            self._take_main_loop(heard.main_loop, now)
        self.node.add_telemetry(heard, now)

    def _take_main_loop(self, worked: MainLoopWorked, now: float) -> None:
        at = now - worked.age
        if not worked.within:
            self.node.main_loop_seen_at = max(self.node.main_loop_seen_at, at)
        elif self.node.main_loop_seen_at >= at - worked.within:
            return  # other telemetry has already shown the exact time of this sign of the main loop
        self.node.snapshot = at, (at + worked.within + TELEMETRY_GAP if worked.installs_snapshot else NEVER)
        if worked.any_group and self.own is not None and self.own.speaks_raft:
            # The process can run several Raft groups, and this telemetry can be from the main loop of another
            # group. The node's Raft port answers probes, which test the right main loop. So the telemetry is
            # not added to the member's evidence.
            self.node.main_loop_at = max(self.node.main_loop_at, at)
        else:
            self._add_main_loop(at, worked.within)

    def _add_main_loop(self, at: float, within: float = 0.0) -> None:
        self.node.main_loop_at = max(self.node.main_loop_at, at)
        if own := self.own:
            # The main loop has worked at some time between ``at - within`` and ``at``. Record the earliest of
            # these times. If this sidecar began to watch the node (armed_at) within that period, record
            # armed_at instead, because the report to the other sidecars leaves out older evidence.
            own.add_main_loop(max(at - within, min(at, own.evidence.armed_at)))

    def _take_log(self, log: MemberLog, now: float) -> None:
        if member := self.members.get(log.peer):
            member.add_relayed_log(log, now, self.thresholds)
        if log.peer == self.node.id and not log.repeated_for:
            # The leader relays a position only if the member's statistics are new. In an idle cluster, they
            # differ in the last contact. The autopilot's "healthy" is no such proof: it outlasts a stop.
            self.closed_api.add_part(now - log.age)

    def _set_role(self, role: Role) -> None:
        if self.node.set_role(role):
            self._reset_heartbeats()

    def _set_leader(self, leader_id: str, address: str, at: float, term: int | None = None) -> None:
        if self.node.set_leader(leader_id, address, at, term):
            self._reset_heartbeats()

    def _reset_heartbeats(self) -> None:
        """Remove the heartbeats as evidence: they are valid only while the leader stays the same."""
        for member in self.members.values():
            member.evidence.heartbeat_at = member.heartbeat_failed_at = NEVER

    def _take_identity(self, identity: NodeIdentity, now: float) -> None:
        node = self.node
        if not identity.id:
            node.address = identity.address
            self._update_members(now)
            return
        if identity.id != node.id:
            if node.id is not None:
                self.members.forget_restored(now)
                self.mutes, self.roster = Mutes(), Roster(self.roster.configured, has_new_id=True)
                self._is_of_former_id = True
            elif self.configuration is None and node.address != identity.id:
                # Until now, the node was listed by its address. Dropping that entry is not a removal.
                self.members.pop(node.address, None)
            self._reachable_since = NEVER
            node.address, self.remaining_members, self._departed = "", None, set()
        node.id = identity.id
        node.address = identity.address or node.address  # some sources know only the id
        node.introduced_at = now
        if identity.heartbeat_timeout is not None:
            self._reported_heartbeat_timeout = identity.heartbeat_timeout
            self.thresholds = Thresholds.of(identity.heartbeat_timeout, self.thresholds.policy)
        self._update_members(now)

    def _take_introduction(self, introduction: Introduction, now: float) -> None:
        """Use another sidecar's members in place of the stored ones, which this sidecar lacks.

        Without a leader, Vault names neither its id nor the members. A sidecar that starts without its
        database during an outage could otherwise fetch no report, and so not get its past from the others.
        """
        if self.node.id is None and not self.knows_members:
            self.restore(Memory.of_servers(introduction.node, introduction.servers), 0.0, now)

    def _take_configuration(self, configuration: Configuration, now: float) -> None:
        if not configuration.servers:
            return  # the node is not bootstrapped yet
        node = self.node
        # A node without a leader may have restarted, and its log can have an older configuration than the one
        # that this sidecar knows. So the reported configuration is held until the node has a leader.
        self._held_configuration = configuration if self.configuration and self._lacks_leader(now) else None
        if self._held_configuration is not None:
            return
        previous, self.configuration, self._departed = self.configuration, configuration, set()
        self._is_of_former_id = False
        # The new configuration can list this node's id with a different address, while the node still runs at
        # its old one. In that case, record the old address in left_address.
        was_here = self.own is not None and node.opinion.address in {
            self.own.server.address,
            node.left_address,
        }
        new = next((server.address for server in configuration.servers if server.id == node.id), "")
        node.left_address = node.opinion.address if was_here and differ(new, node.opinion.address) else ""
        if previous is None or configuration.servers != previous.servers:
            # The servers in the configuration have changed. An isolated node normally has to reach a majority
            # for a while before its isolation ends. If it reaches a majority of the new voters, skip that
            # wait: the cause is the new configuration, and not a network that may fail again.
            self._reachable_since = NEVER
        self._update_members(now, grace=None if previous is None else self.thresholds.join_grace)

    def _update_members(self, now: float, grace: float | None = None) -> None:
        """Update the members from the Raft configuration, else the static members, else the stored ones.

        ``grace`` is the time that a new member has to start, as in :meth:`Members.change`.
        """
        configured: set[str] = set()
        left: set[str] = set()
        if self.configuration is not None:
            if self.configuration.needs_leader:
                # A member that is removed on purpose can look as if it had failed first. ``left`` collects
                # the members for which that is possible, so that their removal does not count as a failure.
                #
                # The server reports its Raft configuration only while there is a leader. A leader that
                # removes itself stops at once, and only the next leader reports the removal.
                left = {self.node.leader_before(now - self.thresholds.suspect_after)}
                # A follower stops at once when it is removed, and a busy leader reports the removal seconds
                # later. So a member that failed less than ``join_grace`` ago may have left on purpose too.
                limit = self.thresholds.join_grace
                left |= {peer for peer, member in self.members.items() if member.failed_for(now) < limit}
            servers = self.configuration.servers
            configured = {server.id for server in self._static}
        else:
            servers = self._static or self.members.remembered
            own, address = self.node.id, self.node.address
            if own is not None and all(server.id != own for server in servers):
                servers = (Server(id=own, address=address), *servers)
            elif own is None and address and all(server.address != address for server in servers):
                # The node is listed by its address until a source reports its id.
                servers = (Server(id=address, address=address), *servers)
        servers = tuple(server for server in servers if server.id not in self._departed)
        self.members.change(
            servers, self.node.id, self.thresholds, now, grace=grace, configured=configured, left=left
        )
        self.identities.set_servers(servers, self._static)


def _has_grown(member: Member, term: int | None) -> bool:
    return term is not None and member.term is not None and term > member.term


def _sees_stalled(entry: LogEntry | None, peer: str) -> bool:
    view = entry.seen.members.get(peer) if entry else None
    return view is not None and view.sight in {Sight.STALLED, Sight.FROZEN}
