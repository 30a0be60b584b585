"""A fault that lasts stays open when a sidecar, a source or a history is lost. n1 leads."""

import random

import pytest

from raft_exporter.cluster.evidence import ServerOpinion
from raft_exporter.cluster.observation import LocalFault
from raft_exporter.cluster.observation_log import WINDOW
from raft_exporter.health.problems.problem import Phase
from tests.cluster.story import examples, refused
from tests.health.faults import FAILS, GIB, set_free_disk
from tests.health.hosts import DOWN, Hosts
from tests.health.restarts import waiting

PAGE, TICKET = ("leader_unresponsive", "n1"), ("disk_full_soon", "n3")


def close_leaders_port(sidecars):
    sidecars.blocked = {(node, "n1"): refused for node in sidecars.stories if node != "n1"}
    sidecars.run(15)
    return PAGE


def break_forwarding(sidecars):
    sidecars.evidence |= {node: [FAILS] for node in sidecars.stories if node != "n1"}
    sidecars.run(28)
    return PAGE


def fill_disk(sidecars):
    set_free_disk(sidecars, GIB // 10).run(63)
    return TICKET


def repair(sidecars):
    sidecars.blocked, sidecars.evidence = {}, {node: [ServerOpinion()] for node in sidecars.stories}
    return set_free_disk(sidecars, 100 * GIB)


def open_problems(story):
    return {each.key: each for each in story.active}


def assert_open(sidecars, key, seconds):
    for _ in range(seconds):
        running = [sidecars[node] for node in sidecars.run(1).stories.keys() - sidecars.stopped]
        series = (story.series.get(key) for story in running)
        assert [each.resolution for each in series if each and "work" in each.resolution] == []
        assert any(key in open_problems(story) for story in running)
        if sidecars.dead and len(sidecars.stories) == 3:
            assert sidecars.released() <= sidecars.dead


def reboot(sidecars, node, key, seconds=15, *, store=True):
    sidecars.dead = {node}
    restart_sidecar(sidecars, node, key, seconds, store=store)


def restart_sidecar(sidecars, node, key, seconds, *, store):
    """The new sidecar needs some time for its first test of the forwarding."""
    sidecars.stopped, evidence = {node}, sidecars.evidence[node]
    assert_open(sidecars, key, seconds)
    sidecars.dead, sidecars.evidence[node] = set(), []
    sidecars.restart(node, store=store).run(12).evidence[node] = evidence
    assert any(key in story.series for story in sidecars.stories.values())
    sidecars.run(3)


def lose_api(sidecars, node, key, seconds, **_):
    sidecars.status[node] = None
    assert_open(sidecars, key, seconds)
    sidecars.status[node] = {}


FAULTS = close_leaders_port, break_forwarding, fill_disk


@pytest.mark.parametrize("fault", FAULTS)
def test_a_reboot_repairs_nothing(fault):
    sidecars = waiting(300.0)
    reboot(sidecars, "n3", fault(sidecars))


@pytest.mark.parametrize(("fault", "writes"), [(close_leaders_port, None), (break_forwarding, False)])
def test_a_voter_that_is_down_does_not_forward(fault, writes):
    sidecars = waiting(300.0)
    fault(sidecars)
    sidecars.dead = sidecars.stopped = {"n3"}
    assert sidecars.run(40).answers() == {("n1", writes, "leader_unresponsive n1")}
    assert repair(sidecars).run(8).answers() == {("n1", True)}


def test_the_page_stays_without_the_followers_sidecars():
    sidecars = waiting(300.0)
    close_leaders_port(sidecars)
    sidecars.stopped = {"n2", "n3"}
    assert PAGE in open_problems(sidecars.run(70)["n1"])


def test_the_ticket_of_a_host_that_is_down_is_unverified():
    sidecars = waiting(30.0)
    fill_disk(sidecars)
    sidecars.dead = sidecars.stopped = {"n3"}
    assert_open(sidecars, TICKET, 30)
    assert open_problems(sidecars["n1"])[TICKET].phase is Phase.UNVERIFIED


@pytest.mark.slow
@examples(
    ("check", "seconds", "views", "stays"),
    {
        "a confirmed fault": ("disk_full_soon", 63, {}, True),
        "a fault that was not confirmed yet": ("disk_full_soon", 10, {}, False),
        "a loss of data, which may be accepted": ("data_lost", 63, {}, False),
        "a server that has its own alert": ("source_down", 63, {"n3": DOWN}, False),
    },
)
def test_new_sidecars_keep_the_alert_of_one_that_is_long_silent(check, seconds, views, stays):
    hosts = Hosts().run(seconds, own={"n3": {"faults": frozenset({LocalFault(check, "n3", wait=60)})}})
    hosts.run(WINDOW + 30, silent=["n3"], views=views)
    for node in ("n1", "n2"):
        hosts.restart(node)
        hosts.run(5, silent=["n3"], views=views)
    hosts.run(65, silent=["n3"], views=views)
    assert [(check, "n3", (), False) in hosts.alerts(node) for node in ("n1", "n2")] == [stays] * 2


@pytest.mark.parametrize("node", ["n1", "n3"])
def test_a_sidecar_with_an_old_database_does_not_bring_back_a_repaired_fault(node):
    sidecars = set_free_disk(waiting(), 0).run(8)
    sidecars.stopped = {node}
    set_free_disk(sidecars, 100 * GIB).run(4).now += WINDOW + 60
    sidecars.run(4).restart(node, store=True)
    assert [sidecars.run(0.5)[node].series for _ in range(12)] == [{}] * 12


def test_a_new_sidecar_cannot_tell_that_a_disk_has_stopped_filling():
    sidecars = waiting(300.0)
    fill_disk(sidecars)
    assert_open(set_free_disk(sidecars.restart("n3", store=True), GIB), TICKET, 30)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(9))
def test_no_loss_of_evidence_ends_a_problem_and_the_repair_does(seed):
    rng = random.Random(seed)
    sidecars = waiting(300.0, size=rng.choice((3, 3, 5)))
    sidecars.writes = rng.random() < 0.5
    key = FAULTS[seed % len(FAULTS)](sidecars)
    for loss in rng.sample((reboot, restart_sidecar, lose_api), 2):
        node = rng.choice(("n2", "n3") if loss is reboot else ("n1", "n2", "n3"))
        loss(sidecars, node, key, rng.randrange(2, 30), store=rng.random() < 0.5)
        assert_open(sidecars, key, rng.randrange(3, 15))
    assert repair(sidecars).run(50).statuses() == {"ok"}
    assert sidecars.run(20).released() == sidecars.stories.keys()  # a page ends a minute after its problem


def test_only_the_server_can_end_a_page_about_its_gossip():
    sidecars = waiting()
    sidecars.evidence["n2"] = [ServerOpinion(failed_in_gossip=("n1",))]
    lose_api(sidecars.run(12), "n2", PAGE, 10)
    assert repair(sidecars).run(5).statuses() == {"ok"}


def test_gossip_gets_time_to_find_a_member_that_has_returned():
    sidecars = waiting()
    sidecars.dead = {"n3"}
    sidecars.run(8).dead, sidecars.evidence["n2"] = set(), [ServerOpinion(failed_in_gossip=("n3",))]
    assert [sidecars.run(30).statuses() for _ in range(2)] == [{"ok"}, {"warning"}]
