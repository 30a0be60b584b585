"""Writes the text of a resolved notification: what has ended, and what is true of the cluster now.

Alertmanager sends a resolved alert with the texts that it last fired with. So the sidecar exports this text
in a separate label while it holds the series, and receivers show it only for a resolved alert.
"""

from collections.abc import Iterator
from typing import Final

from msgspec.structs import replace

from raft_exporter.health.alerts.open_alerts import Alert
from raft_exporter.health.checks import past_summary
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.leader import RECURRING
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.inputs.durations import exactly, rounded_up
from raft_exporter.health.moment.writes import WORKING, Work
from raft_exporter.health.outages import BETWEEN_OUTAGES, last_outage
from raft_exporter.health.past import Topic
from raft_exporter.health.playback import Second
from raft_exporter.health.problems.present import RISK, WRITES
from raft_exporter.health.texts.link_texts import what_fails
from raft_exporter.health.texts.member_causes import by_cause
from raft_exporter.health.texts.names import about_known
from raft_exporter.health.texts.wording import Writer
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
_UNKNOWN_AT_MOST: Final = 5
"""Seconds for which writes may be unknown around an outage whose length is stated."""


def resolution_of(alert: Alert, writer: Writer) -> str:
    """Return what is true now, for an alert's last message. Empty if any text would seem good news."""
    second, inputs = writer.second, writer.inputs
    problem, moment = alert.opened, second.moment
    if problem.check is TEST_ALERT:
        return TEST_ENDED
    if problem.check is DATA_LOST:
        return DATA_IS_BACK if inputs.state.history.has_returned else STILL_LOST
    if moment.writes.work not in WORKING:
        last_word = NO_ALL_CLEAR if moment.writes.work is Work.BLOCKED else WriteEffect.UNKNOWN
        return last_word if problem.subject == WRITES else ""
    rest = [*_still_wrong(second, inputs)]
    if problem.subject == WRITES:
        return joined(_writes_are_back(alert, second), *rest)
    if problem.subject == RISK:
        return joined(WriteEffect.WORK, *rest)
    if _goes_on(alert, second):
        return "" if ALL_WELL in rest else joined(WriteEffect.WORK, *rest)
    ended = past_summary(problem.check.name, writer.name_of(problem))
    return joined(ended, "That is over.", WriteEffect.WORK, *rest)


def _goes_on(alert: Alert, second: Second) -> bool:
    """Return whether a ticket has ended without a repair: for another alert, a mute, or a silence."""
    problem, moment = alert.opened, second.moment
    if problem.local and problem.local[0] not in moment.witnesses.seen:
        return True
    is_present = any(each.subject == problem.subject for each in second.problems)
    has_failed_link = any(problem.peer in link for link in moment.links.failed)
    return is_present or has_failed_link or problem.peer in moment.faults


def _writes_are_back(alert: Alert, second: Second) -> str:
    past, outage = second.past, last_outage(second.past)
    if outage.end < alert.since:
        was_blind = alert.opened.check.meaning.doubts_writes
        return joined("The sidecars can check the cluster again." if was_blind else "", WriteEffect.WORK)
    # If writes were unknown just before or after the outage, any figure could be far too short.
    doubt = past.of(Topic.IN_DOUBT).episode(BETWEEN_OUTAGES)
    is_whole = past.of(Work.UNKNOWN).since(doubt.start).total < _UNKNOWN_AT_MOST
    has_end = past.of(Topic.UNSEEN).since(outage.end - _UNKNOWN_AT_MOST).total < _UNKNOWN_AT_MOST
    has_start = past.of(Topic.WORKING).start < outage.start or outage.start < past.began - BETWEEN_OUTAGES
    if alert.opened.cause is RECURRING or not (is_whole and has_start and has_end):
        return WriteEffect.WORK_AGAIN
    in_words = exactly if outage.overlapping(past.of(Topic.PROBED)).spans else rounded_up
    return work_again_after(in_words(outage.end - outage.start))


def _still_wrong(second: Second, inputs: CheckInput) -> Iterator[str]:
    """Yield a sentence about each faulty voter and the failed links, or ``ALL_WELL``."""
    moment = second.moment
    faulty = [peer for peer in moment.seats if peer in moment.faults]
    for cause, peers in by_cause(faulty, moment).items():
        # A member that is on its way back has made progress, so "still" does not fit.
        yield replace(about_known(inputs, peers), says_still=not cause.is_recovery).text(cause.summary)
    if moment.links.failed:
        yield what_fails(inputs, moment.links)
    if any(each.check is DATA_LOST for each in second.problems):
        yield LOSS_IS_OPEN
    elif not faulty and not moment.links.failed:
        yield ALL_WELL
