"""Sidecars with their health checks, and an operator on each host who asks them twice per second."""

from collections import defaultdict
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple, cast

from msgspec import to_builtins
from msgspec.structs import replace

from bench.shared.simulator.raft import History
from bench.shared.simulator.sidecars import Kept, Sidecar, Simulation, StateHistory
from bench.shared.simulator.spans import Span, Spans
from bench.shared.simulator.world import World
from bench.simulation.write_probe import SimulatedWriteProbe
from lab.delivery.exports import SCRAPE_INTERVAL, Exports, Post, Reader, Scrape
from lab.judges import claims
from lab.judges.durations import Age
from raft_exporter.cluster.evidence import (
    ClusterIdentity,
    Configuration,
    Evidence,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeStatus,
    ProbeKind,
    ProbeResult,
    Report,
    RequestServed,
    Role,
    RoleChanged,
    StatusLost,
)
from raft_exporter.cluster.observation_log import only_of
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.health.advice.restart import RestartAdvice, restart_advice
from raft_exporter.health.checks import BY_NAME
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.inputs import write_probe
from raft_exporter.health.inputs.profile import GO_SERVICE
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog
from raft_exporter.storage.overrides import OverrideService
from raft_exporter.views.api_types import HealthView, ReporterView
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.metrics import WRITES_BLOCKED
from raft_exporter.views.recovery import advice, plan_of

INTERVAL: Final = 0.5
"""Seconds between two questions, as in ``safe-to-restart --wait``."""
OWN_WRITES: Final = "failed writes through its own server"
_LOW_DISK: Final = 100 << 20
_FREE_DISK: Final = 100 << 30
_WAITS: Final = "must first keep up", "its page is still open"
"""The reasons for a refusal that end by themselves."""
_FROM_API: Final = (
    ClusterIdentity,
    Configuration,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeStatus,
    RoleChanged,
)
"""The evidence that a sidecar lacks while the API of its node is closed."""


class Answer(NamedTuple):
    """What the commands on one host print at the time ``at``."""

    at: float
    status: str
    leader: str | None
    writes: bool | None
    problems: frozenset[tuple[str, str | None]]
    quorum_lost: bool
    has_file: bool
    """The recovery plan has a ``peers.json``."""
    safe: frozenset[str]
    """The members that may be restarted."""
    assumed: frozenset[str]
    """The members whose yes says that it assumes working links between the other voters."""
    reserved: bool
    """The maintenance of this host may begin."""
    reporters: frozenset[str]
    """The sidecars whose report counts here, including this one."""
    contradictions: tuple[str, ...] = ()
    denies_writes: bool = False
    waiting: frozenset[str] = frozenset()
    """The members whose restart only waits until other voters have kept up, and their pages have ended."""
    calls_blocked: bool = False
    """A field or a text says that writes are blocked."""
    repairs: frozenset[str] = frozenset()
    """The members whose restart counts as a repair."""

    def __str__(self) -> str:
        flags = [name for name in ("quorum_lost", "has_file", "reserved") if getattr(self, name)]
        problems = sorted(f"{check} {peer or ''}".strip() for check, peer in self.problems)
        return (
            f"{self.status}, leader {self.leader}, writes {self.writes}, {problems}, "
            f"safe {sorted(self.safe)}, reports {sorted(self.reporters)} {' '.join(flags)}"
        )


class Answers(StateHistory):
    """The states that the sidecars reported, their answers, and what the cluster really did."""

    def __init__(self, raft: History) -> None:
        super().__init__()
        self.answers: dict[str, list[Answer]] = defaultdict(list)
        self.exports = Exports()
        self.raft, self.committing = raft, raft.committing
        self.ages: list[tuple[str, str, Age]] = []
        """Each age of an outage in an answer: the sidecar, what it states the age of, and the age."""
        self.blocked_seconds: dict[str, list[tuple[float, float]]] = defaultdict(list)
        """By sidecar: the time of each scrape that has the counter of blocked seconds, and its value."""
        self.health: list[HealthChecks] = []
        """The health checks of each process of each sidecar."""
        self.ended = 0.0
        """When the simulation ended."""


