"""Tests whether a standby of Vault or OpenBao can forward requests and, if not, whether it has a leader.

A standby that can't forward redirects its clients. But so does a standby without a leader, and it still names
the last active node. To tell the two apart, the sidecar needs evidence that a leader has worked after the
forwarding began to fail.
"""

import asyncio
from collections import deque
from collections.abc import Collection
from http import HTTPStatus
from typing import Final

from raft_exporter.cluster.states import NEVER
from raft_exporter.runtime.errors import NodeError, RedirectError
from raft_exporter.runtime.tasks import start_once
from raft_exporter.sources.node_api.adapter import FORWARDING
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.pace import Pace, ReportingLeader
from raft_exporter.sources.node_api.throttle import PATIENT
from raft_exporter.sources.node_api.vault_answers import (
    AUTOPILOT,
    NO_ACTIVE,
    Leader,
    ask_health,
    finds_no_active,
)

_READ_PAUSE: Final = 20
"""The number of polls between two reads that test a standby's forwarding.

The reads are rare because the servers write each read to their audit log.
"""
_REFUSED_PAUSE: Final = 60
"""The number of polls between two tests of a standby's forwarding, while the token lacks the permission."""
_READ_PATIENCE: Final = 40.0
"""The timeout of a forwarded read, in seconds.

If its packets are dropped, a standby holds a request for up to 30 s, and only then redirects it.
"""
_FORGETS_LEADER: Final = 3
"""The number of HeartbeatTimeouts within which a follower stops naming a leader that sends no heartbeats."""
_NOTICE: Final = 2.0
"""Seconds that the leader's sidecar needs to notice that a Raft port has closed, or its node stepped down.

So its report proves a working leader only if it dates from at least this long after forwarding began to fail.
"""
_GROWTHS: Final = 3
"""In how many polls a standby's log must grow to prove that a leader works.

One is not enough: a leader that fails to become active sends entries too, but only briefly.
"""
_GROWTH_VALID: Final = 3.0
"""Seconds for which the last growth of the log still shows that the leader works."""
_RECENT_POLLS: Final = 3
"""By how many polls a standby may lag behind the leader's reported log index, and still count as following.

The standby's log index is compared with the oldest of this many log indexes from the leader's sidecar.
"""
_REDIRECT_PAUSE: Final = 5.0
"""Seconds between two tests whether a standby's redirect leads to an active node, and their timeout."""
_NO_ACTIVE_THERE: Final = {"refused", "unreachable", "timeout", "sealed", "not_initialized", "removed"}
"""The errors which show that a standby's redirect leads to no active node.

After other errors, such as an untrusted certificate, the redirect may still work for a client.
"""


class ForwardedRead:
    """Tests a standby's forwarding to one active node, with a background read that only that node answers.

    A read that hangs proves nothing about the forwarding, because the active node can be the cause. The
    previous result then stays.
    """

    def __init__(self, active_address: str = "") -> None:
        self.active_address = active_address
        self.failure = ""
        """``redirect`` or ``NO_ACTIVE`` if the standby did not forward the last read. Otherwise empty."""
        self.redirect_url = ""
        """The URL to which the standby redirected the last read.

        The redirect shows this URL even if the server's setting ``redact_addresses`` hides it in
        ``sys/leader``.
        """
        self.is_refused = False
        """Whether the last read was refused, because the token lacks the permission for it.

        A standby can refuse the read by itself, so a refusal does not prove that forwarding works.
        """
        self.worked_at = NEVER
        """When the last read was sent that the active node has answered."""
        self._sent: asyncio.Task[None] | None = None
        self._hangs = False

    def send_if_due(self, api: Api, pace: Pace) -> None:
        """Send the read that tests the forwarding, if it is due and no earlier one is open.

        After a failure, it is due more often for a while. The same holds until the first answer, because
        the next restart waits for the proof that a restarted standby serves requests.
        """
        is_open = self._sent is not None and not self._sent.done()
        usual = _REFUSED_PAUSE if self.is_refused else _READ_PAUSE
        pause = 1 if self._hangs else usual
        hurries = bool(self.failure) or (self.worked_at == NEVER and not self.is_refused)
        if not is_open and pace.is_due(FORWARDING, pause, hurries=hurries):
            self._sent = start_once(PATIENT, self._read(api.patient(_READ_PATIENCE)))

    async def _read(self, api: Api) -> None:
        self._hangs, sent_at = False, asyncio.get_running_loop().time()
        try:
            answer = await api.get(AUTOPILOT)
        except RedirectError as error:
            self.failure, self.redirect_url = error.reason, error.location.partition(AUTOPILOT)[0]
        except NodeError as error:
            self._hangs = error.reason == "timeout"
        else:
            if answer.status != HTTPStatus.TOO_MANY_REQUESTS:
                self.failure, self.redirect_url = NO_ACTIVE if finds_no_active(answer) else "", ""
                self.is_refused = answer.status == HTTPStatus.FORBIDDEN
            if answer.status == HTTPStatus.OK:
                self.worked_at = sent_at


