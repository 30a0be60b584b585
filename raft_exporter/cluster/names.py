"""The short name of each member. All notifications, commands and dashboards use it."""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from typing import Final

from raft_exporter.cluster.addresses import host_of, ip_of
from raft_exporter.cluster.evidence import Server

HOST_NAME: Final = re.compile(r"[A-Za-z0-9][A-Za-z0-9_-]{0,62}")
"""A host name without its domain. It needs no quotes in a shell."""
_UUID: Final = re.compile(r"\w{8}(-\w{4}){3}-\w{12}")


def short_names(
    servers: Sequence[Server], removed: Sequence[Server], host_names: Mapping[str, str]
) -> dict[str, str]:
    """Return the short name of each member, by id: the first of its :func:`spellings` that is unique.

    ``servers`` are the present members, and ``removed`` those that are still shown after their removal. If a
    removed member has the same name as its replacement, it becomes ``NAME-old``.

    The hosts of removed members still count when deciding whether a host name is unique. Otherwise, a removal
    could rename other members, and their alerts would be sent again.
    """
    members_at = Counter(host_of(server.address) for server in servers)
    named_hosts = {(host_names.get(server.id), host_of(server.address)) for server in (*servers, *removed)}
    hosts_named = Counter(name for name, _ in named_hosts)

    def choices(server: Server) -> list[str]:
        host_name = host_names.get(server.id, "")
        is_unique = members_at[host_of(server.address)] <= 1 and hosts_named[host_name] <= 1
        return spellings(server, host_name if is_unique else "")

    uses = Counter(choice for server in servers for choice in choices(server))
    names = {
        server.id: next(name for name in choices(server) if uses[name] == 1 or name == server.id)
        for server in servers
    }
    for server in removed:
        free = (name for choice in choices(server) for name in (choice, f"{choice}-old") if uses[choice] <= 1)
        taken = {*names, *names.values()}
        names[server.id] = next((name for name in free if name not in taken), server.id)
    return names


def spellings(server: Server, host_name: str) -> list[str]:
    """Return the possible names of a server, the best one first. Its id is always among them."""
    host = host_of(server.address)
    is_generated = _UUID.fullmatch(server.id) or server.id == server.address
    without_domain = "" if ip_of(server.address) else host.partition(".")[0]
    names = server.name, "" if is_generated else server.id, host_name, without_domain, host, server.address
    return [*dict.fromkeys((*filter(None, names), server.id))]


def listed(names: Sequence[str]) -> str:
    """Return names as in a sentence: n1, n2 and n3."""
    return f"{', '.join(names[:-1])} and {names[-1]}" if len(names) > 1 else "".join(names)
