"""Starts maintenances, and waits until each has its turn: the restart is safe, and reserved for its member.

``maintenance start`` and the unit raft-stop-in-turn@ both use this. A maintenance is stored as an override.
"""

import signal
import time
from collections.abc import Callable, Mapping
from contextlib import ExitStack, suppress
from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cli.diagnosis.snapshots import checked_advice
from raft_exporter.cli.idle_clusters import IdleClusters
from raft_exporter.cli.restarted_servers import ServersBySystem
from raft_exporter.cli.safe_to_restart import are_safe, wait_until_safe
from raft_exporter.cluster.held_stops import SYSTEMD, with_note, without_note
from raft_exporter.cluster.override import IGNORE
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.runtime.errors import ClientError, NoTurnNeededError
from raft_exporter.views.api_responses import ActiveOverride
from raft_exporter.web.client import SidecarClient

_STOP_SIGNALS: Final = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_RESERVED_WITHIN: Final = 10.0
"""Seconds that the sidecars get to agree on which member restarts next, even if ``--wait`` is shorter."""
_INTERVAL: Final = 0.25


class TurnRequest(NamedTuple):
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


class Turn(NamedTuple):
    """A member's place in the queue for a restart: the override that mutes it and requests the reservation.

    ``is_own`` is true if this command has set the override, and false if it reuses an existing one.
    """

    client: SidecarClient
    peer: str
    override: ActiveOverride
    is_own: bool
    previous: _Previous | None = None


def take_turns(
    clients: Mapping[str, SidecarClient],
    member: str,
    agreeing: Callable[[], ServersBySystem],
    request: TurnRequest,
    idle: IdleClusters,
) -> tuple[dict[str, Turn], dict[str, RestartAdvice]]:
    """Start a maintenance in each system, and wait for its turn. After a refusal, none of them remains."""
    began = time.monotonic()
    turns: dict[str, Turn] = {}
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


def _queue(client: SidecarClient, member: str, request: TurnRequest, undo: ExitStack) -> Turn:
    """Start the maintenance of a member: set the override that mutes it and asks for the reservation.

    An existing override that outlasts the request is used instead, because it does the same. It only gets the
    request's note. ``undo`` gets a callback that takes the change back.
    """
    peer, seconds = client.restart_advice(member).id, request.patience + request.seconds
    found = override_of(client, peer)
    if found and request.note:
        # In a reboot, the units of two servers ask for the same turns. Neither brings back the other's note.
        found = None if is_waiting_stop(found) else replace(found, reason=without_note(found.reason))
    previous = _Previous(found, time.monotonic() + found.expires_in_seconds) if found else None
    longer = previous if previous and previous.lasts(seconds) else None
    if longer and not request.note:
        return Turn(client, peer, longer.override, is_own=False)
    _interrupt_on_signals()
    author = longer.override.author if longer else request.author
    reason = with_note(longer.override.reason if longer else request.reason, request.note)
    own: ActiveOverride | None = None

    @undo.push
    def take_back(_: object, error: BaseException | None, __: object) -> None:
        # If the sidecar's answer was lost, only the texts show which override this command has set.
        if not (is_active(client, own) if own else _texts_of(client, peer) == (author, reason)):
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
    return Turn(client, peer, own, is_own=True, previous=previous)


def _without_wait(turn: Turn, request: TurnRequest) -> Turn:
    """Shorten the override of a member whose turn has come, and return the turn with the new override.

    The rest of the wait must not delay the page about a server that does not return. A person's override is
    never shortened.
    """
    client = turn.client
    if not turn.is_own:
        return turn
    if not is_active(client, turn.override):
        return turn._replace(override=override_of(client, turn.peer) or turn.override)
    if turn.previous and turn.previous.lasts(request.seconds):
        return turn._replace(override=turn.previous.set_again(client))
    answer = client.set_override(
        turn.peer, IGNORE, request.seconds, request.author, request.reason, until_online=True
    )
    return turn._replace(override=answer.override)


def _wait_for_turns(
    turns: Mapping[str, Turn], agreeing: Callable[[], ServersBySystem], patience: float, idle: IdleClusters
) -> dict[str, RestartAdvice]:
    """Wait up to ``patience`` seconds until the restart is safe and reserved. Return each system's advice."""

    def advice_of(turn: Turn) -> RestartAdvice:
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


def override_of(client: SidecarClient, peer: str) -> ActiveOverride | None:
    """Return the maintenance or other override that a member has at this sidecar."""
    return next((each for each in client.overrides().overrides if each.peer == peer), None)


def is_active(client: SidecarClient, override: ActiveOverride) -> bool:
    """Return whether an override is still the active one of its member."""
    active = override_of(client, override.peer)
    return active is not None and active.set_at == override.set_at


def is_waiting_stop(override: ActiveOverride) -> bool:
    """Return whether an override is that of a stop by systemd which still waits for its turn."""
    return override.author == SYSTEMD and without_note(override.reason) != override.reason


def _texts_of(client: SidecarClient, peer: str) -> tuple[str, str] | None:
    """Return the author and the reason of a member's override. None if it has no override."""
    active = override_of(client, peer)
    return (active.author, active.reason) if active else None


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
