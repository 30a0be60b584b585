"""Counters of the sources' input, and whether each source is up.

The sources write them, the views read them.
"""

from collections import Counter
from dataclasses import dataclass, field

from raft_exporter.cluster.evidence import ObservationKind


@dataclass(slots=True)
class InputCounters:
    """The accepted, dropped and rejected input, and the state of each source."""

    observations: Counter[ObservationKind] = field(default_factory=Counter)
    dropped: int = 0
    requests: int = 0
    """The number of requests that the sidecar has sent to the node's API."""
    rejected: Counter[tuple[str, str]] = field(default_factory=Counter)
    """The number of rejected inputs, by source and reason."""
    up: dict[str, bool | None] = field(default_factory=dict)
    """Whether each source is connected, by name. None: the source is optional, and has never connected."""
    api_refuses: bool = False
    """Whether the node's API has refused the last connection, even if that API has never answered."""
    heard: bool = False
    """Whether any source has delivered evidence, other than the identity of the node."""
