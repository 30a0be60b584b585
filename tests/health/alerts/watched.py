"""Sidecars whose exports go through the model of Prometheus and Alertmanager."""

from lab.delivery.exports import SCRAPE_INTERVAL, Exports, Reader
from lab.delivery.setups import FASTEST, deliver
from tests.health.sidecars import ProbingSidecars, Sidecars


class Watched(Sidecars):
    """Records what leaves the sidecars."""

    def __init__(self, size=3):
        self.exports, self._readers = Exports(), {}
        super().__init__(size)

    def run(self, seconds):
        for _ in range(seconds):
            super().run(1)
            for node, story in self.stories.items():
                reader = self._readers.setdefault(story.health, Reader(story.table, story.health))
                runs = node not in self.stopped
                self.exports.direct += reader.direct(self.now, self.now) if runs else ()
                if self.now % SCRAPE_INTERVAL == 0:
                    self.exports.scrapes[node][round(self.now)] = reader.scrape(self.now) if runs else None
        return self

    def heard(self, setup=FASTEST, seed=0):
        return deliver(self.exports, setup, seed).heard

    def sent(self, setup=FASTEST):
        return [f"{each.name} {each.labels['peer']}".strip() for each in self.heard(setup) if each.firing]


class WatchedWithProbes(Watched, ProbingSidecars):
    """The same with the write probe."""
