"""What one sidecar knows about its node and the members, and the answers that follow from it.

``state.py`` names the modules that change it.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from raft_exporter.cluster.closed_api import ClosedApi
from raft_exporter.cluster.evidence import (
    Configuration,
    NodeStatus,
    Report,
    ReportedLog,
    Role,
    Server,
    ServerOpinion,
)
from raft_exporter.cluster.history import History
from raft_exporter.cluster.identity import Identities
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.cluster.member import HeartbeatSource, Member
from raft_exporter.cluster.membership import Members
from raft_exporter.cluster.mutes import Mutes
from raft_exporter.cluster.names import HOST_NAME, listed, spellings
from raft_exporter.cluster.node import LATE_VALID, Node
from raft_exporter.cluster.observation_log import Log
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.cluster.reports import (
    MAX_REPORTERS,
    Reports,
)
from raft_exporter.cluster.roster import Roster
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.cluster.volume import DataVolume

TELEMETRY_GAP: Final = 3.0
"""The longest normal gap in a node's telemetry, in seconds.

An idle node sends telemetry once per second, and two packets in a row can be lost.
"""


class Knowledge:
    """The fields of the cluster state, and its queries."""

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
        self.departed: set[str] = set()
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
        self.static = tuple(static)
        self.host_name = ""
        self.held_configuration: Configuration | None = None
        """A configuration that the node reported without a leader.

        Such a configuration may be outdated, so it is applied only when the node has a leader again.
        """
        self.is_of_former_id = False
        """Whether ``configuration`` was read before the node got a new id, perhaps in a new cluster."""
        self.reported_heartbeat_timeout: float | None = None
        self.reachable_since: float | None = None
        """While this node counts as isolated: since when it has been reaching a majority of the voters again.

        The value is None while the node reaches no majority. Normally, the isolation ends only after the node
        has reached a majority for a while. To skip that wait, the value is set to :data:`NEVER` when the
        voters or the node's id change.
        """

    @property
    def is_large(self) -> bool:
        """Whether the cluster has ten or more members, so that each sidecar fetches only some reports."""
        return len(self.members) > MAX_REPORTERS + 1

    def detection_interval(self, now: float) -> float:
        """Return the seconds until ``ClusterState.detect`` has to be called again."""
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

    def opaque_ports(self, now: float) -> tuple[tuple[str, float], ...]:
        """Return the members whose Raft ports have lately closed a probe, each with the seconds since."""
        ages = ((peer, now - member.evidence.opaque_at) for peer, member in self.members.items())
        return tuple((peer, max(each, 0.0)) for peer, each in ages if each < self.thresholds.suspect_after)

    def main_loop_stopped(self, now: float) -> bool:
        """Return whether the node's main loop has stopped working."""
        others = sum(not member.removed for member in self.members.values()) - 1
        return self.node.main_loop_stopped(self.thresholds.heartbeat_timeout, now, others=others)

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
        held, own = self.held_configuration, self.own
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

    def has_leader(self, now: float) -> bool:
        """Return whether the node has lately reported that it has a leader."""
        return self.node_up(now) and self.node.has_leader

    def lacks_leader(self, now: float) -> bool:
        """Return whether the node's data source reports leaders, but names none at present.

        Some sources never name the leader. With such a source, a missing name proves nothing, and the result
        is false. If a source that does name leaders has gone silent, the result is true.
        """
        status = self.node.status
        return status is not None and status.leader_id is not None and not self.has_leader(now)

    def own_log(self, now: float) -> ReportedLog | None:
        """Return the position of the node's log, or None without a recent status that has it."""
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

    def installing_snapshot(self, now: float) -> bool:
        """Return whether the node is installing a snapshot."""
        status = self.recent_status(now)
        if status is not None and status.installing_snapshot:
            return True
        (seen_at, due), own = self.node.snapshot, self.own
        return now < due and own is not None and own.log_changed_at <= seen_at

    @property
    def other_voters(self) -> set[str]:
        """The ids of the voters, except for this node."""
        return {member.server.id for member in self.members.voters if member is not self.own}
