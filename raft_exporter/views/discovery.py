"""The addresses of all sidecars for Prometheus' HTTP service discovery (docs/api.md).

https://prometheus.io/docs/prometheus/latest/http_sd/
"""

from collections.abc import Callable, Mapping, Sequence
from urllib.parse import urlsplit

from msgspec import Struct

from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config import Config, ReportsConfig
from raft_exporter.config.addresses import parse_listen_address
from raft_exporter.config.urls import DEFAULT_PORTS, parse_sidecar_url
from raft_exporter.runtime.errors import ConfigError

RUNBOOK_PATH = "/page/runbook.html"
"""Where each sidecar serves the runbook. It has a section for each alert."""


class TargetGroup(Struct, frozen=True):
    """One target for Prometheus' HTTP service discovery: a member's sidecar, with labels for relabeling."""

    targets: tuple[str, ...]
    labels: dict[str, str]


def target_groups(state: ClusterState, urls: Mapping[str, str]) -> tuple[TargetGroup, ...] | None:
    """Return a service discovery target for each member whose sidecar's URL is in ``urls``, sorted by id.

    The result is None while the members are unknown, and the request then fails. Prometheus keeps its targets
    after a failed request, whereas an incomplete list would remove some of them.
    """
    own = state.node.id
    if own is None or (state.configuration is None and not state.members.keys() - {own}):
        return None
    current = state.members.keys() if state.remaining_members is None else state.remaining_members
    members = sorted((peer, member) for peer, member in state.members.items() if peer in current)
    return tuple(_group(member.server, urls[peer]) for peer, member in members if peer in urls) or None


def with_own_address(
    groups: Sequence[TargetGroup], own: str | None, config: Config, asked_at: str
) -> Sequence[TargetGroup]:
    """Return the service discovery targets, with a corrected address for this sidecar (member ``own``).

    By default, each address in ``groups`` has the port from the default ``reports.url``. If this sidecar
    listens on another port, its own address is therefore wrong. It is then replaced by ``asked_at``, the base
    URL at which the client has just reached this sidecar.
    """
    if _has_own_address(own, config) or not _is_sidecar_url(asked_at):
        return groups
    return [
        TargetGroup((_target(asked_at),), each.labels | {"__scheme__": urlsplit(asked_at).scheme})
        if each.labels["__meta_raft_peer"] == own
        else each
        for each in groups
    ]


def own_url(groups: Sequence[TargetGroup], own: str | None, config: Config, served: Sequence[str]) -> str:
    """Return the base URL under which other hosts reach this sidecar, or an empty text if it is unknown.

    ``served`` has the URLs on which it listens.
    """
    group = next((each for each in groups if each.labels["__meta_raft_peer"] == own), None)
    if group is None or not served:
        return ""
    if config.reports.url != ReportsConfig().url or any(each.id == own for each in config.reports.sidecars):
        return f"{group.labels['__scheme__']}://{group.targets[0]}"
    listening = urlsplit(served[0])
    return f"{listening.scheme}://{group.targets[0].rpartition(':')[0]}:{listening.port}"


def better_url(state: ClusterState, groups: Callable[[], Sequence[TargetGroup] | None], now: float) -> str:
    """Return the base URL of another sidecar to which notifications should link, or an empty text.

    If this node is down, the operator may reboot this host next, and links to this sidecar would stop
    working. So the result is then a sidecar whose node works. While this node is not down, the result is
    empty.
    """
    if state.own is None or not state.own.detected.down:
        return ""
    for group in groups() or ():
        peer = group.labels["__meta_raft_peer"]
        if state.reports.own_report(peer, state.thresholds, now) and not state.members[peer].detected.down:
            return f"{group.labels['__scheme__']}://{group.targets[0]}"
    return ""


def _has_own_address(own: str | None, config: Config) -> bool:
    """Return whether this sidecar's address according to the settings in ``reports`` counts as correct.

    It counts as wrong only if it comes from the default ``reports.url``, and ``web.listen`` has only other
    ports.
    """
    reports, listen = config.reports, config.web.listen
    return (
        listen is None
        or reports.url != ReportsConfig().url
        or any(each.id == own for each in reports.sidecars)
        or urlsplit(reports.url).port in {parse_listen_address(each)[1] for each in listen}
    )


def _is_sidecar_url(text: str) -> bool:
    try:
        parse_sidecar_url(text)
    except ConfigError:
        return False
    return True


def _group(server: Server, url: str) -> TargetGroup:
    labels = {
        "__scheme__": urlsplit(url).scheme,
        "__meta_raft_peer": server.id,
        "__meta_raft_address": server.address,
        "__meta_raft_suffrage": str(server.suffrage),
    }
    return TargetGroup((_target(url),), labels)


def _target(url: str) -> str:
    parts = urlsplit(url)
    return parts.netloc if parts.port else f"{parts.netloc}:{DEFAULT_PORTS[parts.scheme]}"
