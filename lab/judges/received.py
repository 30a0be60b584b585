"""Turns the notifications of a real Alertmanager into what the judges read."""

from lab.judges.belief import Heard
from raft_exporter.demo.receiver import Notification


def heard_in(notification: Notification, offset: float = 0.0) -> list[Heard]:
    """Return a message for each alert. ``offset`` converts the Unix time to another clock."""
    return [
        Heard(
            notification.at + offset,
            alert.labels,
            alert.status == "firing",
            summary=alert.annotations.get("summary", ""),
            description=alert.annotations.get("description", ""),
            resolution=alert.annotations.get("resolution", ""),
        )
        for alert in notification.alerts
    ]
