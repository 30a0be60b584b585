"""The hidden subcommands of ``maintenance`` that deploy/systemd/raft-stop-in-turn@.service runs."""

import time
from collections.abc import Mapping
from contextlib import suppress

import click

from raft_exporter.cli import orderly_stop
from raft_exporter.cli.duration import Duration
from raft_exporter.cli.idle_clusters import IdleClusters
from raft_exporter.cli.output import show
from raft_exporter.cli.override import describe_sharing
from raft_exporter.cli.restarted_servers import THIS_NODE, ServersBySystem
from raft_exporter.cli.safe_to_restart import are_safe, described
from raft_exporter.cli.sidecar_options import SidecarChoice
from raft_exporter.cli.terminal import Terminal
from raft_exporter.cli.turns import TurnRequest, is_active, is_waiting_stop, override_of, take_turns
from raft_exporter.cluster.held_stops import FORCED_STOP, SYSTEMD, stop_note
from raft_exporter.cluster.override import MAX_SECONDS
from raft_exporter.runtime.errors import ClientError, NoTurnNeededError
from raft_exporter.views.times import local_time
from raft_exporter.web.client import SidecarClient


@click.command(hidden=True)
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


@click.command(hidden=True)
@click.argument("unit")
def after_start(unit: str) -> None:
    """End the maintenance of before-stop, if UNIT has restarted too quickly for the sidecars to notice.

    A small Consul server needs less than a second. Its turn would then last until the maintenance expires.
    """
    on_host = SidecarChoice().all(with_copies=True)
    for client in orderly_stop.sidecars_of([unit], on_host).values():
        with suppress(ClientError):
            view = client.cluster()
            override = override_of(client, view.node.id or "")
            if override is None or override.author != SYSTEMD or is_waiting_stop(override):
                continue
            is_unnoticed = orderly_stop.stays_online(client, (view.at or time.time()) - override.set_at)
            if is_unnoticed and is_active(client, override):
                client.clear_override(override.peer, SYSTEMD, "the server is back")


def _wait_before_stop(unit: str, seconds: float, patience: float) -> None:
    jobs = orderly_stop.stop_jobs()
    if unit not in jobs.ids:
        raise NoTurnNeededError("systemd is not stopping it")
    on_host = SidecarChoice().all(with_copies=True)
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
        request = TurnRequest(left, seconds, SYSTEMD, f"stop of {unit}", note, FORCED_STOP)
        try:
            _hold_stop(unit, clients, orderly_stop.TurnWatch(own.values(), unit, jobs), request)
        except orderly_stop.JobChangedError as change:
            jobs = change.jobs
        else:
            return
    orderly_stop.guard_next_stop(unit)
    raise NoTurnNeededError("the stop was cancelled")


def _hold_stop(
    unit: str, clients: Mapping[str, SidecarClient], watch: orderly_stop.TurnWatch, request: TurnRequest
) -> None:
    def no_others() -> ServersBySystem:
        watch.check()
        return {}

    turns, advice = take_turns(clients, THIS_NODE, no_others, request, IdleClusters(clients))
    Terminal().show(*described(advice))
    if not are_safe(advice.values()):
        show(f"raft-exporter: warning: the wait has ended, so {unit} stops without its turn", err=True)
        return
    for turn in turns.values():
        describe_sharing(turn.client, turn.override)  # the host may be off in a moment
