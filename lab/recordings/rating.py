"""Delivers the scrapes of a replay, and lets the examination's judges rate the result against the truth."""

from copy import deepcopy
from dataclasses import replace
from math import inf

from lab.delivery.setups import AFTERWARDS, Setup, deliver_scrapes
from lab.judges import judge
from lab.judges.durations import wrong_lengths
from lab.judges.emergencies import failing_writes
from lab.judges.history import Alert, Rule
from lab.judges.restarts import refusals
from lab.judges.views import note_views
from lab.timeline import Span
from lab.writer import BLOCKED
from raft_exporter.health.history.write_periods import union


def scrapes_of(recording, replayed):
    """Return the scrapes by the member's id. The last one of each remaining target repeats for a while."""
    ids = {server: peer for peer, server in recording.ids.items()}
    interval, until = round(recording.truth.scrape_interval), round(recording.ended) + AFTERWARDS
    longer = {}
    for server, recorded in replayed.scrapes.items():
        last = max(recorded)
        times = range(last, until, interval) if last > recording.ended - 2 * interval else ()
        longer[ids.get(server, server)] = recorded | dict.fromkeys(times, recorded[last])
    return longer


def violations(history, recording):
    """Return what is wrong with the notifications, the views and the restart answers of a replay."""
    return [*judge.violations(history, recording.ended + AFTERWARDS), *_wrong_durations(history)]


def _wrong_durations(history):
    """A length may also be that of the failures through most servers, even if those were impaired.

    For example, a blocked gossip port impairs all servers, and writes fail through each follower.
    """
    also_wrong = [message for message, _ in _wrong_lengths(history)]
    for message, why in _wrong_lengths(replace(history, absences=[])):
        if message in also_wrong:
            yield judge.Violation(Rule.NUMBERS_ARE_TRUE, message.at, f"{message} But {why}")


def _wrong_lengths(history):
    spans = (each for each in failing_writes(history) if each.ended - each.began >= BLOCKED)
    outages = union([(each.began, each.ended) for each in spans])
    return wrong_lengths(history.heard, outages, Setup(round(history.scrape_interval)).delay)


def history_of(recording, replayed):
    """Return the truth, together with all that the replayed sidecars have said."""
    history = deepcopy(recording.truth)
    raised, history.heard = deliver_scrapes(scrapes_of(recording, replayed))
    history.alerts = [_alert(each, history.heard, recording.ids) for each in raised]
    history.rests[-1].ended = recording.ended + AFTERWARDS
    servers = recording.servers
    for at, views in replayed.views:
        members = next((each.members for each in reversed(history.replication) if each.at <= at), views)
        of_members = {name: view for name, view in views.items() if name in members}
        note_views(history, of_members, len(members), servers.get, Span("", at, at))
    history.restart_answers = replayed.answers
    history.refusals = refusals(replayed.answers, since=history.rests[-1].began)
    return history


def _alert(raised, heard, ids):
    """An alert that begins before the resolved message of an equal one sends nothing new."""
    labels = raised.labels
    own = [each for each in heard if each.labels == labels._asdict()]
    is_resumed = next((each.firing for each in reversed(own) if each.at <= raised.began), False)
    first = next((each for each in own if each.firing and raised.began <= each.at <= raised.ended), None)
    texts = first or raised.texts
    return Alert(
        labels.alertname,
        raised.began,
        raised.ended,
        severity=labels.severity,
        peer=labels.peer,
        member=ids.get(labels.peer, ""),
        summary=texts.summary,
        description=texts.description,
        notified=raised.began if is_resumed else first.at if first else inf,
        is_resumed=is_resumed,
    )
