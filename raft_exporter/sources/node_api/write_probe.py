"""The write probe: a request that passes through the Raft log, and changes no data.

Each adapter describes the request of its system. This module sends it through the sidecar's own server, and
sorts the answer into "worked", "failed" and "can't tell". ``health/inputs/write_probe.py`` keeps the results.
"""

import asyncio
import logging
import re
import secrets
from collections.abc import Awaitable, Callable
from contextlib import suppress
from http import HTTPStatus
from math import ceil
from typing import Final, NamedTuple

import msgspec

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.cluster.histogram import Histogram
from raft_exporter.health.inputs.write_probe import FAILED_AFTER, INTERVAL, WriteProbeLog
from raft_exporter.runtime.errors import NodeError
from raft_exporter.runtime.logs import event
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.tasks import start_once
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.http import HttpAnswer
from raft_exporter.sources.node_api.adapter import WriteRequest
from raft_exporter.sources.node_api.client import Api, ConnectTimeoutError
from raft_exporter.sources.node_api.throttle import PATIENT

_log = logging.getLogger(__name__)

_RETRY: Final = 1.0
"""Seconds between two probes at the start of a failure, so that the end of a failover is measured exactly."""
_QUICK_RETRIES: Final = 60
"""How many failed write probes in a row are repeated after only ``_RETRY`` seconds.

Later probes have the usual interval, because the server can log each error.
"""
_LONGEST_WAIT: Final = 60.0
"""The most seconds for which a probe stays open.

The wait grows up to this limit during a hang, because a hung server keeps each abandoned request in memory.
"""
_LONGEST_PAUSE: Final = 300.0
"""The longest pause, in seconds, after probes with the result "can't tell".

The pause is long because Consul logs each forbidden request.
"""
_CONNECT_TIMEOUT: Final = FAILED_AFTER - 1.0
"""Seconds to wait for a new connection.

This timeout ends before the probe's own, so that a firewall which drops packets does not look like a server
that has received the write and hangs.
"""
_STEP: Final = 1.0
"""Seconds between two checks for a new leader or a new token, while the probe waits."""
_MAX_ERROR: Final = 200

_FAILURES: Final = {"redirect", "refused", "timeout"}
"""The errors that any client would get too, so that they count as a failed write.

After any other error, the result is "can't tell". For example, a TLS error can be caused by the sidecar's own
files.
"""
_NO_CONNECTION: Final = {"refused", "unreachable", "tls"}
"""The errors of a request that was never sent."""
_RATE_LIMIT: Final = re.compile(r"rate limit", re.IGNORECASE)
_TOKEN: Final = re.compile(r"permission denied|ACL (token )?(not found|expired)", re.IGNORECASE)
_BY_DESIGN: Final = re.compile(r"must be running version|DR secondary")
"""Patterns for the errors of a rate limit, a bad token, and a request that the server does not support.

None of these errors is an outage. They are recognized by their text, because some server versions send them
with a status of 500 or more, which would count as a failed write.
"""
_SEALED: Final = re.compile(r"(error performing token check: )?(Vault|OpenBao) is (sealed|not initialized)")
"""The whole error of a server that takes no part in its cluster.

A part of the text is not enough, because a running server can quote this error from the Vault that holds its
encryption key.
"""
_OVERLOADED: Final = re.compile(r"overloaded", re.IGNORECASE)
"""The error with which Vault Enterprise rejects writes that exceed its capacity."""

_TURN_OFF: Final = "remove node.api.write_probe"
_SEE_RECIPE: Final = "docs/operations.md#turn-on-the-write-probe"


class Answer(NamedTuple):
    """The result of one probe.

    ``error`` says why the probe did not work. If the result is "can't tell", ``remedy`` says how to fix that.
    """

    result: WriteResult
    error: str = ""
    remedy: str = ""
    is_received: bool = True
    """False if the probe has not reached a running, unsealed server."""
    took: float = 0.0
    """The seconds from the start of the probe to its result."""

    @property
    def is_late(self) -> bool:
        """Whether the write has worked, but so late that ``WriteProbeLog`` counts it as a failure."""
        return self.result is WriteResult.WORKED and self.took > FAILED_AFTER


