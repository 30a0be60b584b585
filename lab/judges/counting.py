"""What justifies the two alerts that count events. They can add up the events of several steps."""

from math import inf

CHURN, FLAPPING = "RaftLeaderChurn", "RaftPeerFlapping"
COUNTING = {CHURN, FLAPPING}
MEMORY = 15 * 60.0
"""Seconds for which the sidecars count elections, and how often a member went offline."""
FLAPS = 4
_OVERDUE = 1.5
"""A member stops flapping after so many of its average intervals without a failure."""


def adds_up_steps(history, alert):
    """Return whether an alert is true only with the events of earlier steps, which are days apart in life."""
    step = history.step_at(alert.began)
    return _has_its_events(history, alert, -inf) and not _has_its_events(history, alert, step.began)


def is_true(history, alert):
    """Return whether the events of an alert have happened. While writes fail, a leader can go unseen."""
    step = history.step_at(alert.began)
    is_blocked = any(each.overlaps(step.began, alert.began) for each in history.blocked())
    return (alert.name == CHURN and is_blocked) or _has_its_events(history, alert, -inf)


def flaps_until(stops):
    """Return when the next failure of a member with these stops is overdue at the latest."""
    if len(stops) < FLAPS:
        return -inf
    first, last = min(each.began for each in stops), max(each.ended for each in stops)
    return last + max(MEMORY / 3, _OVERDUE * (last - first) / (FLAPS - 1))


def _has_its_events(history, alert, since):
    if alert.name == CHURN:
        voters = 2 * history.step_at(alert.began).tolerance + 1
        since = max(since, alert.began - MEMORY - history.scrape_interval)
        return sum(since <= each.began <= alert.notified for each in history.leaders[1:]) > voters
    stops = [each for each in history.absences if each.name == alert.member and each.began <= alert.began]
    if len(stops) == 1 and stops[0] in history.deaths:
        return False  # it has died once, however often the others have failed
    # A server can fail several times in one absence. A failure without a name is one of all servers.
    return any(
        sum(each.name in {alert.member, ""} and each.overlaps(since, alert.began) for each in stops) >= FLAPS
        for stops in ([*history.absences, *history.crashes], history.failures())
    )
