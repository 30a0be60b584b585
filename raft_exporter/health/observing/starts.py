"""The faults of which this sidecar knows an earlier start than the moment at which it has noticed them."""

from collections.abc import Iterator

from raft_exporter.cluster.states import NEVER, Reason
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.observing.observer import NOTICED_AFTER
from raft_exporter.health.past import Topic


def known_starts(inputs: CheckInput) -> Iterator[tuple[str, str, float]]:
    """Yield rows for ``SidecarObservation.began``.

    Some servers show their main loop only in metrics that are 10 s apart, so a hung leader is noticed late.
    """
    member = inputs.state.members.get(inputs.state.node.leader_id)
    if member and member.detected.reason is Reason.MAIN_LOOP_SILENT and member.main_loop_heard_at > NEVER:
        yield (
            Topic.INTERRUPTED,
            "",
            round(member.main_loop_heard_at + inputs.state.paused_for) + NOTICED_AFTER,
        )
