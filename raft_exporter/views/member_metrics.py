"""The metrics that have a series for each member."""

from collections.abc import Iterable, Iterator
from functools import lru_cache
from typing import Final, TypeAlias

from msgspec.structs import asdict, replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind, Role
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.links import LinkState, observed_links
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.override import FORCED, Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, State
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.views import metrics
from raft_exporter.views.api_types import MemberView
from raft_exporter.views.cluster_view import member_view
from raft_exporter.views.metrics import Metric
from raft_exporter.views.problem_labels import LOOKBACK
from raft_exporter.views.text_format import Buckets, Family, Sample

REMOVED: Final = "removed"
"""The ``suffrage`` of a member that the cluster removed while it was offline."""

_OF_PEERS: Final = [metric for metric in metrics.METRICS if metric.name.startswith("raft_peer_")]
_UNOBSERVED: Final = "unknown"
_STATES: Final = tuple(State)
_FAILURES: Final = [outcome for outcome in Outcome if outcome is not Outcome.OK]
_FEW_HEARTBEAT_BOUNDS: Final = (0.001, 0.005, 0.025, 0.1, 0.5, 2.5)
_FEW_PROBE_BOUNDS: Final = dict.fromkeys(ProbeKind, _FEW_HEARTBEAT_BOUNDS[1:]) | {ProbeKind.SIDECAR: ()}

_Rows: TypeAlias = dict[Metric, list[Sample]]


class MemberMetrics:
    """The metrics whose names begin with ``raft_peer_``."""

    def __init__(self, state: ClusterState, health: HealthChecks) -> None:
        self._state, self._health = state, health
        self._heartbeats, self._heartbeats_at = 0, NEVER

    def collect(self, verdict: Verdict, now: float, wall: float, *, small: bool) -> Iterator[Family]:
        """Yield the members' metrics.

        ``now`` is the time of the cluster state's clock, ``wall`` the Unix time.
        """
        rows: _Rows = {metric: [] for metric in _OF_PEERS}
        state, named, led_lately = self._state, self._named(now), self._led_lately(now)
        autopilot = dict(state.recent_opinion(now).autopilot)
        links = observed_links(state, now).get(state.node.id or "", {})
        for peer, member in state.members.items():
            name = state.name_of(peer)
            view = member_view(state, peer, member.server.name if name == peer else name, now, wall)
            _add_state(rows, view, small=small)
            _add_override(rows, peer, state.overrides.get(peer), small=small)
            _add_counters(rows, member, small=small, led_lately=led_lately)
            if view.name and peer in named:
                rows[metrics.PEER_NAME].append(((peer, view.name), 1))
            if (voter := verdict.voters.get(peer)) and replace(view, standing=voter.standing).is_not_counted:
                rows[metrics.PEER_NOT_COUNTED].append(((peer,), 1))
            if peer in autopilot:
                rows[metrics.PEER_AUTOPILOT_HEALTHY].append(((peer,), autopilot[peer]))
            if (link := links[peer].state if peer in links else _UNOBSERVED) is not LinkState.CONNECTED:
                rows[metrics.PEER_LINK].append(((peer, link), 1))
            contact_age = member.contact_age(now)
            rows[metrics.PEER_LAST_CONTACT].append(
                ((peer,), 0 if contact_age is None else wall - contact_age)
            )
        yield from rows.items()

    def _named(self, now: float) -> set[str | None]:
        """Return the ids of the members whose names are exported, so that an alert can show them.

        These are the members with a problem, and this node if it is the leader.
        """
        leader = self._state.node.id if self._state.role(now) is Role.LEADER else None
        return {
            leader,
            *(problem.peer for problem in self._health.episodes.open.values()),
        }

    def _led_lately(self, now: float) -> bool:
        """Return whether members have answered heartbeats of this node lately."""
        total = sum(member.heartbeats_total for member in self._state.members.values())
        if total != self._heartbeats:
            self._heartbeats, self._heartbeats_at = total, now
        return now - self._heartbeats_at < LOOKBACK


@lru_cache(maxsize=1 << 10)
def one_of(values: Iterable[str], current: str, *labels: str) -> tuple[Sample, ...]:
    """Return one sample for each of ``values``: 1 for ``current``, and 0 for the others.

    The value becomes the last label, after ``labels``.
    """
    return tuple(((*labels, value), value == current) for value in values)


def _add_state(rows: _Rows, view: MemberView, *, small: bool) -> None:
    peer, suffrage = view.id, REMOVED if view.removed else view.suffrage
    rows[metrics.PEER_INFO].append(((peer, view.name, view.address, suffrage), 1))
    if view.abandoned:
        rows[metrics.PEER_ABANDONED].append(((peer,), 1))
    rows[metrics.PEER_STATE] += one_of(State, view.state, peer)
    rows[metrics.PEER_JUDGED_STATE] += one_of(State, view.judged_state, peer)
    rows[metrics.PEER_STATE_AGE].append(((peer,), view.since_seconds))
    rows[metrics.PEER_SILENCE] += [
        ((peer, source), seconds)
        for source, seconds in asdict(view.silence_seconds).items()
        if seconds is not None or not small
    ]
    rows[metrics.PEER_FLAPPING].append(((peer,), view.flapping))
    rows[metrics.PEER_TERM].append(((peer,), view.term))
    rows[metrics.PEER_LAST_LOG_INDEX].append(((peer,), view.last_log_index))


def _add_override(rows: _Rows, peer: str, override: Override | None, *, small: bool) -> None:
    if override:
        rows[metrics.PEER_OVERRIDE] += one_of((override.state,) if small else FORCED, override.state, peer)
        rows[metrics.PEER_OVERRIDE_ACTIVE].append(((peer, override.state), 1))
        rows[metrics.PEER_OVERRIDE_EXPIRY].append(((peer,), override.expires_at))
    elif not small:
        rows[metrics.PEER_OVERRIDE] += one_of(FORCED, "", peer)
        rows[metrics.PEER_OVERRIDE_EXPIRY].append(((peer,), 0))


def _add_counters(rows: _Rows, member: Member, *, small: bool, led_lately: bool) -> None:
    peer = member.server.id
    rows[metrics.PEER_HEARTBEATS].append(((peer,), member.heartbeats_total))
    rows[metrics.PEER_HEARTBEAT_FAILURES].append(((peer,), member.heartbeat_failures_total))
    rows[metrics.PEER_TRANSITIONS] += [((peer, to), member.transitions.get(to, 0)) for to in _STATES]
    if not small or (led_lately and member.heartbeats_total):
        durations = Buckets(member.heartbeats, _FEW_HEARTBEAT_BOUNDS if small else BOUNDS)
        rows[metrics.PEER_HEARTBEAT_DURATION].append(((peer,), durations))
    for kind, record in member.probes.items():
        if (small or kind is ProbeKind.TCP) and not record.total:
            continue
        rows[metrics.PEER_PROBES].append(((peer, kind), record.total))
        rows[metrics.PEER_PROBE_FAILURES] += [
            ((peer, kind, reason), record.failures.get(reason, 0)) for reason in _FAILURES
        ]
        durations = Buckets(record.durations, _FEW_PROBE_BOUNDS[kind] if small else BOUNDS)
        rows[metrics.PEER_PROBE_DURATION].append(((peer, kind), durations))
