"""The output of ``status --node``."""

import asyncio
import os
import re
import sys
from collections.abc import Sequence
from typing import Final

import click
from rich.styled import Styled
from rich.table import Table

from raft_exporter.cli.first_look.autopilot_state import ListedServer
from raft_exporter.cli.first_look.ignored_settings import ignored_settings
from raft_exporter.cli.first_look.request import look_at
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.cli.output import show
from raft_exporter.cli.terminal import Terminal, plain_table
from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.urls import parse_api_url
from raft_exporter.runtime.errors import ConfigError
from raft_exporter.views.times import UNKNOWN, duration

_HEALTH: Final = {True: "passing", False: "failing", None: "unknown"}
_POD_ADDRESS: Final = re.compile(r"-\d+\.[\w-]+-internal[.:]|\.svc[.:]")
"""Fits the Raft address of a pod, such as vault-0.vault-internal:8201 in the Helm chart of Vault."""
_EXAMPLE: Final = "a URL such as https://vault.example.org:8200"


def first_look(node: str, flags: TlsConfig, terminal: Terminal) -> None:
    """Print the members that the server at the URL ``node`` reports. Exit with 1 if the autopilot does not.

    ``flags`` has the TLS files from the command line.
    """
    url = _url(node)
    system, region, autopilot = asyncio.run(look_at(url, flags))
    if ignored := ignored_settings(system, url):
        show(f"raft-exporter: {ignored}", err=True)
    leader = next((each.name for each in autopilot.members if each.role == "leader"), "unknown")
    tolerance = (
        "unknown" if autopilot.fault or autopilot.failure_tolerance is None else autopilot.failure_tolerance
    )
    where = f"{url}, region {region}" if region else url
    terminal.show(
        Styled(f"{system.title} at {where}: leader {leader}, failure tolerance {tolerance}", "bold"), ""
    )
    if autopilot.members:
        terminal.print(_table(autopilot.members))
        terminal.show("")
    if autopilot.fault:
        unknown = "The state of the members is" if autopilot.members else "The members are"
        terminal.show(f"{unknown} unknown: {autopilot.fault}.", "Writes may be blocked. Try one.")
        sys.exit(1)
    terminal.show(
        "A dead server can still show its old values. Do not base a restart on them.",
        *_next_step(autopilot.members),
    )


def _table(members: Sequence[ListedServer]) -> Table:
    table = plain_table("member", "role", "autopilot", "address", "contact", "index", "version")
    for each in sorted(members, key=lambda each: each.name):
        table.add_row(
            each.name,
            each.role,
            _HEALTH[each.healthy],
            each.address or UNKNOWN,
            duration(each.contact_seconds),
            UNKNOWN if each.last_index is None else str(each.last_index),
            each.version or UNKNOWN,
            style="red" if each.healthy is False else "",
        )
    return table


def _next_step(members: Sequence[ListedServer]) -> list[str]:
    """Return the lines that say how to add sidecars. Pods get other advice: ``setup`` needs systemd."""
    if any(_POD_ADDRESS.search(each.address) for each in members):
        return ["To add sidecars to these pods, see docs/kubernetes.md."]
    return [
        "To add a sidecar, install the package on a server, and run:",
        "  sudo -E raft-exporter setup --cluster prod",
    ]


def _url(text: str) -> str:
    consul = SERVER_SYSTEMS["consul"].variables[0]
    # The user may have passed the value of CONSUL_HTTP_ADDR, which can lack a scheme, as in 127.0.0.1:8500.
    # In that case, use the full URL that Consul's variables describe.
    if text == os.environ.get(consul.address):
        text = consul.url or text
    if text.startswith(("http://", "https://")):
        try:
            return parse_api_url(text)
        except ConfigError as error:
            raise click.BadParameter(str(error), param_hint="--node") from error
    unsupported = "Unix sockets (unix://) are not supported: " if text.startswith("unix:") else ""
    raise click.BadParameter(f"{unsupported}expected {_EXAMPLE}", param_hint="--node")
