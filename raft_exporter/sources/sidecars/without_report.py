"""The answer of a sidecar that has no report, because it does not know the id of its node.

Vault names its id only while it is unsealed, and only with a valid token. So the sidecar of a new pod often
lacks it. The answer has the status 503, and says what the server shows without a token. The shared secret
authenticates it like a report (docs/development/protocols.md).
"""

from typing import Annotated, Final

import msgspec
from msgspec import Meta, Struct

from raft_exporter.cluster.evidence import OtherReport, Report

WITHOUT_ID: Final = "the node's id is not known yet"
SEALED_WITHOUT_ID: Final = f"{WITHOUT_ID}: it is sealed"


class UnnamedNode(Struct, frozen=True, omit_defaults=True):
    """The answer to a request for a report, from a sidecar that does not know the id of its node yet.

    It has what the sidecar does know about the node.
    """

    error: str
    not_joined: bool = False
    """Whether the server has no Raft data yet, because it was not initialized and has joined no cluster."""
    address: Annotated[str, Meta(max_length=1024)] = ""
    """The Raft address that the server advertises. Only an active server reports it."""
    cluster_id: Annotated[str, Meta(max_length=256)] = ""
    removed: bool = False
    """Whether the server regards itself as removed."""
    has_ticket: bool = False
    """Whether this sidecar has an open alert. Without a report, the others can't learn which one."""
    lacks_volume: bool = False
    """Whether the server does not use the volume that had its data."""

    @property
    def is_sealed(self) -> bool:
        """Whether the server waits to be unsealed."""
        return self.error == SEALED_WITHOUT_ID

    def as_report(self, peer: str) -> OtherReport:
        """Return this answer as evidence about which server runs at the address of the member ``peer``.

        The cluster state judges this answer like a report. If the answer has a different cluster id, the
        member counts as being in another cluster only if the server also advertises the member's Raft
        address. Otherwise, the server may be an unrelated pod that has merely got the member's former IP
        address.
        """
        return OtherReport(peer, Report(peer, (), address=self.address, cluster_id=self.cluster_id))


UNKNOWN_NODE: Final = UnnamedNode(WITHOUT_ID)


def decode_unnamed(body: bytes) -> UnnamedNode:
    """Decode the body of a response with status 503. Return :data:`UNKNOWN_NODE` if it is not valid."""
    try:
        return msgspec.json.decode(body, type=UnnamedNode)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return UNKNOWN_NODE
