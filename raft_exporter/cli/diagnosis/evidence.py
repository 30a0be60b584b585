"""Collects the evidence for ``doctor``, and decides what of it to show."""

from __future__ import annotations

import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Final

from rich.console import RenderableType

from raft_exporter.cli.diagnosis import sections
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.host import HostChanges
from raft_exporter.cli.diagnosis.journal import journal_log
from raft_exporter.cli.diagnosis.log_lines import ServerLog
from raft_exporter.cli.diagnosis.service import HostService
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.views.changes import HOUR, Change, cluster_changes, latest, past_problems

_OF_HOST: Final = 8
_OF_CLUSTER: Final = 5
"""The most changes that are shown, so that the log begins on the first screen."""


class Diagnosis:
    """The evidence since an hour before the present problems. ``is_troubled``: the server has a problem."""

    def __init__(self, context: ClusterContext, *, is_troubled: bool) -> None:
        self._context, self._now = context, time.time()
        health = context.health
        present = [each for each in (*health.checks, *health.confirming) if each.check != TEST_ALERT.name]
        past = past_problems(context.events or (), self._now)
        starts = [self._now - each.since_seconds for each in present]
        starts += [each.at - (each.before_for or 0.0) for each in past]
        self._since = min(starts, default=self._now) - HOUR
        self._is_unwell = bool(is_troubled or present or health.unknown)
        self._had_problem = bool(past or health.ending)
        self._of_host: list[Change] = []
        self._unread = ["the event log"] if context.events is None else []
        self.service = HostService("")
        self.log: ServerLog | None = None

    def read_host(self, service: HostService, *, with_journal: bool) -> None:
        """Read the changes, and the journal unless there is a ``log`` already."""
        self.service, host = service, HostChanges(service, self._since)
        address = self._context.address if self._is_unwell else ""  # behind NAT, a host never has it
        with ThreadPoolExecutor() as pool:
            changes = pool.submit(host.read, address, self._context.data_dir, with_journal=with_journal)
            if with_journal and self.log is None and service.in_journal:
                self.log = journal_log(service.in_journal, self._since)
        self._of_host += changes.result()
        self._unread += host.unread

    @property
    def has_problem(self) -> bool:
        """Whether there is a problem, or was one in the last hour. A crash counts, even without an alert."""
        return self._is_unwell or self._had_problem or any(each.is_fault for each in self._host_changes())

    def answer(self, system: str) -> list[RenderableType]:
        """Return the first part."""
        process = sections.process_state(self.service.process, self._now) if self._is_unwell else ()
        return [*sections.answer(self._context, system, self._now), *process]

    def changes(self) -> list[RenderableType]:
        """Return the second part."""
        of_cluster = latest(cluster_changes(self._context.events or (), self._since), _OF_CLUSTER)
        changes = sorted([*latest(self._host_changes(), _OF_HOST), *of_cluster], reverse=True)
        return [*sections.changes_section(changes, self._unread if self.has_problem else ())]

    def _host_changes(self) -> Sequence[Change]:
        crash = self.log.excerpt.crash if self.log else None
        is_recent = crash is not None and crash.at >= self._since
        crashes = [Change(crash.at, "the server crashed", is_fault=True)] if crash and is_recent else []
        return [*self._of_host, *crashes]
