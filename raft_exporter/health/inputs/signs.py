"""What each sign means: the kind of failure that it shows, and the texts for it.

A sign is an observation that shows a cause, such as a failed DNS lookup (``Sign`` in
``cluster/evidence.py``). The health checks, the restart advice and ``doctor`` all read this one table.
"""

from enum import Enum, auto
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign
from raft_exporter.health.inputs.templates import IF_SAFE

NO_INIT: Final = "Do not initialize {it} in an existing cluster: that starts a second one."
CHECK_VOLUME: Final = "Check that the volume is mounted on {member}, and that the data directory is correct."
"""The first step for a server that has lost its data. That data often still exists."""


class Failure(Enum):
    """What fails if a sidecar observes a fault (``Sign``) at a member, such as an expired certificate."""

    MEMBERSHIP = auto()
    """The member runs outside the cluster, and needs a leader to join it."""
    CONNECTIONS = auto()
    """Other hosts can't connect to the member, even if its state is online."""
    INVALID_CERTIFICATE = auto()
    """All servers and clients reject the member's certificate."""
    UNTRUSTED_CERTIFICATE = auto()
    """The sidecar rejects the member's certificate. The sidecar's own settings can be the cause."""


class Meaning(Struct, frozen=True, kw_only=True):
    """What one observation (``Sign``), such as a failed DNS lookup, means for the operator.

    Each sign in the table becomes a cause with the same name. ``summary`` is the template for what is wrong,
    and ``step`` the one for what to do first.
    """

    failure: Failure
    summary: str
    step: str
    refuses_clients: bool = False
    """Whether new connections fail for every client if the leader's API has this fault."""
    at_raft_port: tuple[str, str] | None = None
    """What ``doctor`` prints if a probe of a Raft port shows this fault: what is wrong, and how to fix it."""


MEANINGS: Final = {
    Sign.REMOVED: Meaning(
        failure=Failure.MEMBERSHIP,
        summary="{member} {is} running, but {is} marked as removed from the cluster.",
        step=f"Stop {{one}} {IF_SAFE}. Then copy its data to a safe place, and "
        "{remove_peer}. To keep it, empty its directory, {rejoin}.",
    ),
    Sign.NOT_JOINED: Meaning(
        failure=Failure.MEMBERSHIP,
        summary="{member} {has} no data, but had data before.",
        step=f"{CHECK_VOLUME} After a fix, restart {{it}}. Only if the data is gone, let {{it}} join the "
        "cluster again. Do not initialize {it}.",
    ),
    Sign.UNLISTED: Meaning(
        failure=Failure.MEMBERSHIP,
        summary="{member} {is} not in {its} own Raft configuration.",
        step="Check the node id of {member}, and any peers.json that {they} started with. Then start the "
        "other voters, which can elect a leader without {it}.",
    ),
    Sign.EXPIRED: Meaning(
        failure=Failure.INVALID_CERTIFICATE,
        summary="{member} {has} an expired certificate.",
        step="Renew and reload the certificates of all servers. A server that restarts before that can't "
        "reconnect.",
        refuses_clients=True,
        at_raft_port=("its certificate has expired", "renew it before any server restarts"),
    ),
    Sign.OTHER_CA: Meaning(
        failure=Failure.UNTRUSTED_CERTIFICATE,
        summary="{member} {has} a certificate from another CA.",
        step="Give {member} a certificate from the previous CA, or add the new CA on all servers and "
        "sidecars. Then reload them.",
        at_raft_port=("its certificate is from another CA", "compare it with probe.tls.ca_file"),
    ),
    Sign.CERTIFICATE_LACKS_NAME: Meaning(
        failure=Failure.UNTRUSTED_CERTIFICATE,
        summary="{member} {has} a certificate that lacks a name.",
        step="Compare the names in the certificate on {member} with those of a working server. Then issue "
        "one with all names, and reload the server.",
        at_raft_port=("its certificate lacks a name", "compare it with probe.tls.server_name"),
    ),
    Sign.NO_NEW_CONNECTIONS: Meaning(
        failure=Failure.CONNECTIONS,
        summary="{member} {is} running, but {is} not accepting new connections.",
        step="Look for too many open files in the log on {member}. If so, raise the limit with prlimit "
        "--nofile, and find the client with ss -tn. Otherwise, check the connection limits of the host.",
        refuses_clients=True,
    ),
    Sign.UNRESOLVED: Meaning(
        failure=Failure.CONNECTIONS,
        summary="The DNS name of {member} does not resolve.",
        step="Check that {member} {is} running: a pod has a DNS record only while it exists. Then check the "
        "record and the resolver with getent hosts.",
        at_raft_port=("{host} does not resolve on this host", "check its DNS record, and the resolver"),
    ),
}
"""The meaning of each observation that shows why a member fails (``Sign``).

If a member has several signs, the first row wins. A sign that proves no cause by itself has no row.
"""


def signs_of(failure: Failure) -> tuple[Sign, ...]:
    """Return the observations that show one kind of failure, such as all that show a bad certificate."""
    return tuple(sign for sign, meaning in MEANINGS.items() if meaning.failure is failure)
