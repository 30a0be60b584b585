"""Runs all sidecars of a recording together, and collects what Prometheus and an operator would get."""

import heapq
from collections import defaultdict
from contextlib import suppress
from itertools import count, takewhile
from operator import itemgetter
from typing import NamedTuple

from lab.delivery.exports import Scrapes
from lab.judges.history import RestartAnswer
from lab.recordings.replayed_sidecar import ReplayedSidecar
from raft_exporter.cluster.addresses import host_of
from raft_exporter.storage.evidence_log import Began, Detection

_ASKED_EVERY = 5.0


class Replayed(NamedTuple):
    """``views`` has the answers of /api/v1/cluster at some times, by server."""

    scrapes: Scrapes
    views: list[tuple[float, dict[str, dict]]]
    answers: list[RestartAnswer]


def replay(recording):
    """Return what today's code makes of a recording."""
    run = _Run(recording)
    asked = takewhile(recording.ended.__gt__, count(recording.began, _ASKED_EVERY))
    for time, action, *arguments in heapq.merge(
        *(_actions(run.feed, each, each.timed()) for each in recording.processes),
        *(_actions(run.scrape, server, samples) for server, samples in recording.scrapes.items()),
        ((time, run.ask) for time in asked),
        key=itemgetter(0),
    ):
        action(time, *arguments)
    return run.result


def _actions(action, subject, timed):
    return ((time, action, subject, each) for time, each in timed)


class _Run:
    def __init__(self, recording):
        self.result = Replayed(defaultdict(dict), [], [])
        self._recording = recording
        self._servers = recording.servers
        self._sidecars, self._databases = {}, {}

    def feed(self, time, process, record):
        if isinstance(record, Began):
            self._start(time, process, record)
        else:
            self._sidecars[process.server].feed(time, record)

    def scrape(self, time, server, is_up):
        """A scrape that has worked may have waited for a paused sidecar."""
        if sidecar := self._sidecars.get(server):
            sidecar.answers_at(time)
        self.result.scrapes[server][round(time)] = sidecar.scrape() if sidecar and is_up else None

    def ask(self, time):
        running = {server: each for server, each in self._sidecars.items() if each.answers_at(time)}
        self.result.views.append((time, {server: each.view() for server, each in running.items()}))
        for server, sidecar in running.items():
            for advice in sidecar.restart_advice():
                with suppress(KeyError):  # a member that never had a sidecar
                    about = self._recording.ids[advice.id]
                    self.result.answers.append(RestartAnswer(time, server, about, " ".join(advice.reasons)))

    def _start(self, time, process, began):
        server = process.server
        if ended := self._sidecars.get(server):
            self._databases[server] = ended.database(self._databases.get(server))
        fields = next((each.changes for each in process.records if isinstance(each, Detection)), {})
        sidecar = ReplayedSidecar(began, time, fields, self._answering)
        self._sidecars[server] = sidecar
        if not process.has_database:
            self._databases.pop(server, None)
        elif stored := self._databases.get(server):
            sidecar.restore(stored)

    def _answering(self, host, time):
        sidecar = self._sidecars.get(self._servers.get(host_of(host), host))
        return sidecar if sidecar and sidecar.answers_at(time) else None
