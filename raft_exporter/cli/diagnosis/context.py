"""Collects what ``doctor`` needs to know about the cluster before it reads the host.

The data comes from the running sidecar, or else the sidecar's configuration and database.
"""

import socket
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from math import inf
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter import config as configuration
from raft_exporter.cli.diagnosis.leader_load import leader_load
from raft_exporter.cli.host_sidecars import host_sidecars
from raft_exporter.cli.other_systems import health_of
from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.states import State
from raft_exporter.health.checks.node import NODE_REMOVED
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.health.verdict.status import UNKNOWN
from raft_exporter.runtime.errors import ClientError, RaftExporterError
from raft_exporter.runtime.this_host import is_local_url, pod_namespace
from raft_exporter.storage import database
from raft_exporter.views.api_responses import Event, TroubledServer, WriteLoad
from raft_exporter.views.api_types import ClusterView, HealthView, MemberView
from raft_exporter.views.recovery import data_losses
from raft_exporter.web.client import SidecarClient

_EVENTS: Final = 1000


class OtherSidecar(NamedTuple):
    """What the sidecar of the member ``name`` reports."""

    name: str
    health: HealthView


class ClusterContext(NamedTuple):
    """What ``doctor`` knows about the cluster and about this node.

    ``events`` is None if the event log can't be read. ``address`` is the host part of this node's Raft
    address.
    """

    health: HealthView
    events: Sequence[Event] | None = None
    members: Sequence[MemberView] = ()
    address: str = ""
    data_dir: str = ""
    own_names: frozenset[str] = frozenset()
    """The names by which the advice for a problem can refer to the host on which ``doctor`` runs."""
    namespace: str = ""
    """The Kubernetes namespace, if ``doctor`` runs in the server's pod."""
    elsewhere: OtherSidecar | None = None
    """The answer of another sidecar that can judge the cluster, if the sidecar on this host can't."""

    load: str = ""
    """The line about the leader's load, while writes are slow or fail."""
    caution: str = ""
    """What the reader must do before the first step, because of a fact that only ``doctor`` has."""
    own_id: str | None = None
    is_removed: bool = False
    """Whether the cluster has removed this node."""

    @property
    def own(self) -> MemberView | None:
        """The member beside the sidecar, if the sidecar lists it."""
        return next((each for each in self.members if each.own), None)

    @property
    def first_online(self) -> float:
        """The first Unix time at which the event log shows this node online. Infinite if there is none."""
        own = (each for each in self.events or () if each.peer == self.own_id)
        return min((each.at for each in own if State.ONLINE in {each.before, each.after}), default=inf)

    @property
    def healths(self) -> list[HealthView]:
        """The health from this sidecar, followed by another sidecar's health if ``elsewhere`` is set."""
        return [self.health, self.elsewhere.health] if self.elsewhere else [self.health]

    @property
    def is_no_member(self) -> bool:
        """Whether another sidecar judges the cluster, and this one reports why its server is no member."""
        is_reported = any(each.check == NODE_REMOVED.name for each in self.health.checks)
        return is_reported and self.elsewhere is not None

    @property
    def has_lost_data(self) -> bool:
        """Whether this sidecar, or the one that ``doctor`` has asked in its place, reports lost data."""
        return any(map(data_losses, self.healths))


def is_local(client: SidecarClient, server: TroubledServer) -> bool:
    """Return whether the server of this sidecar runs on the same host as the command."""
    return is_local_url(client.url) and server.host == socket.gethostname()


def from_sidecar(
    client: SidecarClient, load: WriteLoad | None = None, *, is_beside_server: bool
) -> ClusterContext:
    """Return the context from a running sidecar.

    ``load`` is from its checkup. ``is_beside_server`` is whether that sidecar's server runs on the same host
    as this command.
    """
    context = ClusterContext(health_of(client), namespace=pod_namespace() if is_beside_server else "")
    with suppress(ClientError):
        view = client.cluster()
        address = next((each.address for each in view.members if each.own), "")
        context = context._replace(
            members=view.members,
            own_id=view.node.id,
            is_removed=view.node.removed,
            address=host_of(address),
            data_dir=view.node.server_dir or view.node.data_dir or "",
            own_names=_own_names(view) if is_beside_server else frozenset(),
            load=leader_load(client, view, load),
        )
        if context.health.status == UNKNOWN and _is_outside(view):
            context = context._replace(elsewhere=_ask_others(client, view.node.id))
    with suppress(ClientError):
        context = context._replace(events=client.events(0, _EVENTS, None).entries)
    return context


def _own_names(view: ClusterView) -> frozenset[str]:
    host = socket.gethostname()
    names = (host, host.partition(".")[0], view.node.id, *(each.name for each in view.members if each.own))
    return frozenset(("this node", *filter(None, names)))


def _is_outside(view: ClusterView) -> bool:
    """Return whether the node was removed, is not a member, or has not told its sidecar the members."""
    is_member = any(each.own and not each.removed for each in view.members)
    return view.node.removed or not is_member or view.quorum.voters is None


def _ask_others(client: SidecarClient, own_id: str | None) -> OtherSidecar | None:
    """Ask the other members' sidecars for the cluster's health, and return the most useful answer.

    That is the first answer in which the health is known. If no sidecar knows the health, it is the first
    answer that suspects an outage. None if there is no such answer either.
    """
    others = {peer: each for peer, each in client.sidecars().items() if peer != own_id}
    with ThreadPoolExecutor() as pool:
        answers = [*zip(others, pool.map(health_of, others.values()), strict=True)]
    sure = [
        (peer, each) for peer, each in answers if each.status != UNKNOWN and each.effect != Effect.UNKNOWN
    ]
    useful = sure or [(peer, each) for peer, each in answers if each.suspected]
    return next((OtherSidecar(client.name_of(peer), each) for peer, each in useful), None)


def from_files(system: str | None, why: str) -> ClusterContext:
    """Return the context from a sidecar's configuration and database. ``why`` says why it can't be asked."""
    context = ClusterContext(HealthView(UNKNOWN, (), why))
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
                context = context._replace(address=host_of(next(own, "")), own_id=memory.node)
    return context
