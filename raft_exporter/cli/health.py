"""The command ``health``."""

import sys
import time
from functools import partial
from typing import Final

import click

from raft_exporter.cli.exit_codes import reported
from raft_exporter.cli.other_systems import other_systems
from raft_exporter.cli.output import show, show_json
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.checks.check import Severity
from raft_exporter.health.verdict.effect import Effect
from raft_exporter.health.verdict.status import MUTED, OK, UNKNOWN, headline
from raft_exporter.views.api_types import HealthView
from raft_exporter.views.terminal.problems import EffectLine, problems
from raft_exporter.web.client import SidecarClient

_EXIT_CODES: Final = {OK: 0, Severity.WARNING: 1, Severity.CRITICAL: 2, UNKNOWN: 3}
_INTERVAL: Final = 0.25


@click.command(epilog="Example: raft-exporter health")
@click.option("--json", is_flag=True, help="Print one JSON object.")
@partial(reported, failure=_EXIT_CODES[UNKNOWN])
@with_choice
def health(sidecars: SidecarChoice, *, json: bool) -> None:
    """Show what is wrong with the cluster, and what to do.

    The exit codes are those of Nagios: 0 ok, 1 warning, 2 critical, and 3 if the sidecar can't tell, or does
    not answer. It waits out a sidecar's first 10 seconds if necessary.
    """
    client = sidecars.one()
    found = _settled(client)
    if json:
        show_json(found)
    else:
        word = headline(found.status, found.checks, found.confirming)
        # The first line is the status word. Scripts read it, and do not expect "muted". So print "ok" if all
        # problems are muted.
        show(OK if word == MUTED else word)
        is_terminal = sys.stdout.isatty()
        # Some scripts compare the whole output with "ok". So in a pipe, print only that word if the cluster
        # is healthy.
        is_bare = found.effect == Effect.HEALTHY and not is_terminal
        # In a pipe, also print the line that sums up the cluster, such as "At risk". A terminal does not get
        # that line: it would look like a second status word, and each problem's text already begins with the
        # effect on the cluster.
        if not is_bare and not is_terminal:
            Terminal().show(EffectLine(found))
        Terminal().show(
            *problems(found, verdict=word if is_terminal else ""),
            *other_systems(sidecars, client, "health", only_problems=is_bare),
        )
    sys.exit(_EXIT_CODES[found.status])


def _settled(client: SidecarClient) -> HealthView:
    """Return the health. While it is unknown and the sidecar has only just started, keep asking."""
    found = client.health()
    deadline = time.monotonic() + (client.first_seconds_left() if found.status == UNKNOWN else 0.0)
    while found.status == UNKNOWN and time.monotonic() < deadline:
        time.sleep(_INTERVAL)
        found = client.health()
    return found
