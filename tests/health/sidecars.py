"""Sidecars that exchange their real reports, beside a cluster whose faults a test sets. H is one second."""

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Role, StatusLost, Suffrage, WriteResult
from raft_exporter.cluster.override import IGNORE, Override
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.inputs.write_probe import WriteProbeLog
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EventLog
from raft_exporter.storage.overrides import OverrideService
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.recovery import plan_of
from tests.cluster.story import FIVE, Story, fetched, probe, refused, status, unanswered, unreachable


class Sidecars:
    """n1 leads at first. ``sidecars["n2"]`` is the story of one sidecar."""

    servers = FIVE

    def __init__(self, size=3, *, writes=False, non_voters=0):
        """``size`` is the number of voters. With three, the first non-voter is n4."""
        others = (
            replace(each, suffrage=Suffrage.NONVOTER) for each in self.servers[size : size + non_voters]
        )
        self.servers, size = (
            (*self.servers[:size], *others, *self.servers[size + non_voters :]),
            size + non_voters,
        )
        self.stories = {each.id: Story(*self.servers[:size], node=each) for each in self.servers[:size]}
        self.now, self.leader, self.writes = 0.0, "n1", writes
        self.logs = dict.fromkeys(self.stories, 10)
        self.dead, self.frozen, self.stopped = set(), set(), set()
        """The processes that are killed or frozen, and the sidecars that do not run."""
        self.not_following = set()
        """The nodes that answer probes, but reject the leader, as with a wrong certificate."""
        self.without_entries = set()
        """The nodes that get heartbeats, but no entries."""
        self.heartbeat_age = 0.1
        """What each follower reports about its leader. None: telemetry has not delivered it yet."""
        self.blocked = {}
        """The result of a probe from one host to another one, if a firewall stops the connection."""
        self.deaf = set()
        """The ways on which no reports are fetched."""
        self.evidence = {node: [] for node in self.stories}
        """More evidence that a sidecar gets again and again."""
        self.status = {node: {} for node in self.stories}
        """Other values in the status of each node. None: its API does not answer."""
        self.answers_with = {node: {} for node in self.stories}
        """Other values in the answers of each node to probes."""
        self.rewrite = lambda report: report
        self.events = {node: [] for node in self.stories}
        self.run(5)

    def __getitem__(self, node):
        return self.stories[node]

    def configure(self, *nodes, **settings):
        """Change the settings of some sidecars, or of all."""
        for node in nodes or self.stories:
            self[node].sidecar = replace(self[node].sidecar, **settings)
        return self

    def never_heard(self, *, stopped=(), deaf=()):
        """Begin again with new sidecars, which have never had a report from these sidecars or ways."""
        for node in self.stories:
            self.restart(node)
        self.stopped, self.deaf = set(stopped), set(deaf)
        return self.run(5)

    def block(self, node, result=refused, *, ways=("in", "out"), reports=False):
        """Put a firewall before the Raft port of a node, and with ``reports`` also before its sidecar."""
        for other in self.stories.keys() - {node}:
            for way in ((other, node) if each == "in" else (node, other) for each in ways):
                self.blocked[way] = result
                self.deaf |= {way} if reports else set()

    def maintain(self, node, set_at=None, at=None):
        """Start a maintenance at a sidecar, by default at that of the node. The others get no override."""
        set_at = self.now if set_at is None else set_at
        self[at or node].table.overrides[node] = Override(
            set_at, node, IGNORE, 9e9, "ann", "work", node, True
        )

    def run(self, seconds):
        for _ in range(round(2 * seconds)):
            self.now += 0.5
            self._replicate()
            running = [node for node in self.stories if node not in self.stopped]
            for node in running:
                self[node].detect(*self._observed(node), *self.evidence[node], at=self.now)
            reports = {node: self._report(node) for node in running}
            whole = {node: self._report(node, is_whole=True) for node in running if self._is_asked(node)}
            for node in running:
                story = self[node]
                for other in running:
                    if other != node and (node, other) not in self.deaf:
                        has_log = other in story.table.observations.complete
                        story.take(fetched(other), (reports if has_log else reports | whole)[other])
                self.events[node].append(story.health.update(story.table, self.now, story.sidecar))
                self._end_maintenances(story)
        return self

    def restart(self, node, *, store=False):
        """Replace a sidecar with a new process. With a ``store``, it keeps its members and overrides."""
        servers = self.servers[: len(self.stories)]
        old, new = self[node], Story(*servers, node=servers[int(node[1:]) - 1], now=self.now)
        new.sidecar, new.table.roster.configured = old.sidecar, old.table.roster.configured
        if store and (roster := old.table.roster.remember()):
            new.table.roster.restore(roster, self.now)
        if store:
            new.table.restore(old.table.remember(old.now), self.now - old.now, self.now)
            new.table.overrides = old.table.overrides
            log = old.health.excerpt(old.table, old.now, is_whole=True)
            new.table.observations.merge("", log, old.now)
            new.table.history.restore(old.table.history.remember(old.now, old.now), self.now, self.now)
        self.stories[node] = new
        self.stopped.discard(node)
        return self

    def statuses(self):
        return {verdict.status for verdict in self.verdicts()}

    def verdicts(self):
        return [story.verdict() for node, story in self.stories.items() if node not in self.stopped]

    def answers(self):
        """Return each different answer: leader, writes, and the problems that notify."""
        return {
            (
                each.leader,
                each.writes,
                *(f"{one.check.name} {one.peer}".strip() for one in each.problems if one.notifies),
            )
            for each in self.verdicts()
        }

    def view(self, node):
        return cluster_view(self[node].table, self.now, 0.0, self[node].health)

    def plan(self, node, *lost):
        return plan_of(self.view(node), lost)

    def advice(self, node, peer):
        return restart_advice(self[node].table, self[node].health, peer, self.now)

    def released(self):
        """Return the members whose restart any sidecar calls safe."""
        running = self.stories.keys() - self.stopped
        return {peer for node in running for peer in self.stories if self.advice(node, peer).safe}

    def reserved(self):
        """Return the members whose ``maintenance start`` may succeed."""
        asked = (
            (node, peer) for node in self.stories.keys() - self.stopped for peer in self[node].table.overrides
        )
        return {peer for node, peer in asked if (found := self.advice(node, peer)).safe and found.reserved}

    def _end_maintenances(self, story):
        if finished := story.health.maintenance.finished:
            events = EventRecorder(EventLog(1), lambda: self.now, lambda _: None)
            overrides = list(story.table.overrides.values())
            service = OverrideService(story.table, events, lambda: self.now)
            service.restore(overrides)
            service.update(members_known=True, finished=finished)

    def _follows(self, node):
        return (
            bool(self.leader)
            and node not in self.dead | self.frozen | self.not_following
            and (self.leader, node) not in self.blocked
        )

    def _replicate(self):
        if self.writes:
            following = filter(self._follows, self.stories.keys() - self.without_entries)
            self.logs |= dict.fromkeys(following, max(self.logs.values()) + 1)

    def _observed(self, node):
        log = {"last_log_index": self.logs[node], "commit_index": self.logs[node]}
        log |= {"applied_index": self.logs[node]} if self.writes else {}
        log |= self.status[node] or {}
        if node in self.dead or self.status[node] is None:
            yield StatusLost()
        elif node == self.leader:
            yield replace(status(Role.LEADER, node, None), **log)
        elif self._follows(node):
            yield replace(status(leader=self.leader, contact=self.heartbeat_age), **log)
        elif node not in self.frozen:
            yield status(Role.CANDIDATE, "", None, **log)
        for peer in self.stories:
            if (node, peer) in self.blocked:
                yield self.blocked[node, peer](peer)
            elif peer in self.dead:
                yield (unreachable if peer in self.stopped else refused)(peer)
            elif peer in self.frozen:
                yield unanswered(peer)
            else:
                yield probe(peer, **{"last_log_index": self.logs[peer]} | self.answers_with[peer])

    def _is_asked(self, node):
        return any(
            node not in each.table.observations.complete
            for each in self.stories.values()
            if each is not self[node]
        )

    def _report(self, node, *, is_whole=False):
        story = self[node]
        muted = tuple((peer, 600.0) for peer in story.table.overrides)
        return self.rewrite(
            replace(story.health.report(story.table, self.now, is_whole=is_whole), muted=muted)
        )


