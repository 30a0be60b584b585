"""The telemetry of a node with its evidence."""

from raft_exporter.cluster.evidence import HeartbeatsAnswered, NodeStatus
from raft_exporter.cluster.input_counters import InputCounters
from raft_exporter.sources.telemetry.heartbeats import Telemetry
from raft_exporter.sources.telemetry.statsd import StatsdSource
from tests.sources.fakes import rejected


class Listener:
    """A telemetry source. ``taken`` is its evidence, and the test sets the clock ``now``.

    By default, the members are n1, n2 and n3.
    """

    def __init__(self, *members):
        self.taken = []
        self.members = list(members or ("n1", "n2", "n3"))
        self.reports_role = True
        self.inputs = InputCounters()
        self.now = 0.0
        self.system = None
        self.telemetry = Telemetry(
            self.taken.append, lambda: self.members, lambda: self.reports_role, self.inputs
        )
        self.source = StatsdSource(self.telemetry, self.inputs, lambda: self.now, lambda: self.system)

    @property
    def addresses(self):
        """The addresses of the sockets."""
        return [sock.getsockname() for place in self.source._places for sock in place.sockets]

    @property
    def heartbeats(self):
        """The number of answered heartbeats by peer."""
        counts = {}
        for each in self.of(HeartbeatsAnswered):
            counts[each.peer] = counts.get(each.peer, 0) + each.count
        return counts

    @property
    def roles(self):
        """The reported roles without repetitions."""
        roles = [status.role for status in self.of(NodeStatus)]
        return [role for i, role in enumerate(roles) if i == 0 or role is not roles[i - 1]]

    @property
    def rejected(self):
        """The number of rejected lines by reason."""
        return rejected(self.inputs)

    def of(self, kind):
        """Return the evidence of one type."""
        return [each for each in self.taken if isinstance(each, kind)]

    def hear(self, *lines, at=1.0):
        """Receive one packet with these lines."""
        self.source.take("".join(f"{line}\n" for line in lines).encode(), at)

    def update(self, now):
        """Run one turn, and return its evidence."""
        before = len(self.taken)
        self.telemetry.update(now)
        return self.taken[before:]

    def role(self, now):
        """Run one turn, and return the role that it reports."""
        (status,) = [each for each in self.update(now) if isinstance(each, NodeStatus)]
        return status.role

    def replay(self, recorded):
        """Receive packets at their recorded times, with a turn every 200 ms. Return this listener."""
        turned = 0.0
        for at, packet in recorded:
            self.source.take(packet, at)
            if at - turned >= 0.2:
                self.update(at)
                turned = at
        self.update(turned + 1.0)
        return self
