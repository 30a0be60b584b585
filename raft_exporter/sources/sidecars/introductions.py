"""The header that tells a sidecar without a report which member it is asked about."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final
from urllib.parse import parse_qsl, urlencode

from msgspec.structs import replace

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import DOWN, NEVER
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.maintenance import all_overrides
from raft_exporter.runtime.text import is_text
from raft_exporter.runtime.this_host import is_this_host

HEADER: Final = "Raft-Member"

_VALID: Final = 15.0
"""Seconds for which the state in a header applies, and in which a header about another member is ignored."""
_MAX_TEXT: Final = 256


def header_for(state: ClusterState, peer: str, now: float) -> str:
    """Return the header about a member. It is empty for a removed one, whose host may have another server."""
    member = state.members.get(peer)
    if member is None or member.removed:
        return ""
    is_muted = any(each.peer == peer and not each.until_online for each in all_overrides(state, now))
    fields = {"id": peer, "name": state.name_of(peer), "address": member.server.address}
    if not all(is_text(text, _MAX_TEXT) for text in fields.values()):
        return ""
    return urlencode(fields | {"down": int(member.detected.state in DOWN), "muted": int(is_muted)})


class Introductions:
    """The last header that fits this host. ``is_here`` returns whether a host name or IP address does."""

    def __init__(self, is_here: Callable[[str], bool] = is_this_host) -> None:
        self._is_here = is_here
        self._last, self._at = PresumedMember(), NEVER

    def take(self, header: str, now: float) -> None:
        """Use a header, unless it is invalid or about another host. A new pod can get a known IP address."""
        fields = dict(parse_qsl(header))
        peer, name, address = texts = [fields.get(key, "") for key in ("id", "name", "address")]
        is_free = peer == self._last.id or now - self._at >= _VALID
        if is_free and all(is_text(text, _MAX_TEXT) for text in texts) and self._is_here(host_of(address)):
            flags = fields.get("down") == "1", fields.get("muted") == "1"
            self._last, self._at = PresumedMember(peer, name, *flags), now

    def current(self, now: float) -> PresumedMember:
        """Return the member. Its id stays when the others stop to ask, so that an alert keeps its labels."""
        return self._last if now - self._at < _VALID else replace(self._last, is_down=False, is_muted=False)
