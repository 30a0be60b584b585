"""The command ``maintenance`` and its subcommands."""

import signal
import sys
import time
from collections.abc import Callable, Mapping
from contextlib import ExitStack, suppress
from typing import Final, NamedTuple

import click
from msgspec.structs import replace

from raft_exporter.cli import orderly_stop
from raft_exporter.cli.diagnosis.snapshots import checked_advice
from raft_exporter.cli.duration import Duration
from raft_exporter.cli.idle_clusters import IdleClusters
from raft_exporter.cli.output import show
from raft_exporter.cli.override import author_option, describe_sharing
from raft_exporter.cli.restarted_servers import THIS_NODE, ServersBySystem, restarts_of
from raft_exporter.cli.safe_to_restart import are_safe, described, named, wait_until_safe
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice_of_urls
from raft_exporter.cli.terminal import Terminal
from raft_exporter.cluster.held_stops import stop_note, with_note, without_note
from raft_exporter.cluster.override import IGNORE, MAX_SECONDS
from raft_exporter.config.schema import TlsConfig
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError, NoTurnNeededError
from raft_exporter.views.api_responses import ActiveOverride
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient

_STOP_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

_RESERVED_WITHIN: Final = 10.0
"""Seconds that the sidecars get to agree on which member restarts next, even if ``--wait`` is shorter."""
_INTERVAL: Final = 0.25
_SYSTEMD: Final = "systemd"
"""The author of the maintenances of raft-stop-in-turn@.service."""

_whole_host_option: Final = click.option(
    "--whole-host",
    is_flag=True,
    help="Cover the servers of all sidecars on this host, as for a reboot.",
)


class _Request(NamedTuple):
    """A maintenance that waits up to ``patience`` seconds for its turn, and then mutes for ``seconds``."""

    patience: float
    seconds: float
    author: str
    reason: str
    note: str = ""
    """The note about a held stop. The override has it only during the wait."""
    refusal: str = "not safe in time"
    """What the event log says if the maintenance gets no turn."""


class _Previous(NamedTuple):
    """An override that a command replaces while it waits, and the monotonic time at which it would end."""

    override: ActiveOverride
    end: float

    def lasts(self, seconds: float) -> bool:
        """Return whether the override has more than ``seconds`` left."""
        return self.end - time.monotonic() > seconds

    def set_again(self, client: SidecarClient, note: str = "") -> ActiveOverride:
        """Put the override back for the time that it has left, with a ``note`` after its reason."""
        old, left = self.override, self.end - time.monotonic()
        reason, until_online = with_note(old.reason, note), bool(old.until_online)
        return client.set_override(
            old.peer, old.state, left, old.author, reason, until_online=until_online
        ).override


class _Turn(NamedTuple):
    """A member's place in the queue for a restart: the override that mutes it and requests the reservation.

    ``is_own`` is true if this command has set the override, and false if it reuses an existing one.
    """

    client: SidecarClient
    peer: str
    override: ActiveOverride
    is_own: bool
    previous: _Previous | None = None


@click.group()
def maintenance() -> None:
    """Restart or replace servers in turn, without alerts.

    Requires the same access as "override".
    """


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
    longer override, that override stays as it is.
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
    turns, advice = _take_turns(clients, member, agreeing, _Request(patience, seconds, author, reason), idle)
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


@maintenance.command(hidden=True)
@click.argument("unit")
@click.option("--for", "seconds", type=Duration(maximum=MAX_SECONDS), required=True)
@click.option("--wait", "patience", type=Duration(minimum=0), required=True)
def before_stop(unit: str, seconds: float, patience: float) -> None:
    """Wait until the server in the systemd unit UNIT may stop. Only raft-stop-in-turn@.service runs this.

    systemd stops the server as soon as this command ends, whatever its exit code is.
    """
    try:
        _wait_before_stop(unit, seconds, patience)
    except (NoTurnNeededError, ClientError) as error:
        show(f"not waiting for a turn of {unit}: {error}")


@maintenance.command(hidden=True)
@click.argument("unit")
def after_start(unit: str) -> None:
    """End the maintenance of before-stop, if UNIT has restarted too quickly for the sidecars to notice.

    A small Consul server needs less than a second. Its turn would then last until the maintenance expires.
    """
    on_host = SidecarChoice(None, None, TlsConfig()).all(with_copies=True)
    for client in orderly_stop.sidecars_of([unit], on_host).values():
        with suppress(ClientError):
            view = client.cluster()
            override = _override_of(client, view.node.id or "")
            if override is None or override.author != _SYSTEMD or _is_waiting_stop(override):
                continue
            is_unnoticed = orderly_stop.stays_online(client, (view.at or time.time()) - override.set_at)
            if is_unnoticed and _is_active(client, override):
                client.clear_override(override.peer, _SYSTEMD, "the server is back")


