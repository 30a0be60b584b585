"""Sidecars with their health checks, and an operator on each host who asks them twice per second."""

from __future__ import annotations

from collections import defaultdict
from typing import Final, NamedTuple

from msgspec.structs import replace

from bench.shared.simulator.sidecars import Sidecar, Simulation, StateHistory
from bench.shared.simulator.world import World
from raft_exporter.cluster.evidence import Evidence, ProbeKind, ProbeResult, Report
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.cluster.saved_state import Memory
from raft_exporter.health.health_checks import HealthChecks
from raft_exporter.health.restart import restart_advice
from raft_exporter.views.cluster_view import ReporterView, cluster_view
from raft_exporter.views.recovery import advice, plan_of

INTERVAL: Final = 0.5
"""Seconds between two questions, as in ``safe-to-restart --wait``."""


class Answer(NamedTuple):
    """What the commands on one host print at the time ``at``."""

    at: float
    leader: str | None
    writes: bool | None
    problems: frozenset[tuple[str, str | None]]
    quorum_lost: bool
    has_file: bool
    """The recovery plan has a ``peers.json``."""
    safe: frozenset[str]
    """The members that may be restarted."""
    reserved: bool
    """The maintenance of this host may begin."""
    reporters: frozenset[str]
    """The sidecars whose report counts here, including this one."""

    def __str__(self) -> str:
        flags = [name for name in ("quorum_lost", "has_file", "reserved") if getattr(self, name)]
        problems = sorted(f"{check} {peer or ''}".strip() for check, peer in self.problems)
        return (
            f"leader {self.leader}, writes {self.writes}, {problems}, safe {sorted(self.safe)}, "
            f"reports {sorted(self.reporters)} {' '.join(flags)}"
        )


class Answers(StateHistory):
    """The states that the sidecars reported, their answers, and what the cluster really did."""

    def __init__(self, committing: list[str]) -> None:
        super().__init__()
        self.answers: dict[str, list[Answer]] = defaultdict(list)
        self.committing = committing


def ask(world: World) -> Answers:
    """Run the Raft cluster and the sidecars in a world, and return their answers."""
    simulation = _Simulation(world)
    simulation.history = answers = Answers(simulation.raft.committing)

    def ask_all(now: float) -> None:
        for node, sidecar in simulation.sidecars.items():
            if now not in world.not_running(node) and isinstance(sidecar, _Sidecar):
                answers.answers[node].append(sidecar.answer(now))
        simulation.at(now + INTERVAL, ask_all)

    simulation.at(INTERVAL, ask_all)
    simulation.run()
    return answers


class _Simulation(Simulation):
    def new_sidecar(self, node: str, now: float, ends: float, kept: tuple[Memory, float] | None) -> Sidecar:
        return _Sidecar(self, node, now, ends, kept)


class _Sidecar(Sidecar):
    def __init__(
        self, simulation: Simulation, node: str, now: float, ends: float, kept: tuple[Memory, float] | None
    ) -> None:
        self._health = HealthChecks()
        super().__init__(simulation, node, now, ends, kept)

    def report(self, now: float) -> Report | None:
        report = self._health.report(self.state, self._time(now))
        script = self.world.script
        if report is None or script.shares_overrides or self.node not in self.state.overrides:
            return report
        return replace(report, muted=((self.node, max(script.maintenances[self.node][1] - now, 0.0)),))

    def answer(self, now: float) -> Answer:
        """Ask what the commands ask."""
        state, observed = self.state, self._time(now)
        view = cluster_view(state, observed, self.world.wall(self.node, now), self._health)
        verdict = self._health.verdict(state, observed)
        restarts = [restart_advice(state, self._health, peer, observed, verdict) for peer in state.members]
        health = view.health
        recent = (each for each in view.reporters if each.age_seconds < state.thresholds.gone_after)
        return Answer(
            at=now,
            leader=health.leader,
            writes=health.writes,
            problems=frozenset((each.check, each.peer) for each in health.checks),
            quorum_lost=view.quorum.lost
            or any(each.check == "quorum_lost" for each in (*health.checks, *health.confirming)),
            has_file=any("peers.json" in step for step in advice(plan_of(view), view.node)[1]),
            safe=frozenset(each.id for each in restarts if each.safe),
            reserved=any(
                each.id == self.node and each.id in state.overrides and each.safe and each.reserved
                for each in restarts
            ),
            reporters=frozenset((self.node, *map(self._name, recent))),
        )

    def _name(self, reporter: ReporterView) -> str:
        """A report that is late or isolated has no vote, but its problems count. Each late one differs."""
        if reporter.age_seconds >= self.state.thresholds.suspect_after:
            return f"{reporter.id} (late at {self.node})"
        return reporter.id if reporter.credible else f"{reporter.id} (isolated)"

    def _observed(self, evidence: Evidence, now: float) -> None:
        if isinstance(evidence, ProbeResult) and evidence.round_trip and evidence.kind is ProbeKind.RAFT:
            term, (index, _) = self.raft.state(evidence.peer, now).term, self.raft.log(evidence.peer, now)
            evidence = replace(evidence, term=term, last_log_index=index)
        elif isinstance(evidence, Report) and self.world.script.shares_overrides:
            self.state.overrides |= self.simulation.sidecars[evidence.reporter].state.overrides
            self._update_overrides(now)  # as a real sidecar, it takes none that has expired
        super()._observed(evidence, now)

    def _detect(self, observed: float, now: float) -> None:
        self._update_overrides(now)
        super()._detect(observed, now)
        self._health.update(self.state, observed)

    def _update_overrides(self, now: float) -> None:
        """Start the maintenance of this host, also after a restart, and end all that are over."""
        planned = self.world.script.maintenances
        running = {node: span for node, span in planned.items() if span[0] <= now < span[1]}
        overrides = {node: each for node, each in self.state.overrides.items() if node in running}
        if span := running.get(self.node):
            start, end = (self.world.wall(self.node, each) for each in span)
            overrides[self.node] = Override(start, self.node, IGNORE, end, "ann", "upgrade", self.node, True)
        self.state.overrides = overrides
