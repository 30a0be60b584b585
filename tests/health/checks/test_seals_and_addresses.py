"""Seals, new addresses, crashes and names, as the clusters of companies have them."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Role, ServerOpinion, StatusLost
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import N1, N2, N3, Server, Story, probe, refused, status, unreachable
from tests.health.sidecars import Sidecars

HOUR, DAY = 3600, 86_400
UUID = "1165ae2a-0000-4222-8333-444444444444"
ALL = (probe("n1"), probe("n2"), probe("n3"))


def alert(story, check):
    return next(each for each in story.verdict().problems if each.check.name == check)


def with_profile(profile, size=3):
    sidecars = Sidecars(size)
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(profile=profile)
    return sidecars


@pytest.mark.parametrize(
    ("auto_unseal", "restarts", "unseals"), [(True, True, False), (False, False, True), (None, True, True)]
)
def test_the_first_step_for_a_sealed_server_fits_its_seal(auto_unseal, restarts, unseals):
    sidecars = with_profile(profile_of("vault", auto_unseal=auto_unseal))
    sidecars.dead, sidecars.evidence["n3"] = {"n3"}, [StatusLost(sealed=True)]
    step = alert(sidecars.run(30)["n1"], "peer_offline").step
    assert ("restart it" in step, "Unseal n3" in step) == (restarts, unseals)


@pytest.mark.slow
@pytest.mark.parametrize("size", [3, 5])
def test_no_sidecar_allows_a_restart_while_the_seal_of_the_leader_fails(size):
    sidecars = Sidecars(size)
    assert sidecars.released() == sidecars.stories.keys()
    sidecars.evidence["n1"] = [ServerOpinion(seal_fails=True)]
    assert sidecars.run(2).released() == set()
    assert sidecars.run(30).answers() == {("n1", True, "seal_failing n1")}
    sidecars.dead = {"n3"}
    assert sidecars.run(20).released() == {"n3"}  # it is down anyway
    sidecars.dead, sidecars.evidence["n1"] = set(), [ServerOpinion()]
    assert sidecars.run(30).released() == sidecars.stories.keys()


def test_a_member_at_a_new_address_is_named_with_both_addresses():
    story, moved = Story(), ServerOpinion(moved=(("n3", "10.0.0.33:7000"),))
    story.run(10, status(), *ALL)
    story.run(60, status(), moved, *ALL[:2], unreachable("n3"))
    found = alert(story, "peer_offline")
    assert (found.cause.name, alert(story, "quorum_at_risk").cause.name) == ("moved", "moved")
    assert "10.0.0.33:7000" in found.text
    assert "(10.0.0.3)" in found.step


def test_the_sidecar_of_a_moved_follower_reports_it_although_there_is_a_leader():
    story = Story()
    moved = ServerOpinion(address="10.0.0.11:7000", moved=(("n1", "10.0.0.11:7000"),))
    story.run(30, status(), moved, *ALL[1:], unreachable("n1"))
    assert "address_changed n1" in story.names()


def test_without_a_quorum_no_step_removes_a_moved_member():
    story = Story()
    story.run(10, status(), *ALL)
    moved = ServerOpinion(moved=(("n2", "10.0.0.22:7000"), ("n3", "10.0.0.33:7000")))
    story.run(30, status(Role.CANDIDATE, ""), moved, probe("n1"), refused("n2"), refused("n3"))
    (found,) = (each for each in story.active if each.check.name == "quorum_lost")
    assert found.cause.name == "moved"
    assert "data directory" not in found.step


def crashing(rounds):
    sidecars = Sidecars()
    for _ in range(rounds):
        for node in ("n2", "n3", "n1"):
            sidecars.dead, sidecars.leader = {node}, "n2" if node == "n1" else "n1"
            sidecars.run(4).dead = set()
            sidecars.run(8)
    sidecars.leader = ""
    return sidecars


@pytest.mark.slow
@pytest.mark.parametrize(("rounds", "is_named"), [(1, False), (4, True)])
def test_a_page_says_that_the_servers_keep_crashing(rounds, is_named):
    sidecars = crashing(rounds)
    sidecars.dead = {"n2", "n3"}
    assert ("look for a panic" in alert(sidecars.run(15)["n1"], "quorum_lost").text) is is_named


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "check", "step"),
    [
        ("sealed", "quorum_lost", "Unseal n3"),
        ("host", "quorum_lost", "network"),
        ("firewall", "no_leader", "On n3 (10.0.0.3), check the firewall"),
    ],
)
def test_a_voter_that_crashes_does_not_hide_the_first_step_for_another_one(fault, check, step):
    sidecars = with_profile(profile_of("vault", auto_unseal=False))
    for dead in [{"n2"}, set()] * 4:
        sidecars.dead = dead
        sidecars.run(8)
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""
    if fault == "sealed":
        sidecars.evidence["n3"] = [StatusLost(sealed=True)]
    elif fault == "host":
        sidecars.stopped = {"n3"}
    else:
        sidecars.dead.remove("n3")
        sidecars.block("n3")
    assert step in alert(sidecars.run(20)["n1"], check).step


@pytest.mark.parametrize(
    ("left", "lifetime", "soon"),
    [
        (13 * DAY, None, True),
        (15 * DAY, 365 * DAY, False),
        (13 * DAY, 90 * DAY, True),
        (9 * DAY, 30 * DAY, False),
        (2 * HOUR, DAY, False),
        (HOUR, DAY, True),
    ],
)
def test_a_short_lived_certificate_expires_soon_only_at_its_very_end(left, lifetime, soon):
    story = Story()
    story.run(
        70, status(), *ALL[:2], probe("n3", certificate_left=left, certificate_lifetime=lifetime), every=1
    )
    assert DEFAULT_LIMITS.is_certificate_due(left, lifetime) is soon
    assert story.names() == ({"certificate_expiring n3"} if soon else set())


@pytest.mark.parametrize(("threshold", "grows"), [(None, True), (16_384, True), (500_000, False)])
def test_a_log_may_grow_up_to_the_snapshot_threshold_of_its_server(threshold, grows):
    story = Story()
    large = status(last_log_index=400_000)
    logs = (replace(each, last_log_index=400_000) for each in ALL)
    story.run(610, large, ServerOpinion(snapshot_threshold=threshold), *logs, every=1)
    assert ("log_growing n1" in story.names()) is grows


def test_the_time_until_a_snapshot_follows_the_trailing_logs_of_the_server():
    sidecars = Sidecars(writes=True).run(70)
    usual = sidecars.advice("n1", "n2").away_seconds
    sidecars.evidence["n1"] = [ServerOpinion(trailing_logs=102_400)]
    assert sidecars.run(1).advice("n1", "n2").away_seconds == pytest.approx(10 * usual, rel=0.05)


def test_a_removed_server_is_not_told_to_unseal_with_its_data():
    story = Story()
    story.sidecar = SidecarStatus(profile=profile_of("vault"), node_failure="removed")
    story.table.inputs.up["node"] = False
    story.run(130, *ALL, every=1)
    found = alert(story, "source_down")
    assert found.cause.name == "removed"
    assert (
        "unseal" not in f"{found.title} {found.text} {found.step}".lower().partition("empty the directory")[0]
    )


@pytest.mark.parametrize(("name", "shown"), [("consul-3", "consul-3"), ("", "10.0.0.3")])
def test_a_notification_has_no_uuid(name, shown):
    story = Story(N1, N2, Server(UUID, N3.address, name=name))
    story.run(10, status(), *ALL[:2], probe(UUID))
    story.run(40, status(), *ALL[:2], refused(UUID))
    for each in story.verdict().problems:
        assert shown in each.title
        assert UUID not in f"{each.title} {each.text} {each.step}"
    assert alert(story, "peer_offline").name == shown
    advice = restart_advice(story.table, story.health, UUID, story.now)
    assert (advice.id, advice.name) == (UUID, shown)


@pytest.mark.parametrize(("name", "shown"), [("consul-1", "consul-1"), ("", "10.0.0.1 ")])
def test_a_server_outside_of_the_configuration_is_named_as_it_names_itself(name, shown):
    story = Story(N2, N3, node=Server(UUID, N1.address))
    story.run(130, status(), ServerOpinion(name=name), *ALL[1:], every=1)
    assert alert(story, "node_removed").title.startswith(shown)
