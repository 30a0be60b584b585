"""The command ``safe-to-restart``."""

import re
import sys
import time
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Final

import click
from msgspec.structs import replace

from raft_exporter.cli.duration import Duration
from raft_exporter.cli.idle_clusters import IdleClusters
from raft_exporter.cli.output import show
from raft_exporter.cli.restarted_servers import (
    THIS_NODE,
    ServersBySystem,
    restarts_of,
    restarts_of_all_members,
)
from raft_exporter.cli.returned_servers import return_advice
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice_of_urls
from raft_exporter.cli.terminal import Terminal
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError, UnknownMemberError
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.times import duration

_CONFIRMED_AFTER: Final = 2.0
"""Seconds for which a restart must stay safe before the command says yes.

A member that has just stopped is not detected immediately.
"""
_BACK_AFTER: Final = 10.0
"""Seconds for which servers must stay back. A server with a wrong setting can start, and then exit."""

_INTERVAL: Final = 0.5
_NUMBER: Final = re.compile(
    r"(?<![\w.:-])\d+(?:,\d+)*(?:\.\d+)?(?:[dhms]\d*)*(?![\w:-]|\.\d)(?: (?:m?s|seconds?|minutes?)\b)?"
)
"""Matches a count or a duration, such as 1,200, 59 s or 1m05s. It matches no part of n2 or 10.0.0.2."""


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
    help="Print only which of these MEMBERs to restart next. The leader comes last, unless it blocks "
    "writes: then it comes first. Without a MEMBER, choose from all members and print the id.",
)
@click.option(
    "--back",
    is_flag=True,
    help="Check instead that these MEMBERs are back after their restarts: each works, and could be restarted "
    "again, and the cluster has all its voters.",
)
@with_choice_of_urls
def safe_to_restart(
    sidecars: SidecarChoice, members: tuple[str, ...], *, patience: float, choose: bool, back: bool
) -> None:
    """Check that a server can be restarted safely.

    MEMBER is its id, name, address or host. Default: the server of this sidecar. With several template units,
    each system with a server on the member's host must allow the restart. The exit code is 1 if a restart is
    not safe now, and the output says why. All other expected voters must be online, and their logs known and
    up to date.
    """
    if choose and back:
        raise click.UsageError("expected --next or --back, not both")
    if len(members) > 1 and not (choose or back):
        raise click.UsageError("expected one MEMBER, or --next")
    if not members and not choose:
        sidecars.forget_spare_urls()

    idle = IdleClusters(sidecars.all() if patience else {})

    def ask() -> dict[str, RestartAdvice]:
        if choose and not members:
            return idle.wake(next_advice(restarts_of_all_members(sidecars)))
        return idle.wake(next_advice(restarts_of(sidecars, members or [THIS_NODE])))

    starting = (each.first_seconds_left() for each in sidecars.all().values())
    patience = max(patience, *starting)
    if back:
        _show_return(
            wait_until_safe(lambda: idle.wake(return_advice(sidecars, members)), patience, _BACK_AFTER)
        )
        return
    advice = wait_until_safe(ask, patience)
    if choose and are_safe(advice.values()):
        show(_of_first_system(advice).id)
        for unchecked in filter(None, (each.unchecked for each in advice.values())):
            show(unchecked, err=True)
        return
    Terminal().show(*described(advice))
    if not are_safe(advice.values()):
        sys.exit(1)


def _show_return(advice: Mapping[str, RestartAdvice]) -> None:
    if are_safe(advice.values()):
        show("The restart is complete.")
        return
    lines = "The restart is not complete:", *(f"- {each}" for each in _obstacles(advice))
    Terminal().show(*map(Paragraph, lines))
    sys.exit(1)


def are_safe(advice: Iterable[RestartAdvice]) -> bool:
    """Return whether all these restarts are safe."""
    return all(each.safe for each in advice)


def described(advice: Mapping[str, RestartAdvice]) -> Iterator[Paragraph]:
    """Yield the lines that say whether a member can be restarted, for each system on its host.

    A system is Vault, Consul or the like. If any system refuses the restart, only the refusals are shown.
    """
    refusals = {system: each for system, each in advice.items() if not each.safe}
    for system, each in (refusals or advice).items():
        yield from map(Paragraph, _lines(replace(each, name=named(each, system))))


def named(advice: RestartAdvice, system: str) -> str:
    """Return the name of the member. If the command asks several systems, the system follows in brackets."""
    return f"{advice.name} ({system})" if system else advice.name


def _lines(advice: RestartAdvice) -> list[str]:
    if not advice.safe:
        return [f"{advice.name} can't be restarted now:", *(f"- {each}" for each in advice.reasons)]
    if advice.urgent:
        return [f"Restart {advice.name} first. {advice.urgent}"]
    lines = [f"{advice.name} can be restarted now.", *filter(None, (advice.evidence, advice.unchecked))]
    if advice.leader:
        lines.append("It is the leader. Restart it last, because an election interrupts writes.")
    if advice.away_seconds is not None:
        lines.append(f"If it is not back within {duration(advice.away_seconds)}, it may need a snapshot.")
    return lines


def next_advice(restarts: Mapping[str, ServersBySystem]) -> dict[str, RestartAdvice]:
    """Choose the member to restart next, and return the advice of each system for that member.

    A leader that blocks the writes comes first, and any other leader comes last. The ``id`` in each advice is
    the member's key in ``restarts``, so that a script finds it in its own list.
    """
    advice = [
        {system: replace(server.advice(), id=name) for system, server in servers.items()}
        for name, servers in restarts.items()
    ]
    urgent = [each for each in advice if _of_first_system(each).urgent]
    first = urgent or [each for each in advice if not _of_first_system(each).leader] or advice
    return next((each for each in first if are_safe(each.values())), first[0])


def _of_first_system(advice: Mapping[str, RestartAdvice]) -> RestartAdvice:
    """Return the first entry of ``advice``, which has the restart advice of each system on one host.

    Only that first system decides the order in which the hosts restart. For example, its leader comes last.
    """
    return next(iter(advice.values()))


def wait_until_safe(
    ask: Callable[[], dict[str, RestartAdvice]], patience: float, confirmed_after: float = _CONFIRMED_AFTER
) -> dict[str, RestartAdvice]:
    """Call ``ask`` until the restart has been safe for ``confirmed_after`` seconds, and return its advice.

    After ``patience`` seconds, return a refusal instead. Meanwhile, print to standard error what the command
    is waiting for: each reason when it appears, or changes in more than a number.
    """
    began = time.monotonic()
    chosen: list[str] = []
    safe_since = began
    shown: set[str] = set()
    while True:
        now = time.monotonic()
        try:
            advice = ask()
        except ClientError as error:
            if now - began >= patience or isinstance(error, UnknownMemberError):
                raise
            chosen, obstacles = [], [str(error)]
        else:
            obstacles, ids = _obstacles(advice), [each.id for each in advice.values()]
            if not are_safe(advice.values()):
                chosen = []
                if now - began >= patience:
                    return advice
            elif ids != chosen:
                chosen, safe_since = ids, now
            elif now - safe_since >= confirmed_after:
                return advice
        present = {_NUMBER.sub("#", each): each for each in obstacles}
        if new := [text for key, text in present.items() if key not in shown]:
            show(f"waiting, {duration(began + patience - now)} left: {' '.join(new)}", err=True)
        shown = set(present) or shown
        time.sleep(_INTERVAL)


def _obstacles(advice: Mapping[str, RestartAdvice]) -> list[str]:
    return [
        f"{system and f'{system}: '}{reason}" for system, each in advice.items() for reason in each.reasons
    ]
