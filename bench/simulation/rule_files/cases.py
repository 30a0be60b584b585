"""The scrapes of a recording or of a simulation, as input series for promtool."""

import json
import math
from collections import defaultdict
from collections.abc import Iterator
from typing import Final

from msgspec import Struct

from bench.shared.checkout import ROOT
from bench.simulation.command import check, run
from bench.simulation.random_faults import end_of
from bench.simulation.scenarios import FAMILIES, scenario
from lab.delivery.exports import SCRAPE_INTERVAL, Scrape, Scrapes
from lab.delivery.setups import Setup, removals, scraped
from lab.guide import GUIDE
from lab.recordings.rating import scrapes_of
from lab.recordings.recording import load
from lab.recordings.replay import replay
from raft_exporter.views.metrics import METRICS

STEP: Final = SCRAPE_INTERVAL
"""Seconds between two evaluations. The time of each scrape is rounded up to a step."""
RECORDINGS: Final = {
    path.name.removesuffix(".json.xz"): path for path in sorted(ROOT.glob("tests/recordings/files/*.json.xz"))
}
_FAMILIES: Final = ("", *FAMILIES)
_LABELS: Final = {metric.name: metric.labels for metric in METRICS}


class Case(Struct, frozen=True):
    """``series`` has the values of each series in promtool's notation, one for each step."""

    series: dict[str, str]
    steps: int
    violations: list[str] = []
    """What the simulation's own judges have found. They rate a model of the rules, and neither file."""


def name_of(seed: int) -> str:
    """Return the name of a simulation. The seeds take turns among the families."""
    return f"{_family(seed) or 'usual'}-{seed}"


def case_named(name: str) -> Case:
    """Replay a recording, or run a simulation, with today's sidecars."""
    if name in RECORDINGS:
        recording = load(RECORDINGS[name])
        return case_of(scrapes_of(recording, replay(recording)), [])
    seed = int(name.rpartition("-")[2])
    faults = scenario(seed, _family(seed))
    world, answers = run(seed, faults, end_of(faults))
    scrapes, _ = scraped(answers.exports, Setup(GUIDE.scrape_interval), seed)
    found = [
        f"{'harmful: ' * each.is_harmful}{each.invariant}: {each.text}" for each in check(world, answers)
    ]
    return case_of(scrapes, found)


def case_of(scrapes: Scrapes, violations: list[str]) -> Case:
    """Return what Prometheus stores of these scrapes, with a staleness marker where a series ends."""
    first, last = min(map(min, scrapes.values())), max(map(max, scrapes.values()))
    values: defaultdict[str, dict[int, str]] = defaultdict(dict)
    for node, removed_at in removals(scrapes).items():
        present: dict[str, str] = {}
        timed = {at: dict(_samples(node, scrape)) for at, scrape in sorted(scrapes[node].items())}
        timed[removed_at] = {}
        for at, samples in timed.items():
            for series, value in (dict.fromkeys(present, "stale") | samples).items():
                values[series][math.ceil((at - first) / STEP)] = value
            present = samples
    return Case(
        {
            name: " ".join(each.get(step, "_") for step in range(max(each) + 1))
            for name, each in values.items()
        },
        (last - first) // STEP,
        violations,
    )


def _family(seed: int) -> str:
    return _FAMILIES[seed % len(_FAMILIES)]


def _samples(node: str, scrape: Scrape | None) -> Iterator[tuple[str, str]]:
    target = {"cluster": "c", "job": "raft", "instance": node}
    yield _series("up", target), "1" if scrape else "0"
    if scrape is None:
        return
    for metric, samples in scrape.samples.items():
        for values, value in samples:
            labels = dict(zip(_LABELS[metric], values, strict=True))
            if "raft_url" in labels:
                labels["raft_url"] = f"http://{node}"
            yield _series(metric, target | labels), str(value)


def _series(metric: str, labels: dict[str, str]) -> str:
    pairs = (f"{name}={json.dumps(value, ensure_ascii=False)}" for name, value in labels.items() if value)
    return f"{metric}{{{','.join(pairs)}}}"
