"""A host has booted without the volume of its data directory."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, StatusLost
from raft_exporter.cluster.volume import DataPlace, MissingVolume
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.alerts.series import LABEL_LENGTH
from tests.cluster.story import fetched
from tests.health.restarts import new_pod
from tests.health.sidecars import Sidecars

MISSING = MissingVolume(DataPlace("/opt/vault/data", "/opt/vault", ("/",)))


def lacking(*nodes, size=3, missing=MISSING, **options):
    sidecars = Sidecars(size, writes=True, **options).configure(
        profile=profile_of("vault", auto_unseal=False)
    )
    return sidecars.configure(*nodes, missing_volume=missing)


def seal(sidecars, *nodes):
    sidecars.dead |= set(nodes)
    for node in nodes:
        sidecars.evidence[node] = [StatusLost(sealed=True)]
    return sidecars.configure(*nodes, node_failure="sealed", node_error="the node is sealed")


def alerts(sidecars, node):
    exported = sidecars[node].series.values()
    return {each.problem.check.alert: each.problem for each in exported if not each.has_ended}


def test_a_ticket_waits_for_a_slow_mount_and_its_step_saves_the_data_first():
    sidecars = lacking("n2")
    assert not alerts(sidecars.run(40), "n2")
    (ticket,) = alerts(sidecars.run(8), "n2").values()
    assert [each.title for each in sidecars["n1"].verdict().problems] == [ticket.title]
    assert (ticket.title, ticket.pages) == ("n2 is missing its data volume.", False)
    assert "accept-loss --volume" in ticket.text
    order = ["Stop n2", "copy its data directory", "mount the volume", "start with that copy"]
    assert sorted(order, key=ticket.step.index) == order

    sidecars.configure(missing_volume=None).run(5)
    assert (sidecars.statuses(), sidecars.released()) == ({"ok"}, {"n1", "n2", "n3"})


def test_a_volume_that_was_mounted_under_the_server_gets_another_step():
    sidecars = lacking("n2", missing=replace(MISSING, is_mounted_late=True)).run(48)
    (ticket,) = alerts(sidecars, "n2").values()
    assert ticket.title == "n2 was started before its data volume was mounted."
    assert ticket.step.index("unmount the volume") < ticket.step.index("copy the data directory")
    assert sidecars.released() == {"n2"}


@pytest.mark.parametrize("size", [3, 5])
def test_only_that_server_may_restart_even_before_the_ticket(size):
    sidecars = lacking("n2", size=size).run(1)
    assert sidecars.released() == {"n2"}
    (reason,) = sidecars.advice("n1", "n3").reasons
    assert reason.startswith("n2 is missing its data volume.")
    assert "accept-loss --volume" in reason
    own = sidecars.advice("n1", "n2")
    assert (own.repair, own.only_lacks_volume) == (True, True)
    assert "copy its data directory" in own.evidence


def test_servers_that_all_lack_their_volumes_are_repaired_in_turn():
    sidecars = lacking().run(17)
    assert sidecars.released() == {"n1", "n2", "n3"}
    sidecars.dead = {"n3"}
    assert sidecars.run(8).released() == {"n3"}
    assert not sidecars.advice("n1", "n3").only_lacks_volume


def test_other_repairs_still_get_a_yes():
    sidecars = lacking("n2", size=5)
    sidecars.frozen = {"n3"}
    assert sidecars.run(20).released() == {"n2", "n3"}


def test_a_non_voter_may_restart_only_if_it_has_failed():
    sidecars = lacking("n2", non_voters=1).run(1)
    assert sidecars.released() == {"n2"}
    sidecars.frozen = {"n4"}
    assert sidecars.run(20).released() == {"n2", "n4"}


@pytest.mark.parametrize("seconds", [1, 17])
def test_the_end_of_its_sidecar_allows_no_restart(seconds):
    sidecars = lacking("n4", non_voters=1).run(seconds)
    sidecars.stopped = {"n4"}
    assert sidecars.run(20).released() <= {"n4"}


@pytest.mark.parametrize("store", [False, True])
def test_a_new_sidecar_learns_of_the_ticket_of_a_stopped_one(store):
    sidecars = lacking("n4", non_voters=1).run(17)
    sidecars.stopped = {"n4"}
    reasons = sidecars.run(15).restart("n1", store=store).run(15).advice("n1", "n2").reasons
    assert reasons[0].startswith("n4 is missing its data volume.")


def test_turning_the_check_off_allows_restarts():
    assert lacking("n2").configure(disabled=frozenset({"address_changed"})).run(1).released() == {
        "n1",
        "n2",
        "n3",
    }


@pytest.mark.parametrize("node", ["n1", "n2", "n3"])
def test_the_page_about_the_sealed_server_names_the_volume_before_the_unseal(node):
    page = alerts(seal(lacking("n2"), "n2").run(20), node)["RaftQuorumAtRisk"]
    assert page.title == "One more failure stops writes. n2 is sealed. n2 is missing its data volume."
    order = ["copy its data directory", "mount the volume", "unseal", "Do not restart n1 or n3"]
    assert sorted(order, key=page.step.lower().replace("do not", "Do not").index) == order


def test_the_page_about_another_sealed_server_keeps_its_step():
    page = alerts(seal(lacking("n2"), "n3").run(20), "n1")["RaftQuorumAtRisk"]
    assert page.step.startswith("Unseal n3")


@pytest.mark.slow
def test_the_ticket_about_a_server_that_is_down_names_the_volume_before_the_start():
    sidecars = lacking("n2", size=5)
    sidecars.dead = {"n2"}
    ticket = alerts(sidecars.run(70), "n1")["RaftPeerOffline"]
    assert ticket.step.startswith("First repair the volume on n2")


def test_the_page_about_a_lost_quorum_names_the_volume_and_the_other_voter():
    sidecars = seal(lacking("n2"), "n2")
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    page = alerts(sidecars.run(20), "n1")["RaftQuorumLost"]
    assert page.step.startswith("First repair the volume on n2")
    assert "Start any voter that is down." in page.step
    assert len(page.step) < 2 * LABEL_LENGTH - 30


def test_the_others_hear_of_the_volume_from_a_sidecar_that_has_forgotten_its_id():
    sidecars = lacking("n2")
    sidecars.dead = {"n2"}
    sidecars.deaf = {("n1", "n2"), ("n3", "n2")}
    answer = ProbeResult(
        "n2", ProbeKind.SIDECAR, Outcome.BAD_ANSWER, host_age=0.0, sealed=True, lacks_volume=True
    )
    sidecars.evidence["n1"] = sidecars.evidence["n3"] = [answer]
    assert "n2 is missing its data volume." in alerts(sidecars.run(30), "n1")["RaftQuorumAtRisk"].title
    sidecars.evidence["n1"] = [fetched("n2")]
    assert "volume" not in alerts(sidecars.run(2), "n1")["RaftQuorumAtRisk"].title


def test_a_sealed_server_without_any_members_is_not_told_to_unseal_first():
    story = new_pod(5, missing_volume=MISSING, auto_unseal=False)
    (series,) = story.series.values()
    assert series.problem.step.startswith("First repair the volume on vault-2")
    assert story.verdict().unknown.startswith("vault-2 is missing its data volume. First repair")
