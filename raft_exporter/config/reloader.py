"""Reloads the configuration on request, and the web configuration whenever its files change.

So a new certificate or user needs no explicit reload.
"""

import asyncio
import logging
from collections.abc import Awaitable, Callable, Iterator, Sequence
from enum import Enum, auto
from typing import Final

from msgspec import Struct
from msgspec.structs import replace

from raft_exporter.config import Config
from raft_exporter.config.protection import check_kept, protection
from raft_exporter.config.strict_yaml import join_path
from raft_exporter.runtime.errors import RaftExporterError, StartError
from raft_exporter.runtime.logs import event

_log = logging.getLogger(__name__)

_CHECK_SECONDS: Final = 5.0
"""Time between two checks for changed files."""
_TOLERATED_CHECKS: Final = 6
"""How many checks in a row may find unusable files, before the reload counts as failed."""


class Reloads(Struct, frozen=True):
    """The result of the reloads: whether all files on disk are in use, and when a reload last succeeded.

    ``succeeded_at`` is a Unix time.
    """

    successful: bool
    succeeded_at: float


class _Failure(Enum):
    """What could not be loaded. Each failure ends only when its own cause is gone."""

    CONFIGURATION = auto()
    """The configuration file is not valid, or its changes are not applied."""
    NAMED_FILES = auto()
    """The configuration is the same, but a reload could not use a file that it names."""
    WATCHED_FILES = auto()
    """A watched file, such as a certificate, has changed on disk, and can't be used."""


class Reloader:
    """Applies changes of the configuration, one at a time.

    ``load`` reads the configuration. ``apply`` applies its reloadable keys, or raises an error and changes
    nothing. ``wall`` returns the Unix time.
    """

    def __init__(
        self,
        config: Config,
        load: Callable[[], Config],
        apply: Callable[[Config], Awaitable[None]],
        wall: Callable[[], float],
    ) -> None:
        self._failures: set[_Failure] = set()
        self._succeeded_at = wall()
        self._config = config
        self._load = load
        self._apply = apply
        self._wall = wall
        self._lock = asyncio.Lock()

    @property
    def reloads(self) -> Reloads:
        """The result of the reloads so far."""
        return Reloads(successful=not self._failures, succeeded_at=self._succeeded_at)

    @property
    def has_unusable_file(self) -> bool:
        """Whether a reload has failed at a file that the configuration names, such as a certificate."""
        return bool(self._failures - {_Failure.CONFIGURATION})

    async def reload(self) -> Sequence[str]:
        """Read the configuration and apply its reloadable keys. Return the changed keys that need a restart.

        ConfigError or StartError if that fails. The previous configuration then stays in use.
        """
        async with self._lock:
            config = None
            try:
                new = await asyncio.to_thread(self._load)
                config = _with_reloadable_keys(self._config, new)
                check_kept(protection(self._config), protection(config))
                await self._apply(config)
            except Exception as error:
                reason = _reason(error)
                self._failures.discard(_Failure.CONFIGURATION)
                self._failed(
                    _Failure.NAMED_FILES if config == self._config else _Failure.CONFIGURATION, reason
                )
                if isinstance(error, RaftExporterError):
                    raise
                raise StartError(reason) from error
            self._config = config
            self._succeeded(*_Failure)
            needs_restart = tuple(_changed_keys(config, new))
            if needs_restart:
                event(_log, logging.WARNING, "restart needed", keys=", ".join(needs_restart))
            return needs_restart

    async def watch(self, changed: Callable[[], bool], apply: Callable[[Config], Awaitable[None]]) -> None:
        """Poll ``changed``, and call ``apply`` with the present configuration whenever it returns True.

        If ``apply`` fails, it is retried at a later poll, and the same error is logged only once. Such a
        failure is often temporary, because files such as a certificate and its key are replaced one after the
        other. So it counts as a failed reload, which opens a ticket, only if it lasts for 30 s.
        """
        logged, failures = "", 0
        while True:
            await asyncio.sleep(_CHECK_SECONDS)
            try:
                # Check the files without holding the lock, so that a hung disk does not block a reload.
                if await asyncio.to_thread(changed):
                    async with self._lock:
                        await apply(self._config)
                        if _Failure.NAMED_FILES in self._failures:
                            await self._apply(self._config)
                        self._succeeded(_Failure.NAMED_FILES, _Failure.WATCHED_FILES)
                self._failures.discard(_Failure.WATCHED_FILES)
                logged, failures = "", 0
            except Exception as error:
                failures += 1
                if failures > _TOLERATED_CHECKS:
                    self._failures.add(_Failure.WATCHED_FILES)
                if (reason := _reason(error)) != logged:
                    logged = reason
                    _log_failure(reason)

    def _succeeded(self, *ended: _Failure) -> None:
        self._failures.difference_update(ended)
        if not self._failures:
            self._succeeded_at = self._wall()
        event(_log, logging.INFO, "configuration reloaded")

    def _failed(self, failure: _Failure, reason: str) -> None:
        self._failures.add(failure)
        _log_failure(reason)


def _log_failure(reason: str) -> None:
    event(_log, logging.ERROR, "reload failed, keeping previous configuration", error=reason)


def _with_reloadable_keys(running: Config, new: Config) -> Config:
    """Return the running configuration with the values of ``new`` for all keys that a reload applies."""
    return replace(
        running,
        node=replace(running.node, heartbeat_timeout=new.node.heartbeat_timeout),
        web=replace(running.web, token_file=new.web.token_file, config_file=new.web.config_file),
        peers=new.peers,
        cluster=new.cluster,
        checks=new.checks,
        reports=new.reports,
        policy=new.policy,
        log=new.log,
    )


def _changed_keys(before: Struct, after: Struct, path: str = "") -> Iterator[str]:
    for name in before.__struct_fields__:
        old, new, key = getattr(before, name), getattr(after, name), join_path(path, name)
        if isinstance(old, Struct) and isinstance(new, Struct):
            yield from _changed_keys(old, new, key)
        elif old != new:
            yield key


def _reason(error: Exception) -> str:
    return str(error) if isinstance(error, RaftExporterError) else f"internal error: {error!r}"
