"""Scrape sidecars, and parse their metrics."""

import math
import re
from collections.abc import Callable, Iterable, Mapping
from typing import Final

import requests
from prometheus_client.parser import text_string_to_metric_families
from prometheus_client.samples import Sample

from lab.raftnodes.answers import metrics_text
from lab.raftnodes.cluster import Cluster
from raft_exporter.demo.cluster import SidecarProcess, until
from raft_exporter.runtime.errors import DemoError
from raft_exporter.views.api_types import ClusterView, MemberView

FAILURE_STATES: Final = ("suspect", "stalled", "asymmetric", "recovering", "offline")
PATIENCE: Final = 60.0
"""The timeout for all conditions in seconds. It is long enough for a slow and busy machine."""


class Scrape:
    """The samples of one scrape. A missing or duplicate sample raises AssertionError."""

    def __init__(self, text: str) -> None:
        self.text = text
        self._parsed: dict[str, list[Sample]] = {}

    def _samples(self, name: str) -> list[Sample]:
        """Parse only the lines of one name, a pattern. All lines take more CPU than the sidecar needs."""
        if name not in self._parsed:
            lines = "".join(re.findall(rf"^{name}[{{ ].*\n", self.text, re.MULTILINE))
            self._parsed[name] = [
                each for one in text_string_to_metric_families(lines) for each in one.samples
            ]
        return self._parsed[name]

    def rows(self, name: str, **labels: str) -> list[Sample]:
        """Return all samples with this name and at least these labels."""
        return [sample for sample in self._samples(name) if labels.items() <= sample.labels.items()]

    def value(self, name: str, /, **labels: str) -> float:
        """Return the value of the sample with exactly these labels."""
        values = [sample.value for sample in self._samples(name) if sample.labels == labels]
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
        rows = self.rows("raft_peer_silence_seconds", source=source)
        return {each.labels["peer"] for each in rows if not math.isnan(each.value)}

    @property
    def states(self) -> dict[str, str]:
        """The state of each peer."""
        peers = {sample.labels["peer"] for sample in self.rows("raft_peer_state")}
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
        return {row.name for row in self._samples(r"\w+") if text in row.labels.values()}


def scrape(sidecar: SidecarProcess) -> Scrape:
    """Scrape one sidecar."""
    return Scrape(metrics_text(sidecar))


def try_scrape(sidecar: SidecarProcess) -> Scrape | None:
    """Scrape one sidecar. Return None if it does not respond."""
    try:
        return scrape(sidecar)
    except requests.RequestException:
        return None


def member(view: ClusterView, peer: str) -> MemberView:
    (found,) = [each for each in view.members if each.id == peer]
    return found


def until_each[K, T](
    what: str,
    sidecars: Mapping[K, SidecarProcess],
    condition: Callable[[T], object],
    read: Callable[[SidecarProcess], T | None] = SidecarProcess.view,
) -> dict[K, T]:
    """Wait until the view of each sidecar has fulfilled the condition, and return the first such views.

    ``read`` can return something else than the view.
    """
    seen: dict[K, T] = {}

    def ask() -> bool:
        for key in sidecars.keys() - seen.keys():
            if (answer := read(sidecars[key])) is not None and condition(answer):
                seen[key] = answer
        return len(seen) == len(sidecars)

    try:
        until(what, ask, PATIENCE)
    except DemoError as error:
        late = {key: sidecar.view() for key, sidecar in sidecars.items() if key not in seen}
        raise AssertionError(f"{error}; got {late}") from error
    return seen


def until_state[K](sidecars: Mapping[K, SidecarProcess], peer: str, state: str) -> dict[K, Scrape]:
    """Wait until each sidecar reports ``peer`` in ``state``. Return the first scrapes with this state."""
    return until_each(f"{peer} is {state}", sidecars, lambda each: each.states.get(peer) == state, try_scrape)


def until_quorum[K](sidecars: Mapping[K, SidecarProcess], *, online: int, tolerance: int) -> None:
    """Wait until each sidecar exports this quorum. It comes from a vote, so one report after a new state."""
    expected = {"raft_cluster_voters_online": online, "raft_cluster_failure_tolerance": tolerance}
    until_each(
        str(expected),
        sidecars,
        lambda metrics: {name: metrics.value(name) for name in expected} == expected,
        try_scrape,
    )


def until_reason[K](
    sidecars: Mapping[K, SidecarProcess], peer: str, state: str, *reasons: str
) -> dict[K, ClusterView]:
    """Wait until each sidecar reports ``peer`` in ``state`` for one of these reasons. Return these views."""
    expected = {(peer, state, reason) for reason in reasons}
    return until_each(
        f"{peer} is {state}: {' or '.join(reasons)}",
        sidecars,
        lambda view: any((each.id, each.state, each.reason) in expected for each in view.members),
    )


def problems(view: ClusterView) -> dict[str, str | None]:
    """Return the active health checks, with the member that each is about.

    With short timeouts, a busy machine changes the leader often. This is no fault of a test.
    """
    return {each.check: each.peer for each in view.health.checks if each.check != "leader_unstable"}


def healthy(metrics: Scrape, members: Iterable[str]) -> bool:
    """Return whether the observer is connected, the node has a leader, and all members are online."""
    return (
        metrics.value("raft_exporter_source_up", source="observer") == 1
        and metrics.value("raft_up") == 1
        and metrics.role in {"leader", "follower"}
        and metrics.leader != ""
        and metrics.states == dict.fromkeys(members, "online")
    )


def until_healthy(cluster: Cluster) -> dict[str, Scrape]:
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

    return until("all sidecars report a healthy cluster", ask, PATIENCE)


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
