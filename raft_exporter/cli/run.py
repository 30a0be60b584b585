"""The command ``run``: starts the sidecar and handles signals."""

import asyncio
import contextlib
import ctypes
import logging
import os
import signal
from collections.abc import Callable, Coroutine
from functools import partial
from pathlib import Path
from typing import Any, Final, get_args

import click

from raft_exporter import config as configuration
from raft_exporter.cli.flags import TOKEN, variables_without_effect, with_flags, with_unit_files
from raft_exporter.config import Config
from raft_exporter.config.programs import SYSTEM_NAMES
from raft_exporter.config.protection import check_kept, has_listen_of_setup, in_use
from raft_exporter.config.schema import ProbePort
from raft_exporter.config.secret_dir import with_secret_dir
from raft_exporter.config.strict_yaml import Faults, read_text
from raft_exporter.runtime.dns_lookups import LookupThreads
from raft_exporter.runtime.errors import RaftExporterError
from raft_exporter.runtime.logs import Level, LogFormat, event, setup
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.systemd import Notifier
from raft_exporter.runtime.tasks import Tasks, start_once
from raft_exporter.runtime.watched_files import state_of
from raft_exporter.sidecar import Sidecar
from raft_exporter.sources.node_api.registry import NAMES, SYSTEMS

_log = logging.getLogger(__name__)

_STOP_SIGNALS: Final = (signal.SIGTERM, signal.SIGINT)
_WATCH_INTERVAL: Final = 5.0
_M_ARENA_MAX: Final = -8
"""The option of the C function ``mallopt`` that limits the number of heaps."""


@click.command(epilog="Example: raft-exporter run --node http://127.0.0.1:8500")
@click.option("--config", type=click.Path(path_type=Path), help="Configuration file (YAML).")
@click.option(
    "--system",
    type=click.Choice(SYSTEM_NAMES, case_sensitive=False),
    metavar="NAME",
    help=f"The program that the node runs: {', '.join(SYSTEM_NAMES)}. Default: detected.",
)
@click.option("--id", help="The node's Raft server id. Default: as reported by the node.")
@click.option(
    "--raft", metavar="HOST:PORT", help="Raft address of the node. Default: as reported by the node."
)
@click.option("--peer", multiple=True, metavar="ID=HOST:PORT[,nonvoter]", help="Another member. Repeatable.")
@click.option("--listen", multiple=True, metavar="HOST:PORT", help="Address of the HTTP server. Repeatable.")
@click.option(
    "--observer",
    multiple=True,
    metavar="ADDRESS",
    help="Where the Go observer connects: unix:/path or tcp:127.0.0.1:PORT. Repeatable.",
)
@click.option(
    "--node",
    metavar="URL",
    help=f"HTTP API of the node: {NAMES}, or that of --system. Example: http://127.0.0.1:8500.",
)
@click.option("--node-token-file", metavar="PATH", help="File with the token for the node's HTTP API.")
@click.option(
    "--node-role",
    metavar="ROLE",
    help="Role for logging in to Vault or OpenBao with the pod's service account, instead of a token file.",
)
@click.option(
    "--write-probe",
    is_flag=True,
    default=None,
    help="Measure whether writes work, with a write that changes no data. The token needs one more "
    "permission.",
)
@click.option(
    "--data-dir",
    metavar="PATH",
    help="Data directory of the node, to report a full disk. Default: as reported by the node.",
)
@click.option(
    "--telemetry",
    multiple=True,
    metavar="ADDRESS",
    help="Where the node sends statsd metrics: udp:127.0.0.1:PORT or unixgram:/path. Repeatable.",
)
@click.option(
    "--telemetry-url", metavar="URL", help="Prometheus endpoint of the node, instead of --telemetry."
)
@click.option(
    "--probe-port",
    type=click.Choice(get_args(ProbePort)),
    metavar="PROTOCOL",
    help=f"Protocol of the Raft ports: {', '.join(get_args(ProbePort))}. Default: that of the node's system.",
)
@click.option(
    "--heartbeat-timeout",
    metavar="DURATION",
    help="HeartbeatTimeout of the node. Default: as reported by the node, else the default of its system.",
)
@click.option(
    "--restart-time",
    metavar="DURATION",
    help="How long a server may be away without a notification, such as 5m.",
)
@click.option(
    "--expected-voters",
    metavar="NUMBER",
    help="Number of voters that the cluster should have. Set it to accept a smaller cluster.",
)
@click.option(
    "--sidecars",
    multiple=True,
    metavar="URL",
    help="URL of the other sidecars, with {host} for the host of each member, or ID=URL for one of them. "
    "Default: http://{host}:19641. Repeatable.",
)
@click.option(
    "--web-config", metavar="PATH", help="Web configuration file with TLS and basic authentication settings."
)
@click.option(
    "--secret-dir",
    type=click.Path(path_type=Path),
    metavar="DIR",
    help="Folder with the Secret from setup-pods. It turns on TLS, the password and signed reports.",
)
@click.option("--store", metavar="PATH", help="Database for state, overrides and the event log.")
@click.option("--log-level", type=click.Choice(get_args(Level)), help="Minimum level of log messages.")
@click.option("--log-format", type=click.Choice(get_args(LogFormat)), help="Format of log messages.")
def run(config: Path | None, secret_dir: Path | None, **flags: str | bool | tuple[str, ...] | None) -> None:
    """Run the sidecar.

    Run one sidecar next to each Raft node. Flags override the configuration file. SIGHUP reloads the file. If
    the new configuration is invalid, the sidecar keeps the old one. A file in --secret-dir is reloaded
    when it changes.
    """
    loaded = Config()

    def load() -> Config:
        nonlocal loaded
        new = configuration.load(config) if config else Config()
        check_kept(in_use({"keys": loaded != Config()}), in_use({"keys": new != Config()}), f"{config}: ")
        loaded = new
        new = with_flags(with_unit_files(new, os.environ), flags)
        return with_secret_dir(new, secret_dir) if secret_dir else new

    _use_one_heap()
    settings = load()
    setup(settings.log.level, settings.log.format)
    for warning in variables_without_effect(os.environ):
        event(_log, logging.WARNING, "setting without effect", setting=warning)
    is_by_user = bool(flags["listen"]) or (settings.web.listen is not None and not _is_from_setup(config))
    watched = config if config and config.parent == secret_dir else None
    asyncio.run(
        _run(settings, load, watched, refuses_strangers=_has_credentials(settings) and not is_by_user)
    )


