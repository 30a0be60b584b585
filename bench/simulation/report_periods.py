"""The periods of blocked writes that ``report`` would show. Only this module knows how sidecars keep them."""

from collections.abc import Sequence

from bench.shared.simulator.spans import Span
from raft_exporter.health.history.write_periods import impact
from raft_exporter.health.pipeline import HealthChecks


def report_periods(sidecars: Sequence[HealthChecks], span: Span) -> tuple[list[Span], list[Span]]:
    """Return when writes were blocked in a span of time, and when that is unknown.

    ``sidecars`` has each process of each sidecar, as if all had a store. Their Unix time is the world's time.
    """
    inferred = [period for health in sidecars for period in health.writes.inferred]
    measured = [period for health in sidecars for period in health.writes.measured]
    return impact(inferred, *span, measured)
