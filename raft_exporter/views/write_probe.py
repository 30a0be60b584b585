"""The line about the write probe in ``raft-exporter doctor``."""

from collections.abc import Iterator
from typing import Final

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.cluster.state import ClusterState
from raft_exporter.config.schema import HAS_WRITE_PROBE, NO_WRITE_PROBE
from raft_exporter.health.inputs.write_probe import FAILED_AFTER
from raft_exporter.sources.node_api.write_probe import Answer, WriteProbe
from raft_exporter.views.api_responses import NOT_USED, Check
from raft_exporter.views.times import duration

_NAME: Final = "write probe"
_SEE_STATUS: Final = "raft-exporter status shows whether writes through the other servers work"
_TURN_ON: Final = "a hung disk in an idle cluster can go unnoticed: run raft-exporter setup --write-probe"


def write_probe_checks(
    probe: WriteProbe | None, system: str | None, state: ClusterState, now: float, *, api_fails: bool = False
) -> Iterator[Check]:
    """Yield the lines of ``doctor`` about the write probe. ``probe`` is None if the probe is off.

    If the probe is off, the check is a hint to turn it on, and appears only if ``system`` supports the probe.
    ``api_fails`` is whether another line shows a fault of the API, such as a rejected token. A probe that is
    refused then gets no advice of its own.
    """
    if probe is None:
        if system in HAS_WRITE_PROBE:
            yield Check(_NAME, None, NOT_USED, _TURN_ON)
    elif system not in HAS_WRITE_PROBE and (system is not None or state.inputs.up.get("observer")):
        yield Check(_NAME, False, NO_WRITE_PROBE, "remove node.api.write_probe, or --write-probe")
    elif api_fails and probe.log.state(now).result is WriteResult.CANT_TELL:
        yield Check(_NAME, None, "can't tell until the checks of the API pass")
    else:
        yield _result(probe, now)


def _result(probe: WriteProbe, now: float) -> Check:
    present, last = probe.log.state(now), probe.last
    if present.has_failed:
        return Check(
            _NAME, False, f"has failed for {duration(present.lasted)}: {_failure(last)}", _SEE_STATUS
        )
    if last is None:
        return Check(_NAME, None, "has no result yet")
    if last.result is WriteResult.CANT_TELL:
        # A new leader refuses even a valid token for some seconds. So this line of ``doctor`` fails only if
        # the probes have been refused for longer than that.
        return Check(
            _NAME, False if probe.log.is_refused(now) else None, f"can't tell: {last.error}", last.remedy
        )
    return Check(_NAME, True, f"worked {duration(present.worked)} ago, and took {duration(last.took)}")


def _failure(last: Answer | None) -> str:
    """Return why the probes count as failed. ``last`` is the latest result, and a later probe may be open."""
    if last and last.is_late:
        return f"the last write took {duration(last.took)}, and the limit is {FAILED_AFTER:g}s"
    return last.error if last and last.result is WriteResult.FAILED else "no answer"
