"""Sidecars whose observations a test sets by hand. Each has its own log and its own clock."""

from itertools import count

from raft_exporter.cluster.observation import ObservedSettings, SeenMember, SidecarObservation, Sight
from raft_exporter.cluster.observation_log import Author, Log, LogEntry
from raft_exporter.health.moment.moment import assess
from raft_exporter.health.playback import Playback

NODES = "n1", "n2", "n3"
DOWN, GONE = SeenMember(sight=Sight.DOWN), SeenMember(sight=Sight.GONE)


def seen(*, nodes=NODES, views=(), signs=(), leader="n1", **fields):
    """Return an observation of a cluster that is healthy, except for what the arguments say."""
    members = frozendict(dict.fromkeys(nodes, SeenMember()) | dict(views))
    fields = {"hears": frozenset(nodes), "term": 2} | fields
    return SidecarObservation(members, leader=leader, signs=frozenset(signs), **fields)


def moment_of(stale=(), **fresh):
    row = {node: LogEntry(each, False) for node, each in dict(stale).items()}
    return assess(row | {node: LogEntry(each, True) for node, each in fresh.items()})


class Host:
    _numbers = count()

    def __init__(self, node, now):
        self.process, self.log, self.playback = Author(node, next(self._numbers)), Log(), Playback()
        self.started = now
        self.second = self.playback.until(self.log, 0)


class Hosts:
    """``sent`` has the second, the check, the member and the missing voters of each alert that n1 opens."""

    def __init__(self, nodes=NODES, **settings):
        self.nodes, self.settings, self.now = nodes, ObservedSettings(**settings), 0
        self.hosts = {node: Host(node, -1000 * number) for number, node in enumerate(nodes)}
        self.sent, self._open = [], set()
        self.began = 70
        self.run(self.began)

    def restart(self, node):
        """Restart a sidecar without its database."""
        self.hosts[node] = Host(node, self.now)

    def alerts(self, node="n1"):
        return [alert.labels for alert in self.hosts[node].second.alerts]

    def run(self, seconds, *, silent=(), cut_off=(), own=(), **fields):
        """All sidecars see ``fields``, and some their ``own`` ones. One that is ``cut_off`` is alone."""
        running = {node: host for node, host in self.hosts.items() if node not in silent}
        for _ in range(seconds):
            self.now += 1
            for node, host in running.items():
                self._observe(node, host, fields | dict(own).get(node, {}))
            connected = [host for node, host in running.items() if node not in cut_off]
            for host, other in ((host, other) for host in connected for other in connected):
                if other is not host:
                    self._fetch(host, other)
            for host in running.values():
                host.second = host.playback.until(host.log, self.now - host.started)
            self.sent += [
                (self.now - self.began, *each[:3]) for each in self.alerts() if each not in self._open
            ]
            self._open = set(self.alerts())
        return self

    def _fetch(self, host, other):
        is_whole = other.process.node not in host.log.complete
        excerpt = other.log.excerpt(other.process, self.now - other.started, is_whole=is_whole)
        host.log.merge(other.process.node, excerpt, self.now - host.started)

    def _observe(self, node, host, fields):
        now = self.now - host.started
        known = {"hears": host.log.heard(now) | {node}, "began": host.second.past.old_starts}
        host.log.add(host.process, seen(nodes=self.nodes, settings=self.settings, **known, **fields), now)
