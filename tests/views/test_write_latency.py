"""The present write latency in the API, and in ``status``."""

import io

import pytest
from msgspec.structs import replace
from rich.console import Console

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.views.terminal.screen import Screen
from tests.health.sidecars import ProbingSidecars
from tests.web.fake_sidecar import cluster, member

VOTERS = "3 of 3 voters online, quorum 2, failure tolerance 1"


def test_each_sidecar_shows_the_latency_while_writes_work():
    sidecars = ProbingSidecars()
    sidecars.write_takes = 1.5
    sidecars.run(15)
    assert {sidecars.view(node).health.write_latency_seconds for node in sidecars.stories} == {1.5}
    sidecars.write_takes = 0
    assert sidecars.all_probes(WriteResult.FAILED).run(15).view("n1").health.write_latency_seconds is None


def output(seconds, *, in_terminal):
    view, out = cluster(member("n1"), member("n2"), member("n3")), io.StringIO()
    view = replace(view, health=replace(view.health, write_latency_seconds=seconds))
    Console(file=out, width=80, force_terminal=in_terminal, color_system=None).print(Screen(view))
    return out.getvalue().splitlines()


@pytest.mark.parametrize(
    ("seconds", "shown"), [(0.0002, "1 ms"), (0.0124, "12 ms"), (0.9996, "1 s"), (1.64, "1.6 s")]
)
def test_a_terminal_shows_the_latency(seconds, shown):
    assert f"{VOTERS}, write latency {shown}" in output(seconds, in_terminal=True)


def test_an_unknown_latency_is_left_out():
    assert VOTERS in output(None, in_terminal=True)


def test_the_latency_changes_nothing_in_a_pipe():
    assert output(0.012, in_terminal=False) == output(None, in_terminal=False)
