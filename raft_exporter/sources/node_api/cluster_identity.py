"""Reads which cluster's data the node's leader serves: at once under a new leader, and rarely otherwise.

The requests run in the background. They need neither the token nor a successful poll, because a leader from
another cluster rejects the token, and can make the polls fail.
"""

import asyncio
from collections.abc import Callable, Iterable, Sequence
from typing import Final

from raft_exporter.cluster.evidence import ClusterIdentity
from raft_exporter.cluster.known_identity import is_same
from raft_exporter.cluster.limits import MAX_ID, MAX_IDENTITY_IDS
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.node_api.adapter import Adapter, Leadership
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.throttle import PATIENCE, PATIENT

SHORT_PAUSE: Final = 2.0
"""The fewest seconds between two requests."""
_AGREEING: Final = 3
"""How many equal readings in a row end the short pauses."""
_PAUSE: Final = 60.0
"""Seconds between two readings of an identity that does not change."""
_BACK_OFF: Final = 0.25
"""The pause after a failed or empty reading, as a share of the time for which the readings have failed.

A new leader of Consul or Nomad needs some seconds to create its identity, but the server logs each failure.
So after 8 s of failures the pause is still 2 s, and after four minutes it is one minute.
"""
_LONGEST_PAUSE: Final = 3600.0
"""The most seconds between two requests. That is also the pause if the server has no identity at all."""


class IdentityReader:
    """Sends the requests for the identity, one at a time, and passes each reading to ``take``."""

    def __init__(self, take: Callable[[ClusterIdentity], None]) -> None:
        self._take = take
        self._open: asyncio.Task[None] | None = None
        self._sent_at = NEVER
        self._leadership: Leadership = ()
        self._pace = IdentityPace()

    def update(self, adapter: Adapter, api: Api) -> None:
        """Start a request if one is due. Call this after each poll, even after a failed one."""
        now, is_known = asyncio.get_running_loop().time(), adapter.leadership is not None
        if adapter.leadership is not None:
            self._follow(adapter.leadership)
        is_free = (self._open is None or self._open.done()) and now - self._sent_at >= SHORT_PAUSE
        if is_free and (not is_known or self._is_due(now)):
            read = self._read(adapter, api.apart(PATIENCE), now, asks_leader=not is_known)
            self._open = start_once(PATIENT, read)
            self._sent_at = now

    def close(self) -> None:
        """End the open request."""
        if self._open is not None:
            self._open.cancel()

    def _follow(self, leadership: Leadership) -> None:
        if leadership != self._leadership:
            self._leadership, self._pace = leadership, IdentityPace()

    def _is_due(self, now: float) -> bool:
        return bool(self._leadership) and now >= self._pace.due

    async def _read(self, adapter: Adapter, with_token: Api, sent_at: float, *, asks_leader: bool) -> None:
        api = with_token.without(adapter.auth_header)
        if asks_leader:
            try:
                self._follow(await adapter.ask_leadership(api))
            except NodeError:
                self._follow(())
        if not self._is_due(sent_at):
            return
        pace = self._pace  # if the leader changes meanwhile, this answer must not delay the next request
        try:
            found = await _ask(adapter, with_token)
        except NodeError:
            found = ()
        if found is None:
            pace.due = sent_at + _LONGEST_PAUSE
            return
        ids = _bounded(found)
        replaced: tuple[str, ...] = ()
        if adapter.rotates_identity and ids and pace.last and not is_same(ids, pace.last):
            # All keys can be replaced between two readings. If the same leader still knows the token, which
            # is part of the data, it is the same cluster. The polls can notice a rejected token late.
            refusal = await adapter.refusal_of_token(with_token)
            ids = () if refusal is None else ids
            replaced = pace.last if refusal == "" else ()
        pace.add(ids, sent_at)
        if ids:
            age = asyncio.get_running_loop().time() - sent_at
            self._take(ClusterIdentity((*ids, *replaced)[:MAX_IDENTITY_IDS], age))


class IdentityPace:
    """The readings under one leader, and when the next one is ``due``."""

    def __init__(self) -> None:
        self.due = NEVER
        self.last: tuple[str, ...] = ()
        """The last reading that has succeeded."""
        self._ids: tuple[str, ...] | None = None
        self._count, self._since = 0, NEVER
        """How many readings in a row had ``_ids``, and when the first of them was requested."""

    def add(self, ids: tuple[str, ...], at: float) -> None:
        """Add a reading. ``ids`` is empty if it has failed."""
        if ids != self._ids:
            self._ids, self._count, self._since = ids, 0, at
        self._count, self.last = self._count + 1, ids or self.last
        if not ids:
            self.due = at + min(_BACK_OFF * (at - self._since), _LONGEST_PAUSE)
        elif self._count >= _AGREEING:
            self.due = at + _PAUSE


async def _ask(adapter: Adapter, with_token: Api) -> Sequence[str] | None:
    """Request the ids of the leader's data, as :meth:`Adapter.ask_identity` does.

    All ids that rotate can be replaced while the sidecar is down. So the sidecar's token, which is part of
    the data, adds an id. The others are read before and after it, because a reading that mixes the answers of
    two leaders would make their two clusters one.
    """
    api = with_token.without(adapter.auth_header)
    ids = await adapter.ask_identity(api)
    if (
        not ids
        or not adapter.rotates_identity
        or not (of_token := await adapter.ask_token_identity(with_token))
    ):
        return ids
    again = await adapter.ask_identity(api) or ()
    return (of_token, *again) if is_same(ids, again) else ()


def _bounded(ids: Iterable[str]) -> tuple[str, ...]:
    """Return the valid ids, or the lowest of them if there are too many.

    No system tells which ids are the newest. With the lowest, two readings of one cluster still overlap.
    """
    valid = {each for each in ids if 0 < len(each) <= MAX_ID and each.isascii() and each.isprintable()}
    return tuple(sorted(valid)[:MAX_IDENTITY_IDS])
