"""The times in which the cluster needs a page. They are pure functions of the history, and name no fault."""

from dataclasses import dataclass
from itertools import groupby, pairwise
from math import inf

from lab.judges.belief import OUTAGES, Effect
from lab.timeline import Span
from lab.writer import WRITE_TIMEOUT
from raft_exporter.cluster.quorum import majority

OUTAGE = 30.0
"""Seconds of failing writes that need a page."""
AT_RISK = 60.0
"""Seconds without failure tolerance that need a page."""
TIME_TO_CATCH_UP = 90.0
"""Seconds (docs/operations.md)."""
UNKNOWN_FOR = 60.0
"""Seconds for which no sidecar may know the state of the cluster without a page."""
DELIVERY = 30.0
"""Seconds for the reports, a scrape, the rules and Alertmanager."""
RESOLUTION = 5.0
"""Seconds by which the writer and the readings of the logs can be late."""
NO_WRITES = "writes failed"
_OF_OUTAGES = {*OUTAGES, "RaftWritesUnknown", "RaftNoReporters"}


@dataclass(kw_only=True)
class Emergency(Span):
    """Writes fail, or one more failure would stop them."""

    serious: float
    """If it lasts until this time, it needs a page, and no sidecar may report ``ok`` from then on."""
    follows: tuple = ()
    """The pages of the outages after which it began anew. It needs one of its own."""

    @property
    def effect(self):
        return Effect.BLOCKED if self.name == NO_WRITES else Effect.AT_RISK


def failing_writes(history):
    """Return the times in which writes fail through all servers, or through most."""
    return [*history.blocked(), *_through_few(history)]


def emergencies(history):
    """Return all emergencies, also the short ones. One that continues ends with its latest evidence."""
    outages = [
        Emergency(NO_WRITES, span.began, span.ended, serious=_outage_is_serious_at(history, span))
        for span in _while_initialized(history, failing_writes(history))
        if span.ended - span.began >= RESOLUTION
    ]
    risks = [
        _risk(history, span, outages)
        for span in _while_initialized(history, _without_tolerance(history))
        if not any(_contains(outage, span) for outage in outages)
    ]
    return outages + risks


def ongoing(history, now):
    """Return the emergencies that have not ended."""
    return [emergency for emergency in emergencies(history) if emergency.ended > now - RESOLUTION]


def page_needed_from(history, emergency):
    """Return from when it needs a page. For a minute, time in which no sidecar can tell is added."""
    wait = history.longer_scrape + (0.0 if emergency.name == NO_WRITES else history.longer_wait)
    needed_from, latest = emergency.serious + wait, inf
    if emergency.name == NO_WRITES and _has_no_token(history, emergency.began):
        wait += UNKNOWN_FOR - OUTAGE  # only a minute without a commit shows the outage
    for previous, poll in pairwise(history.polls):
        if emergency.began <= poll.began <= needed_from and set(poll.statuses.values()) <= {"unknown"}:
            latest = min(latest, poll.ended + UNKNOWN_FOR + RESOLUTION)
            needed_from += poll.ended - previous.ended
    return max(emergency.serious + wait, min(needed_from, latest))


def _has_no_token(history, at):
    """Return whether the tokens of all members' sidecars were revoked at a time."""
    members = next((each.members for each in reversed(history.replication) if each.at <= at), set())
    return bool(members) and members <= {
        each.name for each in history.revoked_tokens if each.overlaps(at, at)
    }


def _risk(history, span, outages):
    """The restart time begins anew after an outage that has paged, unless it was over before."""
    follows, pages = [], [each for each in history.alerts if each.name in _OF_OUTAGES and each.notified < inf]
    for outage in sorted(outages, key=lambda each: each.began):
        paged = [each for each in pages if each.overlaps(outage.began, outage.ended + DELIVERY)]
        if paged and outage.overlaps(span.began, min(span.ended, span.began + history.restart_time)):
            span, follows = Span(span.name, min(outage.ended, span.ended), span.ended), follows + paged
    serious = _risk_is_serious_at(history, span)
    return Emergency(span.name, span.began, span.ended, serious=serious, follows=tuple(follows))


def _through_few(history):
    """Yield the times in which some server accepts writes, but most servers that are not away refuse them."""
    failures, blocked = (
        [each for each in spans if each.ended - each.began >= RESOLUTION]
        for spans in (history.failures(), history.blocked())
    )
    edges = sorted({at for span in (*failures, *blocked) for at in (span.began, span.ended)})

    def most_fail(span):
        at = sum(span) / 2
        failing, away = (
            {each.name for each in spans if each.overlaps(at, at)} for spans in (failures, history.absences)
        )
        members = next((each.members for each in reversed(history.replication) if each.at <= at), ())
        is_blocked = any(each.overlaps(at, at) for each in blocked)
        return bool(members) and not is_blocked and len(failing - away) >= majority(len(members))

    for fails, spans in groupby(pairwise(edges), most_fail):
        if fails:
            times = [at for span in spans for at in span]
            yield Span("", times[0], times[-1])


def _without_tolerance(history):
    def is_at_risk(reading):
        announced = {span.name for span in history.maintenances if span.overlaps(reading.at, reading.at)}
        storing = len(reading.members - reading.missing)
        if not storing and any(span.overlaps(reading.at, reading.at) for span in history.without_clients):
            return False
        return bool(reading.missing - announced) and storing <= majority(
            len(reading.members - reading.removed)
        )

    for at_risk, readings in groupby(history.replication, is_at_risk):
        if at_risk:
            times = [reading.at for reading in readings]
            yield Span("one more failure would have stopped writes", times[0], times[-1])


def _outage_is_serious_at(history, outage):
    """A write that outlasts its timeout shows a pause of the whole machine. That time does not count."""
    end = min(outage.ended, outage.began + OUTAGE)
    durations = [write.ended - write.began for write in history.writes if outage.began <= write.began < end]
    return outage.began + OUTAGE + max([WRITE_TIMEOUT, *durations]) - WRITE_TIMEOUT


def _risk_is_serious_at(history, risk):
    """A member that starts or receives a snapshot in the first minute gets the time to catch up, once."""
    for reading in history.replication:
        if risk.began <= reading.at <= risk.began + AT_RISK and reading.missing & reading.catching_up:
            return reading.at + TIME_TO_CATCH_UP + RESOLUTION
    return risk.began + AT_RISK


def _contains(outage, risk):
    """No log grows during an outage. That is not a second emergency."""
    return outage.began - RESOLUTION <= risk.began and risk.ended <= outage.ended + RESOLUTION


def _while_initialized(history, spans):
    """A cluster that was never initialized needs no page."""
    for span in spans:
        ends = [new.ended for new in history.uninitialized if new.overlaps(span.began, span.ended)]
        began = max([span.began, *ends])
        if began <= span.ended:
            yield Span(span.name, began, span.ended)
