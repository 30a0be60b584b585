"""What ``doctor`` learns from the server's in-memory metrics: the requests, and whether Raft's are missing.

``intervals.py`` passes each interval of 10 s to :class:`MetricsSummary`.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple, Protocol

from raft_exporter.cluster.states import NEVER

_OF_RAFT: Final = re.compile(r"raft\.(thread|rpc|replication|leader|net)\.")
"""Matches the metrics of hashicorp/raft itself. The servers and log stores have others with "raft." too."""
_WITHOUT_RAFT: Final = 2
"""How many intervals must lack Raft's metrics. The first one after a start can be almost empty."""
_VALID: Final = 45.0
"""Seconds for which the requests of an interval count as the present ones. A busy server answers late."""

_REQUESTS: Final = (
    # Vault and OpenBao name the operation and the mount. They write each slash as a hyphen.
    (re.compile(r"\.route\.(?!rollback)([a-z-]+)\.(.+?)-?$"), "{0} on {1}"),
    # Consul times the requests to its own API, and the writes that any agent forwards.
    (re.compile(r"\.api\.http$"), "{method} {path}"),
    # Only its own "fsm" directly follows the prefix. Raft, the log stores and Nomad have that word too.
    (re.compile(r"^(?!raft)[^.]+\.fsm\.(?!persist|snapshot|restore)(.+)$"), "a write of the type {0}"),
    # Nomad counts the calls of each endpoint. Its own schedulers write to "eval" all the time.
    (re.compile(r"\.nomad\.rpc\.(?!eval\.write)(\w+)\.(read|write|list)$"), "{1} on {0}"),
)
"""The metrics that count requests, each with the words for such a request."""
_WORDS: Final = re.compile(r"[\w ./-]{1,80}", re.ASCII)


class CountedMetric(Protocol):
    """A timer or a counter in one interval."""

    @property
    def name(self) -> str:
        """The name of the metric."""

    @property
    def count(self) -> int:
        """How often it was measured."""

    @property
    def labels(self) -> Mapping[str, str] | None:
        """Its labels."""


class Requests(NamedTuple):
    """A kind of request, and how many the server has served per second."""

    kind: str = ""
    per_second: float = 0.0


class MetricsSummary:
    """The most frequent request in the latest interval, and whether any interval had Raft's metrics."""

    def __init__(self) -> None:
        self._without_raft = 0
        self._has_raft = False
        self._busiest, self._at = Requests(), NEVER

    def add(self, samples: Sequence[CountedMetric], seconds: float, now: float) -> None:
        """Record the timers and counters of an interval."""
        self._has_raft |= any(_OF_RAFT.search(each.name) for each in samples)
        self._without_raft += not self._has_raft
        kind, count = max(_requests(samples).items(), key=lambda item: item[1], default=("", 0))
        self._busiest, self._at = Requests(kind, count / seconds), now

    def restarted(self) -> None:
        """Forget whether the server has Raft's metrics, because it may have a new build or a new filter."""
        self._without_raft, self._has_raft = 0, False

    @property
    def lacks_raft(self) -> bool:
        """Whether the server's metrics arrive without any of Raft's."""
        return not self._has_raft and self._without_raft >= _WITHOUT_RAFT

    def busiest(self, now: float) -> Requests:
        """Return the most frequent kind of request. Its ``kind`` is empty if none is known."""
        return self._busiest if now - self._at < _VALID else Requests()


def _requests(samples: Iterable[CountedMetric]) -> Counter[str]:
    counts: Counter[str] = Counter()
    for sample in samples:
        labels = {key: (sample.labels or {}).get(key, "") for key in ("method", "path")}
        for pattern, words in _REQUESTS:
            found = pattern.search(sample.name)
            if found and _WORDS.fullmatch(kind := words.format(*found.groups(), **labels).strip()):
                counts[kind] += sample.count
    return counts
