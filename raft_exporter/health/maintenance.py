"""Decides which member may restart next, what its maintenance mutes, and when that maintenance ends.

A maintenance is an override with ``until_online``. It reserves the next restart for one member, mutes the
problems that a restart causes, and ends by itself when the member has restarted and caught up.

The reservation is a vote, so it needs neither a shared token nor synchronized clocks. Each sidecar chooses
one of the members that have an override, names that member in its report, and keeps naming it. A member has
the reservation if the sidecars of a majority of the voters name it. Any two majorities share a sidecar, so
two members never have the reservation at the same time.

The restart advice reads the reservation, and the observation has the mutes.
"""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple, TypeAlias

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ReportedOverride
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.reports import ReceivedReport
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import DOWN, State
from raft_exporter.health.checks.check import CheckInput, HealthCheck
from raft_exporter.health.history.log_lag import CAUGHT_UP
from raft_exporter.health.inputs.sidecar_status import CLOCK_DIFFERENCE
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.moment import ClusterMoment

_SETTLED: Final = 20.0
"""Seconds for which a restarted member must be healthy again before its maintenance ends.

One HeartbeatTimeout is added to this time. The wait lets Prometheus scrape all sidecars, and see that the
member's problems have ended, while those problems are still muted.
"""

_TAKE_PART: Final = {Kind.FULL_DISK, Kind.CANNOT_CONNECT, Kind.CRASHES}
"""The faults with which a member still follows the leader."""

_Identity: TypeAlias = tuple[str, float]
"""Identifies one override at all sidecars: the id of its member, and its ``set_at``."""


class _Start(NamedTuple):
    """When this sidecar learned of an override, and how many probes of its member had timed out by then."""

    at: float
    timeouts: int


def own_overrides(state: ClusterState) -> tuple[ReportedOverride, ...]:
    """Return the active overrides of this sidecar, for its report."""
    return tuple(
        ReportedOverride(peer, override.set_at, override.until_online, override.author, override.reason)
        for peer, override in state.overrides.items()
    )


def all_overrides(state: ClusterState, now: float) -> list[ReportedOverride]:
    """Return the overrides of this sidecar, and those that it knows only from other sidecars' reports.

    An override of the second kind is called a mute. It stays in effect even while the sidecar that reported
    it does not answer.
    """
    overrides = (*own_overrides(state), *(mute.override for mute in state.mutes.active(now)))
    expected = state.expected
    return [override for override in overrides if override.peer in expected]


def in_maintenance(state: ClusterState, now: float) -> frozenset[str]:
    """Return the members that have a maintenance at any sidecar."""
    return frozenset(override.peer for override in all_overrides(state, now) if override.until_online)


def muted_members(check: HealthCheck, overrides: Iterable[ReportedOverride]) -> set[str]:
    """Return the members whose overrides mute a check. A maintenance mutes only what a restart can cause."""
    return {each.peer for each in overrides if check.is_muted_by_maintenance or not each.until_online}


