"""Fetches the report of one other sidecar over HTTP.

Each request is also evidence about the member's host, though not about its Raft process:

- A valid report proves that the host is up.
- An invalid response proves that the host is up only if the sidecars use neither a secret nor TLS. With
  either of them, the sender could be a different host that has taken over a dead member's address.
- A refused connection proves that the host is up, with or without authentication. An attacker could forge the
  refusal. But that only makes a dead member look like a hung process, which is reported as offline too.

The last two rules apply only if the URL is known to lead to the member's host.
"""

import asyncio
import logging
import ssl
import time
from collections.abc import Callable
from email.utils import parsedate_to_datetime
from functools import partial
from typing import Final

import aiohttp
from msgspec import Struct

from raft_exporter.cluster.evidence import OtherReport, Outcome, ProbeResult, Report
from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import ReportError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.http import read_body
from raft_exporter.sources.sidecars import introductions
from raft_exporter.sources.sidecars.addresses import SidecarPlace
from raft_exporter.sources.sidecars.fetch_loop import FetchLoop, FetchTiming
from raft_exporter.sources.sidecars.other_scheme import OtherScheme
from raft_exporter.sources.sidecars.passes import DIGEST_HEADER, PASS_HEADER
from raft_exporter.sources.sidecars.proof import HEADER, OutgoingRequest, Secrets
from raft_exporter.sources.sidecars.refusals import NoReportError, no_report
from raft_exporter.sources.sidecars.report import MAX_BODY, WHOLE_LOG, Message, decode
from raft_exporter.sources.sidecars.trust import ReportTrust
from raft_exporter.sources.sidecars.without_report import UNKNOWN_NODE, UnnamedNode, decode_unnamed

_log = logging.getLogger(__name__)

PATH: Final = "/api/v1/report"

_LOGGED_AFTER: Final = 3
"""How many requests in a row must fail before the sidecar logs a warning."""
_WHOLE_LOG_EVERY: Final = 2.0
"""The least seconds between two whole logs from one sidecar. Some gaps stay, if that log is too large."""
_HEADERS: Final = {"Accept": "application/json", "Accept-Encoding": "identity"}
_JSON: Final = "application/json"
_STATUSES: Final = {401: "unauthorized", 429: "too_many_requests", 503: "no_node"}


class Callbacks(Struct, frozen=True):
    """The functions through which a fetcher delivers its results, and gets what it needs for a request.

    - ``evidence`` takes probe results and reports.
    - ``message`` takes the whole decoded message, with its overrides.
    - ``rejected`` takes one of ``refusals.REJECTIONS``.
    - ``clock`` takes the number of seconds by which the other sidecar's clock is ahead.
    - ``token`` returns the operators' token, which authenticates overrides.
    - ``introduction`` returns the ``Raft-Member`` header for a sidecar that does not know its node.
    - ``own_pass`` is this sidecar's pass.
    """

    evidence: Callable[[ProbeResult | Report | OtherReport], None]
    message: Callable[[Message], None]
    rejected: Callable[[str], None]
    clock: Callable[[float], None]
    token: Callable[[], Secret | None] = lambda: None
    introduction: Callable[[], str] = str
    own_pass: str = ""


