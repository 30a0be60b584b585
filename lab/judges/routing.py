"""What a pair of Alertmanagers that other teams share must not do with our alerts."""

from collections.abc import Iterable, Iterator

from lab.company import RECEIVERS
from raft_exporter.demo.receiver import Notification, NotifiedAlert


def repeated_after_end(notifications: Iterable[Notification]) -> Iterator[tuple[Notification, NotifiedAlert]]:
    """Yield each alert that fires again after its resolved message, although it began before that end.

    An alert with a later start is about a new incident.
    """
    ends = {}
    for notification in notifications:
        for alert in notification.alerts:
            identity = frozenset(alert.labels.items())
            if alert.status == "resolved":
                ends[identity] = alert.ends_at
            elif identity in ends and alert.starts_at < ends.pop(identity):
                yield notification, alert


def misrouted(notifications: Iterable[Notification]) -> Iterator[tuple[Notification, NotifiedAlert]]:
    """Yield each firing alert that has reached a receiver of another team."""
    for notification in notifications:
        if notification.receiver in RECEIVERS:
            yield from ((notification, alert) for alert in notification.alerts if alert.status == "firing")
