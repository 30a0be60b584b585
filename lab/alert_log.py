"""The alerts that Alertmanager sent about one cluster."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import groupby
from typing import Final

from msgspec import Struct

from raft_exporter.demo.receiver import Notification, NotifiedAlert

_SUBJECT_LABELS: Final = ("peer", "reporter", "instance")


class ReceivedAlert(Struct, frozen=True, order=True):
    """An alert that a receiver got. ``subject`` is the member, or empty for the cluster."""

    receiver: str
    alert: str
    subject: str = ""


FIRED_ONCE: Final = ("firing", "resolved")
"""The status changes of an alert that fires once and is resolved once."""


class AlertLog:
    """The notifications about one cluster, oldest first. "" selects the cluster without a label."""

    def __init__(self, notifications: Iterable[Notification], cluster: str) -> None:
        self.notifications = [
            each
            for each in notifications
            if any(alert.labels.get("cluster", "") == cluster for alert in each.alerts)
        ]

    def status_changes(self) -> dict[ReceivedAlert, tuple[str, ...]]:
        """Return the status changes of each alert. A repeated status counts once.

        Alertmanager also sends "resolved" for inhibited alerts of a group. These alerts are omitted.
        """
        received: defaultdict[ReceivedAlert, list[str]] = defaultdict(list)
        for notification in self.notifications:
            for alert in notification.alerts:
                received[_received_alert(notification, alert)].append(alert.status)
        return {
            alert: tuple(status for status, _ in groupby(statuses))
            for alert, statuses in received.items()
            if "firing" in statuses
        }

    def check_each_fired_once(self, expected: Iterable[ReceivedAlert]) -> None:
        """Check that only these alerts fired and resolved once, and that each problem sent only one page."""
        changes = self.status_changes()
        assert changes == dict.fromkeys(expected, FIRED_ONCE), changes
        pages: defaultdict[str, list[str]] = defaultdict(list)
        for notification in self.notifications:
            if notification.receiver == "pager":
                pages[notification.group_key].append(notification.status)
        assert all(tuple(statuses) == FIRED_ONCE for statuses in pages.values()), pages

    def all_received(self, expected: Sequence[ReceivedAlert]) -> bool:
        """Return whether all these alerts were received."""
        return self.status_changes().keys() >= set(expected)

    def all_resolved(self) -> bool:
        """Return whether all received alerts are resolved."""
        return all(statuses[-1] == "resolved" for statuses in self.status_changes().values())


def _received_alert(notification: Notification, alert: NotifiedAlert) -> ReceivedAlert:
    subject = next((alert.labels[label] for label in _SUBJECT_LABELS if label in alert.labels), "")
    return ReceivedAlert(notification.receiver, alert.name, subject)
