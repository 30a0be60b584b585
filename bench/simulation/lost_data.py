"""Forbids the page about lost data, unless the simulated cluster has lost a committed entry."""

from collections.abc import Iterator

from bench.shared.simulator.invariants import Invariant, Violation
from bench.shared.simulator.world import World
from bench.simulation.operators import Answers
from raft_exporter.health.checks.data_lost import DATA_LOST


def false_data_losses(_: World, history: Answers) -> Iterator[Violation]:
    """Yield the first claim of lost data that comes before any loss."""
    first = min(claims_of_loss(history), default=None)
    if first is not None and first[0] < history.raft.lost_at:
        yield Violation(Invariant.FALSE_DATA_LOSS, f"{first[1]}, from {first[0]:.1f} s")


def claims_of_loss(history: Answers) -> Iterator[tuple[float, str]]:
    """Yield when and where a sidecar claims that data was lost. That need not have reached the pager."""
    for node, answers in history.answers.items():
        for answer in answers:
            if any(check == DATA_LOST.name for check, _ in answer.problems):
                yield answer.at, f"the status of {node}"
    for node, scrapes in history.exports.scrapes.items():
        for at, scrape in scrapes.items():
            if scrape and any(
                weight and series.check == DATA_LOST.name for series, weight in scrape.weights.items()
            ):
                yield at, f"the metrics of {node}"
    for post in history.exports.direct:
        if post.labels.alertname == DATA_LOST.alert:
            yield post.at, "a direct alert"
