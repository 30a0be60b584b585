"""Sidecars of a cluster whose Raft addresses have no port."""

from raft_exporter.cluster.evidence import (
    HeartbeatFailed,
    MainLoopWorked,
    Outcome,
    Role,
    Server,
    StatusLost,
    TelemetryHeard,
)
from raft_exporter.health.checks.check import Severity
from tests.cluster.story import FIVE, answered, fetched, status
from tests.health.sidecars import Sidecars

NAMED = tuple(Server(each.id, f"bus.{each.id}") for each in FIVE)


class OnABus(Sidecars):
    """Each node has an observer. It sends once per second, and the sink adds the answered heartbeats."""

    servers = NAMED

    def __init__(self, size=3, *, sink=True):
        self.sink = sink
        self.heartbeats_fail = True
        """Whether a heartbeat without an answer ends. A transport may have no timeout."""
        self.unobserved, self.hung_disk = set(), set()
        """The nodes that run without their observer, and those whose main loop hangs."""
        super().__init__(size, writes=True)
        self.run(5)

    def kill(self, node, *, sidecar=False):
        """End a process. If it led, the last running node leads after an election."""
        self.dead.add(node)
        self.stopped |= {node} if sidecar else set()
        if node == self.leader:
            self.leader = ""
            self.run(2.5).leader = max(self.stories.keys() - self.dead)
        return self

    def results(self, peer):
        """Return the states and reasons of a member at all running sidecars."""
        return {self[node].result(peer) for node in self.stories.keys() - self.stopped}

    def pages(self):
        """Return the title of each page at any sidecar."""
        problems = (each for verdict in self.verdicts() for each in verdict.problems if each.notifies)
        return {each.title for each in problems if each.check.severity is Severity.CRITICAL}

    def _observed(self, node):
        yield from (fetched(other, Outcome.REFUSED) for other in self.stopped)
        if node in self.dead | self.unobserved:
            yield StatusLost(main_loop=self.sink, observer=True)
        elif node not in self.frozen and self.now % 1 == 0:
            yield from self._tick(node)

    def _tick(self, node):
        log = dict.fromkeys(("last_log_index", "commit_index", "applied_index"), self.logs[node])
        if node == self.leader:
            yield status(Role.LEADER, node, None, **log)
            for peer in self.stories.keys() - {node}:
                if self._follows(peer) and self.sink:
                    yield answered(peer, age=0.1)
                elif not self._follows(peer) and self.heartbeats_fail:
                    yield HeartbeatFailed(peer)
        elif self._follows(node):
            yield status(leader=self.leader, **log)
        else:
            yield status(Role.CANDIDATE, "", None, **log)
        if self.sink:
            yield TelemetryHeard(main_loop=None if node in self.hung_disk else MainLoopWorked())
