"""The loop that probes one member repeatedly. The subclasses define the request.

These rules keep the probes harmless (docs/development/hashicorp-raft.md): each member has one connection with
at most one unanswered request. While a request is unanswered, the prober sends nothing, and opens and closes
no connection. Each abandoned connection costs a stuck node a file descriptor, a goroutine and a buffer.

An open connection proves nothing about new ones, which an election needs: most firewalls let established
connections pass. So the prober regularly replaces a connection that works.
"""

import logging
import socket
from abc import ABC, abstractmethod
from collections.abc import Callable
from typing import Final, Protocol

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Sign
from raft_exporter.runtime.errors import TlsError, WireError
from raft_exporter.runtime.logs import event
from raft_exporter.sources.member_tasks import Clock
from raft_exporter.sources.name_lookups import NameLookups
from raft_exporter.sources.probe.connection import outcome_of
from raft_exporter.sources.probe.timing import Schedule, Timing
from raft_exporter.sources.tls import sign_of

_log = logging.getLogger(__name__)

_LOGGED_AFTER: Final = 3
"""How many new connections in a row must close without a valid answer before the reason is logged.

With fewer, the node may just be shutting down.
"""
_SILENT_PORT_INTERVAL: Final = 60.0
"""Seconds between two requests to a port that has never answered one.

Such a port may need TLS, and its server logs each invalid request. Between the requests, the prober only
opens a connection and half-closes it, to see whether a process closes it (``Connection.knock``).
"""
_RENEWED_AFTER: Final = 10.0
"""Seconds after which a connection that works is replaced. The new one also shows a renewed certificate."""


class Channel[R](Protocol):
    """What a prober needs of a connection, real or simulated. ``connection.Connection`` describes it."""

    opened_at: float
    ip: str

    def ask(self) -> object: ...  # noqa: D102
    def knock(self) -> None: ...  # noqa: D102
    async def reply(self, patience: float) -> R | None: ...  # noqa: D102
    def host_silence(self) -> float | None: ...  # noqa: D102
    async def closes_before(self, due: float) -> bool: ...  # noqa: D102
    async def close(self, patience: float = 0.0) -> None: ...  # noqa: D102
    @property
    def waiting(self) -> float: ...  # noqa: D102


