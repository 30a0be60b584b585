"""Writes the text of a resolved notification: what has ended, and what is true of the cluster now.

Alertmanager sends a resolved alert with the texts that it last fired with. So the sidecar exports this text
in a separate label while it holds the series, and receivers show it only for a resolved alert.

``prometheus_series.py`` feeds this module, and asks it for the text of each series that has ended.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.notifications import if_no_writes
from raft_exporter.health.checks import causes, past_summary
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.leader import ALL_SEALED
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.inputs.durations import exactly, rounded_up
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.verdict.write_meter import Measurement
from raft_exporter.health.voters.standing import Standing

ALL_WELL: Final = "All voters work."
"""The last sentence of a resolved notification if no voter is missing.

The example template for Slack is green only if the text has this sentence.
"""
TEST_ENDED: Final = "The test alert has ended."
_UNNOTICED: Final = 5.0
"""Seconds that are added to the estimated length of an outage: the sidecars can miss its start and end."""
_SAME_PAGE: Final = 30.0
"""Seconds after the end of an outage's series in which a new outage counts as a part of the old one.

The pager may not have received the end of the first one yet.
"""


class Resolutions:
    """Measures how long each outage lasts, and writes the text for a problem that has ended."""

    def __init__(self) -> None:
        self._worked_at = self._outage_at = NEVER
        """When writes last worked (``_worked_at``), and when an outage was last exported (``_outage_at``)."""
        self._began: float | None = None
        """When the present outage began. None if there is no outage."""
        self._ended = 0.0
        """The last time at which writes were not known to work."""
        self._is_exact = False
        """Whether the outage's start is known, because this or another sidecar saw writes work before it."""
        self._probed_end: float | None = None
        """The end of the outage as the write probes have measured it. None until they work again."""
        self._was_sealed = False

    def update(self, verdict: Verdict, outages: Sequence[Problem], probed: Measurement | None) -> None:
        """Track the present outage. ``outages`` are the problems about writes that have a series.

        An outage lasts until writes work again. ``probed`` is the latest outage that the write probes have
        measured. The times of ``probed`` replace the estimates from the verdicts.
        """
        now = verdict.vote.now
        if outages:
            self._follow(verdict, outages, probed)
        elif verdict.writes and now - self._outage_at >= _SAME_PAGE:
            self._began, self._was_sealed = None, False
        if not verdict.writes:
            self._ended = now
        elif not outages:
            self._worked_at = now

    def _follow(self, verdict: Verdict, outages: Sequence[Problem], probed: Measurement | None) -> None:
        """Find the start of the present outage, and its end if the write probes have measured that.

        The start is the first of these times that is known: the first failed probe, the last time that writes
        worked, or the start of the oldest problem. A sidecar that has missed the start takes it from a
        report.
        """
        self._outage_at = verdict.vote.now
        if self._began is None:
            since = min(each.since for each in outages)
            self._began, self._is_exact = since, self._worked_at > NEVER
            if probed is not None and probed.start - _SAME_PAGE < since <= probed.end:
                self._began = probed.start
            elif since - _SAME_PAGE < self._worked_at < since:
                self._began = self._worked_at
        is_probed = probed is not None and probed.end > self._began and verdict.probes.work
        self._probed_end = probed.end if probed is not None and is_probed else None
        self._was_sealed |= any(each.cause is ALL_SEALED for each in outages)
        for received in verdict.vote.fresh.values():
            if not self._is_exact and (age := received.assessment.outage_age) is not None:
                self._began, self._is_exact = min(self._began, received.at - age), True

    @property
    def outage_start(self) -> float | None:
        """When the present outage began. None if there is none, or if all sidecars have missed that."""
        return self._began if self._is_exact else None

    def outage_age(self, now: float) -> float | None:
        """Return the seconds since the outage began, or None if that is unknown.

        The value goes into the report, for the sidecars that have missed the start.
        """
        return None if self.outage_start is None else max(now - self.outage_start, 0.0)

    def of(self, problem: Problem, inputs: CheckInput, verdict: Verdict) -> str:
        """Return the text of the resolved notification for a problem. Empty without evidence of a repair."""
        check = problem.check
        # While writes are not known to work, only an alert about writes gets a text. Any other alert may be
        # about to be inhibited. Its resolved notification is then sent much later, when the text is out of
        # date.
        if not verdict.writes:
            return if_no_writes(verdict) if check.is_about_writes and not verdict.alone else ""
        # A leader that was just elected may fail again, so the text must not claim a repair yet. An alert
        # about writes still gets a text. If only a suspicion has raised that alert, the Prometheus rule keeps
        # it firing only while the ended series has a resolution text.
        if inputs.trends.elections.has_unproven_leader:
            return "A new leader was just elected." if check.is_about_writes else ""
        if check.affects_writes or (check.meaning.doubts_writes and self._was_sealed):
            beginning = f"Writes work again{self._after()}."
        elif check.meaning.doubts_writes:
            beginning = "The sidecars can see a leader again. Writes work."
        elif not _is_solved(problem, verdict):
            return ""
        elif check is QUORUM_AT_RISK:
            beginning = "Writes work."
        else:
            beginning = f"{past_summary(check.name, problem.name)} That is over. Writes work."
        return " ".join((beginning, *_voters(inputs, verdict)))

    def _after(self) -> str:
        """Return the length of the outage as the end of a sentence, such as ", after 40 s".

        The text is empty if all sidecars have missed the start, because any figure could then be far too
        short.
        """
        if (began := self.outage_start) is None:
            return ""
        if self._probed_end is not None:
            return f", after {exactly(self._probed_end - began)}"
        return f", after {rounded_up(self._ended - began + _UNNOTICED)}"


def _is_solved(problem: Problem, verdict: Verdict) -> bool:
    """Return whether there is proof that a problem has ended.

    The proof has two parts. The sidecars' verdict does not list the problem, as firing or as pending. And a
    sidecar that would detect the problem reports that it does not exist.

    The end of the problem's alert series is not enough. A series also ends if the only sidecar that has found
    the problem stops, or if the notification is delayed because a member may only be restarting.
    """
    is_open = any(each.key == problem.key for each in (*verdict.problems, *verdict.pending))
    return not is_open and verdict.vote.has_passed(problem)


def _voters(inputs: CheckInput, verdict: Verdict) -> Iterator[str]:
    """Yield a sentence about each voter that is still missing, or ``ALL_WELL`` if the cluster is complete."""
    missing = {peer for peer in verdict.missing if verdict.voters[peer].standing is not Standing.UNKNOWN}
    cause_of = {
        peer: cause
        for cause, peers in causes.why_lost(inputs, missing & inputs.absent.keys()).items()
        for peer in peers
    }
    for peer in sorted(missing, key=inputs.name):
        name, cause = inputs.name(peer), cause_of.get(peer)
        sentence = inputs.about(peer).text(cause.summary) if cause else f"{name} {verdict.voters[peer].why}."
        yield sentence if "," in sentence else sentence.replace(f"{name} is ", f"{name} is still ", 1)
    if len(verdict.voters) < inputs.state.roster.size:
        yield f"The cluster has {len(verdict.voters)} of {inputs.state.roster.size} voters."
    elif not verdict.missing:
        yield ALL_WELL
