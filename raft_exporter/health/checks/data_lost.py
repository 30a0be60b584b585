"""The check for committed writes that are missing. ``cluster/history.py`` finds and keeps the loss."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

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
    "Restart no server, and wipe none. On each server with the old data{example}, {{save_data}}. Then run "
    "raft-exporter recovery-plan. If the loss was intended, run raft-exporter accept-loss."
)
_ON_ANY: Final = _STEP.format(example="")
_ON_OWN: Final = _STEP.format(example=", such as {member}")

FOREIGN_LEADER: Final = Cause("foreign_leader", _ON_ANY, "The leader has the data of another cluster.")
SHORT_LOG: Final = Cause("short_log", _ON_ANY)


def _data_lost(inputs: CheckInput) -> Iterator[Finding]:
    state, loss = inputs.state, inputs.state.history.loss
    if loss is None:
        return
    found = (peer for peer, member in state.members.items() if loss.leader in {peer, member.server.address})
    leader_id, own = next(found, loss.leader), inputs.about(state.node.id or "")
    leader = leader_id and state.name_of(leader_id)
    finding = Finding(
        since=loss.at if loss.is_witnessed else max(loss.at, state.started_at),
        raise_after=None if loss.is_witnessed else _HEAR_OTHERS,
    )
    if loss.entries:
        detail = f"The log of the leader {leader} lacked at least {loss.entries} of the committed entries."
        yield finding._replace(
            cause=SHORT_LOG, detail=detail, specific_step=own.step(_ON_OWN if loss.is_kept else _ON_ANY)
        )
        return
    finding = finding._replace(
        cause=FOREIGN_LEADER, specific_summary=leader and f"{leader} leads with the data of another cluster."
    )
    # A server that leads, or that reports the other identity as its own, does not have the old data.
    if leader_id == state.node.id or state.node.opinion.cluster_id in state.history.identity.served:
        yield finding._replace(
            detail=own.text("{member} had other data before. Check that its volume is mounted.")
        )
    else:
        yield finding._replace(specific_step=own.step(_ON_OWN))


DATA_LOST: Final = HealthCheck(
    name="data_lost",
    alert="RaftDataLost",
    severity=Severity.CRITICAL,
    restart=Restart.NO_OTHER,
    raise_after=seconds(2),
    summary="Committed writes are missing.",
    solved="Committed writes were missing.",
    step=_ON_ANY,
    condition=_data_lost,
    causes=(FOREIGN_LEADER, SHORT_LOG),
    detection=CheckDetection(one_sidecar=True),
    meaning=CheckMeaning(about_data=True),
    delivery=CheckDelivery(omits_writes_sentence=True),
)