class Prober[R](ABC):
    """Probes one member and passes each result to ``report``.

    ``peer`` is the server id of the member, ``address`` the host and port to probe.
    """

    kind: ProbeKind
    clock = Clock()

    def __init__(
        self,
        peer: str,
        address: tuple[str, int],
        timing: Timing,
        report: Callable[[ProbeResult], None],
    ) -> None:
        self.peer = peer
        self.address = address
        self.timing = timing
        self.lacks_tls = False
        """The port is known to require TLS, but ``probe.tls`` is not set. No request is then sent."""
        self.lookups = NameLookups()
        """Finds the member's IP address. All probers of a sidecar share one, to compare their names."""
        self._take_result = report
        self._connection: Channel[R] | None = None
        self._schedule = Schedule()
        self._unanswered = 0
        """The number of successive new connections that the member closed without a valid answer."""
        self._logged: set[str] = set()
        self._ever_answered = False
        self._asked_at = float("-inf")
        self._ip, self._has_new_ip = "", False

    async def run(self) -> None:
        """Probe until cancelled. Then wait for an outstanding answer, and close the connection."""
        try:
            while True:
                began = self.clock.now()
                try:
                    retry_now = await self._probe()
                except Exception as error:
                    # An unexpected exception in a probe is a bug of the exporter. It must not end the
                    # probing.
                    event(_log, logging.ERROR, "internal error in a probe", peer=self.peer, error=repr(error))
                    await self._disconnect()
                    self._report(Outcome.LOCAL_ERROR)
                    retry_now = False
                if not retry_now:
                    await self._rest(began)
        finally:
            if self._connection is not None:
                await self._connection.close(patience=self.timing.timeout)

    @abstractmethod
    async def _open(self, timing: Timing) -> Channel[R]:
        """Open a new connection. OSError if that fails."""

    @abstractmethod
    async def _evaluate(self, reply: R) -> None:
        """Report the result of a reply."""

    async def _probe(self) -> bool:
        """Probe once. Return True if an existing connection was closed, and a new one is needed at once."""
        if self._connection is not None and self._is_due_for_renewal(self._connection):
            # Close it only now, and not after the last answer. Between two probes, an open connection shows
            # at once that the member's process has ended.
            await self._disconnect()
        connection = self._connection
        is_new = connection is None
        if connection is None:
            connection = await self._connect()
            if connection is None:
                return False
        if is_new and self._is_silent_port():
            self._knock(connection)
        else:
            self._asked_at = self.clock.now()
            connection.ask()
        try:
            while (result := await connection.reply(self.timing.timeout)) is None:
                self._report(Outcome.TIMEOUT, host_age=connection.host_silence(), waiting=connection.waiting)
                self._keep_waiting(connection)
        except WireError as error:
            # A node that stops closes its connections. Only a new connection shows whether it is back.
            await self._disconnect()
            if is_new:
                self._no_answer(error, connection.waiting)
            return not is_new
        except TimeoutError:
            await self._disconnect()
            self._report(Outcome.TIMEOUT)
            return False
        self._unanswered = 0
        await self._evaluate(result)
        return False

    def _is_due_for_renewal(self, connection: Channel[R]) -> bool:
        return self.clock.now() - connection.opened_at >= _RENEWED_AFTER

    def _knock(self, connection: Channel[R]) -> None:
        connection.knock()

    def _keep_waiting(self, connection: Channel[R]) -> None:  # noqa: B027 - optional
        """Handle a timeout of the request, which stays open. By default, do nothing."""

    def _is_silent_port(self) -> bool:
        """Return whether to skip the request on a new connection, because the server would only reject it.

        That is so if the port requires TLS and ``probe.tls`` is not set. It is also so if the port has never
        answered and has closed three connections in a row. Such a port still gets one request per minute.

        Without a request, the prober only half-closes the connection, to see whether a process runs there.
        """
        is_recent = self.clock.now() - self._asked_at < _SILENT_PORT_INTERVAL
        return self.lacks_tls or (is_recent and self._unanswered >= _LOGGED_AFTER and not self._ever_answered)

    async def _connect(self) -> Channel[R] | None:
        began = self.clock.now()
        try:
            self._connection = await self._open(self._schedule.for_connect(self.timing))
        except OSError as error:
            outcome = outcome_of(error)
            sign = Sign.UNRESOLVED if isinstance(error, socket.gaierror) else None
            self._report(outcome, host_age=0.0 if outcome is Outcome.REFUSED else None, sign=sign)
            self._unanswered = 0
            return None
        finally:
            self._schedule.add_connect(self.clock.now() - began, self.timing)
        if ip := self._connection.ip:
            self._ip, self._has_new_ip = ip, self._ip not in {"", ip}
        return self._connection

    def _no_answer(self, error: WireError, waited: float) -> None:
        """Report that a new connection had no valid answer after ``waited`` seconds."""
        self._unanswered += 1
        if isinstance(error, TlsError) or self._unanswered == _LOGGED_AFTER:
            self._log_bad_answer(error)
        self._report(Outcome.BAD_ANSWER, host_age=0.0, sign=sign_of(error))

    def _log_bad_answer(self, reason: object) -> None:
        """Log each reason once, until the next valid answer."""
        if str(reason) not in self._logged:
            self._logged.add(str(reason))
            address = "{}:{}".format(*self.address)
            event(
                _log,
                logging.WARNING,
                "invalid answer from Raft port",
                peer=self.peer,
                address=address,
                reason=reason,
            )

    async def _disconnect(self) -> None:
        if self._connection is not None:
            await self._connection.close()
            self._connection = None

    async def _rest(self, began: float) -> None:
        """Wait until the next probe is due, or until the member closes the connection.

        If the member closes the connection, the next probe starts at once, but only if that connection has
        lasted for ``timing.retry``. Without this limit, a member that closes every connection would be probed
        without a pause.
        """
        due = self._schedule.due(began, self.clock.now(), self.timing)
        if self._connection is not None:
            if not await self._connection.closes_before(due):
                return
            lifetime = self.clock.now() - self._connection.opened_at
            self._connection = None
            if lifetime >= self.timing.retry:
                return
        await self.clock.sleep_until(due)

    def _report(
        self,
        outcome: Outcome,
        *,
        round_trip: float | None = None,
        host_age: float | None = None,
        waiting: float | None = None,
        term: int | None = None,
        last_log_index: int | None = None,
        certificate_left: float | None = None,
        certificate_lifetime: float | None = None,
        other_id: str = "",
        answered_id: str = "",
        sign: Sign | None = None,
    ) -> None:
        self._schedule.add(outcome, self.clock.now(), self.timing)
        if outcome is Outcome.OK:
            self._ever_answered = True
            self._logged.clear()
        self._take_result(
            ProbeResult(
                peer=self.peer,
                kind=self.kind,
                outcome=outcome,
                round_trip=round_trip,
                host_age=host_age,
                waiting=waiting,
                term=term,
                last_log_index=last_log_index,
                certificate_left=certificate_left,
                certificate_lifetime=certificate_lifetime,
                other_id=other_id,
                answered_id=answered_id,
                new_ip=self._has_new_ip,
                sign=sign,
            )
        )
        self._has_new_ip = False