class ProbeTarget(NamedTuple):
    """Where a probe goes. The probe compares two targets to notice a new leader or a new token."""

    request: WriteRequest
    token: Secret | None
    leader: str


def judged(request: WriteRequest, answer: HttpAnswer, token: Secret | None) -> Answer:
    """Return what the response to a probe means for writes.

    Only a server error is a failed write. If the server refuses the request, for example because of the token
    or a rate limit, the result is "can't tell".
    """
    if answer.status == request.status and answer.body.startswith(request.answer):
        return Answer(WriteResult.WORKED)
    text = _error_text(answer.body)
    text = text.replace(token.reveal(), "***") if token else text
    words = one_line(" ".join(text.split())[:_MAX_ERROR])
    error = f"status {answer.status}{words and ': '}{words}"
    is_received = not _SEALED.fullmatch(text)
    if answer.status == HTTPStatus.TOO_MANY_REQUESTS or _RATE_LIMIT.search(text):
        remedy = request.if_limited
    elif answer.status in {HTTPStatus.UNAUTHORIZED, HTTPStatus.FORBIDDEN} or _TOKEN.search(text):
        remedy = (
            f"the token must be valid, and needs {request.permission}: run raft-exporter setup "
            f"--write-probe, or see {_SEE_RECIPE}"
        )
    elif answer.status < 500 or answer.status == HTTPStatus.NOT_IMPLEMENTED or _BY_DESIGN.search(text):
        remedy = f"{request.requirement}. Otherwise, {_TURN_OFF}"
    else:
        return Answer(WriteResult.FAILED, error, is_received=is_received)
    return Answer(WriteResult.CANT_TELL, error, remedy, is_received=is_received)


def _error_text(body: bytes) -> str:
    """Return the error in a response. Vault and OpenBao wrap it in JSON, and the others send plain text."""
    text = body[: 16 * _MAX_ERROR].decode(errors="replace")
    with suppress(msgspec.DecodeError, KeyError):
        return " ".join(msgspec.json.decode(text, type=dict[str, list[str]])["errors"])
    return text