def _is_waiting_stop(override: ActiveOverride) -> bool:
    """Return whether an override is that of a stop by systemd which still waits for its turn."""
    return override.author == _SYSTEMD and without_note(override.reason) != override.reason


def _wait_before_stop(unit: str, seconds: float, patience: float) -> None:
    jobs = orderly_stop.stop_jobs()
    if unit not in jobs.ids:
        raise NoTurnNeededError("systemd is not stopping it")
    on_host = SidecarChoice(None, None, TlsConfig()).all(with_copies=True)
    own = orderly_stop.sidecars_of([unit], on_host)
    reasons = orderly_stop.reasons_for_no_turn(own)
    if all(reasons.values()):
        raise NoTurnNeededError(next(iter(reasons.values())))
    # A reboot stops several servers. Each waits for the turns of all, as with --whole-host. Otherwise, two
    # hosts could each stop one server, and wait for the other host's return.
    needs_turn = {
        system: client
        for system, client in orderly_stop.sidecars_of(jobs.ids, on_host).items()
        if not (reasons[system] if system in own else orderly_stop.why_no_turn(client))
    }
    clients = needs_turn or own
    first = next(iter(clients.values()))
    orderly_stop.let_followers_go_first(first)
    deadline, end = (first.cluster().at or time.time()) + patience, time.monotonic() + patience
    while unit in jobs.ids:
        show(f"{unit} waits for its turn, and stops at {local_time(deadline)} at the latest.")
        if jobs.to_cancel:
            show(f"To cancel the stop: systemctl cancel {jobs.to_cancel}")
            show(f"To stop it at once: systemctl kill raft-stop-in-turn@{unit}")
        left, note = max(end - time.monotonic(), 0.0), stop_note(deadline, jobs.to_cancel)
        request = _Request(left, seconds, _SYSTEMD, f"stop of {unit}", note, "it stops without its turn")
        try:
            _hold_stop(unit, clients, orderly_stop.TurnWatch(own.values(), unit, jobs), request)
        except orderly_stop.JobChangedError as change:
            jobs = change.jobs
        else:
            return
    orderly_stop.guard_next_stop(unit)
    raise NoTurnNeededError("the stop was cancelled")


def _hold_stop(
    unit: str, clients: Mapping[str, SidecarClient], watch: orderly_stop.TurnWatch, request: _Request
) -> None:
    def no_others() -> ServersBySystem:
        watch.check()
        return {}

    turns, advice = _take_turns(clients, THIS_NODE, no_others, request, IdleClusters(clients))
    Terminal().show(*described(advice))
    if not are_safe(advice.values()):
        show(f"raft-exporter: warning: the wait has ended, so {unit} stops without its turn", err=True)
        return
    for turn in turns.values():
        describe_sharing(turn.client, turn.override)  # the host may be off in a moment


def _end(client: SidecarClient, system: str, member: str, reason: str | None, author: str) -> None:
    advice = client.restart_advice(member)
    override, name = _override_of(client, advice.id), named(advice, system)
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


def _take_turns(
    clients: Mapping[str, SidecarClient],
    member: str,
    agreeing: Callable[[], ServersBySystem],
    request: _Request,
    idle: IdleClusters,
) -> tuple[dict[str, _Turn], dict[str, RestartAdvice]]:
    """Start a maintenance in each system, and wait for its turn. After a refusal, none of them remains."""
    began = time.monotonic()
    turns: dict[str, _Turn] = {}
    with ExitStack() as undo:
        # Reserve the restart in one system after the other, in the same order on each host. Otherwise, two
        # hosts could each hold one reservation, and wait for the other.
        for system, client in clients.items():
            left = max(request.patience - (time.monotonic() - began), 0.0) if turns else request.patience
            turns[system] = _queue(client, member, request, undo)
            advice = _wait_for_turns(turns, agreeing, left, idle)
            if not are_safe(advice.values()):
                return turns, advice
        turns = {system: _without_wait(turn, request) for system, turn in turns.items()}
        undo.pop_all()
    return turns, advice


