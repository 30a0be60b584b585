"""Measure how fast the sidecars, a single probe and hashicorp/raft detect a fault.

The benchmark runs real nodes and sidecars on loopback with a HeartbeatTimeout of 1 s. All detectors see the
same faults at the same time.
"""

import random
import signal
import sys
import tempfile
import time
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from types import FrameType
from typing import Final

import click
from msgspec import Struct

from bench.detection.faults import FAULTS, Fault
from bench.shared.real_detectors import BareProbe, RaftObservations, SidecarLog, StateChange, bare_probe
from bench.shared.summary import Spread, finish, ratio, spread, table
from lab.raftnodes.cluster import Cluster, Settings
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import DemoNode, until
from raft_exporter.runtime.errors import RaftExporterError

DETECTORS: Final[dict[str, str]] = {
    "sidecar_first": "first other sidecar, confirmed",
    "sidecar_last": "last other sidecar, confirmed",
    "sidecar_own": "victim's own sidecar, confirmed",
    "sidecar_suspect": "first other sidecar, suspect or worse",
    "native_probe": "bare native probe, first failure",
    "raft": "hashicorp/raft's own observation",
}
"""The description of each detector, by its name in the JSON output."""
_SIZE: Final = 3
_LOOK: Final = 0.05
_HEALTH: Final = 90.0
"""Seconds until all members must be online again."""
_NO_FAULT: Final = frozenset({State.ONLINE, State.UNKNOWN})


class Trial(Struct, frozen=True):
    """The result of one fault: the delay of each detector in seconds (None: missed), and false reports."""

    fault: str
    delays: dict[str, float | None]
    mistakes: tuple[str, ...]


def delays_of(
    fault: Fault,
    victim: str,
    injected_at: float,
    reports: Mapping[str, Sequence[StateChange]],
    *,
    probe_at: float | None,
    raft_at: float | None,
) -> dict[str, float | None]:
    """Return the delay of each detector in seconds, None if it exceeds the cutoff."""

    def first(sidecar: str, states: frozenset[State]) -> float | None:
        times = (
            w.at for w in reports[sidecar] if w.peer == victim and w.state in states and w.at >= injected_at
        )
        return min(times, default=None)

    others = [sidecar for sidecar in reports if sidecar != victim]
    confirmed = [first(sidecar, frozenset({fault.state})) for sidecar in others]
    suspected = [first(sidecar, frozenset(State) - _NO_FAULT) for sidecar in others]
    moments = {
        "sidecar_first": min((at for at in confirmed if at is not None), default=None),
        "sidecar_last": max((at for at in confirmed if at is not None), default=None),
        "sidecar_own": first(victim, frozenset({fault.state})),
        "sidecar_suspect": min((at for at in suspected if at is not None), default=None),
        "native_probe": probe_at,
        "raft": raft_at,
    }
    if None in confirmed:
        moments["sidecar_last"] = None
    return {
        detector: None if at is None or at - injected_at > fault.cutoff else at - injected_at
        for detector, at in moments.items()
    }


def mistakes_of(fault: Fault, victim: str, reports: Mapping[str, Sequence[StateChange]]) -> tuple[str, ...]:
    """Return the false reports: wrong states of the affected node, and any fault of another member."""
    right = _NO_FAULT | {State.SUSPECT, fault.state} | fault.later
    return tuple(
        f"{sidecar} reports {change.peer} as {change.state}"
        for sidecar, changes in reports.items()
        for change in changes
        if change.state not in (right if change.peer == victim else _NO_FAULT)
    )


def trial(cluster: Cluster, name: str, victim: DemoNode, rng: random.Random) -> Trial:
    """Cause a fault at a random time, wait for all detectors or the cutoff, and repair it."""
    fault = FAULTS[name]
    with bare_probe(victim) as probe:
        time.sleep(rng.random())
        sidecars = {each: SidecarLog(sidecar) for each, sidecar in cluster.sidecars.items()}
        raft = RaftObservations(
            node for node in cluster.nodes.values() if fault.answers or node is not victim
        )
        injected_at = time.time()
        with fault.inject(cluster, victim):
            delays, reports = _watch(fault, victim.id, injected_at, sidecars=sidecars, raft=raft, probe=probe)
        _wait_until_healthy(cluster)
    return Trial(fault=name, delays=delays, mistakes=mistakes_of(fault, victim.id, reports))


def _watch(
    fault: Fault,
    victim: str,
    injected_at: float,
    *,
    sidecars: Mapping[str, SidecarLog],
    raft: RaftObservations,
    probe: BareProbe,
) -> tuple[dict[str, float | None], dict[str, list[StateChange]]]:
    while True:
        late = time.time() - injected_at > fault.cutoff
        reports = {each: sidecar.read() for each, sidecar in sidecars.items()}
        delays = delays_of(
            fault,
            victim,
            injected_at,
            reports,
            probe_at=probe.first_failure(injected_at),
            raft_at=raft.first_of(victim, injected_at),
        )
        if late or None not in delays.values():
            return delays, reports
        time.sleep(_LOOK)


