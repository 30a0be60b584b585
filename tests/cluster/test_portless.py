"""Which members can't be probed, and which evidence counts for them. H is one second."""

import pytest

from raft_exporter.cluster.addresses import is_portless
from raft_exporter.cluster.evidence import HeartbeatFailed, Server, StatusLost
from raft_exporter.config.addresses import parse_address
from raft_exporter.runtime.errors import ConfigError
from tests.cluster.story import Story, answered, examples, leading, probe, report, row, status

N1, N2, N3 = (Server(f"n{number}", f"bus.n{number}") for number in (1, 2, 3))


@pytest.mark.parametrize("address", ["10.0.0.1:7000", "[::1]:7000", "vault-0.vault_internal:8201", "a:65535"])
def test_the_sidecar_can_probe_an_address_with_a_port(address):
    assert parse_address(address)
    assert not is_portless(address)


@pytest.mark.parametrize(
    "address",
    ["bus.n1", "10.0.0.1", "::1", ":7000", "a:0", "a:65536", "a:b", "nats://a:1", "/ip4/10.0.0.1/tcp/1"],
)
def test_it_can_probe_no_other_address(address):
    with pytest.raises(ConfigError):
        parse_address(address)
    assert is_portless(address)


def test_an_unknown_address_may_have_a_port():
    assert not is_portless("")


def test_probes_decide_if_the_configuration_of_the_sidecar_has_a_port():
    story = Story(N1, N2, N3, node=N1)
    story.take(probe("n3"))
    story.repeat(20, leading(), answered("n2"), HeartbeatFailed("n3"))
    assert story.state("n3") == "unknown"


@examples(
    "own, failure, expected",
    {
        "of this leader": (leading(), HeartbeatFailed("n3"), "offline"),
        "from before the election": (leading(), HeartbeatFailed("n3", age=30.0), "unknown"),
        "of a former leader": (status(), HeartbeatFailed("n3"), "unknown"),
    },
)
def test_a_failed_heartbeat_counts_without_a_sink(own, failure, expected):
    story = Story(N1, N2, N3, node=N1)
    story.repeat(20, own, failure)
    assert story.state("n3") == expected


@examples(
    "lost, expected",
    {
        "the observer": (StatusLost(observer=True), [(1.5, "suspect"), (4.0, "offline")]),
        "the port of the API": (StatusLost(refused=True), [(1.5, "suspect"), (4.0, "offline")]),
        "an API that rejects the token": (StatusLost(), [(1.5, "unknown")]),
    },
)
def test_only_a_closed_connection_shows_that_the_process_has_ended(lost, expected):
    story = Story(N1, N2, N3, node=N3)
    story.repeat(1, status())
    assert story.repeat(20, lost) == expected
    assert [row.gone for row in story.rows().values()] == [True] * (expected[-1][1] == "offline")


def test_a_member_recovers_although_its_idle_main_loop_reports_rarely():
    story = Story(N1, N2, N3, node=N1)
    assert story.repeat(5, status(), report("n3", row("n3", gone=True)))[-1][1] == "offline"
    for step in range(8):
        own = row("n3", heartbeat=0.0, raft=step % 4 / 2)
        story.detect(status(), report("n3", own), at=story.now + 0.5)
    assert story.state("n3") == "online"
