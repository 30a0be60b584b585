"""What every sidecar reported in one round."""

import threading
import time
from collections import Counter, defaultdict
from typing import Final

from msgspec import Struct

from lab.raftnodes.expected_states import ABSENT
from lab.raftnodes.fault_kinds import NODES
from raft_exporter.cluster.states import State
from tests.chaos.reader import SidecarReport

GAP: Final = 2.5
"""Seconds without an answer after which a sidecar counts as silent."""


class Span(Struct):
    """The monotonic times of the first and the last answer with the same content.

    ``answering_since`` is the start of the answers without a :data:`GAP`.
    """

    value: str
    reason: str
    answering_since: float
    began: float
    ended: float


class Timeline:
    """Collects the reports. Consecutive reports with the same content are one span."""

    def __init__(self) -> None:
        self.states: defaultdict[tuple[str, str], list[Span]] = defaultdict(list)
        """The reported states by (reporter, member)."""
        self.leaders: defaultdict[str, list[Span]] = defaultdict(list)
        """The reported leaders by reporter. Without a leader, the value is empty."""
        self.gaps: list[tuple[str, float, float]] = []
        """The reporter, the last answer before and the first answer after a gap."""
        self.latest: dict[str, SidecarReport] = {}
        self._answering_since: dict[str, float] = {}
        self._lock = threading.RLock()

    def add(self, reporter: str, report: SidecarReport) -> None:
        """Add the next report of a sidecar."""
        with self._lock:
            last = self.latest.get(reporter)
            if last is None or report.at - last.at > GAP:
                self._answering_since[reporter] = report.at
                if last is not None:
                    self.gaps.append((reporter, last.at, report.at))
            self.latest[reporter] = report
            self._extend(self.leaders[reporter], reporter, report.at, report.leader or "", "")
            for member in NODES:
                state, reason = report.states.get(member, ABSENT), report.reasons.get(member, "")
                self._extend(self.states[reporter, member], reporter, report.at, state, reason)

    def start_round(self) -> None:
        """Forget everything before the latest reports."""
        with self._lock:
            latest = list(self.latest.items())
            for spans in (*self.states.values(), *self.leaders.values()):
                spans.clear()
            self.gaps.clear()
            for reporter, report in latest:
                self.add(reporter, report)

    def leader(self) -> str:
        """Return the leader that most sidecars report, or an empty text."""
        leaders = Counter(report.leader or "" for report in self.latest.copy().values())
        return leaders.most_common(1)[0][0] if leaders else ""

    def all_answer(self) -> bool:
        """Return whether all sidecars have answered recently."""
        reports = self.latest.copy().values()
        return len(reports) == len(NODES) and all(time.monotonic() - each.at < GAP for each in reports)

    def healthy(self) -> bool:
        """Return whether all sidecars report all members as online, and the same leader."""
        reports = list(self.latest.copy().values())
        online = dict.fromkeys(NODES, str(State.ONLINE))
        return (
            self.all_answer()
            and all(each.states == online for each in reports)
            and len({each.leader for each in reports}) == 1
            and reports[0].leader is not None
        )

    def _extend(self, spans: list[Span], reporter: str, at: float, value: str, reason: str) -> None:
        since = self._answering_since[reporter]
        if spans and (spans[-1].value, spans[-1].answering_since) == (value, since):
            spans[-1].ended = at
            if reason not in spans[-1].reason:
                spans[-1].reason += f", {reason}"
        else:
            spans.append(Span(value, reason, since, at, at))
