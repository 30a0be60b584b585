"""The probes of all members."""

import asyncio
from contextlib import asynccontextmanager

import pytest

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, NodeStatus, Outcome, Role, Server
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config import Config, NodeConfig
from raft_exporter.config.schema import ProbeConfig
from raft_exporter.sources.probe.prober import Prober
from raft_exporter.sources.probe.source import ProbeSource
from tests.cluster.story import examples, unanswered
from tests.serving import serving
from tests.sources.fakes import always
from tests.sources.probe.probing import answer, outcomes
from tests.waiting import until


def members(size):
    return Configuration(tuple(Server(f"n{each}", f"127.0.0.1:{each}") for each in range(1, size + 1)))


class StoppedClock:
    """Records how long a prober waits. It continues when the test takes the value."""

    def __init__(self):
        self.rests = asyncio.Queue()

    def now(self):
        return 0.0

    async def sleep_until(self, due):
        self.rests.put_nowait((due, resume := asyncio.Event()))
        await resume.wait()


@pytest.mark.parametrize(
    ("change", "interval"),
    [
        pytest.param(lambda state: state.take(members(9), 0.0), 0.5, id="nine members"),
        pytest.param(lambda state: state.take(members(10), 0.0), 1 / 1.2, id="ten members"),
        pytest.param(lambda state: state.adopt(Thresholds.of(0.4), (), 0.0), 0.2, id="reload"),
        pytest.param(
            lambda state: state.take(NodeIdentity("n1", "127.0.0.1:1", heartbeat_timeout=0.6), 0.0),
            0.3,
            id="the node reports its timeout",
        ),
    ],
)
async def test_a_running_prober_follows_the_interval(change, interval, monkeypatch):
    async def probe(prober):
        prober._report(Outcome.OK)

    monkeypatch.setattr(Prober, "_probe", probe)
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    state.take(members(1), 0.0)
    source = ProbeSource(state, lambda _: None, lambda: None)
    await source.start(Config())
    source.update(0.0)
    (prober,) = source._probers.workers()
    prober.clock = StoppedClock()
    due, resume = await prober.clock.rests.get()
    assert due == 0.5
    change(state)
    source.update(0.0)
    resume.set()
    due, _ = await prober.clock.rests.get()
    await asyncio.wait(source.stop())
    assert due == pytest.approx(interval)
    assert prober.timing.timeout == pytest.approx(min(interval, 0.5))


@pytest.mark.parametrize(
    ("kind", "requires_tls", "now", "expected"),
    [
        ("consul", False, 1.0, (False, False)),
        ("consul", True, 1.0, (True, False)),
        ("rqlite", False, 1.0, (False, False)),
        ("rqlite", True, 1.0, (True, True)),
        ("rqlite", True, 3.0, (True, False)),
    ],
)
async def test_a_port_with_tls_gets_only_what_its_server_does_not_log(kind, requires_tls, now, expected):
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    for each in (NodeIdentity("n1", "127.0.0.1:1"), members(1), NodeStatus(Role.LEADER, last_log_index=7)):
        state.take(each, 0.0)
    source = ProbeSource(state, lambda _: None, lambda: kind, lambda: requires_tls)
    await source.start(Config())
    source.update(now)
    (prober,) = source._probers.workers()
    await asyncio.wait(source.stop())
    assert (prober.lacks_tls, prober.only_touches) == expected


@pytest.mark.parametrize(("stored", "answered"), [(None, "n1"), ("old", "n1"), (None, "")])
async def test_the_own_node_counts_with_the_id_in_its_answer_or_with_its_address(stored, answered, caplog):
    state = ClusterState(Thresholds.of(1.0), (), 0.0)
    state.node.id = stored
    source = ProbeSource(state, lambda evidence: state.take(evidence, 0.0), lambda: None)
    async with serving(always(answer(answered))) as port:
        address = f"127.0.0.1:{port}"
        await source.start(Config(node=NodeConfig(raft=address)))
        source.update(0.0)
        await until(lambda: state.node.introduced or state.members[stored or address].is_probed)
        await asyncio.wait(source.stop())
    assert [(each.server.id, each.server.address) for each in state.members.voters] == [
        (answered or address, address)
    ]
    assert ("the node does not report its id: set node.id" in caplog.messages) is (not answered)


@asynccontextmanager
async def probed(handler, config):
    """Probe one member at a server with this handler. Yield the state, and a list of the results."""
    results = []
    state = ClusterState(Thresholds.of(0.02), (), 0.0)
    async with serving(handler) as port:
        state.take(Configuration((Server("n2", f"127.0.0.1:{port}"),)), 0.0)
        source = ProbeSource(state, results.append, lambda: None)
        await source.start(config)
        source.update(0.0)
        try:
            yield source, state.members["n2"], results
        finally:
            await asyncio.wait(source.stop())


@examples(
    "config, guessed",
    {
        "nothing": (Config(), True),
        "a setting": (Config(probe=ProbeConfig(port="plain")), False),
        "a system": (Config(node=NodeConfig(system="dkron")), False),
    },
)
async def test_a_shared_port_closes_the_probe_when_its_input_ends(config, guessed):
    async def wait_for_more(reader, _):
        await reader.read()

    async with probed(wait_for_more, config) as (_, _, results):
        await until(lambda: Outcome.BAD_ANSWER in outcomes(results))
    assert {each.guessed for each in results} == {guessed}


async def test_a_slow_raft_port_still_answers_after_the_end_of_its_input():
    connections = []

    async def answer_late(reader, writer):
        connections.append(writer)
        if len(connections) == 1:
            await reader.read()
            writer.write(answer())
            await until(lambda: len(connections) > 1)  # a proxy may leave the connection open
        else:
            await always(answer())(reader, writer)

    async with probed(answer_late, Config()) as (_, _, results):
        await until(lambda: sum(each.outcome is Outcome.OK for each in results) >= 3)
    assert (len(connections), outcomes(results)) == (2, {Outcome.TIMEOUT, Outcome.OK})


async def test_a_port_that_has_answered_keeps_its_request_until_the_main_loop_works_without_it():
    ended = []

    async def answer_once(reader, writer):
        if not await reader.read(100):
            return  # on a busy machine, the prober can give up a connection before its first request
        if not ended:
            writer.write(answer())
        await reader.read()
        ended.append(True)

    async with probed(answer_once, Config()) as (source, member, results):
        (prober,) = source._probers.workers()
        prober.may_be_shared = False  # the first answer can take longer than the timeout of 10 ms
        await until(lambda: Outcome.OK in outcomes(results))
        source.update(0.0)
        results.clear()
        await until(lambda: len(results) > 10)
        assert prober.may_be_shared
        assert not ended
        member.add_probe(unanswered("n2"), 1.0, Thresholds.of(0.02))
        member.add_main_loop(2.0)
        source.update(2.0)
        await until(lambda: Outcome.BAD_ANSWER in outcomes(results))