class Maintenance:
    """The maintenances that this sidecar knows, and the member for which it reserves the next restart."""

    def __init__(self) -> None:
        self.reserved = ""
        """The member that this sidecar names for the next restart. Empty if it names none."""
        self.finished: set[_Identity] = set()
        """The maintenances whose member has restarted and caught up."""
        self._starts: dict[_Identity, _Start] = {}
        self._away_at: dict[_Identity, float] = {}
        """For each maintenance whose restart has begun: when its member was last down or behind."""
        self._requested_at: dict[_Identity, float] = {}
        """When each recent override was last known to be active."""

    @property
    def restarted(self) -> tuple[_Identity, ...]:
        """The maintenances whose restart has begun, for this sidecar's report.

        After a reboot, the member's own sidecar is new, and learns of the restart from these reports.
        """
        return tuple(self._away_at)

    def update(self, inputs: CheckInput, moment: ClusterMoment) -> None:
        """Follow each maintenance, and choose the member for the next restart."""
        state, now = inputs.state, inputs.now
        active = _active(state, now)
        recent = {key: at for key, at in self._requested_at.items() if now - at < CLOCK_DIFFERENCE}
        self._requested_at = recent | {(override.peer, override.set_at): now for override in active}
        overrides = {(override.peer, override.set_at): override for override in self._requests(state, active)}
        self._starts = {
            key: self._starts.get(key) or _Start(now, _timeouts(state.members[key[0]])) for key in overrides
        }
        self._away_at = {key: at for key, at in self._away_at.items() if key in overrides}
        for key, override in overrides.items():
            if key in self._away_at:
                self._away_at[key] = self._away_at[key] if _is_back(inputs, moment, override.peer) else now
            elif override.until_online and _has_restarted(inputs, override, self._starts[key]):
                self._away_at[key] = now
        # A server that leaves the cluster when it stops is a new member after its start.
        for override in active:
            if override.until_online and override.peer in state.expected - state.members.keys():
                self._away_at[override.peer, override.set_at] = now
        settled = _SETTLED + state.thresholds.heartbeat_timeout
        self.finished = {key for key, at in self._away_at.items() if now - at > settled}
        self._reserve(state, now)

    def waiting(self, state: ClusterState, now: float) -> list[str]:
        """Return the members that have an override at any sidecar, the one with the oldest override first."""
        requests = self._requests(state, _active(state, now))
        ordered = sorted(requests, key=lambda override: (override.set_at, override.peer))
        return list(dict.fromkeys(override.peer for override in ordered))

    def supporters(self, state: ClusterState, peer: str, now: float) -> set[str]:
        """Return the voters whose sidecars have reserved the next restart for a member."""
        return {voter for voter, named in self._choices(state, now).items() if named == peer}

    def is_reserved_for(self, state: ClusterState, peer: str, now: float) -> bool:
        """Return whether the sidecars of most voters have reserved the next restart for a member."""
        return len(self.supporters(state, peer, now)) >= majority(len(state.members.voters))

    def _requests(self, state: ClusterState, active: Iterable[ReportedOverride]) -> list[ReportedOverride]:
        """Return the overrides whose members compete for the next restart.

        These are the ``active`` overrides. An override that was active within the last ``CLOCK_DIFFERENCE``
        seconds counts too, if the last report of another sidecar still lists it.

        The reason is that clocks can differ. Suppose that an override was set on n1, whose clock is behind.
        This sidecar's copy of the override then expires too early, and only n1's report keeps it active here.
        If that report is late, the override must not lose its reservation.
        """
        late = (
            override
            for override in _shared(state.reports.latest().values())
            if (override.peer, override.set_at) in self._requested_at
        )
        return [override for override in (*active, *late) if override.peer in state.members]

    def _reserve(self, state: ClusterState, now: float) -> None:
        """Choose the member that this sidecar names for the next restart.

        The sidecar keeps its choice while that member can still get a majority. Otherwise, it takes the
        member that most sidecars name, and in a tie the one with the oldest override.
        """
        waiting = self.waiting(state, now)
        if self.reserved not in waiting:
            self.reserved = ""
        if not waiting:
            return
        named = Counter(peer for peer in self._choices(state, now).values() if peer in waiting)
        voters = len(state.members.voters)
        # Keep the present choice if it can still get a majority, because few enough sidecars name another
        # member.
        if self.reserved and named.total() - named[self.reserved] <= voters - majority(voters):
            return
        # If no sidecar has chosen a member yet, wait for ``suspect_after`` first. Two overrides may have been
        # set at the same moment on different hosts. After the wait, all sidecars know both, and so choose the
        # same member.
        if named or now - min(self._starts.values()).at >= state.thresholds.suspect_after:
            self.reserved = max(waiting, key=lambda peer: named[peer])

    def _choices(self, state: ClusterState, now: float) -> dict[str, str]:
        """Return, by voter, the member for which that voter's sidecar has reserved the next restart.

        The value is empty if the sidecar has reserved none.
        """
        reports = state.reports.credible(state.thresholds, now)
        choices = {peer: received.assessment.reserved or "" for peer, received in reports.items()}
        choices[state.node.id or ""] = self.reserved
        return {
            peer: choices[peer]
            for peer, member in state.members.items()
            if member.is_voter and peer in choices
        }


def _active(state: ClusterState, now: float) -> list[ReportedOverride]:
    """Return the overrides that are active here, or at another sidecar that has reported lately.

    Reports of isolated nodes do not count.
    """
    return [*all_overrides(state, now), *_shared(state.reports.credible(state.thresholds, now).values())]


def _shared(reports: Iterable[ReceivedReport]) -> Iterator[ReportedOverride]:
    """Yield the overrides in the reports that list no mutes.

    A sidecar that can't share its overrides, as without a token, lists them as mutes in its report.
    :func:`all_overrides` already returns those.
    """
    sharing = (received for received in reports if not received.report.muted)
    return (override for received in sharing for override in received.assessment.overrides)


def _has_restarted(inputs: CheckInput, override: ReportedOverride, start: _Start) -> bool:
    """Return whether there is evidence that the member of a maintenance has begun its restart.

    Timed-out probes alone are not enough, because packets can be lost. A new sidecar beside the member is not
    enough either. Both together count as a reboot.
    """
    state, member = inputs.state, inputs.state.members[override.peer]
    if member.detected.state in DOWN or max(member.last_failure_at, member.stopped_at) > start.at:
        return True
    # This sidecar's own node has begun its restart if the host has booted or the process has ended since the
    # override was set, or if the API port is closed.
    ended_at = max(inputs.sidecar.booted_at, inputs.sidecar.restarted_at)
    if member is state.own and (ended_at > override.set_at or state.node.closed_since is not None):
        return True
    reports = state.reports.credible(state.thresholds, inputs.now)
    if any(
        (override.peer, override.set_at) in received.assessment.restarted for received in reports.values()
    ):
        return True
    own = reports.get(override.peer)
    is_new = (
        own is not None and own.assessment.uptime is not None and own.at - own.assessment.uptime > start.at
    )
    return is_new and _timeouts(member) > start.timeouts


def _is_back(inputs: CheckInput, moment: ClusterMoment, peer: str) -> bool:
    """Return whether a member is online, follows the leader, and has caught up."""
    log, fault = inputs.trends.log, moment.faults.get(peer)
    has_caught_up = peer not in log.returning and (log.behind.get(peer) or 0.0) <= CAUGHT_UP
    is_online = inputs.state.members[peer].detected.state is State.ONLINE
    return is_online and has_caught_up and (fault is None or fault.kind in _TAKE_PART)


def _timeouts(member: Member) -> int:
    """Return how many probes of a member have timed out. Requests to its sidecar do not count."""
    return sum(
        record.failures[Outcome.TIMEOUT]
        for kind, record in member.probes.items()
        if kind is not ProbeKind.SIDECAR
    )
