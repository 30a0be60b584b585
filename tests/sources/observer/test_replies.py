"""What the sidecar sends to an observer: views, and the refusal of a second node."""

import asyncio
import json
import os
import socket
from contextlib import asynccontextmanager

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, StatusLost
from raft_exporter.demo.ports import free_ports
from raft_exporter.health.verdict.effect import Effect
from tests.cluster.story import N1, N2, Story, examples, probe, refused, status
from tests.sources.fakes import rejected
from tests.sources.observer.listening import DROPPED, HELLO, hang_up, lines, listening
from tests.waiting import until

ASKS = HELLO | {"views": True, "groups": 1}
OTHER = ASKS | {"node_id": "n9", "address": "z:9"}


@asynccontextmanager
async def observer(where, *messages):
    """Connect to a path or a port, and yield the reader and the writer."""
    reader, writer = await (
        asyncio.open_connection("127.0.0.1", where)
        if isinstance(where, int)
        else asyncio.open_unix_connection(where)
    )
    writer.write(lines(*messages))
    try:
        yield reader, writer
    finally:
        await hang_up(writer)


@pytest.fixture
def state():
    """n2 leads, and n3 has never answered."""
    story = Story()
    story.repeat(3, status(), probe("n1"), probe("n2"), refused("n3"))
    return story


async def views(hello, send, where):
    """Return the views that an observer gets while ``send`` runs."""
    async with listening(f"tcp:127.0.0.1:{where}" if isinstance(where, int) else where) as sidecar:
        async with observer(where, hello) as (reader, writer):
            await until(lambda: sidecar.up)
            sidecar.now = 3.0
            send(sidecar)
            writer.write_eof()
            return [json.loads(line) for line in (await reader.read()).splitlines()]


async def test_a_view_has_the_members_but_not_the_text_of_an_override(state, tmp_path):
    state.override("n2", "offline")
    (view,) = await views(
        ASKS, lambda each: each.source.send_view(state.table, Effect.AT_RISK, is_public=False), tmp_path / "s"
    )
    _, n2, n3 = view.pop("members")
    assert view == {"type": "view", "age_ms": 0, "leader_id": "n2", "effect": "at_risk"}
    assert n2 == {
        "id": "n2",
        "address": N2.address,
        "suffrage": "Voter",
        "state": "offline",
        "reason": "fresh",
        "overridden": True,
        "since_age_ms": 2500,
        "last_contact_age_ms": 0,
    }
    assert (n3["state"], n3["reason"], n3["last_contact_age_ms"]) == ("offline", "refused", None)


async def test_a_view_is_sent_at_a_change_and_each_second(state, tmp_path):
    def send(sidecar):
        for sidecar.now in (3.0, 3.5, 4.0, 4.1, 4.2):
            if sidecar.now == 4.2:
                state.take(Configuration((N1, N2)))  # n3 stays known as a removed member
            sidecar.source.send_view(state.table, Effect.AT_RISK, is_public=True)

    found = await views(ASKS, send, tmp_path / "s")
    assert [(each["members"][0]["since_age_ms"], len(each["members"])) for each in found] == [
        *((2500, 3), (3500, 3), (3700, 2))
    ]


@examples(
    "hello, is_tcp, is_public, count",
    {
        "an old observer": (HELLO, False, True, 0),
        "TCP beside an open API": (ASKS, True, True, 1),
        "TCP beside a protected API": (ASKS, True, False, 0),
    },
)
async def test_who_gets_views(state, tmp_path, *, hello, is_tcp, is_public, count):
    where = free_ports(1)[0] if is_tcp else tmp_path / "s"
    found = await views(
        hello, lambda each: each.source.send_view(state.table, Effect.AT_RISK, is_public=is_public), where
    )
    assert len(found) == count


