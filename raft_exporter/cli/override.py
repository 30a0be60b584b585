"""The command ``override`` and its subcommands."""

import getpass
import os
import time
from contextlib import suppress
from typing import Final

import click
from rich.table import Table

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import json_option, show, show_json
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.cli.terminal import Terminal, plain_table
from raft_exporter.cluster.override import FORCED, IGNORE, MAX_SECONDS
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_responses import ActiveOverride
from raft_exporter.views.times import duration, local_time
from raft_exporter.web.client import SidecarClient

_EXCHANGE_SECONDS: Final = 3.0
"""Seconds to wait at most until the other sidecars have received an override."""
_INTERVAL: Final = 0.5

_SHARE: Final = "set the same web.token_file, of 16 characters or more, at all sidecars to share it"


def _author(_: click.Context, __: click.Parameter, text: str | None) -> str:
    if text:
        return text
    try:
        return os.environ.get("SUDO_USER") or getpass.getuser()
    except OSError:  # the user of a container often has no name
        return f"uid {os.getuid()}"


author_option = click.option(
    "--author",
    callback=_author,
    help="Your name, shown to others. Default: the current user, or the one who ran sudo.",
)


@click.group()
def override() -> None:
    """Set, clear and list overrides of member states.

    An override replaces the detected state of a member until it expires. With the same web.token_file, all
    sidecars apply it. Changes require access to the sidecar's Unix socket, or RAFT_EXPORTER_TOKEN in the
    environment.
    """


@override.command("set", epilog='Example: raft-exporter override set n2 ignore --for 2h --reason "new disk"')
@click.argument("peer")
@click.argument("state", type=click.Choice(FORCED), metavar="STATE")
@click.option(
    "--for",
    "seconds",
    envvar="RAFT_EXPORTER_OVERRIDE_SET_FOR",
    type=Duration(maximum=MAX_SECONDS),
    default="1h",
    show_default=True,
    help="Time until the override expires, at most 30d.",
)
@click.option("--reason", required=True, help="Reason, shown to others.")
@author_option
@with_client
def set_override(
    client: SidecarClient, peer: str, state: str, *, seconds: float, reason: str, author: str
) -> None:
    """Override the state of the member PEER.

    PEER is its name, id or address. STATE is a member state such as "offline", or "ignore", which keeps the
    detected state but mutes alerts.
    """
    answer = client.set_override(peer, state, seconds, author, reason)
    override = answer.override
    state = "ignored" if override.state == IGNORE else f"shown as {override.state}"
    until = local_time(override.expires_at)
    show(f"{client.name_of(override.peer)} is {state} until {until} by {override.author}: {override.reason}")
    if not answer.stored:
        warn_not_stored(answer.store_error)
    # The override is already set, so the command does not fail if it can't find the other sidecars.
    with suppress(ClientError):
        show(describe_sharing(client, override)[1])


def warn_not_stored(error: str) -> None:
    """Say that a change is not in the sidecar's database. ``error`` is empty if there is no database."""
    if error:
        text = f"this sidecar loses the change if it restarts before it can write its database: {error}"
    else:
        text = "this sidecar has no database and loses the change when it restarts"
    show(f"raft-exporter: warning: {text}", err=True)


def describe_sharing(
    client: SidecarClient, override: ActiveOverride, patience: float = _EXCHANGE_SECONDS
) -> tuple[bool, str]:
    """Wait up to ``patience`` seconds until the other sidecars have received an override.

    Return whether all sidecars that answer have it, and a sentence that says where it is active.
    """
    asked = client.sidecars()
    asked.pop(override.node, None)
    having, end = [override.node], time.monotonic() + patience
    while True:
        found = {peer: _has(other, override) for peer, other in asked.items()}
        having += [peer for peer, has in found.items() if has]
        asked = {peer: asked[peer] for peer, has in found.items() if has is False}
        if not asked or time.monotonic() >= end:
            break
        time.sleep(_INTERVAL)
    listed = ", ".join(sorted(client.name_of(peer) for peer in having))
    sidecars = f"the sidecar{'s' if len(having) > 1 else ''} of {listed}"
    if not asked:
        return True, f"It is active at {sidecars}."
    clocks = _wrong_clocks(client, [client.name_of(peer) for peer in asked])
    return False, f"It is active only at {sidecars}: {clocks or _SHARE}"


def _wrong_clocks(client: SidecarClient, names: list[str]) -> str:
    """Return a text that says which of these members' clocks differ from the sidecar's. Empty if none."""
    wanted, found = {f"clock of {name}" for name in names}, []
    with suppress(ClientError):
        found = [f"the {each.name} is {each.text}" for each in client.checkup().checks if each.name in wanted]
    if not found:
        return ""
    return f"{', '.join(found)}. Synchronize the clocks, and check that web.token_file is the same"


def _has(client: SidecarClient, override: ActiveOverride) -> bool | None:
    """Return whether a sidecar has the override, None if it does not answer."""
    try:
        active = client.overrides().overrides
    except ClientError:
        return None
    return any((each.peer, each.set_at) == (override.peer, override.set_at) for each in active)


@override.command("clear", epilog="Example: raft-exporter override clear n2")
@click.argument("peer")
@click.option("--reason", help="Reason, shown to others.")
@author_option
@with_client
def clear_override(client: SidecarClient, peer: str, reason: str | None, author: str) -> None:
    """Remove the override of the member PEER."""
    answer = client.clear_override(peer, author, reason)
    show(f"the override of {client.name_of(answer.peer)} is cleared")
    if not answer.stored:
        warn_not_stored(answer.store_error)


@override.command("list", epilog="Example: raft-exporter override list")
@json_option("RAFT_EXPORTER_OVERRIDE_LIST_JSON")
@with_client
def list_overrides(client: SidecarClient, as_json: bool) -> None:
    """List the active overrides, including those that only another sidecar has."""
    answer = client.overrides()
    if as_json:
        show_json(answer)
    elif not (answer.overrides or answer.elsewhere):
        show("no active overrides")
    else:
        Terminal().print(_table(client, answer.overrides + answer.elsewhere))
        for mute in answer.elsewhere:
            holder, member = client.name_of(mute.node), client.name_of(mute.peer)
            action = "end the maintenance" if mute.until_online else "clear the override"
            show(f"Only the sidecar of {holder} can {action} of {member}: {_SHARE}")


def _table(client: SidecarClient, overrides: tuple[ActiveOverride, ...]) -> Table:
    table = plain_table("member", "state", "for", "until", "author", "reason")
    table.columns[2].justify = "right"
    for each in overrides:
        remaining, until = duration(each.expires_in_seconds), local_time(each.expires_at)
        state = "maintenance" if each.until_online else each.state
        table.add_row(client.name_of(each.peer), state, remaining, until, each.author, each.reason)
    return table