def ask(
    world: World,
    until: float,
    *,
    raft: History | None = None,
    only: Spans | None = None,
) -> Answers:
    """Run the Raft cluster and the sidecars in a world, and return their answers.

    The operators ask ``until`` a time, and ``only`` at some times if those are given. Prometheus goes on
    until no sidecar exports a problem. ``raft`` replaces what Raft would do in this world.
    """
    simulation = _Simulation(world, raft)
    answers = simulation.answers

    def running(now: float) -> dict[str, _Sidecar]:
        return {
            node: sidecar
            for node, sidecar in simulation.sidecars.items()
            if now not in world.not_running(node) and isinstance(sidecar, _Sidecar)
        }

    def ask_all(now: float) -> None:
        for node, sidecar in running(now).items() if only is None or now in only else ():
            answers.answers[node].append(sidecar.answer(now))
        if now + INTERVAL < until:
            simulation.at(now + INTERVAL, ask_all)

    def read_all(now: float) -> None:
        sidecars, exports = running(now), answers.exports
        for phase, node in enumerate(world.script.sidecars):
            if now % SCRAPE_INTERVAL == phase:
                exports.scrapes[node][round(now)] = sidecars[node].scrape(now) if node in sidecars else None
        answers.ended = now
        exports.direct += (post for sidecar in sidecars.values() for post in sidecar.direct(now))
        if now >= until and exports.is_quiet:
            simulation.stop()
        else:
            simulation.at(now + 1, read_all)

    simulation.at(INTERVAL, ask_all)
    simulation.at(1, read_all)
    simulation.run()
    for states in answers.states.values():
        states[:] = [each for each in states if each.at < until]
    return answers


def wait_for(
    world: World, node: str, span: Span, is_enough: Callable[[RestartAdvice, float], bool]
) -> tuple[RestartAdvice, float] | None:
    """Ask a host about its own restart during a ``span``. Return the first sufficient answer, and when."""
    simulation = _Simulation(world, None)
    found: list[tuple[RestartAdvice, float]] = []

    def ask_once(now: float) -> None:
        sidecar = cast("_Sidecar", simulation.sidecars[node])
        answers = now not in world.not_running(node) and node in sidecar.state.members
        if answers and is_enough(restart := sidecar.own_restart(now), now):
            found.append((restart, now))
        if found or now + INTERVAL >= span[1]:
            simulation.stop()
        else:
            simulation.at(now + INTERVAL, ask_once)

    simulation.at(span[0], ask_once)
    simulation.run()
    return found[0] if found else None


def has_secret(seed: int) -> bool:
    """Return whether the sidecars of a seed share a secret, so that they pass observations on."""
    return seed % 3 > 0


def _only_waits(reasons: tuple[str, ...]) -> bool:
    """The last two reasons state the risk, and that the refusal ends by itself."""
    return len(reasons) > 2 and all(any(wait in reason for wait in _WAITS) for reason in reasons[:-2])


def _ages(health: HealthView) -> Iterator[tuple[str, float]]:
    """Yield each age of an outage in a view. Interruptions that keep recurring are not one outage."""
    if failed := health.failed_writes:
        yield "failed writes" if failed.through == "most servers" else OWN_WRITES, failed.since_seconds
    for problem in health.checks:
        if BY_NAME[problem.check].affects_writes and problem.effect != RECURRING.effect:
            yield problem.check, problem.since_seconds


class _Simulation(Simulation):
    def __init__(self, world: World, raft: History | None) -> None:
        super().__init__(world, raft)
        self.history = self.answers = Answers(self.raft)
        self.planned = dict(world.script.maintenances)
        """The maintenances that have not started yet."""

    def new_sidecar(self, node: str, now: float, ends: float, kept: Kept | None) -> Sidecar:
        return _Sidecar(self, node, now, ends, kept)