def _wait_until_healthy(cluster: Cluster) -> None:
    until("every sidecar reports every member as online", cluster.all_online, within=_HEALTH)
    cluster.leader()


def run(names: Sequence[str], n: int, rng: random.Random) -> list[Trial]:
    """Run ``n`` trials of each fault in random order, on one cluster per transport timeout."""
    trials = []
    for timeout in dict.fromkeys(FAULTS[name].transport_timeout for name in names):
        order = [name for name in names if FAULTS[name].transport_timeout == timeout] * n
        rng.shuffle(order)
        with (
            tempfile.TemporaryDirectory() as home,
            Cluster(Path(home), _SIZE, Settings(transport_timeout=timeout)) as cluster,
        ):
            _wait_until_healthy(cluster)
            for name in order:
                followers = sorted(cluster.followers(), key=lambda node: node.id)
                victim = cluster.leader() if FAULTS[name].on_leader else rng.choice(followers)
                trials.append(trial(cluster, name, victim, rng))
                _progress(len(trials), n * len(names), victim, trials[-1])
    return trials


def _progress(number: int, of: int, victim: DemoNode, done: Trial) -> None:
    delays = " ".join(f"{detector}={_seconds(delay)}" for detector, delay in done.delays.items())
    print(f"{number}/{of} {done.fault} {victim.id}: {delays}", *done.mistakes, sep="; ", file=sys.stderr)


def summary(trials: Iterable[Trial]) -> dict[str, dict[str, Spread]]:
    """Return the distribution of the delays by fault and detector."""
    delays: dict[str, dict[str, list[float | None]]] = {}
    for each in trials:
        of_fault = delays.setdefault(each.fault, {detector: [] for detector in DETECTORS})
        for detector, delay in each.delays.items():
            of_fault[detector].append(delay)
    return {
        fault: {detector: spread(values) for detector, values in of_fault.items()}
        for fault, of_fault in delays.items()
    }


def ratios(summed: Mapping[str, Mapping[str, Spread]]) -> dict[str, float | None]:
    """Return the median delay of the first sidecar divided by that of hashicorp/raft, for each fault."""
    return {fault: ratio(of["sidecar_first"].p50, of["raft"].p50) for fault, of in summed.items()}


def lay_out(summed: Mapping[str, Mapping[str, Spread]]) -> str:
    """Return a Markdown table. Times are in seconds."""
    rows = []
    for fault, of_fault in summed.items():
        for detector, of in of_fault.items():
            none = f"> {FAULTS[fault].cutoff:g}"
            numbers = [none if p is None else f"{p:.2f}" for p in (of.p50, of.p90, of.p99, of.max)]
            rows.append([f"{fault}: {DETECTORS[detector]}", str(of.n), *numbers, str(of.n - of.detected)])
    return table(["fault: detector", "n", "p50 s", "p90 s", "p99 s", "max s", "missed"], rows)


def _seconds(delay: float | None) -> str:
    return "none" if delay is None else f"{delay:.3f}"


def _against(raft: float | None) -> str:
    return "raft reports nothing" if raft is None else f"{raft:.2f}"


def _end(number: int, _frame: FrameType | None) -> None:
    sys.exit(128 + number)


@click.command(help=__doc__)
@click.option(
    "--n", default=20, show_default=True, type=click.IntRange(min=1), help="Number of trials per fault."
)
@click.option(
    "--fault", "faults", multiple=True, type=click.Choice(list(FAULTS)), help="Only this fault. Repeatable."
)
@click.option("--seed", default=1, show_default=True, help="Random seed.")
def main(n: int, faults: tuple[str, ...], seed: int) -> None:
    """Run the benchmark and print the results."""
    signal.signal(signal.SIGTERM, _end)
    names = list(dict.fromkeys(faults)) or list(FAULTS)
    try:
        trials = run(names, n, random.Random(seed))
    except RaftExporterError as error:
        raise click.ClickException(str(error)) from error
    by_name = {name: [each for each in trials if each.fault == name] for name in names}
    summed = summary(each for name in names for each in by_name[name])
    mistakes = {name: sum(len(each.mistakes) for each in by_name[name]) for name in names}
    against = ratios(summed)
    compared = table(
        ["fault", "sidecar / raft", "false reports"],
        [[f"{name}: {FAULTS[name].text}", _against(against[name]), str(mistakes[name])] for name in names],
    )
    finish(
        f"{lay_out(summed)}\n\n{compared}",
        {**summed, "ratios": against, "false_reports": mistakes, "seed": seed},
    )
