"""Looks up the members' host names, and keeps their last addresses while the name server fails.

Raft keeps its connections when the name server fails, so the cluster goes on working. But the probes and the
requests for reports open new connections. Without the last addresses, the sidecar would lose sight of healthy
members. This module alone decides whether the name server fails.

One failed lookup does not show that. For example, a resolver passes the name of a deleted pod on to the
public DNS, and gets no answer if the site is offline. Another pod may already have that pod's address. So the
name server fails only if most of the members' names get no answer.
"""

import asyncio
import socket
from collections.abc import Iterable, Sequence
from functools import partial
from typing import Any, Final, TypeAlias

from raft_exporter.runtime.tasks import start_once

AddressInfo: TypeAlias = tuple[int, int, int, str, tuple[Any, ...]]
"""One result of ``socket.getaddrinfo``."""
_Lookup: TypeAlias = asyncio.Task[Sequence[AddressInfo] | OSError | UnicodeError]

_NO_ANSWER: Final = frozenset({socket.EAI_AGAIN, socket.EAI_FAIL})
"""The errors of a name server that is silent, or that reports a failure. They say nothing about the name."""


class NameLookups:
    """The name lookups of one sidecar, for its connections to the members and to their sidecars."""

    def __init__(self) -> None:
        self._hosts: frozenset[str] = frozenset()
        self._names: frozenset[str] = frozenset()
        """The members' hosts that are names, and not IP addresses."""
        self._last: dict[str, Sequence[AddressInfo]] = {}
        """The last addresses of each name, until the name server answers that the name does not exist."""
        self._unanswered: set[str] = set()
        """The names whose last lookup got no answer in time."""
        self._running: dict[_Lookup, str] = {}

    def watch(self, hosts: Iterable[str]) -> None:
        """Take the hosts of the members' Raft addresses, and forget the names of former members."""
        if (hosts := frozenset(hosts)) == self._hosts:
            return
        for former in self._hosts - hosts:
            self._last.pop(former, None)
            self._unanswered.discard(former)
        self._hosts, self._names = hosts, frozenset(filter(_is_name, hosts))

    @property
    def name_server_fails(self) -> bool:
        """Whether most of the members' names, and at least two, get no answer.

        One of them must have had an address. Otherwise, the names may simply be wrong.
        """
        failing = self._names & self._unanswered
        are_most = len(failing) > max(len(self._names) / 2, 1)
        return are_most and not failing.isdisjoint(self._last)

    def kept(self, host: str, port: int) -> Sequence[AddressInfo]:
        """Return the last addresses of a name if the failing name server gives none. Otherwise, empty."""
        if host in self._unanswered and self.name_server_fails:
            return _with_port(self._last.get(host, ()), port)
        return ()

    async def look_up(self, host: str, port: int, patience: float) -> Sequence[AddressInfo]:
        """Return the socket addresses of a host, which is an IP address or a name. ``gaierror`` without any.

        An IP address is converted at once. A name is looked up in a thread, because a slow name server would
        otherwise block the event loop. That lookup fails after ``patience`` seconds. The other members' names
        then get the same time to show whether the name server fails. While it does, the last addresses are
        returned at once.
        """
        if numeric := _numeric(host, port):
            return numeric
        if kept := self.kept(host, port):
            # These lookups show when the name server is back. A silent one blocks each of them for 10 s or
            # more, so only one runs for each name.
            for name in {host, *(self._names & self._unanswered)}.difference(self._running.values()):
                self._start(name)
            return kept
        (lookup,) = await self._ask([host], patience)
        if host in self._unanswered and host in self._last and not self.name_server_fails:
            await self._ask(self._names - {host}, patience)
        if kept := self.kept(host, port):
            return kept
        if not lookup.done():
            raise socket.gaierror(socket.EAI_AGAIN, f"{host!r} was not found in time")
        if isinstance(result := lookup.result(), Exception):
            raise result
        return _with_port(result, port)

    async def _ask(self, names: Iterable[str], patience: float) -> list[_Lookup]:
        """Start a lookup for each name, and return these lookups after ``patience`` seconds at the latest."""
        lookups = {self._start(name): name for name in names}
        if lookups:
            _, late = await asyncio.wait(lookups, timeout=patience)
            self._unanswered.update(lookups[lookup] for lookup in late)
        return list(lookups)

    def _start(self, name: str) -> _Lookup:
        lookup: _Lookup = start_once("lookup", _look_up(name))
        self._running[lookup] = name
        lookup.add_done_callback(partial(self._record, name))
        return lookup

    def _record(self, name: str, lookup: _Lookup) -> None:
        """Record the result of a lookup, even if it is late."""
        del self._running[lookup]
        if lookup.cancelled() or lookup.exception():
            return
        result = lookup.result()
        if not isinstance(result, Exception):
            self._last[name] = result
            self._unanswered.discard(name)
        elif isinstance(result, socket.gaierror) and result.errno in _NO_ANSWER:
            self._unanswered.add(name)
        elif isinstance(result, socket.gaierror):
            self._last.pop(name, None)
            self._unanswered.discard(name)


async def _look_up(name: str) -> Sequence[AddressInfo] | OSError | UnicodeError:
    """Return the addresses of a name, or why there are none. An exception of a task would count as a bug."""
    try:
        return await asyncio.get_running_loop().getaddrinfo(name, None, type=socket.SOCK_STREAM)
    except (OSError, UnicodeError) as error:
        return error


def _numeric(host: str, port: int) -> Sequence[AddressInfo]:
    """Return the socket address of an IP address. Empty for a name. ``gaierror`` if ``host`` is neither."""
    try:
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    except socket.gaierror:
        return ()
    except UnicodeError as error:
        raise socket.gaierror(socket.EAI_NONAME, f"{host!r} is not a host name: {error}") from error


def _is_name(host: str) -> bool:
    try:
        return not _numeric(host, 0)
    except socket.gaierror:
        return False


def _with_port(addresses: Sequence[AddressInfo], port: int) -> list[AddressInfo]:
    return [
        (family, kind, proto, name, (address[0], port, *address[2:]))
        for family, kind, proto, name, address in addresses
    ]
