"""The ``Raft-Member`` header, which tells a sidecar that does not know its node's id which member it is.

For example, the sealed server of a new pod does not report its id. The other sidecars know which member
belongs at that address, and send this header with their requests. The receiver uses it only to label and mute
its own alerts.
"""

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
"""Seconds for which a received ``Raft-Member`` header stays valid.

During that time, the header's flags ``down`` and ``muted`` apply, and headers that name a different member
are ignored.
"""
_MAX_TEXT: Final = 256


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
    return urlencode(fields | {"down": int(member.detected.state in DOWN), "muted": int(is_muted)})


class Introductions:
    """Keeps the last ``Raft-Member`` header in which another sidecar names the member on this host.

    ``is_here`` returns whether a host name or an IP address belongs to this host.
    """

    def __init__(self, is_here: Callable[[str], bool] = is_this_host) -> None:
        self._is_here = is_here
        self._last, self._at = PresumedMember(), NEVER

    def take(self, header: str, now: float) -> None:
        """Record a ``Raft-Member`` header, if it is valid and the member's address belongs to this host.

        The address is checked because a request can reach the wrong sidecar. For example, a new pod can get
        the IP address that n2's pod had, and then receives the headers that are meant for n2.
        """
        fields = dict(parse_qsl(header))
        peer, name, address = texts = [fields.get(key, "") for key in ("id", "name", "address")]
        is_free = peer == self._last.id or now - self._at >= _VALID
        if is_free and all(is_text(text, _MAX_TEXT) for text in texts) and self._is_here(host_of(address)):
            flags = fields.get("down") == "1", fields.get("muted") == "1"
            self._last, self._at = PresumedMember(peer, name, *flags), now

    def current(self, now: float) -> PresumedMember:
        """Return the member that the other sidecars expect on this host.

        When the headers stop, ``is_down`` and ``is_muted`` expire. The id stays, so that an alert keeps its
        labels.
        """
        return self._last if now - self._at < _VALID else replace(self._last, is_down=False, is_muted=False)