class ReportFetcher(FetchLoop):
    """Fetches the report of one member's sidecar over HTTP.

    ``peer`` is the server id of the member. A report with another id is invalid. ``trust`` has the secret and
    the TLS settings.
    """

    def __init__(
        self,
        peer: str,
        place: SidecarPlace,
        timing: FetchTiming,
        *,
        session: aiohttp.ClientSession,
        callbacks: Callbacks,
        trust: ReportTrust,
        wall: Callable[[], float] = time.time,
    ) -> None:
        super().__init__(peer, timing, callbacks.evidence)
        self.place = place
        self._session = session
        self._callbacks = callbacks
        self._trust = trust
        self._authenticates = trust.authenticates(place.url)
        self._lacks_id = False
        """Whether the other sidecar's last answer was that it does not know its node's id."""
        self.hint = ""
        """How to fix the last failed request for a report. Empty without a failure, or if that is unknown."""
        self.pass_digest: str | None = None
        """The digest of the other sidecar's pass, from its last response."""
        self._scheme = OtherScheme(place.url)
        self._wall = wall
        self._is_host_known = False
        """Whether a valid report has come from this URL.

        If so, a refused connection to this URL shows that the member's host is up, even if the URL has a
        different host from the Raft address.
        """
        self._whole_log_at = NEVER
        self._logged_up: bool | None = None
        """Whether the last log message said that reports arrive. None before the first message."""

    @property
    def has_other_scheme(self) -> bool:
        """Whether only one of the two sidecars has used TLS lately."""
        return self._scheme.is_recent()

    async def _poll(self) -> None:
        loop = asyncio.get_running_loop()
        began = loop.time()
        try:
            body, proved = await self._fetch()
            took = loop.time() - began
            message = self._read(body, proved=proved)
        except NoReportError as error:
            self._failed(error)
            self.hint = await self._scheme.explain(error) or self.hint
            return
        self._is_host_known, self._lacks_id, self.hint = True, False, ""
        if message.report.observations and message.report.observations.is_whole:
            self._whole_log_at = began
        self._received(message.report, took)
        for _ in range(message.refused):
            self._callbacks.rejected("override")
        self._callbacks.message(message)
        if self._logged_up is not True:
            self._logged_up = True
            event(_log, logging.INFO, "receiving reports", peer=self.peer, url=self.place.url)

    async def _fetch(self) -> tuple[bytes, bool]:
        """Return the body of the report, and whether the sidecar has authenticated it.

        Repeat failed connection attempts until the timeout.
        """
        loop = asyncio.get_running_loop()
        deadline = loop.time() + self.timing.timeout
        while True:
            try:
                return await self._fetch_once(deadline - loop.time())
            except (aiohttp.ClientError, OSError, ValueError) as error:
                if not isinstance(error, aiohttp.ConnectionTimeoutError) or loop.time() >= deadline:
                    raise no_report(error) from error

    async def _fetch_once(self, patience: float) -> tuple[bytes, bool]:
        signed, required = self._signed_request(), self._trust.secrets is not None
        may_ask = asyncio.get_running_loop().time() - self._whole_log_at >= _WHOLE_LOG_EVERY
        async with self._session.get(
            self.place.url + PATH,
            params={WHOLE_LOG: "true"} if may_ask and not self.has_log() else None,
            headers=self._headers(signed),
            allow_redirects=False,
            timeout=aiohttp.ClientTimeout(total=patience, sock_connect=self.timing.connect),
            ssl=self._context(),
            server_hostname=self._trust.tls.server_name,
        ) as response:
            self.pass_digest = response.headers.get(DIGEST_HEADER)
            if response.status != 200:
                reason = _STATUSES.get(response.status, "status")
                node = UNKNOWN_NODE
                if reason == "no_node":
                    node = await _unnamed_node(response, signed if required else None)
                raise NoReportError(Outcome.BAD_ANSWER, reason, response.status, node)
            if response.content_type != _JSON:
                raise NoReportError(Outcome.BAD_ANSWER, "content_type", response.content_type)
            proof = response.headers.get(HEADER)
            if required and proof is None:
                raise NoReportError(Outcome.BAD_ANSWER, "unproved")
            body = await read_body(response, MAX_BODY)
            if body is None:
                raise NoReportError(Outcome.BAD_ANSWER, "too_large", f"more than {MAX_BODY} bytes")
            proved = signed is not None and signed.is_answered_by(proof or "", response.status, body)
            if required and not proved:
                raise NoReportError(Outcome.BAD_ANSWER, "wrong_proof")
            if (date := _date(response)) is not None:
                self._callbacks.clock(date - self._wall())
            return body, proved

    def _headers(self, signed: OutgoingRequest | None) -> dict[str, str]:
        member = self._callbacks.introduction() if self._lacks_id else ""
        optional = {
            "Authorization": signed.authorization if signed else "",
            PASS_HEADER: self._callbacks.own_pass,
            introductions.HEADER: member,
            introductions.PROOF_HEADER: signed.prove_introduction(member) if signed and member else "",
        }
        return _HEADERS | {name: value for name, value in optional.items() if value}

    def _signed_request(self) -> OutgoingRequest | None:
        """Return a request that is signed with the shared secret, or else with the operators' token.

        Return None if the sidecar has neither.
        """
        token = self._callbacks.token()
        keys: Secrets = () if token is None else (token,)
        if self._trust.secrets is not None:
            keys = self._trust.secrets.get(partial(self._callbacks.rejected, "token_file"))
        return OutgoingRequest(keys) if keys else None

    def _context(self) -> ssl.SSLContext | bool:
        if self._trust.context is None:
            return True
        return self._trust.context.get(partial(self._callbacks.rejected, "tls"))

    def _read(self, body: bytes, *, proved: bool) -> Message:
        try:
            message = decode(body, self._wall(), self._callbacks.token(), proved=proved)
        except ReportError as error:
            raise NoReportError(Outcome.BAD_ANSWER, error.reason, error) from error
        reporter = message.report.reporter
        if reporter != self.peer:
            self._callbacks.evidence(OtherReport(self.peer, message.report))
            raise NoReportError(Outcome.BAD_ANSWER, "wrong_node", f"the report of {reporter}")
        return message

    def _failed(self, error: NoReportError) -> None:
        self._lacks_id = error.reason == "no_node"
        if error.reason == "wrong_node":
            self._is_host_known = False
        answered = error.outcome is Outcome.REFUSED or (
            error.outcome is Outcome.BAD_ANSWER and not self._authenticates
        )
        is_same_host = self.place.on_host or self._is_host_known
        self._missed(
            error.outcome,
            host_answered=answered and is_same_host,
            node=error.node,
            other_version=error.reason == "version",
        )
        if error.node.cluster_id:
            self._callbacks.evidence(error.node.as_report(self.peer))
        self.hint = error.hint
        if error.reason is not None:
            self._callbacks.rejected(error.reason)
        if self._failures == _LOGGED_AFTER and self._logged_up is not False:
            self._logged_up = False
            event(
                _log,
                logging.WARNING,
                "receiving no reports",
                peer=self.peer,
                url=self.place.url,
                outcome=error.outcome,
                reason=error.reason,
                detail=error.detail,
                hint=self.hint,
            )


async def _unnamed_node(response: aiohttp.ClientResponse, signed: OutgoingRequest | None) -> UnnamedNode:
    """Return the state of another sidecar's node, from that sidecar's response with status 503.

    A sidecar sends this status instead of a report while it does not know its node's id. If the request was
    ``signed``, the response must have a valid HMAC. Without one, the result is ``UNKNOWN_NODE``.
    """
    body = await read_body(response, MAX_BODY) or b""
    proof = response.headers.get(HEADER, "")
    is_trusted = signed is None or signed.is_answered_by(proof, response.status, body)
    return decode_unnamed(body) if is_trusted else UNKNOWN_NODE


def _date(response: aiohttp.ClientResponse) -> float | None:
    """Return the Unix time of a response.

    The ``Date`` header has only whole seconds, so the result is the middle of that second.
    """
    try:
        return parsedate_to_datetime(response.headers["Date"]).timestamp() + 0.5
    except KeyError, ValueError, TypeError, OverflowError:
        return None
