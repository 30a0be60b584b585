"""A model of Alertmanager with the shipped routes and inhibit rules."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache

from lab.alertmanager_example import SENDING, inhibits, matches
from lab.delivery.exports import Labels, Post
from lab.judges.belief import Heard
from raft_exporter.config.durations import parse_duration


@dataclass
class _Group:
    due: float
    interval: float
    alerts: set[Labels] = field(default_factory=set)


class Alertmanager:
    """Takes alerts, and notifies. ``page_wait`` replaces the ``group_wait`` of the pages."""

    def __init__(self, page_wait: float) -> None:
        self._page_wait = page_wait
        self._alerts: dict[Labels, Post] = {}
        self._groups: dict[tuple[str, ...], _Group] = {}
        self._sent: dict[tuple[str, ...], set[Labels]] = {}
        """The firing alerts in the last notification of each group. This outlasts the group."""

    def take(self, post: Post) -> None:
        """A resolved alert replaces a firing one. Of two firing ones, the later end counts."""
        known = self._alerts.get(post.labels)
        if known and min(known.ends_at, post.ends_at) > post.at:
            post = post._replace(
                starts_at=min(known.starts_at, post.starts_at), ends_at=max(known.ends_at, post.ends_at)
            )
        self._alerts[post.labels] = post
        key, wait, interval = _route(post.labels)
        wait = self._page_wait if post.labels.severity == "critical" else wait
        due = post.at if post.starts_at + wait < post.at else post.at + wait
        self._groups.setdefault(key, _Group(due, interval)).alerts.add(post.labels)

    def flush(self, now: float) -> Iterator[Heard]:
        """Yield each alert of the notifications that are due."""
        for key, group in [(key, group) for key, group in self._groups.items() if group.due <= now]:
            firing = {labels for labels, alert in self._alerts.items() if alert.ends_at > now}
            free = {each for each in group.alerts if not any(_inhibits(other, each) for other in firing)}
            sent = self._sent.get(key, set())
            if news := {each for each in free if (each in firing) != (each in sent)}:
                self._sent[key] = free & firing
                for labels in sorted(news | self._sent[key]):
                    alert = self._alerts[labels]
                    yield Heard(
                        now, labels._asdict(), labels in firing, *alert.texts, alert.starts_at, alert.ends_at
                    )
            group.alerts &= firing
            group.due = now + group.interval
            if not group.alerts:
                del self._groups[key]


@cache
def _route(labels: Labels) -> tuple[tuple[str, ...], float, float]:
    values = labels._asdict()
    route = next(each for each in SENDING if matches(each["matchers"], values))
    key = tuple(values.get(name, "") for name in route["group_by"])
    return key, parse_duration(route["group_wait"]), parse_duration(route["group_interval"])


@cache
def _inhibits(source: Labels, target: Labels) -> bool:
    return source != target and inhibits(source._asdict(), target._asdict())
