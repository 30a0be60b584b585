"""The rules of docs/development/examination.md. Each is a pure function of the history."""

import re
from dataclasses import dataclass
from itertools import groupby
from math import inf

from lab.judges.belief import too_hopeful, untrue
from lab.judges.blame import wrong_blame
from lab.judges.counting import CHURN, COUNTING, FLAPPING, FLAPS, MEMORY, flaps_until
from lab.judges.emergencies import DELIVERY, OUTAGE, RESOLUTION, emergencies, failing_writes, page_needed_from
from lab.judges.history import Rule
from lab.judges.needed import needless
from lab.judges.restarts import harmful_yeses
from lab.judges.routing import misrouted, repeated_after_end
from lab.timeline import Span
from lab.writer import BLOCKED
from raft_exporter.health.alert_timers import HELD
from raft_exporter.health.checks.leader import APPLY_STALLED
from raft_exporter.health.write_sentences import WriteEffect

GRACE = 15.0
"""Seconds for which a server can be away without a page (docs/operations.md)."""
ALERT_DELAY = 45.0
"""Seconds from the end of a problem to the start of its alert, at most."""
_IN_FLIGHT = 15.0
"""The same for a problem of the previous step, which has waited for its alerts."""
NOTIFIED_WITHIN = 60.0
"""Seconds after the first 30 s of an outage."""
YES_WITHIN = 15.0
KEEPS_UP = 90.0
"""The most seconds for which a voter that has dropped out must keep up before another one may restart."""
CATCH_UP = 20.0
"""Seconds after its return in which a follower can still be behind: the leader retries after up to 10 s."""
ENDED_WITHIN = 270.0
"""Seconds: the longest ``keep_firing_for``, a refresh of the targets, and one more minute."""
_TO_RECEIVER = 6.0
"""Seconds from a scrape to its page: an evaluation, and ``group_wait``."""

_AT_RISK = "RaftQuorumAtRisk"
CLAIMS_OF_NO_WRITES = (WriteEffect.NONE_POSSIBLE, APPLY_STALLED.effect)


@dataclass(frozen=True)
class Violation:
    rule: Rule
    began: float
    """The time from which the timeline explains it."""
    text: str


def violations(history, now):
    """Return all violations that are certain at the time ``now``."""
    return [
        *_false_pages(history, now),
        *_needless_notifications(history, now),
        *_wrong_deliveries(history),
        *_false_reports(history, now),
        *_wrong_blame(history),
        *_false_texts(history),
        *(Violation(Rule.FAULT_IS_NAMED, each.began, each.name) for each in history.unnamed),
        *_silent_outages(history, now),
        *_missed_emergencies(history, now),
        *_untrue_messages(history, now),
        *_closed_tickets(history),
        *_broken_promises(history),
        *_refusals(history),
        *_harmful_yeses(history),
        *(Violation(Rule.ADVICE_WORKS, each.began, each.name) for each in history.bad_advice),
        *_lost_writes(history),
        *_endless_alerts(history, now),
        *_unnotified_faults(history),
        *(Violation(Rule.NUMBERS_ARE_TRUE, each.began, each.name) for each in history.untrue),
    ]


def is_about_the_past(history, alert, now):
    """Return whether an alert that counts events still has a reason."""
    since = now - MEMORY - ENDED_WITHIN
    if alert.name == CHURN:
        return any(each.ended > since for each in history.steps)
    stops = [each for each in (*_away(history, now), *history.crashes) if each.began <= now]
    if alert.name == FLAPPING:
        return now < flaps_until([each for each in stops if each.name == alert.member]) + ENDED_WITHIN
    if alert.name == _AT_RISK:
        names = [each.name for each in stops if each.ended >= since]
        flaps = any(names.count(name) >= FLAPS for name in names)
        return flaps and any(each.name == FLAPPING and each.ended > alert.began for each in history.alerts)
    return False


def new_notifications(history, since, until=inf):
    """Return the alerts that began after ``since``, and were notified before ``until``."""
    return [
        each
        for each in history.alerts
        if since <= each.began and each.notified < until and each.name not in COUNTING
    ]


def _away(history, now):
    """Return the times in which a server was stopped or impaired, or in which writes through it failed."""
    merged = []
    for span in sorted([*history.absences, *history.failures()], key=lambda each: (each.name, each.began)):
        ended = min(span.ended, now)
        if merged and merged[-1].name == span.name and span.began <= merged[-1].ended:
            merged[-1].ended = max(merged[-1].ended, ended)
        else:
            merged.append(Span(span.name, span.began, ended))
    return merged


