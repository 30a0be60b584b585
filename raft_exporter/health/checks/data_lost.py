"""The check for committed writes that are missing. ``cluster/history.py`` finds and keeps the loss."""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.history import SHORT_LOG_PAGE, Loss
from raft_exporter.cluster.states import State
from raft_exporter.health.checks.check import (
    Cause,
    CheckDelivery,
    CheckDetection,
    CheckInput,
    CheckMeaning,
    Finding,
    HealthCheck,
    Restart,
    Severity,
    seconds,
)

_HEAR_OTHERS: Final = 8.0
"""Seconds in which the other sidecars can show that the record of this one is outdated."""
_STEP: Final = (
    "Restart no server, and wipe none. {} Then run raft-exporter recovery-plan. If this was planned, "
    "run raft-exporter accept-loss."
)
_SAVE_ON_ANY: Final = _STEP.format("On each server that had the missing writes, {save_data}.")
_SAVE_ON_MEMBER: Final = _STEP.format(
    "On each server that had the missing writes, such as {member}, {save_data}."
)
_KEEP_STOPPED: Final = _STEP.format(
    "{member} is down, and may have the missing writes. Do not start it, because the leader would overwrite "
    "them. Copy its data directory."
)
_CHECK_VOLUME: Final = _STEP.format(
    "{member} had other data before, so check that each server's volume is mounted, and whether a snapshot "
    "was restored."
)

FOREIGN_LEADER: Final = Cause("foreign_leader", _SAVE_ON_ANY, "The leader has the data of another cluster.")
SHORT_LOG: Final = Cause("short_log", _SAVE_ON_ANY)


def _data_lost(inputs: CheckInput) -> Iterator[Finding]:
    loss = inputs.state.history.loss
    if loss is None:
        return
    finding = _short_log(inputs, loss) if loss.entries else _foreign_leader(inputs, loss)
    yield finding if loss.is_witnessed else finding._replace(raise_after=_HEAR_OTHERS)


def _short_log(inputs: CheckInput, loss: Loss) -> Finding:
    is_known = loss.holder in inputs.state.expected
    holder = inputs.state.members.get(loss.holder)
    stranger = inputs.state.identities.strangers.get(loss.holder)
    # A recovered server is offline for the old servers, although it runs.
    runs_apart = stranger is not None and stranger.by_recovery
    is_down = holder is None or (holder.detected.state is State.OFFLINE and not runs_apart)
    step = _KEEP_STOPPED if is_down else _SAVE_ON_MEMBER
    return Finding(
        cause=SHORT_LOG,
        detail=f"The leader's log lacked at least {loss.entries} of the committed entries.",
        specific_step=inputs.about(loss.holder).step(step) if is_known else "",
    )


def _foreign_leader(inputs: CheckInput, loss: Loss) -> Finding:
    state = inputs.state
    found = (peer for peer, member in state.members.items() if loss.leader in {peer, member.server.address})
    leader = next(found, loss.leader)
    if state.node.opinion.cluster_id in state.history.identity.served:
        step = _CHECK_VOLUME  # this server reports the other identity as its own
    else:
        step = _SAVE_ON_ANY if leader == state.node.id else _SAVE_ON_MEMBER
    return Finding(
        cause=FOREIGN_LEADER,
        specific_summary=leader and f"{state.name_of(leader)} leads with the data of another cluster.",
        specific_step=inputs.about(state.node.id or "").step(step),
    )


def _knows_the_past(inputs: CheckInput) -> bool:
    """Return whether this sidecar would know of a loss from before its start, or has seen one end.

    Without a database, it may have learned its record from a leader that already lacked the writes.
    """
    history = inputs.state.history
    return history.is_restored or history.has_returned or history.acceptance is not None


DATA_LOST: Final = HealthCheck(
    name="data_lost",
    alert="RaftDataLost",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=seconds(2),
    summary="Committed writes are missing.",
    solved="Committed writes were missing.",
    step=_SAVE_ON_ANY,
    condition=_data_lost,
    causes=(FOREIGN_LEADER, SHORT_LOG),
    detection=CheckDetection(warm_up=SHORT_LOG_PAGE, is_warm=_knows_the_past),
    meaning=CheckMeaning(about_data=True),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
