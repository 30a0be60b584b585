"""A cluster whose sidecars follow the identity of its data, and two ways to lose that data."""

from raft_exporter.cluster.evidence import ClusterIdentity
from tests.health.sidecars import Sidecars

PAGE = "data_lost", ""
NODES = "n1", "n2", "n3"


class Cluster(Sidecars):
    """Each node applies its whole log, and reads the identity in ``served`` while it has a leader."""

    def __init__(self, identity="old", size=3):
        self.served = dict.fromkeys((f"n{number + 1}" for number in range(size)), identity)
        super().__init__(size, writes=True)
        self.logs = dict.fromkeys(self.logs, 1000)
        self.run(2)

    def _observed(self, node):
        if self.status[node] is not None:
            self.status[node]["applied_index"] = self.logs[node]
        yield from super()._observed(node)
        if self.served[node] and self._follows(node):
            yield ClusterIdentity(tuple(self.served[node].split()))

    def serve(self, identity):
        self.served = dict.fromkeys(self.served, identity)
        return self

    def lose_leader(self):
        self.leader = ""
        return self.run(6)

    def elect(self, leader, log=None):
        self.leader = leader
        self.logs = dict.fromkeys(self.logs, log or max(self.logs.values()))
        return self

    def skip(self, seconds):
        self.now += seconds
        return self

    def accept(self, node="n2", *, announces=False):
        self[node].table.history.accept(self.now, "ann", "work", self.now, announces=announces)
        return self.run(2)

    def restart_as(self, name, *, stored_as):
        """Restart all sidecars with this ``cluster.name``, and with a record that has another one."""
        for node in NODES:
            stored = self[node].table.history.remember(self.now, self.now, stored_as)
            self.restart(node)
            if stored.is_for(name):
                self[node].table.history.restore(stored, self.now, self.now)
        return self

    def page(self, node="n1"):
        return self[node].series.get(PAGE)

    def paging(self):
        running = self.stories.keys() - self.stopped
        return {node for node in running if self.page(node) and not self.page(node).has_ended}

    def losses_found(self):
        began = (problem for events in self.events.values() for raised, _ in events for problem in raised)
        return sum(problem.key == PAGE for problem in began)


def taken_over():
    return Cluster().serve("foreign").elect("n3").run(4)


def recovered(identity="old"):
    return Cluster(identity).lose_leader().elect("n1", 900).run(6)
