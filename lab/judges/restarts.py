"""The rules about each answer of ``safe-to-restart``, even if no restart follows it."""

from itertools import groupby
from operator import attrgetter

from lab.timeline import Span

KNOWABLE = 16.0
"""A yes must not rely on a voter that has stored nothing for this many seconds."""
_LATE_READING = 6.0
"""Seconds until the readings of the logs show that a member stores entries again."""
_REPAIR = 30.0
"""Seconds after its fault for which the restart of a server still counts as its repair."""


def harmful_yeses(history):
    """Yield each yes for a working voter while another one stores nothing, with the name of that one."""
    for answer in (each for each in history.restart_answers if not each.reasons):
        since, until = answer.at - KNOWABLE, answer.at + _LATE_READING
        readings = [each for each in history.replication if since <= each.at <= until]
        is_idle = any(each.overlaps(since, until) for each in history.without_clients)
        absences = (each for each in history.absences if each.overlaps(answer.at - _REPAIR, answer.at))
        if not readings or is_idle or answer.about in {each.name for each in absences}:
            continue
        missing = set.intersection(*(each.missing for each in readings)) - {answer.about}
        if missing:
            yield answer, min(missing)


def refusals(answers, since):
    """Return each time after ``since`` in which a sidecar refused the restart of one voter."""
    question = attrgetter("asked", "about")
    found = []
    for _, same in groupby(sorted((each for each in answers if each.at >= since), key=question), question):
        for is_refused, run in groupby(same, lambda each: bool(each.reasons)):
            if is_refused:
                refused = list(run)
                found.append(Span(refused[0].reasons, refused[0].at, refused[-1].at))
    return found
