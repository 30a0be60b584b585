"""Collects the evidence for ``doctor``, and decides what of it to show."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from math import inf
from typing import Final

from rich.console import RenderableType

from raft_exporter.cli.diagnosis import disk_use, host_state, sections
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.facts import facts_of, facts_section
from raft_exporter.cli.diagnosis.host import HostChanges
from raft_exporter.cli.diagnosis.journal_log import journal_log
from raft_exporter.cli.diagnosis.log_lines import ProblemTimes, ServerLog
from raft_exporter.cli.diagnosis.log_section import Fits, essential_lines, log_section
from raft_exporter.cli.diagnosis.phrases import NO_DATA
from raft_exporter.cli.diagnosis.process_lines import IN_A_POD, lines_without_problem, process_lines
from raft_exporter.cli.diagnosis.screen import FEWEST_FOR_LOG
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.cluster.states import State
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.views.changes import HOUR, Change, cluster_changes, latest, past_problems
from raft_exporter.views.host_facts import Fact, FactKind, strongest
from raft_exporter.views.terminal.problems import Paragraph

_CHANGES: Final = 8, 5
"""How many changes of the host, and of the cluster, the full output shows at most."""
_CHANGES_ON_SCREEN: Final = 5, 3
"""How many changes of the host, and of the cluster, fit on one screen during a problem."""
_CHANGES_IF_WELL: Final = 2, 1
"""How many changes of the host, and of the cluster, one screen shows if there is no problem."""
_FEWEST_CHANGES: Final = 3
"""How many changes stay on the screen, even if the log needs their rows."""
_UNLISTED: Final = (
    "The log shows that this server is not in its own Raft configuration, so it does not count as a voter. "
    "Check its node id, and any peers.json that it started with."
)
"""A Vault without a leader does not report its Raft configuration, so its sidecar can't know this."""
_BEFORE_UNSEAL: Final = (
    "This server runs without data, and an unseal joins it with an empty directory. So first check that its "
    "volume is mounted. After a fix, restart it."
)
_STILL_LOGGED: Final = 15.0
"""Seconds within which a server without data repeats its phrase. Each poll of the sidecar causes one."""


