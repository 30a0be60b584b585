"""Collects the evidence for ``doctor``, and decides what of it to show."""

import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from functools import cached_property
from math import inf
from typing import Final

from rich.console import RenderableType

from raft_exporter.cli.diagnosis import disk_use, host_state, sections
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.facts import facts_of, facts_section
from raft_exporter.cli.diagnosis.host import HostChanges
from raft_exporter.cli.diagnosis.journal_log import journal_log
from raft_exporter.cli.diagnosis.log_formats import shortened
from raft_exporter.cli.diagnosis.log_lines import ProblemTimes, ServerLog
from raft_exporter.cli.diagnosis.log_section import Fits, essential_lines, log_section
from raft_exporter.cli.diagnosis.phrases import NO_DATA
from raft_exporter.cli.diagnosis.process_lines import IN_A_POD, lines_without_problem, process_lines
from raft_exporter.cli.diagnosis.quotes import Quote, ServerSituation, quotes_of
from raft_exporter.cli.diagnosis.restarts import EXITED, STARTED
from raft_exporter.cli.diagnosis.screen import FEWEST_FOR_LOG
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.states import DOWN, State
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.checks.leader import APPLY_STALLED, LEADER_STALLED, LEADER_UNRESPONSIVE
from raft_exporter.health.checks.members import (
    COMMIT_STALLED,
    FOLLOWER_LAGGING,
    LEADER_UNSTABLE,
    PEER_STALLED,
    REPLICATION_STALLED,
)
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW
from raft_exporter.storage.events import EntryKind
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
_NEVER_CUT: Final = 110
"""How many characters of a quote even a narrow screen shows. A phrase among them gets no second line."""
_SLOW_OR_HUNG: Final = {
    each.name
    for each in (
        *(LEADER_STALLED, APPLY_STALLED, PEER_STALLED, REPLICATION_STALLED),
        *(COMMIT_STALLED, COMMIT_SLOW, FOLLOWER_LAGGING, LEADER_UNSTABLE),
    )
}
"""The problems that a busy host can cause."""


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
        self._is_troubled = is_troubled
        self._is_unwell = bool(is_troubled or present or health.unknown)
        self._had_problem = bool(past or health.ending)
        self._of_host: list[Change] = []
        self._disk_faults: list[str] = []
        self._checks = [each.check for each in present]
        self._disk_use: list[str] = []
        self._of_process: list[str] = []
        self._of_pod: list[str] = []
        self._has_read_host = False
        self._unread = ["the event log"] if context.events is None else []
        self.service = HostService("")
        self.log: ServerLog | None = None

    def read_host(self, service: HostService, *, with_journal: bool) -> None:
        """Read the host's present state and its recent changes.

        With ``with_journal``, also read the journal. The journal supplies the server log, unless ``log`` is
        already set.
        """
        self.service, host = service, HostChanges(service, self._since, self._context.first_online)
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
        self._of_process, self._has_read_host = of_process.result(), True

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
        own, process = self._context.own, self.service.process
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

    @property
    def lacks_log(self) -> bool:
        """Whether the server's host was read, but its journal gave no line."""
        return self._has_read_host and not (self.log and (self.log.is_file or self.log.excerpt.has_lines))

    def answer(self, system: str, *, is_brief: bool) -> list[RenderableType]:
        """Return the first part of the output: the problems, and what is unusual about this host."""
        strong = self._strongest()
        texts = {each.text for each in strong}
        load = [self._context.load] if self._context.load and not self._is_starting else []
        states = (text for text in self._states() if text not in texts)
        notes = (*states, *self._disk_use, *self._of_pod, *load, *self._pressure())
        context = self._context._replace(caution=_BEFORE_UNSEAL if self._is_sealed_without_data() else "")
        found = facts_section(strong, self._quotes)
        problems = sections.answer(context, system, self._now, found, fault=self._fault(), is_brief=is_brief)
        return [*problems, *map(Paragraph, notes)]

    def _fault(self) -> str:
        """Return a few words for what was found on this host. A routine change is no fault."""
        has_fault = any(each.kind in {FactKind.EXIT, FactKind.STATE} for each in self._strongest())
        if has_fault or any(each.is_final for each in self._quotes):
            return "Fault found on this host"
        has_errors = any(each.kind is FactKind.ERROR for each in self._strongest())
        return "This server logs errors" if has_errors or self._quotes else ""

    def _pressure(self) -> list[str]:
        """Return the line about a busy host, if the problem is slowness or a hang. It explains no other."""
        own = self._context.own
        is_hung = self._is_starting or self._disk_faults or (own and own.judged_state is State.STALLED)
        # A leader that serves no request can hang. But it can also refuse them, and then logs why.
        may_hang = LEADER_UNRESPONSIVE.name in self._checks and not self._quotes
        is_slow = is_hung or may_hang or not _SLOW_OR_HUNG.isdisjoint(self._checks)
        return host_state.pressure() if self._has_read_host and self._is_unwell and is_slow else []

    @cached_property
    def _quotes(self) -> list[Quote]:
        """The server's own errors. They are lines of its log, so they are not among the ``facts``."""
        if self.log is None or self.log.is_mixed or not self.has_problem:
            return []
        context, own = self._context, self._context.own
        answers = own and (own.judged_state is not State.OFFLINE or own.sealed or own.starting)
        has_exited = self._is_troubled and not (self.service.process or answers)
        runs = [each for each in self._of_host if each.text.startswith((STARTED, EXITED))]
        ended = (each for each in context.events or () if each.kind is EntryKind.CHECK_CLEARED)
        situation = ServerSituation(
            self._now,
            self.times.began or self._since,
            is_troubled=self._is_troubled,
            has_exited=has_exited,
            has_failed=has_exited and bool(runs) and max(runs).is_fault,
            earlier_problems=[(each.at - (each.before_for or 0.0), each.at) for each in ended],
            down=[*_names_of_down(context)],
        )
        return quotes_of(self.log.excerpt, situation)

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
        quoted = " ".join(shortened(each.text, _NEVER_CUT) for each in self._quotes)
        facts = (each for each in self.facts() if each.kind is not FactKind.ERROR or each.text not in quoted)
        return strongest(facts, began, inf) if self.has_problem else []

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
            quoted = [each.line for each in self._quotes]
            return log_section(log, self.times, quoted, has_problem=self.has_problem, fits=fits)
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


def _names_of_down(context: ClusterContext) -> Iterator[str]:
    """Yield the words by which a log names the other members that are down. A shared host names none."""
    down = [each for each in context.members if not each.own and each.judged_state in DOWN]
    in_use = {host_of(each.address) for each in context.members if each not in down}
    for member in down:
        yield from filter(None, {member.id, member.name, member.address, host_of(member.address)} - in_use)
