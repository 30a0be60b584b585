"""What the event log and the views say about a problem whose member gets an override."""

import pytest

from raft_exporter.cluster.evidence import Configuration
from raft_exporter.views.wording import sentence
from tests.cluster.story import N1, N2
from tests.health.sidecars import Sidecars
from tests.storage.sidecar import Sidecar


def ends(cluster):
    """Return the events of the problems that have ended at n1."""
    sidecar = Sidecar()
    sidecar.recorder.cleared(each for _, ended in cluster.events["n1"] for each in ended)
    return sidecar.events()


@pytest.mark.parametrize("state", ["online", "offline", "ignore"])
def test_an_override_mutes_the_risk_and_does_not_solve_it(state):
    cluster = Sidecars()
    cluster.dead.add("n2")
    cluster.run(60)
    for story in cluster.stories.values():
        story.override("n2", state)
    assert not ends(cluster.run(10))
    assert [each.muted for each in cluster["n1"].active if each.check.name == "quorum_at_risk"] == [True]
    assert cluster.view("n1").health.ending == ()


@pytest.mark.slow
def test_the_return_of_a_voter_solves_the_risk_while_another_one_has_an_override():
    cluster = Sidecars(5)
    cluster.dead |= {"n4", "n5"}
    for story in cluster.stories.values():
        story.override("n5", "ignore")
    cluster.run(60).dead.remove("n4")
    solved = {each.check for each in ends(cluster.run(30)) if sentence(each).startswith("solved")}
    assert solved == {"quorum_at_risk", "peer_offline"}


def test_each_sidecar_shows_a_maintenance_and_its_reservation():
    cluster = Sidecars()
    cluster.maintain("n2")
    cluster.run(10)
    cluster.maintain("n3")
    cluster.run(10)
    for node in ("n2", "n3"):
        members = {each.id: each for each in cluster.view(node).members}
        assert members[node].override.until_online
        assert [peer for peer, each in members.items() if each.reserved] == ["n2"]


@pytest.mark.slow
def test_the_override_of_a_voter_that_has_left_mutes_the_ticket_about_the_size():
    cluster = Sidecars()
    cluster["n1"].override("n3", "ignore")
    cluster.run(2).evidence = {node: [Configuration((N1, N2))] for node in cluster.stories}
    cluster.dead = cluster.stopped = {"n3"}
    assert not cluster.run(95)["n1"].series
    assert [each.muted for each in cluster["n1"].active if each.check.name == "voters_missing"] == [True]