class Diagnosis:
    """The evidence that ``doctor`` shows, from one hour before the earliest recent problem until now.

    ``is_troubled`` is whether the server on this host has a problem. The Unix time ``since`` extends the
    evidence further into the past.
    """

    def __init__(self, context: ClusterContext, *, is_troubled: bool, since: float = inf) -> None:
        self._context, self._now = context, time.time()
        health = context.health
        listed = (
            each for view in context.healths for each in (*view.checks, *view.confirming, view.suspected)
        )
        present = [each for each in listed if each and each.check != TEST_ALERT.name]
        past = past_problems(context.events or (), self._now)
        starts = [self._now - each.since_seconds for each in present]
        critical = [self._now - each.since_seconds for each in present if each.severity == Severity.CRITICAL]
        of_past = [each.at - (each.before_for or 0.0) for each in past]
        self._since = min(min([*starts, *of_past], default=self._now) - HOUR, since)
        # A ticket that has been open for a week must not hide the start of today's outage.
        self.times = ProblemTimes(self._since, began=min(critical or starts or of_past[:1], default=0.0))
        self._is_unwell = bool(is_troubled or present or health.unknown)
        self._had_problem = bool(past or health.ending)
        self._of_host: list[Change] = []
        self._disk_faults: list[str] = []
        self._checks = [each.check for each in present]
        self._disk_use: list[str] = []
        self._pressure: list[str] = []
        self._of_process: list[str] = []
        self._of_pod: list[str] = []
        self._unread = ["the event log"] if context.events is None else []
        self.service = HostService("")
        self.log: ServerLog | None = None

    def read_host(self, service: HostService, *, with_journal: bool) -> None:
        """Read the host's present state and its recent changes.

        With ``with_journal``, also read the journal. The journal supplies the server log, unless ``log`` is
        already set.
        """
        # A busy host is not a fault by itself, so the pressure is shown only during a problem.
        self._pressure = host_state.pressure() if self._is_unwell else []
        self.service, host = service, HostChanges(service, self._since)
        # ``host.read`` reports if this host lacks the IP address of the server's Raft address. Ask for that
        # check only during a problem, because behind NAT even a healthy host lacks the address.
        address = self._context.address if self._is_unwell else ""
        with ThreadPoolExecutor() as pool:
            changes = pool.submit(host.read, address, self._context.data_dir, with_journal=with_journal)
            disk = pool.submit(host_state.disk_faults, service, self._context.data_dir)
            use = pool.submit(disk_use.what_fills, self._context.data_dir, self._checks)
            of_process = pool.submit(self._look_at_process)
            if with_journal and self.log is None and service.in_journal:
                self.log = journal_log(service.in_journal, self.times)
        self.log = self.log and self.log._replace(is_running=service.process is not None)
        self._of_host += changes.result()
        self._unread += host.unread
        self._disk_faults, self._disk_use = disk.result(), use.result()
        self._of_process = of_process.result()

    def read_pod(self) -> None:
        """Measure the data disk, which is all that a sidecar's container can see of the server."""
        self._of_process, self._of_pod = self._look_at_process(), [IN_A_POD] * self._is_unwell

    def _look_at_process(self) -> list[str]:
        if not self._is_unwell:
            return lines_without_problem(self.service)
        return process_lines(self.service, self._context.data_dir, self._now, is_starting=self._is_starting)

    @property
    def _is_starting(self) -> bool:
        """Whether the server has not finished starting, according to its sidecar, its sockets or systemd.

        A server that is online is never called starting, even if systemd still waits for its API to open.
        """
        own, process = next((each for each in self._context.members if each.own), None), self.service.process
        if process is None or process.is_paused or (own and own.judged_state is State.ONLINE):
            return False
        return bool(own and own.starting) or process.listens is False or bool(self.service.activating)

    @property
    def has_problem(self) -> bool:
        """Whether there is a problem, or was one in the last hour. A crash counts, even without an alert."""
        has_fault = any(each.is_fault for each in self._host_changes())
        return (
            self._is_unwell or self._had_problem or has_fault or bool(self._disk_faults or self._of_process)
        )

    def answer(self, system: str, *, is_brief: bool) -> list[RenderableType]:
        """Return the first part of the output: the problems, and what is unusual about this host."""
        strong = self._strongest()
        texts = {each.text for each in strong}
        load = [self._context.load] if self._context.load and not self._is_starting else []
        states = (text for text in self._states() if text not in texts)
        notes = (*states, *self._disk_use, *self._of_pod, *load, *self._pressure)
        context = self._context._replace(caution=_BEFORE_UNSEAL if self._is_sealed_without_data() else "")
        problems = sections.answer(context, system, self._now, facts_section(strong), is_brief=is_brief)
        return [*problems, *map(Paragraph, notes)]

    def facts(self) -> list[Fact]:
        """Return all facts about this host."""
        return [
            *facts_of([*self._host_changes()], self._now),
            *(Fact(FactKind.STATE, text, self._now, self._now) for text in self._states()),
            *(self.log.excerpt.phrases if self.log and not self.log.is_mixed else ()),
        ]

    def _is_sealed_without_data(self) -> bool:
        is_sealed = any(each.own and each.sealed for each in self._context.members)
        recent = (each.text for each in self.facts() if self._now - each.last < _STILL_LOGGED)
        return is_sealed and NO_DATA in recent

    def _strongest(self) -> list[Fact]:
        """Return the facts that stand below the problem. If its start is unknown, the last hour counts."""
        began = self.times.began or self._since
        return strongest(self.facts(), began, inf) if self.has_problem else []

    def _states(self) -> list[str]:
        """Return what is wrong with the server's process and its disk at present."""
        process = sections.process_state(self.service.process, self._now) if self._is_unwell else ()
        is_unlisted = self.log and self.log.excerpt.is_unlisted and self._is_unwell
        unlisted = [_UNLISTED] if is_unlisted and not self._context.health.has_leader else []
        return [*process, *unlisted, *self._disk_faults, *self._of_process]

    def changes(self, fits: Fits | None) -> list[RenderableType]:
        """Return the second part of the output: what has changed, besides the facts in the first part.

        ``fits`` tests whether this part and the log fit on the screen, and is None without such a limit. Old
        changes are dropped until the lines of the log that can show the cause have room.
        """
        brief = _CHANGES_ON_SCREEN if self.has_problem else _CHANGES_IF_WELL
        of_host, of_cluster = brief if fits else _CHANGES
        shown = {each.text for each in self._strongest()}
        changes = latest((each for each in self._host_changes() if each.text not in shown), of_host)
        changes += latest(cluster_changes(self._context.events or (), self._since), of_cluster)
        unread = self._unread if self.has_problem else ()
        changes.sort(key=lambda each: each.weight)
        of_log = ["", *essential_lines(self.log, self.times)] if self.log and self.has_problem else []
        # The log takes its minimum of rows, even if its essential lines need fewer.
        needs = of_log, [""] * (FEWEST_FOR_LOG[True] + 1)
        while True:
            section = [*sections.changes_section(sorted(changes, reverse=True), unread)]
            has_room = not (fits and of_log) or all(fits([*section, *each]) for each in needs)
            if has_room or len(changes) <= _FEWEST_CHANGES:
                return section
            del changes[0]

    def log_excerpt(self, fits: Fits | None) -> list[RenderableType]:
        """Return the last part of the output of ``doctor``: an excerpt of the server log.

        If no log could be read, the result is a command with which the user can show the log.

        ``fits`` limits the excerpt to the room on the screen. If it is None, the excerpt is complete.
        """
        log = self.log or ServerLog("journalctl --unit=UNIT")
        if log.excerpt.has_lines:
            return log_section(log, self.times, has_problem=self.has_problem, fits=fits)
        if log.is_file:
            return [f"{log.source} has only the lines of other programs, and none of this server."]
        return [
            "Can't read the server log. Add --log-file, or if the server is a systemd unit, run this:",
            f"  sudo {log.source} --lines=20",
        ]

    def _host_changes(self) -> Iterator[Change]:
        yield from self._of_host
        if self.log is None or self.log.is_mixed:
            return
        yield from (each for each in self.log.excerpt.changes if each.at >= self._since)
        for crash in self.log.excerpt.crashes:
            if crash.line.at and crash.until >= self._since:
                text = "the server crashed" if crash.is_exact else "the server crashed some time after this"
                yield Change(crash.line.at, text, is_fault=True)