class ProbingSidecars(Sidecars):
    """These sidecars have the write probe. By default, it works through each server that follows a leader."""

    def __init__(self, size=3, *, probing=None, non_voters=0):
        members = (each.id for each in self.servers[: size + non_voters])
        self.probes = {node: WriteProbeLog() for node in probing or members}
        self.results = {}
        """The result of the probe through each server, if it is not the default. None: it gets no answer."""
        self.unreceived = set()
        """The sidecars whose probes fail at a closed API port."""
        self.write_takes = 0.0
        """The seconds of a write that works. If it is slow, each sidecar probes only every 5 s."""
        self._sent_at = {}
        super().__init__(size, writes=True, non_voters=non_voters)

    def restart(self, node, *, store=False):
        self._sent_at.pop(node, None)
        self.probes |= {node: WriteProbeLog()} if node in self.probes else {}
        return super().restart(node, store=store)

    def all_probes(self, result):
        """Let the probes through all servers have this result."""
        self.results = dict.fromkeys(self.probes, result)
        return self

    def _observed(self, node):
        if log := self.probes.get(node):
            self._probe(node, log)
            self[node].sidecar = replace(self[node].sidecar, write_probe=log.state(self.now))
        return super()._observed(node)

    def _probe(self, node, log):
        is_due = not self.write_takes or log.state(self.now).has_failed or self.now % 5 == int(node[1:]) / 2
        if node not in self._sent_at and is_due:
            self._sent_at[node] = self.now
            log.sent(self.now)
        is_received = node not in self.dead | self.unreceived
        usual = WriteResult.WORKED if self._follows(node) and is_received else WriteResult.FAILED
        result = self.results.get(node, None if {node, self.leader} & self.frozen else usual)
        needs = self.write_takes if result is WriteResult.WORKED else 0.0
        if result and node in self._sent_at and self.now - self._sent_at[node] >= needs:
            log.answered(result, self.now, is_received=is_received)
            del self._sent_at[node]