def _seconds_before(history, span, alert):
    """Return for how long a problem had lasted when the alert began, 0 if it can't be its cause."""
    since = max(alert.began - ALERT_DELAY, history.step_at(alert.began).began - _IN_FLIGHT)
    recent = span.overlaps(since - history.longer_scrape, alert.began)
    return min(span.ended, alert.began) - span.began if recent else 0.0


def _tolerance(history, alert):
    """Return how many servers could fail before an alert began. Fewer than three members tolerate none."""
    sizes = [
        len(reading.members)
        for reading in history.replication
        if 0 <= alert.began - reading.at <= ALERT_DELAY + history.longer_scrape
    ]
    return history.step_at(alert.began).tolerance if min(sizes, default=3) >= 3 else 0


def _false_pages(history, now):
    blocked, away = history.blocked(), _away(history, now)
    for alert in history.alerts:
        says_blocked = any(claim in alert.summary for claim in CLAIMS_OF_NO_WRITES)
        if alert.notified == inf or not (says_blocked or alert.severity == "critical"):
            continue
        step = history.step_at(alert.began)
        longest = max((_seconds_before(history, each, alert) for each in blocked), default=0.0)
        if alert.name == _AT_RISK:
            losses = (*away, *history.broken_links)
            missing = {each.name for each in losses if _seconds_before(history, each, alert) >= GRACE}
            missing -= {
                each.name
                for each in history.maintenances
                if step.began <= each.began and each.overlaps(alert.began, alert.began)
            }
            if len(missing) >= _tolerance(history, alert) or is_about_the_past(history, alert, alert.began):
                continue
            why = f"only {len(missing)} servers were away for {GRACE:g} s without a maintenance"
        elif alert.name in {"RaftSplitBrain", "RaftTwoClusters"} and not step.splits:
            why = "the examination runs one cluster"
        elif alert.name == "RaftDataLost" and not step.splits:
            why = "no data was lost, or the loss was announced"
        elif says_blocked and longest < BLOCKED:
            why = "writes were not blocked"
        elif step.routine and alert.severity == "critical" and longest < GRACE:
            why = f"this is routine work, and writes paused for only {longest:.1f} s"
        else:
            continue
        yield Violation(Rule.NO_FALSE_PAGE, alert.began, f"{alert.name} in {step.name}, but {why}")


def _needless_notifications(history, now):
    for rule, alert, why in needless(history, _away(history, now)):
        yield Violation(rule, alert.began, f"{alert.name} in {history.step_at(alert.began).name}, but {why}")


def _wrong_deliveries(history):
    for rule, find, what in (
        (Rule.NOT_AFTER_THE_ALL_CLEAR, repeated_after_end, "after its resolved message"),
        (Rule.OUR_RECEIVERS, misrouted, "although it belongs to another team"),
    ):
        for sent, alert in find(history.notifications):
            text = f"in {history.step_at(sent.at).name}, {sent.receiver} gets {alert.name}, {what}"
            yield Violation(rule, sent.at, text)


def _false_reports(history, now):
    away, found = _away(history, now), {}
    for blame in history.blames:
        since, until = blame.began - ALERT_DELAY, blame.began + GRACE
        if any(each.name == blame.name and each.overlaps(since, until) for each in away):
            continue
        # It can forward writes while its own Raft is stalled.
        if any(since <= each.at <= until and blame.name in each.missing for each in history.replication):
            continue
        # A server that joins or leaves is not away, but the writer does not use it all the time.
        used = [each.ended for each in history.writes if each.name == blame.name and each.acknowledged]
        if used and used[0] < since and until < used[-1]:
            found.setdefault((blame.name, history.step_at(blame.began).name), blame.began)
    for (name, step), time in found.items():
        yield Violation(
            Rule.NO_FALSE_REPORT, time, f"most sidecars report {name} as failed in {step}, but it works"
        )


def _wrong_blame(history):
    for message, why in wrong_blame(history.heard, history.blockades):
        text = f"in {history.step_at(message.at).name}, {why}: {message}"
        yield Violation(Rule.RIGHT_BLAME, message.at, text)


def _false_texts(history):
    """Yield each contradiction once per step. A claim of an outage needs one in the time before."""
    blocked, found = [each for each in history.blocked() if each.ended - each.began >= BLOCKED], {}
    refuted = (
        Span(f"the sidecar of {each.name} says that no writes are possible, but they work", each.began)
        for each in history.denials
        if not any(span.overlaps(each.began - ALERT_DELAY, each.began + GRACE) for span in blocked)
        and history.wait_for_write(each.began + GRACE)[0]
    )
    for each in (*history.contradictions, *refuted):
        found.setdefault(f"in {history.step_at(each.began).name}, {each.name}", each.began)
    return [Violation(Rule.TEXTS_AGREE, began, text) for text, began in found.items()]