def _is_from_setup(path: Path | None) -> bool:
    """Return whether ``setup`` wrote ``web.listen`` in this file. A pipe is not read a second time."""
    return path is not None and path.is_file() and has_listen_of_setup(read_text(path, Faults(str(path))))


def _has_credentials(config: Config) -> bool:
    """Return whether the sidecar has a token or a login role for its server.

    If the system is still to be detected, the variable of any system counts, such as ``VAULT_TOKEN``.
    """
    api = config.node.api
    adapters = (adapter for kind, adapter in SYSTEMS.items() if api.kind in {None, kind})
    return bool(api.token_file or api.login.role) or any(each.environment_token() for each in adapters)


def _use_one_heap() -> None:
    """Let all threads share one heap, to save memory. By default, glibc keeps a heap for each thread."""
    with contextlib.suppress(AttributeError):  # other C libraries have no such option
        ctypes.CDLL(None).mallopt(_M_ARENA_MAX, 1)


async def _run(
    config: Config, load: Callable[[], Config], watched: Path | None, *, refuses_strangers: bool
) -> None:
    stop, hangup = asyncio.Event(), asyncio.Event()
    loop = asyncio.get_running_loop()
    loop.set_default_executor(LookupThreads())
    for number in _STOP_SIGNALS:
        loop.add_signal_handler(number, stop.set)
    loop.add_signal_handler(signal.SIGHUP, hangup.set)
    notifier = Notifier.from_environment(os.environ)
    token = os.environ.get(TOKEN)
    sidecar = Sidecar(config, Secret(token) if token else None, load, refuses_strangers=refuses_strangers)
    tasks = Tasks()
    try:
        if await _finished_before(stop, sidecar.start()):
            notifier.ready()
            tasks.start("reload", partial(_reload_on, hangup, sidecar, notifier))
            if watched:
                tasks.start("configuration", partial(_signal_changes, watched, hangup))
            await sidecar.run_until(stop, notifier.alive)
        event(_log, logging.INFO, "stopping")
    finally:
        notifier.stopping()
        tasks.cancel()
        await sidecar.stop()


async def _finished_before(stop: asyncio.Event, start: Coroutine[Any, Any, object]) -> bool:
    """Await ``start``; cancel it and return False if ``stop`` is set first."""
    starting, stopped = start_once("start", start), start_once("stop", stop.wait())
    await asyncio.wait({starting, stopped}, return_when=asyncio.FIRST_COMPLETED)
    stopped.cancel()
    if not starting.done():
        starting.cancel()
        await asyncio.wait({starting})
        return False
    starting.result()
    return True


async def _signal_changes(path: Path, hangup: asyncio.Event) -> None:
    """Ask for a reload when the kubelet has updated a file. A pod has no simple way to send SIGHUP."""
    known = await asyncio.to_thread(state_of, [path])
    while True:
        await asyncio.sleep(_WATCH_INTERVAL)
        before, known = known, await asyncio.to_thread(state_of, [path])
        if known != before:
            hangup.set()


async def _reload_on(hangup: asyncio.Event, sidecar: Sidecar, notifier: Notifier) -> None:
    while True:
        await hangup.wait()
        hangup.clear()
        notifier.reloading()
        try:
            await sidecar.reload()
        except RaftExporterError as error:
            notifier.ready(f"reload failed, keeping the previous configuration: {error}")
        else:
            notifier.ready()