class FailedForwarding:
    """One period in which a standby can't forward requests to the same active node."""

    def __init__(self, active: Leader, addresses: Collection[str], now: float) -> None:
        self.active_address = active.address
        self._names_member = active.address in addresses
        """Whether the active node's address is a member's Raft address.

        This is false if the server has ``redact_addresses``, or a wrong ``cluster_addr``.
        """
        self._redirect_fails = False
        self._test: asyncio.Task[None] | None = None
        self._tested_at = NEVER
        self._began = self._grew_at = now
        self._log_index = active.last_log_index
        self._growths = 0
        self._leader_indexes: deque[int] = deque(maxlen=_RECENT_POLLS)

    def followed_address(
        self, active: Leader, reporting: ReportingLeader | None, now: float, *, has_no_active: bool
    ) -> str:
        """Return the address of the leader that this standby follows, or an empty string if none is proven.

        Call this once per poll. ``active`` is the standby's answer to ``sys/leader``, and ``reporting`` is
        what the leader's sidecar reports. Either of two facts proves a leader:

        - The report of the leader's sidecar confirms it (:meth:`_is_confirmed_by`).
        - The standby's log keeps growing. Only a leader sends it entries.

        ``has_no_active`` means that the standby knows no active node. Only the report counts in that case,
        because a leader that never becomes active sends entries too.
        """
        if active.last_log_index > self._log_index:
            self._log_index, self._grew_at = active.last_log_index, now
            self._growths += 1
        if reporting is not None:
            self._leader_indexes.append(reporting.log_index)
            if self._is_confirmed_by(reporting, now):
                return reporting.address
        keeps_growing = self._growths >= _GROWTHS and now - self._grew_at < _GROWTH_VALID
        awaits_report = reporting is not None and not self._names_member  # only a report can name the leader
        return self.active_address if keeps_growing and not (has_no_active or awaits_report) else ""

    def outlasts_election(self, heartbeat_timeout: float, now: float) -> bool:
        """Return whether forwarding has been failing for at least three HeartbeatTimeouts.

        Within that time, a follower stops naming a leader that has died. So if the standby's Raft still names
        the leader, a dead leader is not the reason why forwarding began to fail.
        """
        return now - self._began >= _FORGETS_LEADER * heartbeat_timeout

    def redirect_fails(self, api: Api, url: str, now: float) -> bool:
        """Test whether ``url``, to which the standby redirects its clients, leads to an active node.

        Return True if the last finished test found no active node there. The test runs in the background, at
        most every 5 s, and sends no token.
        """
        is_due = now - self._tested_at >= _REDIRECT_PAUSE and (self._test is None or self._test.done())
        if is_due and url and (there := api.at(url, _REDIRECT_PAUSE)):
            self._test, self._tested_at = start_once(PATIENT, self._follow_redirect(there)), now
        return self._redirect_fails

    async def _follow_redirect(self, there: Api) -> None:
        try:
            self._redirect_fails = (await ask_health(there)).standby
        except NodeError as error:
            self._redirect_fails = error.reason in _NO_ACTIVE_THERE

    def _is_confirmed_by(self, reporting: ReportingLeader, now: float) -> bool:
        """Return whether the report of the leader's sidecar proves that this standby follows that leader.

        This proof works even in an idle cluster, whose log does not grow. It has three conditions:

        - The reporting leader is the node that this standby names as active. This condition is skipped if the
          standby's answer has no member's address.
        - The report dates from at least ``_NOTICE`` seconds after forwarding began to fail.
        - This standby's log has reached the log index that the leader reported a few polls ago.
        """
        return (
            (self.active_address == reporting.address or not self._names_member)
            and now - reporting.age >= self._began + _NOTICE
            and self._log_index >= self._leader_indexes[0]
        )
