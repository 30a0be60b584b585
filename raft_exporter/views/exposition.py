"""The Prometheus metrics, read from the cluster state at each scrape."""

import platform
from collections.abc import Callable, Iterable, Iterator, Set
from functools import lru_cache
from itertools import chain
from typing import Final

from raft_exporter import __version__
from raft_exporter.cluster.evidence import ObservationKind, Role, Suffrage, Timer
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config.reloader import Reloads
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Subject
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.verdict.effect import EFFECT_NUMBERS
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.logs import OUTPUT
from raft_exporter.sources.node_api.write_probe import WriteProbe
from raft_exporter.views import metrics
from raft_exporter.views.api_types import NodeView
from raft_exporter.views.cluster_view import node_view
from raft_exporter.views.member_metrics import MemberMetrics, one_of
from raft_exporter.views.metrics import Metric
from raft_exporter.views.problem_labels import EndedSeries
from raft_exporter.views.process_metrics import process_metrics
from raft_exporter.views.text_format import Buckets, Family, Sample, render
from raft_exporter.views.verdict_metrics import VerdictMetrics

CONTENT_KIND: Final = "raft"
"""The value of the label ``kind`` in ``raft_node_info`` if the sidecar does not use the node's API."""

_FEW_WRITE_BOUNDS: Final = (0.005, 0.01, 0.025, 0.1, 0.5, 2.5)
"""The bucket bounds of the write probe's histogram in the small set of series (``?series=small``)."""

_WHILE_ACTIVE: Final = {metrics.PEER_LINK.name, metrics.PEER_OVERRIDE_ACTIVE.name}
"""The metrics whose series exist only while there is something to report."""
_WHILE_ACTIVE_IF_SMALL: Final = _WHILE_ACTIVE | {
    metrics.HEALTH_CHECK.name,
    metrics.PEER_OVERRIDE.name,
    metrics.PEER_OVERRIDE_EXPIRY.name,
}
"""The metrics whose series exist only while there is something to report, in the small set of series."""


