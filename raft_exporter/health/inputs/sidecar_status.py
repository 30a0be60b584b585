"""What a sidecar knows about itself and its host."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from msgspec import Struct

from raft_exporter.cluster.evidence import Sign, WriteProbeState
from raft_exporter.health.inputs.certificates import Certificate, CertificateFile
from raft_exporter.health.inputs.introduction import PresumedMember
from raft_exporter.health.inputs.profile import GO_SERVICE, Profile

SEALED_FAILURES: Final = frozenset({"sealed", "not_initialized", "removed"})
"""The reasons for a failed request to a server that runs without Raft. It calls itself sealed in each case.

Only the first one ends when you unseal it.
"""

FULL_BELOW: Final = 2**20
"""Free bytes below which a disk is full."""

CLOCK_DIFFERENCE: Final = 10.0
"""Seconds of difference from which the clocks of two hosts are out of sync."""


class SidecarStatus(Struct, frozen=True):
    """What a sidecar reports about itself. ``store_errors`` is a counter."""

    reload_failed: bool = False
    store_errors: int = 0
    restart_time: float = 0.0
    """Seconds for which a server may be away without a notification."""
    free_disk: int | None = None
    """The free bytes of the node's data directory."""
    data_bytes: Mapping[str, int] = {}
    """The size of each part of the node's Raft data."""
    api_certificate: Certificate | None = None
    certificate_files: tuple[CertificateFile, ...] = ()
    """The sidecar's own client certificates and CAs."""
    api_sign: Sign | None = None
    """What the node's API shows about a fault of the server."""
    unix_time: float = 0.0
    node_error: str = ""
    """Why the API of the node does not report its state, or an empty text."""
    refused_token: str = ""
    """What the system answers if it refuses the token of the sidecar."""
    token_file: str = ""
    token_ends_in: float | None = None
    """Seconds until the token of the sidecar ends, if that is soon and it can't be renewed."""
    advice: Mapping[str, str] = {}
    """How to meet a need on the system of the node, by its name, if that is not the usual way."""
    server_dir: str = ""
    """The directory with the folder ``raft`` of the node, if it is known."""
    data_owner: str = ""
    """The user who owns that folder."""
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
    """Who the node is, while it does not report its id. Otherwise, it is empty."""
    is_remote: bool = False
    """The API of the node is on another host, or in another container."""
    api_may_wait: bool = False
    """The endpoint of the node can wait for other members before it answers."""
    node_failure: str = ""
    """The kind of ``node_error``, such as ``sealed``."""
    clocks: Mapping[str, float] = {}
    """By how many seconds the clock of each member's sidecar is ahead."""
    booted_at: float = 0.0
    """The Unix time at which this host booted, or 0."""
    uses_reports: bool = True
    """False if the configuration turns the reports off."""
    write_probe: WriteProbeState | None = None
    """None if the write probe is off."""
    test_alert: bool = False
    """An operator tests alert delivery."""
    disabled: frozenset[str] = frozenset()
    """The names of the checks that the configuration turns off."""

    @property
    def expired_api_file(self) -> CertificateFile | None:
        """The certificate or the CA for the node's API, if it has expired, and the API fails."""
        files = (file for file in self.certificate_files if self.node_error and file.key.startswith("node."))
        return next((file for file in files if file.certificate.unix_end <= self.unix_time), None)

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
