"""The data of an incident: the series of Prometheus and the notifications of Alertmanager."""

import textwrap
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, Literal

import yaml
from msgspec import Struct

from raft_exporter.demo.receiver import Notification

STEP: Final = 1.0
"""The resolution of the queries in seconds."""
_WIDTH: Final = 110
"""Of the text of a notification, in characters."""

Series = Sequence[tuple[Mapping[str, str], Sequence[float]]]
"""The labels of each series of a vector, and the Unix times of its samples."""


class Span(Struct, frozen=True):
    """A state from ``start`` to ``end``, in seconds after the fault."""

    start: float
    end: float
    state: str


class Row(Struct, frozen=True):
    """A row of the timeline."""

    name: str
    note: str
    spans: tuple[Span, ...]


class AlertRow(Row, frozen=True):
    """An alert with its pending and firing times. ``member`` is a member, or empty for the cluster."""

    member: str
    severity: str


class Notice(Struct, frozen=True):
    """An alert that fired or resolved in a notification. ``text`` is its title and description."""

    at: float
    receiver: str
    alert: str
    member: str
    status: Literal["firing", "resolved"]
    text: str


class Event(Struct, frozen=True):
    """A change to the cluster."""

    at: float
    text: str


class Incident(Struct, frozen=True):
    """An incident from ``start`` to ``end``, with the first fault at 0.

    ``reports`` has the state of each member as the sidecar of ``node`` sees it.
    ``scraped`` is the scrape interval.
    """

    title: str
    node: str
    scraped: str
    start: float
    end: float
    events: tuple[Event, ...]
    tolerance: Row
    reports: tuple[Row, ...]
    alerts: tuple[AlertRow, ...]
    notices: tuple[Notice, ...]


def spans(times: Sequence[float], since: float, state: str) -> list[Span]:
    """Merge sample times, which are ``STEP`` apart, to spans."""
    found: list[Span] = []
    for at in sorted(times):
        start, end = at - since, at - since + STEP
        if found and start - found[-1].end < STEP / 2:
            found[-1] = Span(found[-1].start, end, state)
        else:
            found.append(Span(start, end, state))
    return found


def row(name: str, note: str, states: Iterable[tuple[str, Sequence[float]]], since: float) -> Row:
    """Return a row with the times of each state."""
    return Row(name, note, _in_order(each for state, times in states for each in spans(times, since, state)))


def alert_rows(series: Series, since: float, rules: Iterable[str]) -> tuple[AlertRow, ...]:
    """Return a row for each alert in the series of ``ALERTS``, in order of time.

    ``rules`` are the texts of the rule files, which have the waiting times of the alerts.
    """
    known = {
        rule["alert"]: rule
        for text in rules
        for group in yaml.safe_load(text)["groups"]
        for rule in group["rules"]
        if "alert" in rule
    }
    found: dict[tuple[str, str, str], list[Span]] = {}
    for labels, times in series:
        key = (labels["alertname"], _member(labels), labels["severity"])
        found.setdefault(key, []).extend(spans(times, since, labels["alertstate"]))
    rows = [
        AlertRow(name, _waiting_time(known[name], of), _in_order(of), member=member, severity=severity)
        for (name, member, severity), of in found.items()
    ]
    return tuple(sorted(rows, key=lambda each: each.spans[0].start))


def notices_of(notifications: Iterable[Notification], since: float) -> tuple[Notice, ...]:
    """Return the alerts that fired or resolved in each notification, in order of time."""
    notices: list[Notice] = []
    before: dict[tuple[str, str, str], str] = {}
    for each in notifications:
        for alert in each.alerts:
            member = _member(alert.labels)
            key = (each.receiver, alert.name, member)
            was, before[key] = before.get(key, "resolved"), alert.status
            if alert.status != was:
                status: Literal["firing", "resolved"] = "firing" if alert.status == "firing" else "resolved"
                text = " ".join(
                    alert.annotations.get(each, "") for each in ("summary", "description")
                ).strip()
                notices.append(Notice(each.at - since, each.receiver, alert.name, member, status, text))
    return tuple(sorted(notices, key=lambda each: each.at))


def message(notification: Notification) -> str:
    """Return the texts of a notification, below a line with its receiver, status and alert."""
    lines = []
    for alert in notification.alerts:
        shown = (
            ("summary", "description", "runbook_url", "dashboard_url")
            if alert.status == "firing"
            else ("resolution",)
        )
        lines.append(f"{notification.receiver}: {alert.name} ({alert.status})")
        for name in filter(alert.annotations.get, shown):
            text = f"{name + ':':15}{alert.annotations[name]}"
            lines += textwrap.wrap(text, _WIDTH, subsequent_indent=" " * 15, break_on_hyphens=False)
    return "".join(f"{line}\n" for line in lines)


def _member(labels: Mapping[str, str]) -> str:
    """Return the name of an alert's member. On Vault, the label ``peer`` is a UUID."""
    return labels.get("name") or labels.get("peer", "")


def _waiting_time(rule: Mapping[str, str], found: Iterable[Span]) -> str:
    words = [f"waits {rule['for']}"] if "for" in rule else []
    if all(span.state == "pending" for span in found):
        words.append("never fired")
    elif "keep_firing_for" in rule:
        words.append(f"held {rule['keep_firing_for']} longer")
    return ", ".join(words)


def _in_order(found: Iterable[Span]) -> tuple[Span, ...]:
    return tuple(sorted(found, key=lambda each: each.start))
