"""The command ``safe-to-restart``."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from typing import Final

import click
from msgspec.structs import replace

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import show
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError, UnknownMemberError
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.wording import duration
from raft_exporter.web.client import SidecarClient

_CONFIRMED_AFTER: Final = 2.0
"""Seconds for which it must be safe: a member that has just stopped is not detected immediately."""

_INTERVAL: Final = 0.5
_REPEAT: Final = 60.0
"""Seconds after which the wait is reported again."""

THIS_NODE: Final = ""
"""The name that the API uses for the node of the sidecar."""


@click.command(epilog="Example: raft-exporter safe-to-restart n2 --wait 10m")
@click.argument("members", metavar="[MEMBER]...", nargs=-1)
@click.option(
    "--wait",
    "patience",
    type=Duration(minimum=0),
    default="0s",
    help="Wait until it is safe, at most this long. It always waits out the first 10 seconds of a sidecar.",
)
@click.option(
    "--next",
    "choose",
    is_flag=True,
    help="Print only which of these MEMBERs to restart next. The leader comes last. "
    "Without a MEMBER, choose from all members and print the id.",
)
@with_client
def safe_to_restart(
    client: SidecarClient, members: tuple[str, ...], *, patience: float, choose: bool
) -> None:
    """Check that a restart of a server keeps the quorum.

    MEMBER is its id, name, address or host. Default: the server of this sidecar. The exit code is 1 if a
    restart is not safe now, and the output says why. All other voters must be online, and their logs known
    and up to date. Only clusters of seven or more voters may have another failure.
    """
    if len(members) > 1 and not choose:
        raise click.UsageError("expected one MEMBER, or --next")
    ask = (
        partial(next_advice, client, members)
        if choose
        else partial(client.restart_advice, members[0] if members else THIS_NODE)
    )
    advice = wait_until_safe(ask, max(patience, client.first_seconds_left()))
    if choose and advice.safe:
        show(advice.id)
        if advice.unchecked:
            show(advice.unchecked, err=True)
        return
    Terminal().show(*described(advice))
    if not advice.safe:
        sys.exit(1)


def described(advice: RestartAdvice) -> Iterator[Paragraph]:
    """Yield the lines of the advice."""
    return map(Paragraph, _lines(advice))


def _lines(advice: RestartAdvice) -> list[str]:
    if not advice.safe:
        return [f"{advice.name} can't be restarted now:", *(f"- {each}" for each in advice.reasons)]
    if advice.urgent:
        return [f"Restart {advice.name} first. {advice.urgent}"]
    lines = [f"{advice.name} can be restarted now."]
    if advice.unchecked:
        lines.append(advice.unchecked)
    if advice.leader:
        lines.append("It is the leader. Restart it last, because an election interrupts writes.")
    if advice.away_seconds is not None:
        lines.append(f"If it is not back within {duration(advice.away_seconds)}, it may need a snapshot.")
    return lines


def next_advice(client: SidecarClient, members: Sequence[str]) -> RestartAdvice:
    """Return the advice for the one of these members to restart next, by default of all.

    Its id is the name in ``members``, so that a script finds it in its list.
    """
    known = members or [member.id for member in client.cluster().members if not member.removed]
    if not known:
        raise ClientError(f"{client.label} does not know the members yet")
    advice = [replace(client.restart_advice(each), id=each) for each in known]
    first = [each for each in advice if each.urgent] or [each for each in advice if not each.leader] or advice
    return next((each for each in first if each.safe), first[0])


def wait_until_safe(ask: Callable[[], RestartAdvice], patience: float) -> RestartAdvice:
    """Return an advice that was safe for a while, or the last one after ``patience`` seconds.

    Meanwhile, print what it waits for to standard error.
    """
    began = time.monotonic()
    chosen, safe_since = "", began
    shown, shown_at = "", began
    while True:
        now = time.monotonic()
        try:
            advice = ask()
        except ClientError as error:
            if now - began >= patience or isinstance(error, UnknownMemberError):
                raise
            chosen, obstacle = "", str(error)
        else:
            obstacle = " ".join(advice.reasons)
            if not advice.safe:
                chosen = ""
                if now - began >= patience:
                    return advice
            elif advice.id != chosen:
                chosen, safe_since = advice.id, now
            elif now - safe_since >= _CONFIRMED_AFTER:
                return advice
        if obstacle and (obstacle != shown or now - shown_at >= _REPEAT):
            show(f"waiting, {duration(began + patience - now)} left: {obstacle}", err=True)
            shown, shown_at = obstacle, now
        time.sleep(_INTERVAL)