class WriteProbe:
    """Sends one write probe at a time, and counts the results.

    ``now`` returns the time in seconds, on a clock that stands still while the sidecar is paused.
    """

    def __init__(self, now: Callable[[], float]) -> None:
        self._now = now
        self._key = secrets.token_hex(8)
        """This sidecar's own key. It is random, because containers can have the same host name."""
        self.log = WriteProbeLog()
        self.totals = dict.fromkeys(WriteResult, 0)
        self.durations = Histogram()
        """The histogram of the durations of the probes that have worked."""
        self.last: Answer | None = None
        """The result of the latest probe.

        None before the first result, and while the probe is not running.
        """

    async def run(
        self, target: Callable[[], ProbeTarget], connect: Callable[[float], Awaitable[Api]]
    ) -> None:
        """Probe until cancelled. ``connect`` returns the API with a timeout in seconds."""
        try:
            await self._repeat(target, connect)
        finally:  # once the probes stop, their last result must no longer count
            self.log.answered(WriteResult.CANT_TELL, self._now())
            self.last = None

    async def _repeat(
        self, target: Callable[[], ProbeTarget], connect: Callable[[float], Awaitable[Api]]
    ) -> None:
        patience, repeated = FAILED_AFTER, 0
        while True:
            used = target()
            before = self.last and self.last.result
            answer = await self._probe(used, target, connect, patience)
            repeated = repeated + 1 if answer.result is before else 1
            took = answer.took
            if answer.is_late:
                # This may be the end of a hang, and only a quick success shows that, so probe again at once.
                # Keep the patience: if each write takes 10 s, a wait of 5 s would never measure one.
                continue
            if answer.result is WriteResult.WORKED:
                patience = FAILED_AFTER
                # Subtract the time that the probe took, modulo the interval, so that the probes stay on their
                # original schedule. Suppose that the cluster stalls, and then answers the probes of all
                # sidecars at once. If each sidecar slept for a full interval, they would all probe at the
                # same moment from then on.
                await asyncio.sleep(INTERVAL - took % INTERVAL)
                continue
            if took >= patience:
                patience = min(2 * patience, _LONGEST_WAIT)
            for _ in range(ceil((_pause(answer, repeated) - took) / _STEP)):
                await asyncio.sleep(_STEP)
                if _is_new(target(), used):
                    break
            if _is_new(target(), used):
                patience = FAILED_AFTER

    async def _probe(
        self,
        used: ProbeTarget,
        target: Callable[[], ProbeTarget],
        connect: Callable[[float], Awaitable[Api]],
        patience: float,
    ) -> Answer:
        """Send one probe to the target ``used``, wait up to ``patience`` seconds, and record its result.

        While the server hangs, the caller increases ``patience``. A probe then stays open for longer, and
        succeeds as soon as the server works again.

        A probe that was forwarded to a dead leader never gets an answer, however long it waits. So the wait
        also ends when ``target()`` returns a new leader or a new token, once the probe has been open for 5 s.
        """
        began = self._now()
        self.log.sent(began)
        sent = start_once(PATIENT, _send(used, self._key, connect))
        try:
            while not sent.done():
                waited = self._now() - began
                if waited >= patience or (waited >= FAILED_AFTER and _is_new(target(), used)):
                    break
                await asyncio.wait({sent}, timeout=_STEP)
            no_answer = Answer(WriteResult.FAILED, f"no answer within {self._now() - began:.0f} s")
            answer = sent.result() if sent.done() else no_answer
        finally:
            sent.cancel()
        now = self._now()
        answer = answer._replace(took=now - began)
        self._record(answer, now)
        return answer

    def _record(self, answer: Answer, now: float) -> None:
        before = self.last
        self.log.answered(answer.result, now, is_received=answer.is_received)
        self.totals[answer.result] += 1
        self.last = answer
        if answer.result is WriteResult.WORKED:
            self.durations.observe(answer.took)
        if before is None or before.result is not answer.result:
            level = logging.INFO if answer.result is WriteResult.WORKED else logging.WARNING
            event(_log, level, "write probe", result=answer.result, error=answer.error)


async def _send(target: ProbeTarget, key: str, connect: Callable[[float], Awaitable[Api]]) -> Answer:
    request = target.request
    try:
        # This timeout is only a safeguard: ``WriteProbe._probe`` cancels the request earlier. That method
        # measures the wait with a clock that stands still while the sidecar is paused.
        api = await connect(2 * _LONGEST_WAIT)
        answer = await api.send(request.method, request.path_of(key), request.body, _CONNECT_TIMEOUT)
        return judged(request, answer, target.token)
    except NodeError as error:
        is_received = error.reason not in _NO_CONNECTION and not isinstance(error, ConnectTimeoutError)
        if error.reason in _FAILURES:
            return Answer(WriteResult.FAILED, str(error), is_received=is_received)
        return Answer(
            WriteResult.CANT_TELL, str(error), "the API of the server must answer first", is_received
        )


def _is_new(target: ProbeTarget, used: ProbeTarget) -> bool:
    return target.token is not used.token or target.leader not in {"", used.leader}


def _pause(answer: Answer, repeated: int) -> float:
    """Return the seconds from the start of an unsuccessful probe to the start of the next one.

    ``repeated`` is the number of probes in a row with the result of ``answer``. A failed probe is repeated
    after 1 s for the first 60 times, and then at the usual interval. A server that reports an overload always
    gets the usual interval.

    After the result "can't tell", such as a refused token, the pauses are 5, 5, 5, 10 and 20 s, and keep
    doubling up to 300 s. The first ones are short, because a server that has just become the leader refuses a
    valid token for some seconds.
    """
    if answer.result is WriteResult.FAILED:
        return _RETRY if repeated <= _QUICK_RETRIES and not _OVERLOADED.search(answer.error) else INTERVAL
    return min(INTERVAL * 2.0 ** min(max(repeated - 3, 0), 10), _LONGEST_PAUSE)