class _Sidecar(Sidecar):
    def __init__(
        self, simulation: _Simulation, node: str, now: float, ends: float, kept: Kept | None
    ) -> None:
        self._health = HealthChecks()
        self._unserved_since: float | None = None
        self._forwarded_at: float | None = None
        self._probe: SimulatedWriteProbe | None = None
        self._api_closed = Spans(simulation.world.script.api_closed[node])
        self._token_refused = Spans(simulation.world.script.token_refused[node])
        super().__init__(simulation, node, now, ends, kept)
        self._reader = Reader(self.state, self._health)
        self._answers = simulation.answers
        self._answers.health.append(self._health)
        self._exposition = Exposition(
            self.state,
            now=lambda: self._clock.read(self._scraped_at),
            perf=float,
            wall=float,
            lag=float,
            store_errors=int,
            health=self._health,
        )
        self._scraped_at = now
        script = self.world.script
        is_plain = node in script.plain_sidecars
        restart_time = 0.0 if is_plain else script.restart_time
        profile = replace(GO_SERVICE, takes_any_write=script.gives_proofs)
        self._settings = SidecarStatus(
            uses_reports=script.uses_reports, restart_time=restart_time, profile=profile
        )
        first = now + self._phase * write_probe.INTERVAL
        if script.write_probe and not is_plain:
            self._probe = SimulatedWriteProbe(self.world, self.raft, node, first)
        self._low_disk = Spans(script.low_disk[node])
        self._now, self._planned = now, simulation.planned
        events = EventRecorder(EventLog(1), self._wall, lambda _: None)
        self.overrides: OverrideService = OverrideService(self.state, events, self._wall, lambda: self._now)
        if isinstance(before := simulation.sidecars.get(node), _Sidecar) and self.world.script.has_store:
            self.overrides.restore(before.overrides.entries())
            stored = before._health.excerpt(before.state, before._clock.read(before._now), is_whole=True)
            self.state.observations.merge("", stored, self._time(now) - (now - before._now))

    def scrape(self, now: float) -> Scrape:
        """Read what Prometheus reads."""
        scrape, self._scraped_at = self._reader.scrape(self._time(now)), now
        if self.world.script.has_probes:
            samples = next(
                samples for metric, samples in self._exposition.collect() if metric is WRITES_BLOCKED
            )
            self._answers.blocked_seconds[self.node] += ((now, cast("float", value)) for _, value in samples)
        return scrape

    def direct(self, now: float) -> list[Post]:
        """Return what it sends to Alertmanager."""
        return self._reader.direct(self._time(now), now)

    def report(self, now: float, *, is_whole: bool) -> Report | None:
        report = self._health.report(self.state, self._time(now), is_whole=is_whole)
        if report and report.observations and not has_secret(self.world.script.seed):
            report = replace(report, observations=only_of(report.observations, {self.node}))
        if report is None or self.world.script.shares_overrides:
            return report
        muted = tuple((override.peer, override.end - self._wall()) for override in self.overrides.active())
        return replace(report, muted=muted)

    def sent_overrides(self) -> list[Override]:
        """Return the overrides in its report."""
        return [override.as_sent(self._wall()) for override in self.overrides.entries()]

    def own_restart(self, now: float) -> RestartAdvice:
        """Ask only what ``safe-to-restart`` asks."""
        return restart_advice(self.state, self._health, self.node, self._time(now))

    def answer(self, now: float) -> Answer:
        """Ask what the commands ask."""
        state, observed = self.state, self._time(now)
        view = cluster_view(state, observed, self.world.wall(self.node, now), self._health)
        verdict = self._health.verdict(state, observed)
        restarts = [restart_advice(state, self._health, peer, observed, verdict) for peer in state.members]
        health, plan = view.health, plan_of(view)
        # Without the members, the command prints an error instead of the steps.
        recovery_steps = advice(plan, view.node)[1] if view.quorum.voters else []
        recent = [each for each in view.reporters if each.age_seconds < state.thresholds.gone_after]
        for what, seconds in _ages(health):
            others = [] if what == OWN_WRITES else [each.id for each in recent]
            watched_since = min(self._awake_since(node, now) for node in (self.node, *others))
            self._answers.ages.append((self.node, what, Age(now, seconds, watched_since)))
        texts = to_builtins({"health": health, "quorum": view.quorum}) if health.checks else None
        return Answer(
            at=now,
            status=health.status,
            leader=health.leader,
            writes=health.writes,
            problems=frozenset((each.check, each.peer) for each in health.checks),
            quorum_lost=view.quorum.lost
            or any(each.check == "quorum_lost" for each in (*health.checks, *health.confirming)),
            has_file=any("peers.json" in step for step in recovery_steps),
            safe=frozenset(each.id for each in restarts if each.safe),
            waiting=frozenset(each.id for each in restarts if _only_waits(each.reasons)),
            assumed=frozenset(restart.id for restart in restarts if "reach each other" in restart.unchecked),
            repairs=frozenset(each.id for each in restarts if each.repair),
            reserved=any(
                each.id == self.node and each.id in state.overrides and each.safe and each.reserved
                for each in restarts
            ),
            reporters=frozenset((self.node, *map(self._name, recent))),
            contradictions=tuple(claims.contradictions(texts)) if texts else (),
            denies_writes=bool(texts) and claims.denies_writes(texts),
            calls_blocked=health.writes is False or (bool(texts) and claims.calls_blocked(texts)),
        )

    def _awake_since(self, node: str, now: float) -> float:
        """Return when the sidecar of a node last started, or continued after a pause."""
        return max((end for _, end in self.world.not_running(node) if end <= now), default=0.0)

    def _name(self, reporter: ReporterView) -> str:
        """A report that is late or isolated has no vote, but its problems count. Each late one differs."""
        if reporter.age_seconds >= self.state.thresholds.suspect_after:
            return f"{reporter.id} (late at {self.node})"
        return reporter.id if reporter.credible else f"{reporter.id} (isolated)"

    def _observed(self, evidence: Evidence, now: float) -> None:
        if isinstance(evidence, _FROM_API) and now in self._api_closed:
            return
        if isinstance(evidence, NodeStatus) and self.world.script.gives_proofs:
            evidence = self._with_forwarding(evidence, now)
        if isinstance(evidence, _FROM_API) and self.world.script.is_secured:
            self._observed_by_polls(evidence, now)
            return
        if isinstance(evidence, ProbeResult) and evidence.round_trip and evidence.kind is ProbeKind.RAFT:
            term, index = self.raft.state(evidence.peer, now).term, self.raft.indexes(evidence.peer, now).last
            evidence = replace(evidence, term=term, last_log_index=index)
        elif isinstance(evidence, Report) and self.world.script.shares_overrides:
            other = cast("_Sidecar", self.simulation.sidecars[evidence.reporter])
            self.overrides.take(other.sent_overrides())
        super()._observed(evidence, now)
        if isinstance(evidence, NodeStatus):
            self._send_request(now, leads=evidence.role is Role.LEADER)

    def _with_forwarding(self, status: NodeStatus, now: float) -> NodeStatus:
        """Test whether a follower gets a read served by its leader. A read needs no disk."""
        world, leader = self.world, status.leader_id
        if leader and leader != self.node and now not in world.not_back[self.node]:
            works = world.works(leader, now) and world.serves(leader, now)
            self._forwarded_at = (
                now if works and world.reaches(self.node, leader, now) else self._forwarded_at
            )
        age = None if self._forwarded_at is None else now - self._forwarded_at
        return replace(status, tests_requests=True, forwarded_age=age, fsm_pending=None)

    def _observed_by_polls(self, evidence: Evidence, now: float) -> None:
        """Take what the API of a secured server shows: no heartbeats, and little without a token."""
        has_token = now not in self._token_refused
        if isinstance(evidence, NodeStatus) and has_token:
            super()._observed(replace(evidence, heartbeats=False), now)
            self._send_request(now, leads=evidence.role is Role.LEADER)
        elif isinstance(evidence, NodeStatus):
            super()._observed(self._without_token(evidence, now), now)
        elif isinstance(evidence, ClusterIdentity) or (
            has_token and not isinstance(evidence, HeartbeatsAnswered)
        ):
            super()._observed(evidence, now)

    def _without_token(self, status: NodeStatus, now: float) -> NodeStatus:
        """Return the indexes, as on Vault, or the leader and the last commit's age, as on Nomad."""
        if not self.world.script.names_leader:
            last, applied = (
                status.last_log_index,
                status.commit_index,
            )  # a restart keeps Vault's applied index
            return NodeStatus(Role.UNKNOWN, last_log_index=last, applied_index=applied, heartbeats=False)
        return NodeStatus(
            status.role,
            leader_id=status.leader_id,
            leader_address=status.leader_address,
            heartbeats=False,
            commit_age=now - self.raft.committed_at(self.node, now),
        )

    def _time(self, now: float) -> float:
        if self._probe and self._clock.was_paused(now):
            self._probe.missed()
        return super()._time(now)

    def _send_request(self, now: float, *, leads: bool) -> None:
        """Test whether the node serves clients, as the source for its API does."""
        fails = leads and not self.world.serves(self.node, now)
        self._unserved_since = (self._unserved_since or self._time(now)) if fails else None
        if leads:
            waiting = self._time(now) - self._unserved_since if self._unserved_since else 0.0
            super()._observed(RequestServed(served=not fails, waiting=waiting), now)

    def _detect(self, observed: float, now: float) -> None:
        self._now = now
        self._start_maintenance(now)
        self._poll_api(now)
        probe = self._probe.state(now, observed) if self._probe else None
        if self.state.detect(observed) or self._health.is_due(self.state, observed):
            self._health.update(self.state, observed, replace(self._own_status(now), write_probe=probe))
        self.overrides.update(
            members_known=self.state.knows_members, finished=self._health.maintenance.finished
        )

    def _poll_api(self, now: float) -> None:
        """Notice that the port of the node's API has closed, or is open again."""
        if now in self._api_closed and not self.state.is_api_down:
            self.state.inputs.up["node"] = False
            self._observed(StatusLost(refused=True), now)
        elif now not in self._api_closed and self.state.is_api_down:
            del self.state.inputs.up["node"]

    def _own_status(self, now: float) -> SidecarStatus:
        """Return what the sidecar knows about its disk, its node's API and its token."""
        free_disk = _LOW_DISK if now in self._low_disk else _FREE_DISK
        status = replace(self._settings, free_disk=free_disk, unix_time=now)
        if now in self._api_closed:
            return replace(status, node_error="connection refused", node_failure="refused")
        if now in self._token_refused:
            return replace(status, refused_token="The server rejects the token.")
        return status

    def _start_maintenance(self, now: float) -> None:
        """Do what ``maintenance start`` does on this host, as soon as the sidecar answers."""
        start, end = self._planned.get(self.node, (0.0, 0.0))
        if start <= now < end and self.node in self.state.members:
            del self._planned[self.node]
            self.overrides.set(self.node, IGNORE, end - now, "ann", "upgrade", until_online=True)

    def _wall(self) -> float:
        return self.world.wall(self.node, self._now)
