"""Scrape sidecars, and parse their metrics."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from typing import Final

import requests
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from raft_exporter.demo.cluster import Cluster, SidecarProcess, until

FAILURE_STATES: Final = ("suspect", "stalled", "asymmetric", "recovering", "offline")
PATIENCE: Final = 60.0
"""The timeout for all conditions in seconds. It is long enough for a slow and busy machine."""


class Scrape:
    """The samples of one scrape. A missing or duplicate sample raises AssertionError."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._samples: defaultdict[str, list[Sample]] = defaultdict(list)
        for family in text_string_to_metric_families(text):
            for sample in family.samples:
                self._samples[sample.name].append(sample)

    def rows(self, name: str, **labels: str) -> list[Sample]:
        """Return all samples with this name and at least these labels."""
        return [sample for sample in self._samples[name] if labels.items() <= sample.labels.items()]

    def value(self, name: str, /, **labels: str) -> float:
        """Return the value of the sample with exactly these labels."""
        values = [sample.value for sample in self._samples[name] if sample.labels == labels]
        assert len(values) == 1, f"expected {name}{labels} once, got {values}"
        return values[0]

    def by(self, label: str, name: str, **labels: str) -> dict[str, float]:
        """Return the values of all samples with these labels, by the value of ``label``."""
        rows = self.rows(name, **labels)
        assert rows, f"expected {name}{labels}"
        return {sample.labels[label]: sample.value for sample in rows}

    def active_label(self, label: str, name: str, **labels: str) -> str:
        """Return the value of ``label`` in the sample that is 1. All others must be 0."""
        values = self.by(label, name, **labels)
        assert sorted(values.values()) == [0.0] * (len(values) - 1) + [1.0], f"{name}: {values}"
        return next(key for key, value in values.items() if value)

    def peers_with_contact(self, source: str) -> set[str]:
        """Return the peers whose last contact is known from this source."""
        return {each.labels["peer"] for each in self.rows("raft_peer_silence_seconds", source=source)}

    @property
    def states(self) -> dict[str, str]:
        """The state of each peer."""
        peers = {sample.labels["peer"] for sample in self._samples["raft_peer_state"]}
        return {peer: self.active_label("state", "raft_peer_state", peer=peer) for peer in peers}

    @property
    def role(self) -> str:
        """The role of the sidecar's own node."""
        return self.active_label("role", "raft_node_role")

    @property
    def leader(self) -> str:
        """The id of the leader, or an empty string if the node knows no leader."""
        return self.active_label("leader", "raft_node_leader_info")

    def failure_transitions(self, peers: Iterable[str]) -> dict[tuple[str, str], float]:
        """Return how often each peer changed to each of the failure states."""
        return {
            (peer, to): self.value("raft_peer_transitions_total", peer=peer, to=to)
            for peer in peers
            for to in FAILURE_STATES
        }

    def probes(self, peers: Iterable[str]) -> dict[str, float]:
        """Return the number of completed Raft probes of each peer."""
        return {
            peer: sum(each.value for each in self.rows("raft_peer_probes_total", peer=peer, probe="raft"))
            for peer in peers
        }

    def names_with(self, text: str) -> set[str]:
        """Return the names of all metrics that have a label with this value."""
        return {name for name, rows in self._samples.items() for row in rows if text in row.labels.values()}


def scrape(sidecar: SidecarProcess) -> Scrape:
    """Scrape one sidecar."""
    return Scrape(sidecar.metrics())


def try_scrape(sidecar: SidecarProcess) -> Scrape | None:
    """Scrape one sidecar. Return None if it does not respond."""
    try:
        return scrape(sidecar)
    except requests.RequestException:
        return None


def until_state(
    sidecars: Mapping[str, SidecarProcess], peer: str, state: str, within: float = PATIENCE
) -> dict[str, Scrape]:
    """Wait until each sidecar reports ``peer`` in ``state``. Return the first scrape with this state."""
    seen: dict[str, Scrape] = {}

    def all_report() -> bool:
        for name, sidecar in sidecars.items():
            metrics = None if name in seen else try_scrape(sidecar)
            if metrics is not None and metrics.states.get(peer) == state:
                seen[name] = metrics
        return len(seen) == len(sidecars)

    until(f"the sidecars of {', '.join(sidecars)} report {peer} as {state}", all_report, within)
    return seen


def until_reason(sidecar: SidecarProcess, peer: str, state: str, reason: str) -> None:
    """Wait until a sidecar reports ``peer`` in ``state`` for this reason."""

    def reported() -> bool:
        members = {member.id: (member.state, member.reason) for member in sidecar.cluster().members}
        return members.get(peer) == (state, reason)

    until(f"the {sidecar.name} reports {peer} as {state}, {reason}", reported, PATIENCE)


def healthy(metrics: Scrape, members: Iterable[str]) -> bool:
    """Return whether the observer is connected, the node has a leader, and all members are online."""
    return (
        metrics.value("raft_exporter_source_up", source="observer") == 1
        and metrics.value("raft_up") == 1
        and metrics.role in {"leader", "follower"}
        and metrics.leader != ""
        and metrics.states == dict.fromkeys(members, "online")
    )


def until_healthy(cluster: Cluster, within: float = PATIENCE) -> dict[str, Scrape]:
    """Wait until all sidecars are :func:`healthy` and report the same leader. Return these scrapes."""

    def ask() -> dict[str, Scrape] | None:
        scrapes = {each: try_scrape(sidecar) for each, sidecar in cluster.sidecars.items()}
        ready = {
            each: metrics
            for each, metrics in scrapes.items()
            if metrics is not None and healthy(metrics, cluster.nodes)
        }
        agreed = len(ready) == len(scrapes) and len({metrics.leader for metrics in ready.values()}) == 1
        return ready if agreed else None

    return until("all sidecars report a healthy cluster", ask, within)


def until_probed(
    sidecars: Mapping[str, SidecarProcess],
    peers: Iterable[str],
    times: int,
    check: Callable[[str, Scrape], None] = lambda each, metrics: None,
) -> dict[str, Scrape]:
    """Wait until each sidecar has probed each peer ``times`` more times. Return the last scrapes.

    ``check`` is called with every scrape. A probe takes half a heartbeat timeout at most.
    """
    peers = list(peers)
    start = {each: scrape(sidecar).probes(peers) for each, sidecar in sidecars.items()}

    def ask() -> dict[str, Scrape] | None:
        scrapes = {each: scrape(sidecar) for each, sidecar in sidecars.items()}
        for each, metrics in scrapes.items():
            check(each, metrics)
        done = all(
            count >= start[each][peer] + times
            for each, metrics in scrapes.items()
            for peer, count in metrics.probes(peers).items()
        )
        return scrapes if done else None

    return until(f"{times} more probes of {', '.join(peers)}", ask, PATIENCE)