def _silent_outages(history, now):
    for failure in history.failures():
        if failure.ended - failure.began < OUTAGE:
            continue
        opinions = [each for each in history.opinions if failure.began <= each[0] <= failure.ended]
        for healthy, group in groupby(opinions, lambda each, name=failure.name: name in each[1]):
            times = [time for time, _ in group]
            due = times[0] + OUTAGE + NOTIFIED_WITHIN + history.longer_wait + history.longer_scrape
            if not healthy or times[-1] - times[0] < OUTAGE or now < due:
                continue
            if not new_notifications(history, history.step_at(failure.began).began, due):
                text = f"writes through {failure.name} failed for {OUTAGE:g} s while it was online"
                yield Violation(Rule.NO_SILENT_OUTAGE, failure.began, f"{text}, and no notification followed")


def paged_at(history, emergency):
    """Return when the first page for an emergency was delivered, infinity without one."""
    pages = [
        page for page in _pages(history) if page.ended > emergency.serious and page not in emergency.follows
    ]
    return min((page.notified for page in pages), default=inf)


def _pages(history):
    return [alert for alert in history.alerts if alert.severity == "critical"]


def _missed_emergencies(history, now):
    for emergency in emergencies(history):
        if emergency.ended < emergency.serious:
            continue
        step = history.step_at(emergency.serious)
        for rule, texts in (
            (Rule.PAGE_FOLLOWS, _missing_page(history, emergency, now)),
            (Rule.PAGE_STAYS, _gap_between_pages(history, emergency)),
            (Rule.LAST_MESSAGE_IS_TRUE, _false_hope(history, emergency)),
            (Rule.OK_IS_TRUE, _false_oks(history, emergency)),
        ):
            for text in texts:
                yield Violation(rule, emergency.serious, f"{emergency.name} in {step.name}, but {text}")


def _missing_page(history, emergency, now):
    needed_from = page_needed_from(history, emergency)
    due = needed_from + DELIVERY
    if emergency.ended >= needed_from and due < min(now, paged_at(history, emergency)):
        yield f"no page followed within {due - emergency.began:.0f} s"


def _gap_between_pages(history, emergency):
    """One page can take over from another one. It also counts while that one inhibits it."""
    firing_until = paged_at(history, emergency)
    for page in sorted(_pages(history), key=lambda page: page.began):
        if page.began <= firing_until:
            firing_until = max(firing_until, page.ended)
    if firing_until < emergency.ended - RESOLUTION:
        yield f"the page ended after {firing_until - emergency.began:.0f} s"


def _false_hope(history, emergency):
    """Without any message, the page is missing. With two clusters, the page about them comes first."""
    due = page_needed_from(history, emergency) + DELIVERY, emergency.ended - RESOLUTION
    if history.heard and not history.step_at(emergency.serious).splits:
        for began, _ in too_hopeful(history.heard, emergency.effect, [due]):
            yield f"after {began - emergency.began:.0f} s, the last messages said something better"


def _untrue_messages(history, now):
    """RaftLeaderUnresponsive claims only that writes may fail. "No false page" counts the missing voters."""

    def times(spans):
        return [(each.began, each.ended) for each in spans]

    away, blocked = times(_away(history, now)), times(failing_writes(history))
    behind = [(each.at, each.at) for each in history.replication if each.missing]
    too_small = [(each.at, each.at) for each in history.replication if len(each.members) in {1, 2}]
    flapping = times(each for each in history.alerts if each.name == FLAPPING)
    at_risk = [*away, *behind, *too_small, *flapping, *times(history.broken_links)]
    delay = history.scrape_interval + _TO_RECEIVER
    without_fault = [message for message, _ in untrue(history.heard, away, at_risk, delay)]
    for message, why in untrue(history.heard, blocked, at_risk, delay):
        if message.name != "RaftLeaderUnresponsive" or message in without_fault:
            text = f"in {history.step_at(message.at).name}, {why}: {message}"
            yield Violation(Rule.LAST_MESSAGE_IS_TRUE, message.at, text)


def _false_oks(history, emergency):
    first_ok = {}
    for poll in history.polls:
        if emergency.serious <= poll.began and poll.ended <= emergency.ended - RESOLUTION:
            for name, status in poll.statuses.items():
                if status == "ok":
                    first_ok.setdefault(name, poll.began)
    for name, time in first_ok.items():
        yield f"the sidecar of {name} reported ok after {time - emergency.began:.0f} s"


