"""Who reported what after a fault: hashicorp/raft, the sidecars and Alertmanager in one timeline."""

import re
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime
from typing import Final

import msgspec
from msgspec import Struct

from raft_exporter.demo.receiver import Notification
from raft_exporter.storage.events import EntryKind
from raft_exporter.views.api_responses import Event

RESOLVED: Final = "(resolved)"
"""The marker in the text of a notice about an alert that has ended."""

_RAFT_LOG: Final = re.compile(
    r"(?P<at>\S+) \[[A-Z]+\] +\S*raft: "
    r"(failed to heartbeat to: peer=(?P<peer>\S+)|entering (?P<state>\w+) state:)"
)


class Notice(Struct, frozen=True):
    """One line of the demo's timeline: what ``source`` reported at the Unix time ``at``.

    ``repeats`` counts further reports with the same text, the last one at ``last_at``.
    """

    at: float
    source: str
    text: str
    repeats: int = 0
    last_at: float = 0.0


def from_raft(node: str, log: Iterable[str], ids: Mapping[str, str]) -> Iterator[Notice]:
    """Yield failed heartbeats and role changes in a node's log; ``ids`` are node ids by Raft address."""
    for line in log:
        found = _RAFT_LOG.match(line)
        if found is None:
            continue
        if found["peer"]:
            text = f"heartbeat to {ids.get(found['peer'], found['peer'])} failed"
        else:
            text = f"{node} is {found['state']}"
        yield Notice(datetime.fromisoformat(found["at"]).timestamp(), f"hashicorp/raft on {node}", text)


def from_sidecar(node: str, events: Iterable[Event]) -> Iterator[Notice]:
    """Yield the state changes in a sidecar's event log."""
    for event in events:
        if event.kind is EntryKind.STATE:
            text = f"{event.peer} is {event.after} ({event.reason}), was {event.before}"
            yield Notice(event.at, f"sidecar of {node}", event.text if event.leads or event.sealed else text)


def from_alertmanager(notifications: Iterable[Notification]) -> Iterator[Notice]:
    """Yield each alert once when it fires and once when it resolves."""
    firing: set[tuple[str, str, str]] = set()
    for notification in notifications:
        for alert in notification.alerts:
            key = (notification.receiver, alert.name, alert.labels.get("peer", ""))
            fires = alert.status == "firing"
            if fires == (key in firing):
                continue
            firing ^= {key}
            name = " ".join(key[1:]).strip() + ("" if fires else f" {RESOLVED}")
            summary = alert.annotations.get("summary", "")
            text = f"{name}: {summary.removeprefix(alert.labels.get('cluster', 'Raft') + ': ')}"
            yield Notice(notification.at, f"Alertmanager: {notification.receiver}", text)


def merge(reports: Iterable[Notice], since: float) -> list[Notice]:
    """Return the lines of the timeline from the time ``since`` on, in order of time.

    If a source repeats its previous text, the repetition is only counted in ``repeats``.
    """
    merged: list[Notice] = []
    latest: dict[str, int] = {}
    for report in sorted(reports, key=lambda each: each.at):
        if report.at < since:
            continue
        index = latest.get(report.source)
        if index is not None and merged[index].text == report.text:
            repeats = merged[index].repeats + 1
            merged[index] = msgspec.structs.replace(merged[index], repeats=repeats, last_at=report.at)
        else:
            latest[report.source] = len(merged)
            merged.append(report)
    return merged


def format_timeline(reports: Iterable[Notice], since: float) -> Iterator[str]:
    """Yield a line for each report, with its time after ``since``."""
    for each in reports:
        more = f" (and {each.repeats} more until +{each.last_at - since:.2f} s)" if each.repeats else ""
        yield f"{each.at - since:+8.2f} s  {each.source:<20}  {each.text}{more}"
