"""Counters of the evidence that the sources report."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field

from raft_exporter.cluster.evidence import ObservationKind


@dataclass(slots=True)
class InputCounters:
    """The accepted, dropped and rejected input, and the state of each source."""

    observations: Counter[ObservationKind] = field(default_factory=Counter)
    dropped: int = 0
    requests: int = 0
    """The requests that polled the API of the node."""
    rejected: Counter[tuple[str, str]] = field(default_factory=Counter)
    up: dict[str, bool | None] = field(default_factory=dict)
    """Whether each source is connected. None: it is optional and has never connected."""
    heard: bool = False
    """Whether there was any evidence. The identity of the node does not count."""