class Exposition:
    """All metrics of a sidecar.

    ``now`` returns the time of the cluster state's clock, ``perf`` a monotonic time, ``wall`` the Unix time,
    ``lag`` the delay of the event loop, all in seconds. ``store_errors`` returns the number of database
    errors, ``kind`` the system that the node belongs to, and ``reloads`` the result of the last configuration
    reload. ``better_url`` returns the URL of another sidecar if notifications should link to that one, and
    else an empty text. ``write_probe`` returns the write probe, or None if the probe is off.
    """

    def __init__(
        self,
        state: ClusterState,
        *,
        now: Callable[[], float],
        perf: Callable[[], float],
        wall: Callable[[], float],
        lag: Callable[[], float],
        store_errors: Callable[[], int],
        kind: Callable[[], str | None] = lambda: None,
        reloads: Callable[[], Reloads] | None = None,
        health: HealthChecks | None = None,
        p99: Callable[[Timer, float], float | None] = lambda *_: None,
        better_url: Callable[[], str] = str,
        write_probe: Callable[[], WriteProbe | None] = lambda: None,
    ) -> None:
        self._write_probe = write_probe
        self._p99 = p99
        self._ended = {name: EndedSeries() for name in _WHILE_ACTIVE_IF_SMALL}
        self._state = state
        self._now = now
        self._perf = perf
        self._wall = wall
        self._lag = lag
        self._store_errors = store_errors
        self._kind = kind
        started = Reloads(successful=True, succeeded_at=wall())
        self._reloads = reloads or (lambda: started)
        self._health = health or HealthChecks()
        self._member_metrics = MemberMetrics(state, self._health)
        self._verdict_metrics = VerdictMetrics(state, self._health, better_url)

    def text(
        self,
        *,
        openmetrics: bool = False,
        names: Set[str] = frozenset(),
        small: bool = False,
        url: str = "",
    ) -> str:
        """Return the text of a scrape: all metrics, or those with one of these ``names``."""

        def rendered(own: Iterable[Family]) -> str:
            families = chain(own, process_metrics())
            wanted = (family for family in families if not names or family[0].names & names)
            return render(wanted, openmetrics=openmetrics)

        with INTERNAL_ERRORS.caught("metrics"):
            return rendered(self.collect(small=small, url=url))
        # After an internal error, export none of the cluster's metrics. With a partial set, the cluster's
        # problems would seem to have ended.
        return rendered([_internal_errors(url)])

    def collect(self, *, small: bool = False, url: str = "") -> Iterator[Family]:
        """Yield every metric family of :mod:`raft_exporter.views.metrics`.

        The ``small`` set has fewer buckets, and omits series that have nothing to report. ``url`` is the
        address that the scraper has used.
        """
        started = self._perf()
        now = self._now()
        node = node_view(self._state, now)
        yield from self._node(node, now)
        sparse = _WHILE_ACTIVE_IF_SMALL if small else _WHILE_ACTIVE
        verdict = self._health.verdict(self._state, now)
        yield from self._verdict_metrics.collect(verdict, node.term, url, now)
        cluster = self._cluster(verdict, now, small)
        members = self._member_metrics.collect(verdict, now, self._wall(), small=small)
        for metric, samples in chain(cluster, self._writes(verdict, small), members):
            yield metric, self._with_ended(metric, samples, now) if metric.name in sparse else samples
        yield from self._exporter()
        yield _internal_errors(url)
        yield metrics.SCRAPE_DURATION, _one(self._perf() - started)

    def _with_ended(self, metric: Metric, samples: Iterable[Sample], now: float) -> list[Sample]:
        """Return the samples, plus a 0 for each series that has ended lately.

        A series about a server that has left the cluster gets no such 0.
        """
        ended, peer = self._ended[metric.name], metric.labels.index("peer")
        valid_ids = {"", self._state.node.id, *self._state.members}
        ended.keep(lambda labels: labels[peer] in valid_ids)
        return ended.added_to(samples, now)

    def _node(self, view: NodeView, now: float) -> Iterator[Family]:
        state, node, status = self._state, self._state.node, self._state.recent_status(now)
        yield metrics.NODE_UP, _one(view.up)
        info = (
            view.id or "",
            view.address or "",
            self._kind() or CONTENT_KIND,
            "" if view.protocol_version is None else str(view.protocol_version),
        )
        yield metrics.NODE_INFO, [(info, 1)]
        yield from self._server(now)
        yield metrics.NODE_ROLE, one_of(Role, view.role)
        yield metrics.NODE_TERM, _one(view.term)
        yield metrics.NODE_LAST_LOG_INDEX, _one(view.last_log_index)
        yield metrics.NODE_COMMIT_INDEX, _one(view.commit_index)
        yield metrics.NODE_APPLIED_INDEX, _one(view.applied_index)
        yield metrics.NODE_SNAPSHOT_INDEX, _one(status.snapshot_index if status else None)
        yield metrics.NODE_FSM_PENDING, _one(status.fsm_pending if status else None)
        yield metrics.NODE_DISK_FREE, _one(self._health.sidecar.free_disk)
        yield metrics.NODE_DATA, [((part,), size) for part, size in self._health.sidecar.data_bytes.items()]
        own, is_member = state.own, state.is_member
        yield metrics.NODE_VOTER, _one(is_member and own is not None and own.is_voter)
        yield metrics.NODE_IN_CONFIGURATION, _one(is_member)
        yield metrics.NODE_HAS_LEADER, _one(view.has_leader)
        yield metrics.NODE_ISOLATED, _one(view.isolated)
        yield metrics.NODE_LEADER_INFO, [((view.leader or "", view.leader_address or ""), 1)]
        yield metrics.NODE_LEADER_SILENCE, _one(view.leader_silence_seconds)
        yield metrics.NODE_MAIN_LOOP_SILENCE, _one(view.main_loop_silence_seconds)
        yield metrics.NODE_LEADER_CHANGES, _one(node.leader_changes_total)
        yield metrics.NODE_ELECTIONS, _one(node.elections_total)
        operations = {timer: node.timers.get(timer, (0, 0.0)) for timer in (Timer.COMMIT, Timer.STORE_LOGS)}
        yield metrics.NODE_OPERATIONS, [((timer,), count) for timer, (count, _) in operations.items()]
        yield metrics.NODE_OPERATION_SECONDS, [((timer,), total) for timer, (_, total) in operations.items()]
        yield metrics.NODE_OPERATION_P99, [((timer,), self._p99(timer, now)) for timer in operations]
        threads = (Timer.MAIN_THREAD, Timer.FSM_THREAD)
        yield metrics.NODE_THREAD_SATURATION, [((timer,), node.latest(timer, now)) for timer in threads]

    def _server(self, now: float) -> Iterator[Family]:
        state, sidecar = self._state, self._health.sidecar
        is_up, own = state.node_up(now), state.own
        opinion = state.recent_opinion(now)
        yield metrics.NODE_VERSION, [((opinion.version,), 1)] if opinion.version else []
        yield metrics.NODE_CLUSTER, [((opinion.cluster_id,), 1)] if opinion.cluster_id else []
        is_known = sidecar.profile.has_seal and (is_up or sidecar.is_sealed)
        yield metrics.NODE_SEALED, _one(sidecar.is_sealed if is_known else None)
        ends = {"api": sidecar.api_certificate.unix_end if sidecar.api_certificate else None}
        if own and own.certificate_end and now - own.answered_at < state.thresholds.suspect_after:
            ends["raft"] = round(self._wall() + own.certificate_end - now)
        yield metrics.NODE_CERTIFICATE_EXPIRY, [((port,), end) for port, end in ends.items() if end]

    def _cluster(self, verdict: Verdict, now: float, small: bool) -> Iterator[Family]:
        state = self._state
        suffrages = [member.server.suffrage for member in state.members.values() if not member.removed]
        yield (
            metrics.CLUSTER_MEMBERS,
            [((suffrage,), suffrages.count(suffrage) if suffrages else None) for suffrage in Suffrage],
        )
        quorum = verdict.suspected_quorum
        yield metrics.CLUSTER_QUORUM, _one(quorum.quorum if quorum else None)
        online = quorum.voters_online if quorum and not quorum.voters_unknown else None
        yield metrics.CLUSTER_VOTERS_ONLINE, _one(online)
        yield metrics.CLUSTER_FAILURE_TOLERANCE, _one(quorum.failure_tolerance if quorum else None)
        yield metrics.CONFIGURATION_INDEX, _one(state.configuration.index if state.configuration else None)
        problems = (problem for problem in verdict.active if not problem.muted)
        active = {
            (problem.check.name, problem.peer): self._wall() - (now - problem.since) for problem in problems
        }
        own, ones = state.node.id or "", dict.fromkeys(sorted(active), 1)
        zeros = {} if small else _inactive_checks(own, tuple(state.members))
        yield metrics.HEALTH_CHECK, (zeros | ones).items()
        yield metrics.HEALTH_CHECK_SINCE, sorted(active.items())
        yield metrics.WRITES, _one(False if verdict.suspects_outage else verdict.writes)
        yield metrics.EFFECT, _one(EFFECT_NUMBERS.get(self._health.effect))

        blind = {check.name for checks in self._health.missing_sources(verdict).values() for check in checks}
        yield metrics.BLIND_CHECK, [((name,), 1) for name in sorted(blind)]

    def _writes(self, verdict: Verdict, small: bool) -> Iterator[Family]:
        probe, bounds = self._write_probe(), _FEW_WRITE_BOUNDS if small else BOUNDS
        yield metrics.WRITE_PROBES, [((result,), n) for result, n in probe.totals.items()] if probe else []
        yield metrics.WRITE_PROBE_DURATION, [((), Buckets(probe.durations, bounds))] if probe else []
        is_measured = bool(verdict.moment.probes) or (
            probe is not None and verdict.moment.writes.work is Work.BLOCKED
        )
        yield metrics.WRITES_BLOCKED, _one(self._health.writes.blocked_seconds) if is_measured else []

    def _exporter(self) -> Iterator[Family]:
        inputs = self._state.inputs
        thresholds = self._state.thresholds.thresholds()
        yield metrics.THRESHOLD, [((name,), value) for name, value in thresholds.items()]
        yield metrics.BUILD_INFO, [((__version__, platform.python_version()), 1)]
        reloads = self._reloads()
        yield metrics.RELOAD_SUCCESSFUL, _one(reloads.successful)
        yield metrics.RELOAD_SUCCESS_TIMESTAMP, _one(reloads.succeeded_at)
        yield metrics.SOURCE_UP, [((source,), up) for source, up in inputs.up.items()]
        yield metrics.OBSERVATIONS, [((kind,), inputs.observations[kind]) for kind in ObservationKind]
        yield metrics.OBSERVATIONS_DROPPED, _one(inputs.dropped)
        yield metrics.API_REQUESTS, _one(inputs.requests)
        yield metrics.REJECTED, list(inputs.rejected.items())
        yield metrics.EVENT_LOOP_LAG, _one(self._lag())
        yield metrics.LOG_MESSAGES, [((level,), count) for level, count in OUTPUT.written.items()]
        yield metrics.LOG_MESSAGES_SUPPRESSED, _one(OUTPUT.suppressed)
        yield metrics.STORE_ERRORS, _one(self._store_errors())
        files = self._health.sidecar.certificate_files
        latest_first = sorted(files, key=lambda file: -file.certificate.unix_end)
        earliest = {(file.key,): file.certificate.unix_end for file in latest_first}
        yield metrics.CERTIFICATE_EXPIRY, list(earliest.items())


def _internal_errors(url: str) -> Family:
    return metrics.INTERNAL_ERROR_COUNT, [((url,), INTERNAL_ERRORS.total)]


def _one(value: float | None) -> list[Sample]:
    """Return the only sample of a metric without labels."""
    return [((), value)]


@lru_cache(maxsize=1)
def _inactive_checks(own: str, members: tuple[str, ...]) -> dict[tuple[str, str], int]:
    """Return a 0 ("not active") for each possible pair of a health check and a member's id.

    A check of the members is paired with each member, a check of this node with ``own``, and a check of the
    whole cluster with an empty id.
    """
    about = {Subject.CLUSTER: ("",), Subject.NODE: (own,), Subject.MEMBER: members}
    return {(check.name, peer): 0 for check in CHECKS for peer in about[check.subject]}
