"""The set-ups that users have, and what each one delivers."""

import random
from collections import defaultdict
from collections.abc import Iterable
from itertools import product
from typing import Final, NamedTuple

from lab.delivery.alertmanager import Alertmanager
from lab.delivery.exports import SCRAPE_INTERVAL, Exports, Post, Scrapes
from lab.delivery.rules import EVALUATION_INTERVAL, Prometheus, RaisedAlert
from lab.judges.belief import Heard
from raft_exporter.health.checks.check import Severity

AFTERWARDS: Final = 400
"""Seconds for which the last scrape of each sidecar is repeated. All ranges and groups end in this time."""
_PHASES: Final = {Severity.CRITICAL: 0, Severity.WARNING: 2}
"""Prometheus evaluates its groups at different times."""


class Setup(NamedTuple):
    """Times are in seconds. A ``scrape_interval`` of 0 means that Prometheus is down."""

    scrape_interval: int = SCRAPE_INTERVAL
    group_wait: int = 1
    direct: bool = False

    @property
    def delay(self) -> int:
        """A scrape, an evaluation and the ``group_wait`` of a page."""
        return max(self.scrape_interval, SCRAPE_INTERVAL) + EVALUATION_INTERVAL + self.group_wait

    def __str__(self) -> str:
        ways = [f"scrapes every {self.scrape_interval} s"] * bool(self.scrape_interval) + [
            "direct"
        ] * self.direct
        return f"{' and '.join(ways)}, group_wait {self.group_wait} s"


FASTEST: Final = Setup()
SETUPS: Final = (
    *(Setup(*each) for each in product((5, 15, 60), (1, 30), (False, True))),
    *(Setup(0, wait, direct=True) for wait in (1, 30)),
)


class Delivery(NamedTuple):
    """What fired in Prometheus, and what the receivers got."""

    raised: list[RaisedAlert]
    heard: list[Heard]


def scraped(exports: Exports, setup: Setup, seed: int) -> tuple[Scrapes, int]:
    """Return the scrapes that the Prometheus of a set-up gets, and the second at which they end."""
    until = max(max(times) for times in exports.scrapes.values()) + AFTERWARDS
    rng, scrapes = random.Random(seed), {}
    for node, recorded in exports.scrapes.items() if setup.scrape_interval else ():
        first, last = min(recorded) + rng.randrange(0, setup.scrape_interval, SCRAPE_INTERVAL), max(recorded)
        scrapes[node] = {now: recorded[min(now, last)] for now in range(first, until, setup.scrape_interval)}
    return scrapes, until


def deliver(exports: Exports, setup: Setup = FASTEST, seed: int = 0) -> Delivery:
    """Run Prometheus and Alertmanager. The seed chooses the scrapes that a slow Prometheus gets."""
    scrapes, until = scraped(exports, setup, seed)
    return _deliver(scrapes, exports.direct if setup.direct else (), setup.group_wait, range(until))


def deliver_scrapes(scrapes: Scrapes) -> Delivery:
    """Run Prometheus with exactly these scrapes, and Alertmanager with the shipped routes."""
    times = [at for each in scrapes.values() for at in each]
    return _deliver(scrapes, (), FASTEST.group_wait, range(min(times), max(times)))


def _deliver(of_nodes: Scrapes, direct: Iterable[Post], group_wait: int, seconds: range) -> Delivery:
    scrapes, posts = defaultdict(list), defaultdict(list)
    for node, recorded in of_nodes.items():
        for now, scrape in recorded.items():
            scrapes[now].append((node, scrape))
    removed = removals(of_nodes)
    for post in direct:
        posts[post.at].append(post)
    prometheus, alertmanager, heard = Prometheus(), Alertmanager(group_wait), []
    for now in seconds:
        for node, scrape in scrapes[now]:
            prometheus.take(node, scrape, now)
        for node in (node for node, at in removed.items() if at == now):
            prometheus.remove(node)
        for severity, phase in _PHASES.items():
            if now % EVALUATION_INTERVAL == phase:
                posts[now] += prometheus.evaluate(severity, now)
        for post in posts[now]:
            alertmanager.take(post)
        heard += alertmanager.flush(now)
    return Delivery(prometheus.raised, heard)


def removals(scrapes: Scrapes) -> dict[str, int]:
    """Return when the series of each target end: two intervals after its last scrape."""
    ends = {node: sorted(recorded)[-2:] for node, recorded in scrapes.items()}
    return {node: times[-1] + 2 * (times[-1] - times[0]) for node, times in ends.items()}
