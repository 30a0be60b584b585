"""A service with the observer of the last release works with this sidecar."""

import asyncio

from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatFailed,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    RoleChanged,
    StatusLost,
    TelemetryHeard,
    Timed,
)
from tests.sources.observer.listening import hang_up, listening
from tests.upgrade.releases import LAST
from tests.waiting import until


async def test_the_stream_of_the_released_observer_is_evidence(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        _, writer = await asyncio.open_unix_connection(tmp_path / "s")
        writer.write((LAST / "observer.jsonl").read_bytes())
        await hang_up(writer)
        await until(lambda: StatusLost in map(type, sidecar.taken))
    of_the_sink = {Timed, TelemetryHeard}
    assert {type(each) for each in sidecar.taken} - of_the_sink == {
        Configuration,
        HeartbeatFailed,
        HeartbeatsAnswered,
        LeaderChanged,
        NodeIdentity,
        NodeStatus,
        RoleChanged,
        StatusLost,
    }
    assert sidecar.inputs.rejected.total() == 0
