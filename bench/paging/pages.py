"""The faults of bench.paging, the notifications that each causes, and the phases until a notification."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import AbstractContextManager
from typing import Final

from msgspec import Struct

from bench.shared.real_detectors import StateChange
from lab.faults import frozen, killed, stalled_leader
from lab.raftnodes.cluster import Cluster
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import DemoNode

PHASES: Final = ("detection", "hold", "scrape", "evaluation", "for", "routing", "total")
"""The phases, in order: most sidecars report the state (detection); they have reported it for join_grace
(hold); Prometheus has scraped it (scrape) and evaluated the rules (evaluation); ``for`` of the alert has
passed (for); and Alertmanager has sent the notification (routing)."""


class Page(Struct, frozen=True):
    """An alert, its receiver, the state that causes it, and the health check that most sidecars report.

    With ``holds``, the check only becomes active after the state has lasted for join_grace.
    """

    alert: str
    receiver: str
    verdict: State
    check: str
    holds: bool = False


AT_RISK: Final = Page("RaftQuorumAtRisk", "pager", State.OFFLINE, "quorum_at_risk", holds=True)


class Fault(Struct, frozen=True):
    """A fault, and the notifications that it causes. ``victims`` selects the affected nodes."""

    cause: Callable[..., AbstractContextManager[None]]
    victims: Callable[[Cluster], list[DemoNode]]
    pages: Sequence[Page]


FAULTS: Final = {
    "kill of a follower": Fault(killed, lambda cluster: cluster.followers()[:1], [AT_RISK]),
    "frozen leader": Fault(frozen, lambda cluster: [cluster.leader()], [AT_RISK]),
    "stalled leader store": Fault(
        stalled_leader,
        lambda cluster: [cluster.leader()],
        [Page("RaftLeaderStalled", "pager", State.STALLED, "leader_stalled")],
    ),
    "loss of quorum": Fault(
        killed, Cluster.followers, [Page("RaftQuorumLost", "pager", State.OFFLINE, "quorum_lost")]
    ),
}


class Moments(Struct, frozen=True):
    """The Unix time of each step from the fault to the notification."""

    fault: float
    verdict: float
    evidence: float
    pending: float
    firing: float
    notified: float


def split(moments: Moments, hold: float) -> dict[str, float]:
    """Return the seconds of each phase. A phase that ends before the previous one takes no time."""
    m = moments
    held = m.verdict + hold
    steps = (m.fault, m.verdict, held, m.evidence, m.pending, m.firing, m.notified)
    spans = {
        phase: max(after - before, 0.0)
        for phase, before, after in zip(PHASES, steps, steps[1:], strict=False)
    }
    return {**spans, "total": m.notified - m.fault}


def verdict_of_most(
    logs: Sequence[Sequence[StateChange]], victims: Iterable[str], state: State, since: float
) -> float:
    """Return when most sidecars reported that state for all affected nodes.

    ``logs`` has the state changes in the log of each sidecar.
    """
    times = []
    for victim in victims:
        firsts = sorted(
            min((w.at for w in log if w.peer == victim and w.state is state and w.at >= since), default=1e12)
            for log in logs
        )
        times.append(firsts[len(logs) // 2])
    return max(times)
