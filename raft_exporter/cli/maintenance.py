"""The commands ``maintenance start`` and ``maintenance end``."""

import sys
from contextlib import suppress
from typing import Final

import click

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.idle_clusters import IdleClusters
from raft_exporter.cli.output import show
from raft_exporter.cli.override import author_option, describe_sharing
from raft_exporter.cli.restarted_servers import THIS_NODE, ServersBySystem, restarts_of
from raft_exporter.cli.safe_to_restart import are_safe, described, named
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice_of_urls
from raft_exporter.cli.systemd_hooks import after_start, before_stop
from raft_exporter.cli.terminal import Terminal
from raft_exporter.cli.turns import TurnRequest, override_of, take_turns
from raft_exporter.cluster.override import MAX_SECONDS
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.api_responses import ActiveOverride
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient

_whole_host_option: Final = click.option(
    "--whole-host",
    is_flag=True,
    help="Cover the servers of all sidecars on this host, as for a reboot.",
)


@click.group()
def maintenance() -> None:
    """Restart or replace servers in turn, without alerts.

    Requires the same access as "override".
    """


maintenance.add_command(before_stop)
maintenance.add_command(after_start)


@maintenance.command(epilog="Example: raft-exporter maintenance start n2 --for 30m")
@click.argument("member", required=False, default=THIS_NODE)
@click.option(
    "--for",
    "seconds",
    type=Duration(maximum=MAX_SECONDS),
    default="30m",
    show_default=True,
    help="Longest time that the alerts stay muted after the wait.",
)
@click.option(
    "--wait",
    "patience",
    type=Duration(minimum=0),
    default="10m",
    show_default=True,
    help="Wait until a restart is safe, at most this long.",
)
@click.option("--reason", default="maintenance", show_default=True, help="Reason, shown to others.")
@author_option
@_whole_host_option
@with_choice_of_urls
def start(
    sidecars: SidecarChoice,
    member: str,
    *,
    seconds: float,
    patience: float,
    reason: str,
    author: str,
    whole_host: bool,
) -> None:
    """Wait until MEMBER can be stopped without risking the quorum, and mute its alerts.

    MEMBER is its id, name, address or host. Default: the server of this sidecar. The sidecars of most voters
    reserve the restart for one member at a time. The maintenance ends by itself when the member has restarted
    and caught up. The exit code is 1 if it was not safe and reserved in time. If the member already has a
    longer maintenance or override, that one stays.
    """
    if not member:
        sidecars.forget_spare_urls()
    if whole_host:
        clients = _whole_host(sidecars, member)
    else:
        chosen = sidecars.system_of(member)
        clients = {chosen: sidecars.all()[chosen]}
        if refusal := clients[chosen].change_refusal():
            raise refusal  # before the wait, which can be long

    def agreeing() -> ServersBySystem:
        """Return the servers of other systems on the same host, which must allow the restart too.

        These servers get no maintenance. The operator may leave them running, and a maintenance ends by
        itself only after a restart.
        """
        servers = restarts_of(sidecars, [member])[member]
        return {system: each for system, each in servers.items() if system and system not in clients}

    idle = IdleClusters(sidecars.all() | clients)
    turns, advice = take_turns(
        clients, member, agreeing, TurnRequest(patience, seconds, author, reason), idle
    )
    terminal = Terminal()
    if not are_safe(advice.values()):
        terminal.show(*described(advice))
        sys.exit(1)
    for system, turn in turns.items():
        terminal.show(*described({system: advice[system]}), Paragraph(_muted(turn.override)))
        _warn_if_local(turn.client, advice[system], turn.override)
    for system in (each for each in advice if each not in turns):
        name = named(advice[system], system)
        terminal.show(Paragraph(f"{name} is not muted. To mute it, use its name with --system {system}."))


@maintenance.command(epilog="Example: raft-exporter maintenance end n2")
@click.argument("member", required=False, default=THIS_NODE)
@click.option("--reason", help="Reason, shown to others.")
@author_option
@_whole_host_option
@with_choice_of_urls
def end(sidecars: SidecarChoice, member: str, reason: str | None, author: str, *, whole_host: bool) -> None:
    """End the maintenance of MEMBER before it ends by itself.

    MEMBER is its id, name, address or host. Default: the server of this sidecar.
    """
    if not member:
        sidecars.forget_spare_urls()
    failures: list[ClientError] = []
    clients = _whole_host(sidecars, member) if whole_host else {"": sidecars.one(member)}
    for system, client in clients.items():
        try:
            _end(client, system, member, reason, author)
        except ClientError as error:  # raise it later, so that the other maintenances still end
            failures.append(error)
    if failures:
        raise failures[0]


def _end(client: SidecarClient, system: str, member: str, reason: str | None, author: str) -> None:
    advice = client.restart_advice(member)
    override, name = override_of(client, advice.id), named(advice, system)
    if override is None and system:
        # A member that is not in maintenance is no error here: each system's maintenance ends by itself, and
        # not all at the same time.
        show(f"{name} is not in maintenance")
    elif override is not None and override.until_online is False:
        show(f"{name} is not in maintenance. Its override by {override.author} stays.")
    else:
        client.clear_override(advice.id, author, reason)
        show(f"the maintenance of {name} has ended")


def _whole_host(sidecars: SidecarChoice, member: str) -> dict[str, SidecarClient]:
    if member or sidecars.url or sidecars.system:
        raise click.UsageError("--whole-host is for this host: expected no MEMBER, --url or --system")
    return sidecars.all(with_copies=True)


def _warn_if_local(client: SidecarClient, advice: RestartAdvice, override: ActiveOverride) -> None:
    """Warn if the other sidecars have not reserved the restart, or have not received the override.

    A host whose sidecar lacks the override can't end the maintenance. The override has only just been set, so
    this waits for the others: the host may be off in a moment.
    """
    if advice.not_reserved:
        show(f"raft-exporter: warning: {advice.not_reserved}", err=True)
        return
    with suppress(ClientError):
        is_shared, where = describe_sharing(client, override)
        if not is_shared:
            show(f"raft-exporter: warning: the other hosts can't end this maintenance. {where}", err=True)


def _muted(override: ActiveOverride) -> str:
    until = local_time(override.expires_at)
    if override.until_online:
        return f"Its alerts are muted until it is back, or until {until} at the latest."
    return f"Its alerts are muted until {until} by {override.author}: {override.reason}"
