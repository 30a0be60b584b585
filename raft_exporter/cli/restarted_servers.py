"""Finds the servers that a restart can stop, on hosts that run several systems.

A name such as n2 can mean the host, and its reboot stops one server of each system. So each system with a
member on that host must allow the restart, even if it calls that member vault-2.
"""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

from msgspec.structs import replace

from raft_exporter.cli.diagnosis.snapshots import checked_advice
from raft_exporter.cli.sidecar_options import SidecarChoice
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.errors import ClientError, UnknownMemberError
from raft_exporter.runtime.text import shown
from raft_exporter.views.api_types import ClusterView, MemberView
from raft_exporter.views.member_lookup import (
    find_members,
    has_address,
    maybe_on_same_host,
    on_same_host,
    with_addresses,
)
from raft_exporter.web.client import SidecarClient

THIS_NODE: Final = ""
"""The empty name, which stands for the sidecar's own node in the API."""

_UNCERTAIN: Final = (
    "The addresses do not show whether {name} runs on the host that you restart: a host can have several. "
    "For an exact answer, run the command on that host, without a name. "
    "If you restart only one system, select it with --system."
)

_Named: TypeAlias = Mapping[str, tuple[str, Sequence[MemberView]]]
"""The result of looking up a member's name, such as n2, in each system.

The key is a system that has a matching member. The value is the name, and the members that match it.
"""


class RestartedServer(NamedTuple):
    """The server of one system that a restart stops.

    ``peers`` has the name or id of that member. If the addresses do not show which member is on the host,
    ``is_certain`` is False, and ``peers`` has each member that it could be.
    """

    client: SidecarClient
    peers: Sequence[str]
    is_certain: bool = True

    def advice(self) -> RestartAdvice:
        """Return whether this server can be restarted safely, according to its system's sidecar.

        If ``peers`` has several candidates for the server, the restart must be safe for each of them.
        """
        answers = [checked_advice(self.client, peer) for peer in self.peers]
        if refusal := next((each for each in answers if not each.safe), None):
            reasons = [for_system(each, self.client.system) for each in refusal.reasons]
            doubt = [] if self.is_certain else [_UNCERTAIN.format(name=refusal.name)]
            return replace(refusal, reasons=(*reasons, *doubt))
        if self.is_certain:
            return answers[0]
        return replace(answers[0], name=" or ".join(each.name for each in answers), leader=False, urgent="")


ServersBySystem: TypeAlias = dict[str, RestartedServer]
"""The servers that one restart stops, by system. The first system decides the order of several restarts."""


def restarts_of(sidecars: SidecarChoice, names: Sequence[str]) -> dict[str, ServersBySystem]:
    """Return, for each of the ``names``, the servers that its restart stops.

    ClientError if a sidecar of this host does not know its members, because the restart could affect any of
    those members. Call this function again for each attempt, so that a sidecar counts as soon as it has
    started.
    """
    if not sidecars.candidates or THIS_NODE in names:
        clients = sidecars.all().items()
        return {name: {system: RestartedServer(each, [name]) for system, each in clients} for name in names}
    views = _views(sidecars.candidates)
    restarts = {}
    for name in names:
        found = {system: find_members(view.members, name) for system, view in views.items()}
        named = {system: (name, members) for system, members in found.items() if members}
        exact = [system for system in named if any(name in {each.id, each.name} for each in found[system])]
        if not named:
            all_members = with_addresses([each for view in views.values() for each in view.members])
            raise UnknownMemberError(f"expected a member of a cluster ({all_members}), got {shown(name)}")
        if len(exact) == 1 and _is_name_with_region(name, exact[0], views[exact[0]]):
            restarts[name] = {exact[0]: RestartedServer(sidecars.candidates[exact[0]], [name])}
        else:
            first = {exact[0]: named[exact[0]]} if len(exact) == 1 else {}
            restarts[name] = _with_other_systems(sidecars.candidates, views, first | named)
    return restarts


def restarts_of_all_members(sidecars: SidecarChoice) -> dict[str, ServersBySystem]:
    """Return, by member id, the servers that stop when that member's host restarts.

    If this host has sidecars for several systems, the keys are the members of the first system in
    ``sidecars.all()``.
    """
    clients = sidecars.all()
    views = _views(clients)
    system, view = next(iter(views.items()))
    return {
        each.id: _with_other_systems(clients, views, {system: (each.id, [each])})
        for each in view.members
        if not each.removed
    }


def _views(clients: Mapping[str, SidecarClient]) -> dict[str, ClusterView]:
    views = {system: client.cluster() for system, client in clients.items()}
    for system, view in views.items():
        # A sidecar that does not know the voters yet can still list its own node. So with several systems, a
        # list of members is not enough: each sidecar must also know the voters.
        if all(each.removed for each in view.members) or (len(views) > 1 and not view.quorum.voters):
            raise ClientError(f"{clients[system].label} does not know the members yet")
    return views


def _is_name_with_region(name: str, system: str, view: ClusterView) -> bool:
    """Return whether a name is a Nomad server's name with its region, such as n2.global.

    Such a name means only that server. Any other name can also mean the whole host.
    """
    is_address = any(has_address(each, name) for each in view.members)
    return (view.node.system or system) == "nomad" and "." in name and not is_address


def _with_other_systems(
    clients: Mapping[str, SidecarClient], views: Mapping[str, ClusterView], named: _Named
) -> ServersBySystem:
    """Return the ``named`` servers, followed by the servers of the other systems on the same host.

    Suppose that the user names n2, which is a Consul member. The Vault member vault-2 runs on the same host,
    so the result has both. The code calls n2 an "anchor": its address shows which host the user means.

    UnknownMemberError if the name matches members of two systems, and those members are on different hosts.
    """
    restart = {system: RestartedServer(clients[system], [name]) for system, (name, _) in named.items()}
    for system, view in views.items():
        anchors = [
            (each, views[other].members) for other in named.keys() - {system} for each in named[other][1]
        ]
        members = [each for each in view.members if not each.removed]
        same = [each for each in members if any(on_same_host(anchor, each) for anchor, _ in anchors)]
        possible = same or [
            each
            for each in members
            if all(each in maybe_on_same_host(anchor, cluster, members) for anchor, cluster in anchors)
        ]
        name, found = named.get(system, ("", ()))
        if present := [each for each in found if not each.removed]:
            if not any(each in possible for each in present):
                systems = " and ".join(named)
                raise UnknownMemberError(f"{shown(name)} is on different hosts in {systems}: add --system")
        elif anchors and possible:
            # If the name fits only a removed member of this system, its successor may run on the host.
            restart[system] = RestartedServer(clients[system], [each.id for each in possible], len(same) == 1)
    return restart
