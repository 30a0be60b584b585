"""The observer source on real sockets."""

import asyncio
import os
import socket
import stat
from unittest.mock import Mock

import pytest

from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatsAnswered,
    LeaderChanged,
    MainLoopWorked,
    NodeIdentity,
    NodeStatus,
    ObservationKind,
    StatusLost,
    TelemetryHeard,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.config import Config, ObserverConfig
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime import unix_socket
from raft_exporter.runtime.errors import StartError
from raft_exporter.sources.observer import source as observer
from raft_exporter.sources.observer.source import SOURCE
from tests.cluster.story import examples
from tests.sources.fakes import rejected
from tests.sources.observer.listening import DROPPED, HELLO, Sidecar, hang_up, lines, listening
from tests.waiting import until

LEADER = {"type": "observation", "age_ms": 0, "kind": "leader", "leader_id": "n2", "leader_address": "b:1"}
STATS = {"type": "stats", "age_ms": 0, "stats": {"state": "Leader", "term": "3"}}


async def connected(path, *messages):
    _, writer = await asyncio.open_unix_connection(path)
    writer.write(lines(*messages))
    await writer.drain()
    return writer


async def test_the_end_of_the_connection_is_evidence(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        assert not sidecar.up
        writer = await connected(tmp_path / "s", HELLO, LEADER, DROPPED)
        await until(lambda: sidecar.inputs.dropped == 3)
        assert sidecar.up
        assert sidecar.taken == [NodeIdentity("n1", "a:1", 1.0), LeaderChanged("n2", "b:1")]
        assert sidecar.inputs.observations == {ObservationKind.LEADER: 1}
        await hang_up(writer)
        await until(lambda: not sidecar.up)
        assert sidecar.taken[-1] == StatusLost(observer=True)


async def test_every_kind_of_message_is_evidence_or_counted(tmp_path):
    peer = {"peer": "n2", "count": 1, "last_age_ms": 0, "sum_ms": 1, "buckets": [1] + [0] * len(BOUNDS)}
    async with listening(tmp_path / "s") as sidecar:
        writer = await connected(
            tmp_path / "s",
            HELLO,
            STATS,
            {"type": "configuration", "age_ms": 0, "servers": []},
            {"type": "heartbeats", "age_ms": 0, "peers": [peer]},
            {"type": "observation", "age_ms": 0, "kind": "request_vote"},
            {"type": "observation", "age_ms": 0, "kind": "news"},
            DROPPED,
        )
        await until(lambda: sidecar.inputs.dropped)
        await hang_up(writer)
    kinds = [type(evidence) for evidence in sidecar.taken]
    assert kinds[:4] == [NodeIdentity, NodeStatus, Configuration, HeartbeatsAnswered]
    assert not sidecar.statuses[0].forgeable
    assert sidecar.inputs.observations == {ObservationKind.REQUEST_VOTE: 1}
    assert not rejected(sidecar.inputs)


async def test_an_observer_that_is_not_configured_is_only_missing_after_its_first_connection(
    tmp_path, monkeypatch
):
    monkeypatch.setattr(observer, "DEFAULT_OBSERVER_SOCKET", f"unix:{tmp_path / 's'}")
    async with listening() as sidecar:
        assert sidecar.up is None
        writer = await connected(tmp_path / "s", HELLO)
        await until(lambda: sidecar.up)
        await hang_up(writer)
        await until(lambda: sidecar.up is False)


MAIN = {"timers": [{"name": "main", "count": 1, "sum": 0.0}]}


@examples(
    "messages, signs, advice",
    {
        "its age": (
            [{"groups": 1, "main_loop_age_ms": 4000}, {"groups": 1} | MAIN],
            [MainLoopWorked(age=4.0)],
            "nothing to change",
        ),
        "no sink": ([{"groups": 1}], [], "observer.Sink()"),
        "several groups": ([{"groups": 2}], [], "several Raft groups"),
    },
)
async def test_the_main_loop_is_evidence_or_a_blind_spot(tmp_path, messages, signs, advice):
    async with listening(tmp_path / "s") as sidecar:
        writer = await connected(tmp_path / "s", HELLO, *(STATS | each for each in messages), DROPPED)
        await until(lambda: sidecar.inputs.dropped)
        assert [each.main_loop for each in sidecar.taken if isinstance(each, TelemetryHeard)] == signs
        assert advice in sidecar.source.advice["main_loop"]
        assert sidecar.statuses[-1].heartbeats == (messages[-1].get("groups") != 2)
        await hang_up(writer)
        await until(lambda: not sidecar.up)
        assert (sidecar.taken[-1], sidecar.source.advice) == (
            StatusLost(main_loop=bool(signs), observer=True),
            {},
        )


async def test_a_node_says_that_its_log_is_only_in_memory(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        writer = await connected(tmp_path / "s", HELLO, STATS, STATS | {"log_in_memory": True})
        await until(lambda: len(sidecar.statuses) == 2)
        assert [each.log_in_memory for each in sidecar.statuses] == [False, True]
        await hang_up(writer)


async def test_an_open_call_of_the_state_machine_is_a_pending_entry(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        stats = STATS | {"stats": {"state": "Leader", "fsm_pending": "0"}}
        writer = await connected(tmp_path / "s", HELLO, stats, stats | {"applying_ms": 1500})
        await until(lambda: len(sidecar.statuses) == 2)
        assert [(each.fsm_pending, each.applying_for) for each in sidecar.statuses] == [(0, 0.0), (1, 1.5)]
        await hang_up(writer)


@pytest.fixture
def user_folder(tmp_path, monkeypatch):
    """The directory of a user who can't create the default socket."""
    bind = unix_socket.bind

    def bind_without_root(path):
        if path.is_relative_to("/run"):
            raise PermissionError(13, "Permission denied")
        return bind(path)

    monkeypatch.setattr(unix_socket, "bind", bind_without_root)
    monkeypatch.setattr(unix_socket, "_OWN_FOLDER", f"{tmp_path}/{{}}")
    return tmp_path / str(os.geteuid())


async def test_without_root_the_socket_is_in_a_directory_of_the_user(user_folder):
    async with listening() as sidecar:
        writer = await connected(user_folder / "observer.sock", HELLO)
        await until(lambda: sidecar.up)
        await hang_up(writer)
    assert stat.S_IMODE(user_folder.stat().st_mode) == 0o700


@pytest.mark.parametrize("fault", ["others can write", "a link", "another owner"])
async def test_a_directory_that_another_user_controls_gets_no_socket(user_folder, fault, monkeypatch):
    real = user_folder.with_name(str(os.geteuid() + 1))
    real.mkdir(mode=0o700)
    if fault == "a link":
        user_folder.symlink_to(real)
    elif fault == "another owner":
        monkeypatch.setattr(os, "geteuid", lambda: int(real.name))
    else:
        real = real.rename(user_folder)
        real.chmod(0o777)
    async with listening() as sidecar:
        assert list(real.iterdir()) == []
        assert all(part in sidecar.source.trouble for part in ("only this user can write", "--observer"))


async def test_bad_lines_are_counted_and_skipped(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        writer = await connected(tmp_path / "s", LEADER, HELLO, {"type": "gossip"})
        writer.write(b"garbage\n\n" + b"x" * 300_000 + b"\n" + lines(LEADER) + b'{"type":"st')
        await until(lambda: len(sidecar.taken) == 2)
        await hang_up(writer)
        await until(lambda: not sidecar.up)
    reasons = ("no_hello", "unknown_type", "malformed", "oversized", "truncated")
    assert rejected(sidecar.inputs) == dict.fromkeys(reasons, 1)


async def test_the_connection_of_another_protocol_version_is_closed(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        reader, writer = await asyncio.open_unix_connection(tmp_path / "s")
        writer.write(lines(HELLO | {"stream_version": 2}, LEADER))
        assert await reader.read() == b""
        await hang_up(writer)
        assert rejected(sidecar.inputs) == {"unsupported_version": 1}
        assert (sidecar.up, sidecar.taken) == (False, [])


async def test_a_connection_reset_ends_the_connection(tmp_path):
    (port,) = free_ports(1)
    async with listening(f"tcp:127.0.0.1:{port}") as sidecar:
        _, writer = await asyncio.open_connection("127.0.0.1", port)
        writer.write(lines(HELLO, STATS))
        await until(lambda: sidecar.statuses)
        assert sidecar.statuses[0].forgeable, "any local process can connect to this port"
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, b"\1\0\0\0\0\0\0\0")
        writer.close()
        await until(lambda: not sidecar.up)
        assert sidecar.taken[-1] == StatusLost(observer=True)


async def test_a_stale_socket_file_is_replaced_and_removed_at_the_end(tmp_path):
    path = tmp_path / "run" / "s"
    path.parent.mkdir()
    with socket.socket(socket.AF_UNIX) as stale:
        stale.bind(str(path))
    async with listening(path) as sidecar:
        assert stat.S_IMODE(path.stat().st_mode) == 0o660
        writer = await connected(path, HELLO)
        await until(lambda: sidecar.up)
        await hang_up(writer)
    assert not path.exists()


async def test_a_socket_that_another_process_uses_is_not_replaced(tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        with pytest.raises(StartError, match="another process listens there"):
            async with listening(tmp_path / "s"):
                pass
        writer = await connected(tmp_path / "s", HELLO)
        await until(lambda: sidecar.up)
        await hang_up(writer)


@pytest.mark.parametrize("where", ["unix:{}/file/s", "unix:{}/file", "tcp:127.0.0.1:1"])
async def test_an_unavailable_address_is_a_one_line_error(tmp_path, where, monkeypatch):
    (tmp_path / "file").write_text("")
    monkeypatch.setattr(asyncio, "start_server", Mock(side_effect=PermissionError(13, "Permission denied")))
    with pytest.raises(StartError, match=r"^observer\.listen: can't listen on [^\n]+$"):
        async with listening(where.format(tmp_path)):
            pass
    assert (tmp_path / "file").read_text() == ""


async def test_without_an_address_there_is_no_observer_source():
    sidecar = Sidecar()
    await sidecar.source.start(Config(observer=ObserverConfig(listen=())))
    assert SOURCE not in sidecar.inputs.up
    await sidecar.source.close()
