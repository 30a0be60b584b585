"""The ``Raft-Member`` header, which tells a sidecar that does not know its node's id which member it is.

For example, the sealed server of a new pod does not report its id. The other sidecars know which member
belongs at that address, and send this header with their requests. The receiver uses it only to label and mute
its own alerts.

During an outage, the header also lists the voters, because the server can't. The receiver adopts that list
only from a header with a valid HMAC.
"""

from collections.abc import Callable
from typing import Final
from urllib.parse import parse_qsl, urlencode

import msgspec
from msgspec.structs import replace

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.evidence import MembersNamed, Server
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import DOWN, NEVER, State
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.maintenance import all_overrides
from raft_exporter.runtime.text import is_text
from raft_exporter.runtime.this_host import is_this_host

HEADER: Final = "Raft-Member"
PROOF_HEADER: Final = "Raft-Member-Proof"

_VALID: Final = 15.0
"""Seconds for which a received ``Raft-Member`` header stays valid.

During that time, the header's flags ``down`` and ``muted`` apply, and headers that name a different member
are ignored.
"""
_MAX_TEXT: Final = 256
_MAX_HEADER: Final = 8000
"""The most characters in a header, just below the HTTP server's limit. About 30 voters fit."""


def header_for(state: ClusterState, peer: str, now: float) -> str:
    """Return the ``Raft-Member`` header, which tells the sidecar of ``peer`` which member it belongs to.

    The header is empty for a removed member, because a different server may run on its host by now.
    """
    member = state.members.get(peer)
    if member is None or member.removed:
        return ""
    is_muted = any(each.peer == peer and not each.until_online for each in all_overrides(state, now))
    fields = {"id": peer, "name": state.name_of(peer), "address": member.server.address}
    if not all(is_text(text, _MAX_TEXT) for text in fields.values()):
        return ""
    header = urlencode(fields | {"down": int(member.detected.state in DOWN), "muted": int(is_muted)})
    if _has_working_leader(state, now) or not state.speaks_for_cluster:
        return header
    servers = [each.server for each in state.members.values() if each.is_voter or each is member]
    with_servers = f"{header}&{urlencode({'servers': msgspec.json.encode(servers)})}"
    return with_servers if len(with_servers) <= _MAX_HEADER else header


def _has_working_leader(state: ClusterState, now: float) -> bool:
    """Return whether the leader is online. An unsealed server can then name its id and the members itself."""
    leader = state.members.get(leadership(state, now).id or "")
    return leader is not None and leader.detected.state is State.ONLINE


def _servers_in(field: str) -> tuple[Server, ...]:
    try:
        servers = msgspec.json.decode(field, type=tuple[Server, ...])
    except msgspec.DecodeError:
        return ()
    texts = (text for each in servers for text in (each.id, each.address, each.name or each.id))
    return servers if all(is_text(text, _MAX_TEXT) for text in texts) else ()


class Introductions:
    """Keeps the last ``Raft-Member`` header in which another sidecar names the member on this host.

    ``is_here`` returns whether a host name or an IP address belongs to this host.
    """

    def __init__(self, is_here: Callable[[str], bool] = is_this_host) -> None:
        self._is_here = is_here
        self._last, self._at = PresumedMember(), NEVER

    def take(self, header: str, now: float, *, is_proved: bool = False) -> MembersNamed | None:
        """Record a ``Raft-Member`` header, if it is valid and the member's address belongs to this host.

        The address is checked because a request can reach the wrong sidecar. For example, a new pod can get
        the IP address that n2's pod had, and then receives the headers that are meant for n2.

        Return the members that the header lists. The result is None if it lists none, or has no valid HMAC.
        """
        fields = dict(parse_qsl(header))
        peer, name, address = texts = [fields.get(key, "") for key in ("id", "name", "address")]
        is_free = peer == self._last.id or now - self._at >= _VALID
        is_valid = all(is_text(text, _MAX_TEXT) for text in texts)
        if not (is_free and is_valid and self._is_here(host_of(address))):
            return None
        flags = fields.get("down") == "1", fields.get("muted") == "1"
        self._last, self._at = PresumedMember(peer, name, *flags), now
        servers = _servers_in(fields.get("servers", "")) if is_proved else ()
        return MembersNamed(peer, servers) if servers else None

    def current(self, now: float) -> PresumedMember:
        """Return the member that the other sidecars expect on this host.

        When the headers stop, ``is_down`` and ``is_muted`` expire. The id stays, so that an alert keeps its
        labels.
        """
        return self._last if now - self._at < _VALID else replace(self._last, is_down=False, is_muted=False)
