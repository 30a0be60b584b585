"""The statements on one screen never contradict each other."""

import msgspec
import pytest
from rich.console import Console

from lab.judges.claims import contradictions
from raft_exporter.cluster.evidence import RequestServed
from raft_exporter.views.cluster_view import cluster_view
from raft_exporter.views.problems import problem_texts
from raft_exporter.views.terminal.problems import EffectLine
from tests.cluster.story import Story, probe, refused
from tests.health.lost_data import taken_over
from tests.health.sidecars import ProbingSidecars, Sidecars

CLAIMS = {
    True: ("Writes still work", "Writes work"),
    False: ("Writes are blocked", "No writes are possible", "Writes through most servers fail"),
    None: ("It is unknown whether writes work",),
}
"""The sentences about writes, by the value of ``writes`` beside which they may stand."""


def assert_consistent(view):
    health = view.health
    texts = " ".join((health.unknown, health.writes_text, *(each.text for each in problem_texts(health))))
    claimed = {writes for writes, claims in CLAIMS.items() if any(each in texts for each in claims)}
    assert claimed <= {health.writes}, texts
    assert list(contradictions(msgspec.to_builtins(view))) == []


def watch(sidecars, seconds):
    for _ in range(seconds):
        for node in sidecars.run(1).stories.keys() - sidecars.stopped:
            assert_consistent(sidecars.view(node))


@pytest.mark.parametrize("kind", [Sidecars, ProbingSidecars], ids=["idle", "write probe"])
@pytest.mark.parametrize(
    "fault",
    [
        {"stopped": {"n1"}},
        {"dead": {"n2", "n3"}, "leader": ""},
        {"dead": {"n2", "n3"}, "stopped": {"n2", "n3"}, "leader": ""},
        {"frozen": {"n1"}},
        {"evidence": {"n1": [RequestServed(served=False, waiting=20.0)], "n2": [], "n3": []}},
    ],
    ids=["the leader's sidecar stops", "no quorum", "alone", "a frozen leader", "no request is served"],
)
def test_all_sentences_about_writes_agree_while_a_second_fault_begins_and_ends(kind, fault):
    sidecars = kind()
    sidecars.dead = {"n3"}
    before = {name: getattr(sidecars.run(5), name) for name in fault}
    vars(sidecars).update(fault)
    watch(sidecars, 25)
    vars(sidecars).update(before)
    sidecars.evidence["n1"] = [RequestServed(served=True)]
    watch(sidecars, 10)


def test_a_sidecar_with_only_probes_does_not_say_that_writes_work():
    story = Story()
    story.run(5, probe("n1"), probe("n2"), probe("n3"))
    story.run(20, probe("n1"), probe("n2"), refused("n3"))
    view = cluster_view(story.table, story.now, 0.0, story.health)
    assert (view.health.writes, bool(view.health.checks)) == (None, True)
    assert_consistent(view)


def test_a_loss_of_data_is_a_risk_even_if_it_is_unknown_whether_writes_work():
    cluster = taken_over()
    cluster.writes, cluster.stopped = False, {"n3"}
    health = cluster.run(20).view("n1").health
    assert (health.writes, health.checks[0].check, health.status) == (None, "data_lost", "critical")
    console = Console(color_system=None)
    with console.capture() as output:
        console.print(EffectLine(health))
    assert output.get() == "▲ At risk\n"
