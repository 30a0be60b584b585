"""Writes the text of a resolved notification: what has ended, and what is true of the cluster now.

Alertmanager sends a resolved alert with the texts that it last fired with. So the sidecar exports this text
in a separate label while it holds the series, and receivers show it only for a resolved alert.

The length of an outage comes from the record of writes.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from raft_exporter.health.alerts.gravity import Gravity
from raft_exporter.health.alerts.series import AlertSeries
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.checks import causes, past_summary
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.quorum import QUORUM_AT_RISK
from raft_exporter.health.history.outages import Outage
from raft_exporter.health.inputs.durations import exactly, rounded_up
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.verdict.verdict import Verdict
from raft_exporter.health.voters.standing import Standing
from raft_exporter.health.write_sentences import NO_ALL_CLEAR, WriteEffect, joined, work_again_after

ALL_WELL: Final = "All voters work."
"""The last sentence of a resolved notification if no voter is missing.

The example template for Slack is green only if the text has this sentence.
"""
TEST_ENDED: Final = "The test alert has ended."
DATA_IS_BACK: Final = (
    "The leader has this cluster's data again. Any writes after a restored snapshot are still lost."
)
STILL_LOST: Final = "The missing writes are still lost, unless you have restored them."
LOSS_IS_OPEN: Final = "Committed writes are still missing."
_UNSURE: Final = {WriteEffect.MAY_STOP, WriteEffect.MAY_BE_BLOCKED, WriteEffect.FORWARDED_MAY_FAIL}
"""The effects with which a page states no outage."""
_UNNOTICED: Final = 5.0
"""Seconds that are added to the estimated length of an outage: the sidecars can miss its start and end."""


def with_resolution(series: AlertSeries, inputs: CheckInput, verdict: Verdict) -> AlertSeries:
    """Return an open alert with the text that is true if it ends now."""
    # Two alerts can end without being held, so they need their text from the start: the test alert, and a
    # page that says that writes may stop. A new page replaces the second when they do.
    if series.problem.check is TEST_ALERT:
        return series._replace(resolution=TEST_ENDED)
    if not series.has_ended:
        return series._replace(resolution=NO_ALL_CLEAR if series.told.gravity == Gravity.MAY_STOP else "")
    resolution = resolution_of(series.problem, series.since, inputs, verdict)
    is_repaired = bool(resolution and verdict.writes.work)
    weight = Weight(series.weight.level, TextRank.REPAIRED) if is_repaired else series.weight
    return series._replace(resolution=resolution, weight=weight)


def resolution_of(problem: Problem, alerted_at: float, inputs: CheckInput, verdict: Verdict) -> str:
    """Return the text of the resolved notification for a problem. Empty without evidence of a repair.

    ``alerted_at`` is when the problem's notification began.
    """
    check = problem.check
    if check is DATA_LOST:
        return DATA_IS_BACK if inputs.state.history.has_returned else STILL_LOST
    # While writes are not known to work, only an alert about writes gets a text. The text of any other alert
    # would read like good news in the middle of an outage.
    if not verdict.writes.work:
        last_word = WriteEffect.UNKNOWN if verdict.writes.work is None else NO_ALL_CLEAR
        return str(last_word) if check.is_about_writes and not verdict.alone else ""
    # A leader that was just elected may fail again, so the text must not claim a repair yet. An alert about
    # writes still gets a text. If only a suspicion has raised that alert, the Prometheus rule keeps it firing
    # only while the ended series has a resolution text.
    if inputs.trends.elections.has_unproven_leader:
        return "A new leader was just elected." if check.is_about_writes else ""
    outages = inputs.writes.outages.since(min(alerted_at, problem.since)) if check.is_about_writes else []
    if check.affects_writes or outages:
        beginning = _writes_are_back(problem, outages)
    elif check.meaning.doubts_writes:
        beginning = joined("The sidecars can check the cluster again.", WriteEffect.WORK)
    elif not _is_solved(problem, verdict):
        return ""
    elif check is QUORUM_AT_RISK:
        beginning = WriteEffect.WORK
    else:
        beginning = joined(past_summary(check.name, problem.name), "That is over.", WriteEffect.WORK)
    return joined(beginning, *_voters(inputs, verdict))


def _writes_are_back(problem: Problem, outages: Sequence[Outage]) -> str:
    """Return that writes work again, with the length of the last of the ``outages`` that the alert covers.

    The text has no length if all sidecars have missed the start or the end, because any figure could be far
    too short. If neither the page nor the record has stated an outage, the text does not say "again".
    """
    if not outages and problem.effect in _UNSURE:
        return WriteEffect.WORK
    if not outages or not (outages[-1].has_start and outages[-1].has_end):
        return WriteEffect.WORK_AGAIN
    last = outages[-1]
    if problem.cause is RECURRING:
        return (
            f"{WriteEffect.WORK_AGAIN} The interruptions went on for {rounded_up(last.end - problem.since)}."
        )
    seconds = last.end - last.start
    length = exactly(seconds) if last.has_exact_end else rounded_up(seconds + _UNNOTICED)
    others = f"That was the last of {len(outages)} outages." if len(outages) > 1 else ""
    return joined(work_again_after(length), others)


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
    """Yield a sentence about each voter that is still missing, or ``ALL_WELL`` if nothing is missing."""
    missing = {peer for peer in verdict.missing if verdict.voters[peer].standing is not Standing.UNKNOWN}
    cause_of = {
        peer: cause
        for cause, peers in causes.why_lost(inputs, missing & inputs.absent.keys()).items()
        for peer in peers
    }
    for peer in sorted(missing, key=inputs.name):
        name, cause = inputs.name(peer), cause_of.get(peer)
        if cause is None:
            yield f"{name} {verdict.voters[peer].why}."
        else:
            # A member that is on its way back has made progress, so "still" does not fit.
            yield replace(inputs.about(peer), says_still=not cause.is_recovery).text(cause.summary)
    if len(verdict.voters) < inputs.state.roster.size:
        yield f"The cluster has {len(verdict.voters)} of {inputs.state.roster.size} voters."
    elif not verdict.missing:
        yield LOSS_IS_OPEN if inputs.state.history.loss else ALL_WELL
