"""The command ``status``."""

import contextlib
import signal
import time
from collections.abc import Collection, Iterator
from typing import Final

import click
import msgspec
from rich.console import Console, RenderableType
from rich.live import Live
from rich.text import Text

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import json_option, show_json
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.cli.terminal import Terminal
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_responses import MAX_EVENTS
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.terminal.screen import ENTRIES, Screen, Watched, unanswered
from raft_exporter.web.client import SidecarClient
lazy from raft_exporter.cli.first_look.command import first_look  # aiohttp loads slowly

_PIPE_WIDTH: Final = 1000
"""The width of the output in a pipe: so wide that each member and each sentence stays on one line."""
_STOP_SIGNALS: Final = {signal.SIGINT, signal.SIGTERM}
_BLOCKED_SIGNALS: Final = {signal.SIGWINCH, *_STOP_SIGNALS}
"""Signals that are blocked while rich draws, because rich can swallow a KeyboardInterrupt."""


@click.command(epilog="Example: raft-exporter status --watch")
@click.option(
    "--details", is_flag=True, help="Add reasons, times, connectivity, and the effect of the next failure."
)
@click.option("--watch", is_flag=True, help="Refresh until Ctrl-C, and show the latest events.")
@click.option(
    "--interval", type=Duration(), default="1s", show_default=True, help="Refresh interval of --watch."
)
@json_option("RAFT_EXPORTER_STATUS_JSON")
@click.option(
    "--node",
    metavar="URL",
    help="Ask the API of Vault, OpenBao, Consul or Nomad once, without a sidecar. The token and the TLS "
    "settings come from the usual variables, or from --ca-file, --cert-file and --key-file. The exit code "
    "is 1 if the autopilot does not report the members, as without a leader.",
)
@with_choice
def status(
    sidecars: SidecarChoice, *, node: str | None, details: bool, watch: bool, interval: float, as_json: bool
) -> None:
    """Show the state of the cluster.

    Shows the failure tolerance, the problems and the members, as one sidecar sees them. The column "lag" is
    the number of log entries that a member lacks.
    """
    console = Terminal()
    if not (details or watch) and console.is_unlimited:  # the bars of --details need a width
        console.width = _PIPE_WIDTH
    if node is not None:
        if watch or as_json or details or sidecars.url or sidecars.system:
            raise click.UsageError("--node can't be used with --json, --watch, --details, --url or --system")
        first_look(node, sidecars.tls or TlsConfig(), console)
        return
    if watch and as_json:
        raise click.UsageError("expected either --watch or --json")
    client = sidecars.one()
    if watch:
        signal.signal(signal.SIGTERM, signal.default_int_handler)  # restore the terminal on SIGTERM too
        watcher = Watcher(client, details=details)
        if console.is_terminal and not console.is_dumb_terminal:
            _watch_in_terminal(watcher, console, interval)
        else:
            _watch_in_pipe(watcher, console, interval)
    elif as_json:
        show_json(client.cluster())
    else:
        console.print(Screen(_cluster(client), details=details))


def _cluster(client: SidecarClient) -> ClusterView:
    """Return the state of the cluster. If no sidecar answers, the error also suggests ``--node``."""
    try:
        return client.cluster()
    except ClientError as error:
        if hasattr(error, "__notes__"):  # the client adds a note only if nothing answers
            error.add_note("To ask a server without a sidecar, use --node")
        raise


class Watcher:
    """Queries a sidecar for ``status --watch``, and keeps its last answer while it does not respond."""

    def __init__(self, client: SidecarClient, *, details: bool) -> None:
        self._client = client
        self._details = details
        self._answered_at = time.monotonic()
        self._view: ClusterView | None = None
        self._watched = Watched(client.url, time.time())

    def refresh(self, entries: int) -> bool:
        """Query the cluster state and the latest ``entries`` events; return False if there is no answer."""
        try:
            self._view = self._client.cluster()
        except ClientError as error:
            silent_for = time.monotonic() - self._answered_at
            self._watched = msgspec.structs.replace(self._watched, silent_for=silent_for, error=str(error))
            return False
        self._answered_at = time.monotonic()
        url, at = self._client.url, time.time()
        try:
            self._watched = Watched(url, at, self._client.events(0, min(entries, MAX_EVENTS), None).entries)
        except ClientError as error:
            self._watched = Watched(url, at, missing=f"no event log: {error}")
        return True

    def screen(self, height: int | None) -> RenderableType:
        """Return the screen with the last answer, cut to ``height`` lines. A stale answer is marked."""
        if self._view is None:
            return self.error()
        return Screen(self._view, self._watched, height, details=self._details)

    def error(self) -> Text:
        """Return why the sidecar does not respond, and since when."""
        if self._watched.error is None:
            return Text(f"connecting to {self._client.label}", "dim")
        return unanswered(self._watched.silent_for, self._watched.error)


def _watch_in_terminal(watcher: Watcher, console: Console, interval: float) -> None:
    """Refresh the alternate screen of the terminal until Ctrl-C, then print the last answer."""
    with (
        _signals(signal.SIG_BLOCK, _BLOCKED_SIGNALS),
        contextlib.suppress(KeyboardInterrupt),
        Live(watcher.screen(None), console=console, screen=True, auto_refresh=False) as live,
    ):
        while True:
            height = console.height
            with _signals(signal.SIG_UNBLOCK, _STOP_SIGNALS):
                watcher.refresh(height)
            live.update(watcher.screen(height), refresh=True)
            _wait(interval)
    console.print(watcher.screen(None))


def _wait(seconds: float) -> None:
    """Wait for the next refresh or a resize of the terminal; KeyboardInterrupt on a stop signal."""
    received = signal.sigtimedwait(_BLOCKED_SIGNALS, seconds)
    if received is not None and received.si_signo in _STOP_SIGNALS:
        raise KeyboardInterrupt


@contextlib.contextmanager
def _signals(how: int, signals: Collection[signal.Signals]) -> Iterator[None]:
    """Block or unblock signals within the context."""
    before = signal.pthread_sigmask(how, signals)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, before)


def _watch_in_pipe(watcher: Watcher, console: Console, interval: float) -> None:
    """Print each answer, or one line if there is none, until Ctrl-C."""
    with contextlib.suppress(KeyboardInterrupt):
        while True:
            answered = watcher.refresh(ENTRIES)
            console.print(watcher.screen(None) if answered else watcher.error())
            time.sleep(interval)
