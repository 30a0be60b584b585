"""Whether a Vault or OpenBao server uses auto-unseal, and whether that seal, such as a KMS, still works.

The server does not write the requests of this module to its audit log.
"""

import asyncio
from typing import Final

from msgspec import Struct
from msgspec.json import Decoder

from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, OPTIONAL_SHARE, OptionalHint, read
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.vault_answers import ask_seal_status

BACKEND_STATUS: Final = "/v1/sys/seal-backend-status"
_BACKEND_PAUSE: Final = 3
"""The number of polls between two requests for the health of the seal."""
_KIND_PAUSE: Final = 30 * FULL_POLL_EVERY
"""The number of polls between two requests for the seal's type, which changes only with a migration."""
GAUGE_PAUSE: Final = 7
"""The number of polls between two requests for the metrics, if only a gauge shows the seal's health.

The server sets that gauge every 60 s. 60 is not a multiple of 7, so the requests come at varying times after
the server has set the gauge, instead of always at the same time.
"""
_FAILURE_VALID: Final = 660
"""The number of polls for which the seal counts as failing after a failed test, if no newer result arrives.

This is about eleven minutes. A server that has just become active runs its first test of the seal within ten
minutes, so a newer result arrives in time.
"""
_NO_RESULT: Final = OptionalHint(
    "the server has not reported a test of its seal yet, so seal_failing can't fire. If this lasts for ten "
    "minutes, check that the token has read on sys/metrics, that telemetry.prometheus_retention_time is "
    "above 0, and that the seal does not have health_check_enabled = false"
)


class _Backends(Struct, frozen=True):
    healthy: bool


_BACKENDS: Final = Decoder(_Backends)


class Seal:
    """What the server last reported about its seal.

    The server tests its seal every ten minutes, and only while it is active.
    """

    def __init__(self) -> None:
        self.auto_unseal: bool | None = None
        self._is_active = False
        self._fails_for = 0
        """The number of polls for which the last failed test still counts."""
        self._wait = 0
        self._has_backend_status = True
        """Whether the server is assumed to have the endpoint ``sys/seal-backend-status``.

        Vault has it since 1.15. OpenBao reports the seal's health in a gauge of its metrics instead.
        """
        self._had_gauge = False

    @property
    def fails(self) -> bool:
        """Whether the last known test of the seal has failed.

        This stays true if the gauge expires or the server becomes a standby, because neither repairs the
        seal.
        """
        return self._fails_for > 0

    @property
    def needs_gauge(self) -> bool:
        """Whether the server tests its seal, and only its metrics have the result."""
        return self._is_active and bool(self.auto_unseal) and not self._has_backend_status

    @property
    def hint(self) -> str:
        """Why the state of the seal is unknown, or an empty text."""
        return _NO_RESULT if self.needs_gauge and not self._had_gauge else ""

    def take_gauge(self, *, fails: bool | None) -> None:
        """Record whether the seal ``fails`` according to the server's metrics. None: they lack the gauge."""
        if self.needs_gauge and fails is not None:
            self._fails_for, self._had_gauge = _FAILURE_VALID if fails else 0, True

    def reset(self) -> None:
        """Forget the results, because the server is down or sealed.

        A server that comes back has unsealed itself, so its seal works again. The server can also run a
        different version, so ``sys/seal-backend-status`` is tried again.
        """
        self._fails_for, self._has_backend_status, self._had_gauge = 0, True, False

    async def update(self, api: Api, *, is_active: bool) -> None:
        """Send the requests about the seal that are due. If one fails, the earlier results stay."""
        self._wait -= 1
        self._fails_for -= 1
        self._is_active = is_active
        try:
            async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                if self._wait < 0:
                    self._wait = FULL_POLL_EVERY
                    self.auto_unseal, self._wait = (await ask_seal_status(api)).auto_unseal, _KIND_PAUSE
                if (
                    is_active
                    and self.auto_unseal
                    and self._has_backend_status
                    and not self._wait % _BACKEND_PAUSE
                ):
                    await self._ask_backends(api)
        except TimeoutError, NodeError:
            return

    async def _ask_backends(self, api: Api) -> None:
        try:
            self._fails_for = 0 if (await read(api, BACKEND_STATUS, _BACKENDS)).healthy else _FAILURE_VALID
        except NodeError as error:
            self._has_backend_status = error.reason not in {"not_found", "permission"}
            raise