async def test_an_observer_that_does_not_read_costs_no_memory_and_delays_no_stop(state, tmp_path):
    async with listening(tmp_path / "s") as sidecar:
        with socket.socket(socket.AF_UNIX) as deaf:
            deaf.connect(os.fspath(tmp_path / "s"))
            deaf.sendall(lines(ASKS))
            await until(lambda: sidecar.up)
            for sidecar.now in range(5000):
                sidecar.source.send_view(state.table, Effect.AT_RISK, is_public=True)
            assert 0 < sidecar.source._current.writer.transport.get_write_buffer_size() < 1000
            await sidecar.source.close()
            await until(lambda: not sidecar.up)


@examples(
    "second, replies",
    {
        "another id": (OTHER, 1),
        "an old observer": (HELLO | {"node_id": "n9", "address": "z:9"}, 0),
        "another group with the same id": (ASKS | {"address": "z:9", "groups": 2}, 1),
        "another service with the same id": (ASKS | {"address": "z:9"}, 1),
    },
)
async def test_another_node_is_refused_while_the_first_one_sends(tmp_path, second, replies):
    async with listening(tmp_path / "s") as sidecar, observer(tmp_path / "s", ASKS) as (_, first):
        await until(lambda: sidecar.up)
        async with observer(tmp_path / "s", second, DROPPED) as (reader, _):
            answers = [json.loads(line) for line in (await reader.read()).splitlines()]
        trouble = sidecar.source.trouble
        assert answers == [{"type": "refused", "age_ms": 0, "reason": trouble}] * replies
        assert all(part in trouble for part in ("at z:9", "n1 at a:1", "Config.Socket", "--observer"))
        first.write(lines(DROPPED))
        await until(lambda: sidecar.inputs.dropped)
        assert (sidecar.taken, sidecar.inputs.dropped) == ([NodeIdentity("n1", "a:1", 1.0)], 3)
        assert rejected(sidecar.inputs) == {"another_node": 1}
        sidecar.now = 10.0
        assert not sidecar.source.trouble


@examples(
    "second, silent_for",
    {
        "the same id": (ASKS, 0.0),
        "a new address after the first one has stopped sending": (ASKS | {"address": "z:9"}, 5.0),
        "another id after the first one has stopped sending": (OTHER, 5.0),
    },
)
async def test_a_connection_replaces_the_previous_one(tmp_path, second, silent_for):
    async with listening(tmp_path / "s") as sidecar, observer(tmp_path / "s", ASKS) as (first, _):
        await until(lambda: sidecar.up)
        sidecar.now = silent_for
        async with observer(tmp_path / "s", second):
            assert await first.read() == b""
            assert [each.id for each in sidecar.taken] == ["n1", second["node_id"]]
            assert sidecar.up
        await until(lambda: sidecar.taken[-1] == StatusLost(observer=True))


async def test_a_node_with_a_new_address_is_logged_once_and_gets_in_when_the_old_one_is_gone(
    tmp_path, caplog
):
    moved = ASKS | {"address": "z:9"}
    async with listening(tmp_path / "s") as sidecar:
        async with observer(tmp_path / "s", ASKS):
            await until(lambda: sidecar.up)
            for _ in range(3):
                async with observer(tmp_path / "s", moved) as (reader, _):
                    await reader.read()
            (warning,) = [each for each in caplog.records if each.levelname == "WARNING"]
            assert "refused n1 at z:9, because n1 at a:1" in str(warning.fields["error"])
        await until(lambda: not sidecar.up)
        async with observer(tmp_path / "s", moved):
            await until(lambda: sidecar.up)
            assert (sidecar.taken[-1], sidecar.source.trouble) == (NodeIdentity("n1", "z:9", 1.0), "")


async def test_connections_without_a_hello_are_limited_and_replace_no_node(tmp_path):
    async with listening(tmp_path / "s") as sidecar, observer(tmp_path / "s", ASKS) as (_, node):
        await until(lambda: sidecar.up)
        idle = [await asyncio.open_unix_connection(tmp_path / "s") for _ in range(9)]
        assert await idle[0][0].read() == b""
        node.write(lines(DROPPED))
        await until(lambda: sidecar.inputs.dropped)
        for _, writer in idle:
            await hang_up(writer)
