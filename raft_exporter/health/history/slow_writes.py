"""How long writes take, at present and usually. The ticket about slow writes states both."""

from collections import deque
from typing import Final

from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.inputs.sidecar_status import SidecarStatus

_SAMPLE: Final = 2.0
_PRESENT: Final = 30.0
"""Seconds over which the latency is averaged, because single writes vary a lot."""
_USUAL: Final = 3600.0
_USUAL_KNOWN: Final = 20.0
"""The usual latency is the median of ``_USUAL`` seconds of quick writes, and needs ``_USUAL_KNOWN``."""


class SlowWrites:
    """The latencies that the write probes have measured."""

    def __init__(self) -> None:
        self.has_eased = True
        """Whether no write of the last ``_PRESENT`` seconds was slow. The problem can outlast that."""
        self._slow: deque[tuple[float, float]] = deque(maxlen=round(_PRESENT / _SAMPLE))
        self._quick: deque[float] = deque(maxlen=round(_USUAL / _SAMPLE))
        self._sampled_at = NEVER

    @property
    def latency(self) -> float | None:
        """The mean seconds of a write, in the last ``_PRESENT`` seconds that had slow writes."""
        recent = [latency for at, latency in self._slow if self._slow[-1][0] - at < _PRESENT]
        return sum(recent) / len(recent) if recent else None

    @property
    def usual(self) -> float | None:
        """The usual seconds of a write. None if this sidecar has seen too few quick writes."""
        quick = sorted(self._quick)
        return quick[len(quick) // 2] if len(quick) * _SAMPLE >= _USUAL_KNOWN else None

    def update(self, latency: float | None, now: float, *, are_slow: bool) -> None:
        """Record the present ``latency``, if there is one."""
        if latency is None or now - self._sampled_at < _SAMPLE:
            return
        self._sampled_at = now
        if are_slow:
            self._slow.append((now, latency))
        self.has_eased = not self._slow or now - self._slow[-1][0] >= _PRESENT
        if self.has_eased:
            self._quick.append(latency)


def present_latency(state: ClusterState, sidecar: SidecarStatus, now: float) -> float | None:
    """Return the seconds that a write takes through the median voter. None if no probe has measured that."""
    recent = (
        each for each in state.reports.latest().items() if now - each[1].at < state.thresholds.gone_after
    )
    probes = {peer: each.assessment.write_probe for peer, each in recent} | {
        state.node.id or "": sidecar.write_probe
    }
    measured = (_latency(probes.get(voter.server.id)) for voter in state.members.voters)
    known = sorted(each for each in measured if each is not None)
    return known[len(known) // 2] if known else None


def _latency(probe: WriteProbeState | None) -> float | None:
    if probe is None:
        return None
    if probe.is_only_slow:
        return max(probe.lasted, probe.took or 0.0)
    return probe.took if probe.result is WriteResult.WORKED else probe.late
