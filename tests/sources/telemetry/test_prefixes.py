"""The telemetry of another system on the same port is no evidence about the node."""

from itertools import permutations

import pytest

from raft_exporter.cluster.evidence import MainLoopWorked
from tests.sources.telemetry.listener import Listener

WORKS = "raft.thread.main.saturation:0.1|ms"


def heard(system, *lines):
    listener = Listener()
    listener.system = system
    listener.hear(*lines)
    listener.update(1.1)
    return listener


@pytest.mark.parametrize("host", ["", "n1.example."])
@pytest.mark.parametrize(("system", "other"), list(permutations(("consul", "nomad", "vault"), 2)))
def test_the_main_loop_of_another_system_proves_nothing(system, other, host):
    foreign = f"{other}.{host}{WORKS}"
    listener = heard(system, foreign, f"{system}.raft.replication.heartbeat.n2:1.5|ms", foreign)
    assert (listener.of(MainLoopWorked), listener.heartbeats) == ([], {"n2": 1})
    assert listener.rejected == {"other_system": 2}
    assert (listener.source.other_systems(30.0), listener.source.other_systems(90.0)) == ([other], [])


@pytest.mark.parametrize(
    ("system", "prefix"),
    [
        ("consul", "consul."),
        ("consul", "consul.nomad."),
        ("consul", "nomad-backend."),
        ("consul", "prod.vault."),
        ("consul", ""),
        ("vault", "openbao."),
        (None, "nomad."),
    ],
)
def test_any_other_prefix_counts(system, prefix):
    listener = heard(system, prefix + WORKS, "nomad.client.uptime:1|g")
    assert (len(listener.of(MainLoopWorked)), listener.rejected) == (1, {})
