"""The output of ``status --node``."""

from __future__ import annotations

import asyncio
import os
import sys

import click
from rich.styled import Styled

from raft_exporter.cli.first_look.request import look_at
from raft_exporter.cli.host_setup.systems import SERVER_SYSTEMS
from raft_exporter.cli.terminal import Terminal, plain_table
from raft_exporter.config.urls import parse_api_url
from raft_exporter.runtime.errors import ConfigError


def first_look(node: str) -> None:
    """Print the account of the server at a URL. Exit with 1 if it gives none."""
    url = _url(node)
    system, account = asyncio.run(look_at(url))
    leader = next((each.name for each in account.members if each.role == "leader"), "unknown")
    tolerance = (
        "unknown" if account.failure_tolerance is None or not account.members else account.failure_tolerance
    )
    terminal = Terminal()
    terminal.show(
        Styled(f"{system.title} at {url}: leader {leader}, failure tolerance {tolerance}", "bold"), ""
    )
    if account.members:
        table = plain_table("member", "role", "autopilot", "address")
        for each in account.members:
            table.add_row(*each, style="red" if each.autopilot == "failing" else "")
        terminal.print(table)
        terminal.show(
            "",
            "This is the servers' own account, so do not use it to decide on a restart.",
            "A dead server can pass for about a minute, and is not listed after its removal.",
        )
    else:
        terminal.show(
            f"The members are unknown: {account.why_unknown}.", "Writes may be blocked. Try one.", ""
        )
    terminal.show(
        "Sidecars also detect a hung leader, show why a member is missing, and work without a quorum.",
        "To add one, run this on a server: sudo -E raft-exporter setup",
    )
    if not account.members:
        sys.exit(1)


def _url(text: str) -> str:
    consul = SERVER_SYSTEMS["consul"].variables[0]
    if text == os.environ.get(consul.address):  # it may lack the scheme
        text = consul.url or text
    if text.startswith(("http://", "https://")):
        try:
            return parse_api_url(text)
        except ConfigError as error:
            raise click.BadParameter(str(error), param_hint="--node") from error
    raise click.BadParameter("expected a URL such as https://vault.example.org:8200", param_hint="--node")
