"""The reasons for a missing or invalid report, and how to fix them."""

import errno
import ssl
from typing import Final

import aiohttp

from raft_exporter.cluster.evidence import Outcome, Sign
from raft_exporter.sources.probe.connection import outcome_of
from raft_exporter.sources.sidecars.without_report import UNKNOWN_NODE, UnnamedNode
from raft_exporter.sources.tls import sign_of

REJECTIONS: Final = (
    *("status", "content_type", "too_large", "malformed", "version", "wrong_node", "broken", "tls"),
    *("unauthorized", "too_many_requests", "no_node", "unproved", "wrong_proof", "token_file"),
    "override",
)
"""The reasons to reject a response, or an override in it.

- ``broken``: not a complete HTTP response
- ``version``: the other sidecar has another version of the report
- ``no_node``: the other sidecar does not know its node yet
- ``unauthorized``: the other sidecar requires a secret, or has a different one
- ``too_many_requests``: its rate limit refuses requests
- ``unproved``, ``wrong_proof``: the response does not prove the secret, or proves a different one
- ``tls``, ``token_file``: TLS failed, or a file of this sidecar changed and is not valid
"""

HINTS: Final = {
    "unauthorized": "it requires its secret: reports.token_file is missing here, or has a different secret",
    "too_many_requests": "it refuses requests for a while because of its rate limit",
    "no_node": "it does not know its node yet: run 'raft-exporter doctor' there",
    "unproved": "its response does not prove the secret: reports.token_file is missing there",
    "wrong_proof": "its response proves a different secret: compare reports.token_file",
    "tls": "TLS failed: check reports.tls here and web.config_file there",
    # This hint mentions TLS, because a failed handshake can look like a broken response: asyncio's server
    # then closes the connection without sending a TLS alert.
    "broken": "no complete HTTP response: it may require TLS or a client certificate (reports.tls.cert_file)",
    "wrong_node": "another node's sidecar responds there",
    "version": "it runs a version of raft-exporter with another report format: upgrade all sidecars of the "
    "cluster",
}
"""How to fix a problem, by reason."""
CERTIFICATE_HINTS: Final[dict[Sign | None, str]] = {
    Sign.EXPIRED: "its certificate or the CA has expired: raft-exporter doctor there names the file",
    Sign.OTHER_CA: "its certificate is from a CA that reports.tls.ca_file lacks here. If setup has created "
    "the CA, run it with --join and --replace ca on the host that differs",
    Sign.CERTIFICATE_LACKS_NAME: "its certificate lacks the host of its Raft address, or the name in "
    "reports.tls.server_name",
}
"""The hints for the reason ``tls``, if the error shows what is wrong with the other sidecar's certificate."""


class NoReportError(Exception):
    """A request to another sidecar brought no valid report.

    ``reason`` is one of :data:`REJECTIONS`, or None if there was no response.
    """

    def __init__(
        self,
        outcome: Outcome,
        reason: str | None = None,
        detail: object = "",
        node: UnnamedNode = UNKNOWN_NODE,
    ) -> None:
        self.node = node
        """What the other sidecar has said about its node, if it lacks the node's id and so has no report."""
        self.outcome = outcome
        self.reason = reason
        self.detail = detail
        super().__init__(reason)

    @property
    def hint(self) -> str:
        """How to fix the problem. Empty if that is unknown."""
        error = self.detail if isinstance(self.detail, BaseException) else None
        return CERTIFICATE_HINTS.get(sign_of(error)) or HINTS.get(self.reason or "", "")


def no_report(error: Exception) -> NoReportError:
    """Convert the exception of a failed request to a :class:`NoReportError` with the fitting outcome."""
    if isinstance(error.__cause__, ssl.SSLError):  # with TLS 1.3, an alert can arrive after the handshake
        error = error.__cause__
    match error:
        case TimeoutError():
            return NoReportError(Outcome.TIMEOUT)
        case ValueError() if not isinstance(error, OSError):  # for example an invalid host name
            return NoReportError(Outcome.LOCAL_ERROR, detail=error)
        case aiohttp.ClientSSLError() | ssl.SSLError():
            return NoReportError(Outcome.BAD_ANSWER, "tls", error)
        case aiohttp.ClientConnectorError() if not isinstance(error.os_error, ConnectionResetError):
            return NoReportError(outcome_of(error.os_error), detail=error.os_error)
        case OSError() if error.errno not in {None, errno.ECONNRESET, errno.EPIPE}:
            return NoReportError(outcome_of(error), detail=error)
        case _:  # the connection was closed too early, or the response is not HTTP
            return NoReportError(Outcome.BAD_ANSWER, "broken", error)