def _closed_tickets(history):
    for work in (each for each in history.beside_tickets if each.ended < inf):
        about = f"in {history.step_at(work.began).name}, {work.name} still has its fault"
        tickets = (
            each for each in history.alerts if each.member == work.name and each.notified <= work.began
        )
        if not any(each.ended >= work.ended for each in tickets):
            yield Violation(Rule.TICKET_STAYS, work.began, f"{about}, but its ticket has ended")
        polls = (each for each in history.polls if work.began <= each.began and each.ended <= work.ended)
        for name in sorted({name for poll in polls for name, word in poll.statuses.items() if word == "ok"}):
            yield Violation(Rule.OK_IS_TRUE, work.began, f"{about}, but the sidecar of {name} reported ok")


def _broken_promises(history):
    for promise in history.promises:
        _, failing = history.wait_for_write(promise.began)
        if failing > promise.limit:
            text = f"{promise.name}, and writes did not resume within {promise.limit:g} s"
            yield Violation(promise.rule, promise.began, text)


def _harmful_yeses(history):
    """Yield the first one for each voter in a step."""
    found = {}
    for answer, missing in harmful_yeses(history):
        step = history.step_at(answer.at).name
        found.setdefault(f"in {step}, {answer.about} gets a yes while {missing} stores nothing", answer.at)
    return [Violation(Rule.SAFE_IS_SAFE, at, text) for text, at in found.items()]


def _undisturbed(history, span, after):
    """Return the longest part of a span in which every server had worked for ``after`` seconds."""
    longest, began = Span(span.name, span.began, span.began), span.began
    # A failure begins with the last acknowledged write, so one that follows the span seems to begin in it.
    disturbances = [each for each in _away(history, span.ended) if each.began < span.ended - 1]
    for each in [*sorted(disturbances, key=lambda each: each.began), Span("", span.ended)]:
        if each.began - began > longest.ended - longest.began:
            longest = Span(span.name, began, each.began)
        began = max(began, each.ended + after)
    return longest


def _refusals(history):
    for refusal in history.refusals:
        # After a dropout, the refusal names the seconds for which the voter must first keep up.
        waits = [*map(float, re.findall(r"must first keep up for (\d+) s", refusal.name))]
        # A voter that an open page names counts again when that page ends (docs/operations.md).
        if "its page is still open" in refusal.name:
            waits.append(HELD)
        healthy = _undisturbed(history, refusal, CATCH_UP + min(max(waits, default=0.0), KEEPS_UP))
        if healthy.ended - healthy.began >= YES_WITHIN:
            text = f"a healthy cluster got no yes within {YES_WITHIN:g} s: {refusal.name}"
            yield Violation(Rule.SAFE_IS_SAFE, refusal.began, text)


def _lost_writes(history):
    for readback in history.readbacks:
        lost = sum(readback.values.get(each.key, 0) < each.value for each in readback.writes)
        if lost > readback.announced:
            text = f"{lost} acknowledged writes are lost, and the advice announced {readback.announced:g}"
            yield Violation(Rule.ADVICE_WORKS, readback.at, text)


def endless_alerts(history, rest, now):
    """Return the alerts that outlast the time limit in a rest."""
    limit = ENDED_WITHIN + history.longer_scrape
    if min(rest.ended, now) - rest.began < limit:
        return []
    due = rest.began + limit
    for failure in sorted(history.failures(), key=lambda each: each.began):
        # A server that fails for some seconds can renew an alert. A single failed write does not.
        if min(failure.ended, due) - failure.began >= GRACE / 3:
            due = max(due, failure.ended + limit)
    if due > min(rest.ended, now):
        return []
    active = [each for each in history.alerts if each.overlaps(due, due)]
    return [each for each in active if not is_about_the_past(history, each, due)]


def _endless_alerts(history, now):
    for rest in history.rests:
        for alert in endless_alerts(history, rest, now):
            text = (
                f"{alert.name} still fires {ENDED_WITHIN:g} s after the cluster is healthy: {alert.summary}"
            )
            yield Violation(Rule.EVERYTHING_ENDS, alert.began, text)


def _unnotified_faults(history):
    for fault in history.faults:
        if fault.ended < inf and not new_notifications(history, fault.began, fault.ended):
            text = f"no notification within {fault.ended - fault.began:.0f} s after this fault: {fault.name}"
            yield Violation(Rule.EVERYTHING_ENDS, fault.began, text)
