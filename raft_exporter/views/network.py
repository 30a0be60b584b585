"""What ``raft-exporter doctor`` shows about the network. None of these checks can fail."""

from collections.abc import Iterator
from math import inf
from typing import Final

from raft_exporter.cluster.evidence import ProbeKind
from raft_exporter.cluster.recent_probes import MINUTES, RecentProbes
from raft_exporter.cluster.state import ClusterState
from raft_exporter.views.api_responses import Check

_KINDS: Final = ProbeKind.RAFT, ProbeKind.TLS, ProbeKind.TCP, ProbeKind.SIDECAR
"""The kinds of probe from which the round trip is taken, the best measure first.

If a Raft port answers only cluster members, the round trip comes from the requests to that member's sidecar.
"""


def network_checks(state: ClusterState, now: float) -> Iterator[Check]:
    """Yield the round trip and the failed probes of each other member."""
    for peer, probes in _measured(state):
        counts = probes.counts(now)
        if not (total := counts.answered + counts.failed):
            continue
        outcomes = f"{counts.failed} failed and {counts.late} were late"
        text = f"of {total} probes in the last {MINUTES} minutes, {outcomes}"
        if counts.answered:
            mean = counts.seconds / counts.answered
            text = f"round trip {1000 * mean:.1f} ms (at best {1000 * probes.fastest:.1f} ms); {text}"
        is_well = not counts.failed and not counts.is_unusual
        yield Check(f"network to {state.name_of(peer)}", is_well or None, text)


def network_warning(state: ClusterState, now: float) -> str:
    """Return one sentence if members answer far more slowly than usual."""
    measured = dict(_measured(state))
    slow = [peer for peer, probes in measured.items() if probes.counts(now).is_unusual]
    if not slow:
        return ""
    if len(slow) == len(measured) > 1:
        return (
            "All other members often answer late: check this host for packet loss, a full link or a busy CPU."
        )
    return (
        f"Answers from {state.names_of(slow)} are often late: check both ends for packet loss, "
        "a full link, a busy CPU or a slow disk."
    )


def _measured(state: ClusterState) -> Iterator[tuple[str, RecentProbes]]:
    """Yield the id and the recent probes of each other member that has ever answered a probe.

    The probes are those of the first kind in ``_KINDS`` that the member has answered.
    """
    for peer in sorted(state.members, key=state.name_of):
        member = state.members[peer]
        answered = [recent for kind in _KINDS if (recent := member.probes[kind].recent).fastest < inf]
        if answered and member is not state.own and not member.removed:
            yield peer, answered[0]
