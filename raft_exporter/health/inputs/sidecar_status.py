"""What a sidecar knows about itself and its host, such as its settings, its token and the free disk space.

``sidecar.py`` collects this for the health checks, which read it beside the cluster state.
"""

from collections.abc import Mapping
from enum import StrEnum, auto
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign, WriteProbeState
from raft_exporter.cluster.volume import MissingVolume
from raft_exporter.health.inputs.certificates import Certificate, CertificateFile, Purpose
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits
from raft_exporter.health.inputs.profile import GO_SERVICE, Profile
from raft_exporter.health.inputs.snapshot_files import SnapshotFiles

SEALED_FAILURES: Final = frozenset({"sealed", "not_initialized", "removed"})
"""The values of ``node_failure`` for a server that runs, but whose Raft does not.

The server calls itself sealed in all three cases, but unsealing it helps only with ``sealed``.
"""

FULL_BELOW: Final = 2**20
"""Free bytes below which a disk is full."""

CLOCK_DIFFERENCE: Final = 10.0
"""Seconds by which the clocks of two hosts must differ to be out of sync."""


class LoginFailure(StrEnum):
    """Why a server refuses the sidecar's login."""

    NO_ROLE = auto()
    REFUSED = auto()


class SidecarStatus(Struct, frozen=True):
    """The state of this sidecar and its host at one moment. ``store_errors`` counts the database errors."""

    reload_failed: bool = False
    store_errors: int = 0
    restart_time: float = 0.0
    """Seconds for which a server may be away without a notification."""
    free_disk: int | None = None
    """The free bytes of the node's data directory."""
    data_bytes: Mapping[str, int] = {}
    """The size of each part of the node's Raft data."""
    snapshot: SnapshotFiles | None = None
    """The snapshot from which the node would start. None if the sidecar can't see the node's snapshots."""
    snapshots_unread: bool = False
    """Whether the sidecar has no folder of snapshots that it can list."""
    api_certificate: Certificate | None = None
    certificate_files: tuple[CertificateFile, ...] = ()
    """The sidecar's own certificates and CAs."""
    api_sign: Sign | None = None
    """The fault that requests to the node's API show, such as an expired certificate. None without one."""
    gossip_signs: tuple[tuple[str, Sign], ...] = ()
    """The other voters whose gossip port is blocked or untested from this host, each with that sign."""
    unix_time: float = 0.0
    node_error: str = ""
    """Why the API of the node does not report its state, or an empty text."""
    refused_token: str = ""
    """A sentence that says that the server rejects the sidecar's token or login. Empty if it does not."""
    login_failure: LoginFailure | None = None
    token_file: str = ""
    token_ends_in: float | None = None
    """Seconds until the sidecar's token expires, if that is soon and the token can't be renewed."""
    advice: Mapping[str, str] = {}
    """Advice on how to give the sidecar a data source that it lacks, written for this kind of server.

    Each key is the name of a kind of evidence that a check requires (a ``Need`` in
    ``health/checks/needs.py``). The value replaces the default advice of that ``Need``.
    """
    server_dir: str = ""
    """The directory that contains the node's folder ``raft``. Empty if it is unknown."""
    data_dir: str = ""
    """The setting ``node.data_dir``, as an absolute path. Empty if it is not set."""
    missing_volume: MissingVolume | None = None
    """The volume that had the node's data, if the server does not use it."""
    data_owner: str = ""
    """The user who owns the node's folder ``raft``. Empty if that is unknown."""
    profile: Profile = GO_SERVICE
    auto_unseal: bool | None = None
    """Whether the server unseals itself when it starts. None if that is unknown."""
    host: str = ""
    """The name of this host."""
    namespace: str = ""
    """The Kubernetes namespace of this sidecar. Empty outside of a pod."""
    instance: str = ""
    """The name by which ``--system`` selects this sidecar, if it is an instance of the template unit."""
    introduction: PresumedMember = PresumedMember()
    """The member that the other sidecars expect on this host, while the node does not report its id.

    At other times, its fields are empty.
    """
    is_remote: bool = False
    """The API of the node is on another host, or in another container."""
    api_may_wait: bool = False
    """The node's API may wait for other members before it answers, so a timeout may not be its fault."""
    node_failure: str = ""
    """The kind of ``node_error``, such as ``sealed``."""
    clocks: Mapping[str, float] = {}
    """The seconds by which the clock of each other sidecar is ahead of this one's, by member id."""
    other_scheme: frozenset[str] = frozenset()
    """The members whose sidecar uses TLS although this one does not, or the other way round."""
    name_server_fails: bool = False
    """Whether most of the members' names get no answer, so that the sidecar uses their last addresses."""
    booted_at: float = 0.0
    """The Unix time at which this host booted, or 0."""
    restarted_at: float = 0.0
    """The Unix time at which the server's process last ended during a maintenance, or 0."""
    uses_reports: bool = True
    """False if the configuration turns the reports off."""
    write_probe: WriteProbeState | None = None
    """The state of this sidecar's write probe. None if the probe is off."""
    test_alert: bool = False
    """Whether an operator has started a test of alert delivery with ``test-alert``."""
    disabled: frozenset[str] = frozenset()
    """The names of the checks that the configuration turns off."""
    limits: Limits = DEFAULT_LIMITS

    @property
    def expired_api_file(self) -> CertificateFile | None:
        """The sidecar's expired client certificate or CA for the node's API, if requests to that API fail."""
        files = (file for file in self.certificate_files if self.node_error and file.key.startswith("node."))
        # An expired CA in the server's chain is a fault of the server's certificate, and not of a file.
        expired = (file for file in files if file.certificate.unix_end <= self.unix_time)
        return next((file for file in expired if not file.in_chain), None)

    @property
    def may_lack_renewed_ca(self) -> bool:
        """Whether only the sidecar's copy of the CA may have expired. That gives the same TLS error."""
        if self.api_certificate is not None and self.api_certificate.unix_end <= self.unix_time:
            return False
        return any(
            file.purpose is Purpose.CA and not file.in_chain and file.certificate.unix_end <= self.unix_time
            for file in self.certificate_files
            if file.key.startswith(("node.", "probe."))
        )

    @property
    def is_sealed(self) -> bool:
        """Whether the server answers that it is sealed."""
        return self.node_failure in SEALED_FAILURES

    @property
    def has_not_joined(self) -> bool:
        """Whether the server answers that it has no data."""
        return self.node_failure == "not_initialized"

    @property
    def disk_is_full(self) -> bool:
        """Whether the data directory of the node has no space for another entry."""
        return self.free_disk is not None and self.free_disk < FULL_BELOW
