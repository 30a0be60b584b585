"""Finds members by a name or by their host. All routes of the API use it, and so do the commands."""

import ipaddress
from collections.abc import Sequence
from typing import Final

from raft_exporter.cluster.states import State
from raft_exporter.config.addresses import parse_address
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import one_line, shown
from raft_exporter.views.api_types import MemberView

_LISTED: Final = 10
"""The number of members that an error lists."""


def find_members(members: Sequence[MemberView], text: str) -> list[MemberView]:
    """Return the members that ``text`` fits: by id, or else by name, or else by another spelling.

    Other spellings are the address, its host, and the name, each in upper or lower case, with or without the
    domain. Members that the cluster removed fit only if no other member does.
    """
    found = (
        [each for each in members if each.id == text]
        or [each for each in members if each.name == text]
        or [each for each in members if _fits(each, text)]
    )
    return [each for each in found if not each.removed] or found


def why_not_one(members: Sequence[MemberView], text: str) -> str:
    """Return the error for a text that fits no member or several. It lists the choices."""
    if found := find_members(members, text):
        return f"{shown(text)} fits several members: {with_addresses(found)}"
    return (
        f"expected a member of the cluster ({with_addresses(members) or 'none is known'}), got {shown(text)}"
    )


def with_addresses(members: Sequence[MemberView]) -> str:
    """Return the names and addresses of the first few members, for an error message."""
    listed = [one_line(f"{each.name} at {each.address}") for each in members[:_LISTED]]
    return ", ".join(listed + ["..."] * (len(members) > _LISTED))


def has_address(member: MemberView, text: str) -> bool:
    """Return whether a text is the address of a member, or the host in that address."""
    host, port = _split(text)
    own_host, own_port = _split(member.address)
    return port in {None, own_port} and _same_host(host, own_host)


def on_same_host(one: MemberView, other: MemberView) -> bool:
    """Return whether two members of different clusters share a host.

    They do if their addresses have the same host, or if both run next to a sidecar on this host.
    """
    return (one.own and other.own) or _same_host(_host(one), _host(other))


def maybe_on_same_host(
    member: MemberView, cluster: Sequence[MemberView], others: Sequence[MemberView]
) -> list[MemberView]:
    """Return the members of another cluster, ``others``, that may be on the same host as ``member``.

    ``member`` belongs to ``cluster``. A host can have several addresses, so two different addresses do not
    prove that there are two hosts. A member of ``others`` is ruled out only if it shares its host with a
    different member of ``cluster``.

    Suppose that Nomad's n1, n2 and n3 have the addresses 10.0.0.1 to 10.0.0.3. vault-1 has 10.0.0.1, and
    vault-2 has 10.0.0.12. Then vault-2 may be on n2 or n3, but vault-1 is on neither.
    """
    # The address of a member that is removed or offline may now belong to the host of ``member``.
    elsewhere = [
        each
        for each in cluster
        if each.id != member.id and (each.own or not (each.removed or each.judged_state is State.OFFLINE))
    ]
    return [each for each in others if not any(on_same_host(each, other) for other in elsewhere)]


def _fits(member: MemberView, text: str) -> bool:
    return has_address(member, text) or _same_host(text, member.name)


def _host(member: MemberView) -> str:
    return _key(_split(member.address)[0])


def _split(address: str) -> tuple[str, int | None]:
    """Return the host and the port of an address. If it has no port, return the whole text and None."""
    try:
        return parse_address(address)
    except ConfigError:
        return address, None


def _same_host(one: str, other: str) -> bool:
    """Return whether two texts name the same host. One of them can be without the domain."""
    short, long = sorted((_key(one), _key(other)), key=len)
    return short == long or (long.startswith(f"{short}.") and not _is_ip(long))


def _key(host: str) -> str:
    """Return one spelling for all ways to write a host, so that hosts can be compared."""
    host = host.strip("[]")
    return str(ipaddress.ip_address(host)) if _is_ip(host) else host.rstrip(".").lower()


def _is_ip(host: str) -> bool:
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True