def _queue(client: SidecarClient, member: str, request: _Request, undo: ExitStack) -> _Turn:
    """Start the maintenance of a member: set the override that mutes it and asks for the reservation.

    An existing override that outlasts the request is used instead, because it does the same. It only gets the
    request's note. ``undo`` gets a callback that takes the change back.
    """
    peer, seconds = client.restart_advice(member).id, request.patience + request.seconds
    found = _override_of(client, peer)
    if found and request.note:
        # In a reboot, the units of two servers ask for the same turns. Neither brings back the other's note.
        found = None if _is_waiting_stop(found) else replace(found, reason=without_note(found.reason))
    previous = _Previous(found, time.monotonic() + found.expires_in_seconds) if found else None
    longer = previous if previous and previous.lasts(seconds) else None
    if longer and not request.note:
        return _Turn(client, peer, longer.override, is_own=False)
    _interrupt_on_signals()
    author = longer.override.author if longer else request.author
    reason = with_note(longer.override.reason if longer else request.reason, request.note)
    own: ActiveOverride | None = None

    @undo.push
    def take_back(_: object, error: BaseException | None, __: object) -> None:
        # If the sidecar's answer was lost, only the texts show which override this command has set.
        if not (_is_active(client, own) if own else _texts_of(client, peer) == (author, reason)):
            return
        if previous and previous.lasts(0.0):
            previous.set_again(client)
        else:
            why = str(error) if isinstance(error, NoTurnNeededError) else request.refusal
            client.clear_override(peer, request.author, why)

    if longer:
        own = longer.set_again(client, request.note)
    else:
        own = client.set_override(peer, IGNORE, seconds, author, reason, until_online=True).override
    return _Turn(client, peer, own, is_own=True, previous=previous)


def _without_wait(turn: _Turn, request: _Request) -> _Turn:
    """Shorten the override of a member whose turn has come, and return the turn with the new override.

    The rest of the wait must not delay the page about a server that does not return. A person's override is
    never shortened.
    """
    client = turn.client
    if not turn.is_own:
        return turn
    if not _is_active(client, turn.override):
        return turn._replace(override=_override_of(client, turn.peer) or turn.override)
    if turn.previous and turn.previous.lasts(request.seconds):
        return turn._replace(override=turn.previous.set_again(client))
    answer = client.set_override(
        turn.peer, IGNORE, request.seconds, request.author, request.reason, until_online=True
    )
    return turn._replace(override=answer.override)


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


def _wait_for_turns(
    turns: Mapping[str, _Turn], agreeing: Callable[[], ServersBySystem], patience: float, idle: IdleClusters
) -> dict[str, RestartAdvice]:
    """Wait up to ``patience`` seconds until the restart is safe and reserved. Return each system's advice."""

    def advice_of(turn: _Turn) -> RestartAdvice:
        advice = checked_advice(turn.client, turn.peer)
        return replace(advice, safe=False, reasons=(advice.not_reserved,)) if _is_pending(advice) else advice

    def ask() -> dict[str, RestartAdvice]:
        others = {system: server.advice() for system, server in agreeing().items()}
        return idle.wake({system: advice_of(turn) for system, turn in turns.items()} | others)

    *_, last = turns.values()
    began = time.monotonic()
    with suppress(ClientError):  # ``wait_until_safe`` reports an error that persists
        while time.monotonic() - began < _RESERVED_WITHIN and _is_pending(
            last.client.restart_advice(last.peer)
        ):
            time.sleep(_INTERVAL)
    left = max(patience - (time.monotonic() - began), 0.0)
    return wait_until_safe(ask, left)


def _is_pending(advice: RestartAdvice) -> bool:
    """Return whether a restart is safe, but the sidecars have not yet reserved it for this member.

    A sidecar that exchanges no reports with the others makes no reservations. With such a sidecar, the result
    is always false.
    """
    return advice.safe and advice.reserved is False


def _override_of(client: SidecarClient, peer: str) -> ActiveOverride | None:
    return next((each for each in client.overrides().overrides if each.peer == peer), None)


def _is_active(client: SidecarClient, override: ActiveOverride) -> bool:
    """Return whether an override is still the active one of its member."""
    active = _override_of(client, override.peer)
    return active is not None and active.set_at == override.set_at


def _texts_of(client: SidecarClient, peer: str) -> tuple[str, str] | None:
    """Return the author and the reason of a member's override. None if it has no override."""
    active = _override_of(client, peer)
    return (active.author, active.reason) if active else None


def _muted(override: ActiveOverride) -> str:
    until = local_time(override.expires_at)
    if override.until_online:
        return f"Its alerts are muted until it is back, or until {until} at the latest."
    return f"Its alerts are muted until {until} by {override.author}: {override.reason}"


def _interrupt_on_signals() -> None:
    """Treat SIGTERM and SIGHUP like Ctrl+C. Further signals must not interrupt the clean-up."""

    def interrupt(*_: object) -> None:
        for each in _STOP_SIGNALS:
            signal.signal(each, signal.SIG_IGN)
        raise KeyboardInterrupt

    for number in _STOP_SIGNALS:
        # A signal that is already ignored, as under nohup, stays ignored.
        if signal.getsignal(number) is not signal.SIG_IGN:
            signal.signal(number, interrupt)
