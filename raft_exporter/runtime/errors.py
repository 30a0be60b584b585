"""All exceptions of this package.

Each message is one line with the place of the error and the expected value. Commands print it without a
traceback.
"""

import os
import ssl
from collections.abc import Sequence


class RaftExporterError(Exception):
    """Base class of all exceptions."""


class ConfigError(RaftExporterError):
    """An invalid configuration. ``faults`` has one line for each error."""

    def __init__(self, faults: Sequence[str]) -> None:
        self.faults: tuple[str, ...] = tuple(faults)
        super().__init__("; ".join(self.faults))


class WireError(RaftExporterError):
    """A response that is invalid in hashicorp/raft's RPC protocol. The connection can't be used again."""


class GrpcError(WireError):
    """The greeting of a gRPC server instead of a response. It proves that the process runs."""


class TlsError(WireError):
    """A failed TLS handshake or connection, such as an untrusted certificate or an alert."""


class _CountedError(RaftExporterError):
    """An error that a metric counts. ``reason`` is the label of the counter."""

    def __init__(self, reason: str, message: str) -> None:
        self.reason = reason
        super().__init__(message)


class StreamError(_CountedError):
    """An invalid line in the observer's stream."""


class ReportError(_CountedError):
    """An invalid report of another sidecar."""


class NodeError(_CountedError):
    """A failed request to the node's API. ``refused`` is True if the node refused the connection."""

    def __init__(self, reason: str, message: str, *, refused: bool = False) -> None:
        self.refused = refused
        super().__init__(reason, message)


class RedirectError(NodeError):
    """The node's API answered with a redirect to ``location``, which can be empty."""

    def __init__(self, message: str, location: str) -> None:
        self.location = location
        super().__init__("redirect", message)


class SealedError(NodeError):
    """The node runs, but its Raft does not until it is unsealed."""

    def __init__(self) -> None:
        super().__init__("sealed", "the node is sealed: Raft does not run until you unseal it")


class StartError(RaftExporterError):
    """An address or a file that the sidecar needs is not available."""


class ClientError(RaftExporterError):
    """A failed request to a running sidecar.

    ``status`` is the HTTP status of a refusal. It is also 403 for a change that the client refuses to send.
    """

    def __init__(self, message: str, status: int | None = None) -> None:
        self.status = status
        super().__init__(message)


class UnknownMemberError(ClientError):
    """A name that the user gave matches no member, or several. A retry does not help."""


class NoTurnNeededError(RaftExporterError):
    """A server that systemd is about to stop need not wait for its turn. The message says why."""


class StoreError(RaftExporterError):
    """A database or a file of evidence can't be read or written."""


class UnusableDatabaseError(StoreError):
    """The database is damaged, or belongs to another program or a later version. A retry does not help."""


class SetupError(RaftExporterError):
    """A host can't be set up. ``status`` is the HTTP status of a server's answer."""

    def __init__(self, message: str, status: int | None = None) -> None:
        self.is_refusal = status in {401, 403}
        super().__init__(message)


class TlsFilesError(SetupError):
    """A CA or a client certificate is missing, or does not work. ``file`` names the sidecar's copy of it."""

    def __init__(self, message: str, file: str) -> None:
        self.file = file
        super().__init__(message)


class DemoError(RaftExporterError):
    """The demo could not build, start or reach its cluster."""


def system_reason(error: OSError) -> str:
    """Return the short text of a system error, without the details that asyncio and requests add."""
    if isinstance(error, ssl.SSLError):  # its errno is a code of OpenSSL, not of the system
        return (error.reason or str(error)).replace("_", " ").lower()
    if error.errno is not None and error.errno > 0:
        return os.strerror(error.errno)
    return (
        error.strerror
        or str(error)
        or ("no answer in time" if isinstance(error, TimeoutError) else "the connection failed")
    )
