"""What ``doctor`` needs to know before it reads the host: from the sidecar, or else from its files."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter import config as configuration
from raft_exporter.cli.host_sidecars import host_sidecars
from raft_exporter.cli.other_systems import health_of
from raft_exporter.cluster.addresses import host_of
from raft_exporter.health.alerts.status import UNKNOWN
from raft_exporter.runtime.errors import ClientError, RaftExporterError
from raft_exporter.storage import database
from raft_exporter.views.api_responses import Event
from raft_exporter.views.cluster_view import HealthView, MemberView
from raft_exporter.web.client import SidecarClient

_EVENTS: Final = 1000


class ClusterContext(NamedTuple):
    """``events`` is None if they can't be read. ``address`` is the host in this node's Raft address."""

    health: HealthView
    events: Sequence[Event] | None = None
    members: Sequence[MemberView] = ()
    address: str = ""
    data_dir: str = ""


def from_sidecar(client: SidecarClient) -> ClusterContext:
    """Return what the sidecar answers."""
    context = ClusterContext(health_of(client))
    with suppress(ClientError):
        view = client.cluster()
        address = next((each.address for each in view.members if each.own), "")
        data_dir = view.node.server_dir or ""
        context = context._replace(members=view.members, address=host_of(address), data_dir=data_dir)
    with suppress(ClientError):
        context = context._replace(events=client.events(0, _EVENTS, None).entries)
    return context


def from_files(system: str | None) -> ClusterContext:
    """Return what the configuration and the database of a stopped sidecar have."""
    context = ClusterContext(HealthView(UNKNOWN, (), "The sidecar does not answer. Try a write."))
    units = [each.unit for each in host_sidecars()]
    units = [each for each in units if each.instance == system] or units
    with suppress(RaftExporterError):
        config = configuration.load(units[0].config) if len(units) == 1 else configuration.Config()
        context = context._replace(data_dir=config.node.data_dir or "")
        if config.store.path:
            stored = database.read(Path(config.store.path), _EVENTS)
            context = context._replace(events=[*map(Event.of, stored.events)])
            if memory := stored.memory:
                own = (each.server.address for each in memory.members if each.server.id == memory.node)
                context = context._replace(address=host_of(next(own, "")))
    return context
