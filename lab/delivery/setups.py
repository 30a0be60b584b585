"""The set-ups that users have, and what each one delivers."""

import random
from collections import defaultdict
from itertools import product
from typing import Final, NamedTuple

from lab.delivery.alertmanager import Alertmanager
from lab.delivery.exports import SCRAPE_INTERVAL, Exports
from lab.delivery.rules import EVALUATION_INTERVAL, Prometheus, RaisedAlert
from lab.judges.belief import Heard
from raft_exporter.health.checks.check import Severity

_AFTERWARDS: Final = 400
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


def deliver(exports: Exports, setup: Setup = FASTEST, seed: int = 0) -> Delivery:
    """Run Prometheus and Alertmanager. The seed chooses the scrapes that a slow Prometheus gets."""
    until = max(max(times) for times in exports.scrapes.values()) + _AFTERWARDS
    rng, scrapes, posts = random.Random(seed), defaultdict(list), defaultdict(list)
    for node, recorded in exports.scrapes.items() if setup.scrape_interval else ():
        first, last = min(recorded) + rng.randrange(0, setup.scrape_interval, SCRAPE_INTERVAL), max(recorded)
        for now in range(first, until, setup.scrape_interval):
            scrapes[now].append((node, recorded[min(now, last)]))
    for post in exports.direct if setup.direct else ():
        posts[post.at].append(post)
    prometheus, alertmanager, heard = Prometheus(), Alertmanager(setup.group_wait), []
    for now in range(until):
        for node, scrape in scrapes[now]:
            prometheus.take(node, scrape, now)
        for severity, phase in _PHASES.items():
            if now % EVALUATION_INTERVAL == phase:
                posts[now] += prometheus.evaluate(severity, now)
        for post in posts[now]:
            alertmanager.take(post)
        heard += alertmanager.flush(now)
    return Delivery(prometheus.raised, heard)
