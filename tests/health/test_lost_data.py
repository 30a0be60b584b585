"""Committed writes that are lost, from the evidence to the page and its end."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Configuration, NodeIdentity, Role, ServerOpinion
from raft_exporter.cluster.history import ANNOUNCED_FOR, SHORT_LOG_PAGE, StoredHistory
from raft_exporter.cluster.known_identity import stored_at
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks import ending_word
from raft_exporter.views import metrics
from raft_exporter.views.verdict_metrics import VerdictMetrics
from tests.cluster.story import probe, refused
from tests.health.lost_data import NODES, PAGE, Cluster, recovered, taken_over
from tests.health.restarts import new_pod


def test_a_leader_with_another_identity_pages_with_its_name_and_the_rescue():
    cluster = Cluster().configure(profile=profile_of("consul")).serve("foreign").elect("n3").run(4)
    assert cluster.paging() == {*NODES}
    problem = cluster.page().problem
    assert problem.title == "n3 leads with the data of another cluster. Committed writes are missing."
    assert problem.step.startswith("Restart no server")
    assert "such as n1 (10.0.0.1), copy the data directory now. Save or restore no snapshot" in problem.step
    assert cluster.statuses() == {"critical"}
    assert cluster.released() == set()


def test_a_foreign_leader_that_is_no_member_is_named_by_its_address():
    cluster = Cluster().serve("foreign")
    cluster.status = {
        node: {"role": Role.FOLLOWER, "leader_id": "", "leader_address": "10.9.9.9:8300"} for node in NODES
    }
    assert cluster.run(4).page().problem.title.startswith("10.9.9.9:8300 leads with")


def test_a_server_with_the_new_data_is_not_named_for_the_rescue():
    cluster = taken_over()
    assert "such as" not in cluster.page("n3").problem.step
    cluster.evidence["n2"] = [ServerOpinion(cluster_id="foreign")]
    assert "n2 (10.0.0.2) had other data before, so check" in cluster.run(1).page("n2").problem.step


def test_each_sidecar_names_the_recovered_server_that_the_old_ones_overwrite():
    cluster = Cluster().lose_leader()
    cluster.writes, cluster.not_following = False, {"n2", "n3"}
    cluster.leader, cluster.logs["n1"] = "n1", 1100
    cluster.run(5).leader, cluster.not_following = "n2", {"n1"}
    assert cluster.run(8).paging() == {*NODES}
    assert all("such as n1 (10.0.0.1), copy" in cluster.page(node).problem.step for node in NODES)


@pytest.mark.parametrize("holder", NODES)
def test_a_server_whose_volume_was_rolled_back_is_not_named_for_the_rescue(holder):
    cluster = Cluster()
    cluster.writes = False
    cluster.logs[holder] += 10
    cluster.run(2).lose_leader().elect("n2", 900).writes = True
    assert cluster.run(6).paging() == {*NODES}
    assert not any("such as" in cluster.page(node).problem.step for node in NODES)


def test_a_dead_leader_that_alone_has_the_missing_writes_must_stay_stopped():
    cluster = Cluster()
    cluster.dead = {"n1"}
    assert cluster.lose_leader().elect("n2", 900).run(8).paging() == {*NODES}
    for node in NODES:
        assert "n1 (10.0.0.1) is down, and may have the missing writes" in cluster.page(node).problem.step


def test_the_end_of_an_outage_is_no_all_clear_while_writes_are_missing():
    cluster = Cluster()
    cluster.dead, cluster.leader = {"n2", "n3"}, ""
    cluster.run(20).dead = set()
    ended = cluster.elect("n1", 900).run(30)["n1"].series["quorum_lost", ""]
    assert ended.resolution.endswith("Committed writes are still missing.")


@pytest.mark.parametrize(("known", "sends_to_volume"), [("old", True), ("new", False), ("", False)])
def test_a_server_that_was_initialized_without_its_volume_is_sent_to_it(known, sends_to_volume):
    cluster = Cluster(known).serve("")
    for node, cluster_id in zip(NODES, ("old", "old", "new"), strict=True):
        cluster.evidence[node] = [ServerOpinion(cluster_id=cluster_id)]
    cluster.run(40)
    for node in NODES:
        step = cluster[node].series["two_clusters", "n3"].problem.step
        assert ("volume is mounted on n3" in step) is sends_to_volume


def test_the_page_keeps_the_name_of_a_foreign_leader_that_has_stopped():
    assert taken_over().lose_leader().page().problem.title.startswith("n3 leads with")


def test_a_foreign_leader_without_a_name_pages_too():
    cluster = Cluster().serve("foreign")
    cluster.status = {node: {"role": Role.FOLLOWER, "leader_id": ""} for node in NODES}
    assert cluster.run(4).page().problem.title == "The leader has the data of another cluster."


def test_one_reading_of_another_identity_proves_nothing():
    cluster = Cluster().serve("foreign").run(0.5).serve("old").run(20)
    assert not cluster.losses_found()


def test_one_reading_of_the_old_identity_ends_nothing():
    assert taken_over().serve("old").run(0.5).serve("").run(20).paging() == {*NODES}


def test_keys_that_rotate_are_the_same_identity_and_so_is_a_backup_with_the_first_key():
    cluster = Cluster("a")
    for keys in ("a b", "b", "b c", "c", "a"):
        cluster.serve(keys).run(3)
    assert not cluster.losses_found()


@pytest.mark.parametrize("identity", ["old", ""])
@pytest.mark.slow
def test_a_leader_whose_log_ends_below_the_mark_pages_even_after_its_log_has_grown(identity):
    cluster = recovered(identity).run(70)
    assert cluster.logs["n1"] > 1020
    assert cluster.paging() == {*NODES}
    assert cluster.page().problem.title == "Committed writes are missing."
    assert cluster.released() == set()


def test_the_survivor_knows_the_mark_from_the_sidecars_of_the_lost_servers():
    cluster = Cluster()
    cluster.without_entries = {"n3"}
    behind = cluster.run(20).logs["n3"]
    cluster.dead = cluster.stopped = {"n1", "n2"}
    cluster.lose_leader().elect("n3", behind).without_entries = set()
    assert cluster.run(8).paging() == {"n3"}


@pytest.mark.slow
def test_the_page_about_a_short_log_ends_after_half_an_hour_and_says_that_the_writes_are_lost():
    cluster = recovered().skip(SHORT_LOG_PAGE - 20).run(10)
    assert cluster.paging() == {*NODES}
    assert not cluster.run(15).paging()
    assert cluster.page().resolution == "The missing writes are still lost, unless you have restored them."
    assert cluster.losses_found() == cluster.run(70).losses_found()


def test_the_end_of_a_loss_is_not_called_solved():
    assert (ending_word("data_lost"), ending_word("no_leader")) == ("ended", "solved")


def test_the_page_about_a_foreign_leader_never_ends_by_itself():
    assert taken_over().skip(10 * SHORT_LOG_PAGE).run(10).paging() == {*NODES}


def test_a_restore_of_the_old_data_ends_the_page_although_its_log_is_shorter():
    cluster = taken_over().lose_leader().serve("rebuilt").elect("n1", 10).run(10)
    assert cluster.paging() == {*NODES}
    cluster.serve("old").run(5).lose_leader().elect("n2").run(10)
    assert not cluster.paging()
    assert cluster.page().resolution.startswith("The leader has this cluster's data again.")


def test_a_foreign_voter_is_not_missed_after_the_rescue():
    cluster = taken_over()
    cluster["n1"].take(Configuration(cluster.servers[:4]))
    cluster.run(1).skip(86_400).run(1)["n1"].take(Configuration(cluster.servers[:3]))
    roster = cluster.serve("old").run(3)["n1"].table.roster
    assert (roster.size, roster.vacancies) == (3, {})


def test_a_foreign_voter_that_has_stopped_is_not_missed_after_a_rebuild_with_new_ids():
    cluster = taken_over()
    story, new = cluster["n1"], replace(cluster.servers[0], id="new")
    story.take(Configuration(cluster.servers[:4]))
    cluster.evidence["n1"] = [refused("n4")]
    cluster.run(3)
    story.take(NodeIdentity(new.id, new.address), Configuration((new, *cluster.servers[1:3])))
    cluster.run(3).serve("old").run(3)
    assert (story.table.roster.size, "n4" in story.table.members) == (3, False)


@pytest.mark.parametrize("order", [1, -1], ids=["the id first", "the members first"])
def test_a_foreign_voter_that_has_stopped_is_not_missed_if_the_old_data_led_before_the_rebuild(order):
    cluster = taken_over()
    story, new = cluster["n1"], replace(cluster.servers[0], id="new")
    story.take(Configuration(cluster.servers[:4]))
    cluster.rewrite = lambda report: replace(report, roster=None)  # the other nodes are new too
    cluster.evidence["n1"] = [probe("n4")]
    cluster.run(5).evidence["n1"] = [refused("n4")]
    cluster.run(3).serve("old").run(10)
    assert (story.table.members["n4"].detected.state, story.table.history.loss) == ("offline", None)
    others = (replace(each, id=f"new-{each.id}") for each in cluster.servers[1:3])
    story.take(*[NodeIdentity(new.id, new.address), Configuration((new, *others))][::order])
    cluster.run(3)
    assert (story.table.roster.size, "n4" in story.table.members) == (3, False)


def test_a_foreign_voter_is_not_missed_if_the_new_id_is_read_before_the_new_members():
    cluster = taken_over()
    story, new = cluster["n1"], replace(cluster.servers[0], id="new")
    story.take(Configuration(cluster.servers[:4]))
    cluster.rewrite = lambda report: replace(report, roster=None)  # the other nodes are new too
    cluster.run(1).serve("old").run(3)
    story.take(NodeIdentity(new.id, new.address))
    cluster.run(1)
    story.take(Configuration((new, *cluster.servers[1:3])))
    cluster.run(3)
    assert (story.table.roster.size, story.table.roster.vacancies) == (3, {})


def test_a_sidecar_that_cannot_judge_ends_the_old_series_of_an_alert_that_it_still_raises():
    """Otherwise, the rule keeps the old text for 210 s, and the last message lacks its resolution."""
    cluster, link = taken_over(), "old"
    state, health = cluster["n1"].table, cluster["n1"].health
    exported = VerdictMetrics(state, health, lambda: link)

    def values():
        families = dict(exported.collect(health.verdict(state, cluster.now), 1, "own", cluster.now))
        ((_, witness),) = families[metrics.WITNESS]
        lost = {labels[-1]: int(value) for labels, value in families[metrics.ALERT] if "data_lost" in labels}
        return witness, lost

    assert values() == (Witness.MOST_REPORTS, {"old": 4})
    cluster["n1"].take(Configuration(cluster.servers[1:3]))
    cluster.run(1)
    link = "new"
    assert values() == (Witness.NO_MEMBER, {"old": 0, "new": 4})


def test_a_retired_host_learns_from_the_others_that_the_old_data_is_back():
    cluster = taken_over()
    cluster.dead = {"n3"}
    assert not cluster.lose_leader().serve("old").elect("n1").run(5).paging()


def test_a_short_log_that_turns_out_to_be_of_another_cluster_does_not_end_by_itself():
    cluster = recovered().serve("foreign").skip(SHORT_LOG_PAGE - 20).run(10)
    assert cluster.losses_found() == cluster.run(30).losses_found()
    assert cluster.paging() == {*NODES}


def test_a_short_log_does_not_replace_the_stored_loss_of_the_identity():
    cluster = taken_over().lose_leader().serve("").restart("n1", store=True)
    assert not cluster.elect("n1", 900).run(6)["n1"].table.history.loss.entries


def test_one_server_that_was_initialized_by_mistake_has_lost_nothing():
    cluster = Cluster()
    cluster.served["n3"], cluster.without_entries, cluster.logs["n3"] = "own", {"n3"}, 10
    cluster.status["n3"] = {"role": Role.LEADER, "leader_id": "n3"}
    assert not cluster.run(30).losses_found()


@pytest.mark.parametrize("deaf", [set(), {("n1", "n2"), ("n1", "n3")}])
def test_a_hung_leader_that_has_been_replaced_has_lost_nothing(deaf):
    cluster = Cluster("")
    cluster.without_entries, cluster.status["n1"] = {"n1"}, {"role": Role.LEADER, "leader_id": "n1"}
    cluster.leader = "n2"
    cluster.run(10).deaf = deaf
    assert not cluster.run(30).losses_found()


def test_failovers_and_restarts_lose_nothing():
    cluster = Cluster()
    for node in (*NODES, *NODES):
        cluster.lose_leader().restart(node, store=cluster.now < 30).elect(node).run(5)
    assert not cluster.losses_found()


def test_a_log_that_is_kept_only_in_memory_has_no_mark():
    cluster = Cluster("")
    cluster.status = {node: {"log_in_memory": True} for node in NODES}
    cluster.stopped = {*NODES}
    for node in NODES:
        cluster.restart(node)
    assert not cluster.run(5).lose_leader().elect("n1", 5).run(10).losses_found()


@pytest.mark.parametrize("identity", ["old", ""])
def test_the_record_survives_a_restart_of_all_sidecars_and_a_long_time(identity):
    cluster = Cluster(identity).lose_leader().skip(86_400)
    for node in NODES:
        cluster.restart(node, store=True)
    assert cluster.serve(identity and "new").elect("n1", 10).run(12).paging() == {*NODES}


@pytest.mark.parametrize("cause", [taken_over, recovered])
@pytest.mark.slow
def test_the_loss_survives_a_restart_of_all_sidecars(cause):
    cluster = cause().run(120)
    for node in NODES:
        cluster.restart(node, store=True)
    assert cluster.run(1).released() == set()
    assert cluster.run(8).paging() == {*NODES}


@pytest.mark.parametrize("identity", ["old", ""])
@pytest.mark.parametrize(
    ("stored_as", "name", "pages"),
    [("prod", "staging", False), ("prod", "prod", True), ("", "prod", True), ("prod", "", True)],
)
def test_a_record_pages_unless_it_was_stored_under_another_name(identity, stored_as, name, pages):
    cluster = Cluster(identity).lose_leader().restart_as(name, stored_as=stored_as)
    assert bool(cluster.serve(identity and "new").elect("n1", 10).run(12).paging()) is pages


def test_a_clone_does_not_inherit_an_announcement():
    cluster = Cluster().accept(announces=True).restart_as("staging", stored_as="prod").run(3)
    assert cluster.serve("foreign").run(4).paging() == {*NODES}


@pytest.mark.parametrize("cause", [taken_over, recovered])
def test_a_new_name_does_not_end_an_open_loss(cause):
    assert cause().restart_as("live", stored_as="prod").run(9).paging() == {*NODES}


def datacenter(**roots):
    """Return the identity of a federated datacenter that has stored each root at an index."""
    return " ".join(["domain", *(stored_at(root, index) for root, index in roots.items())])


def test_the_data_of_a_federated_sibling_pages_until_the_own_data_is_back():
    cluster = Cluster("domain").serve(datacenter(first=9)).run(2).serve(datacenter(first=14))
    assert cluster.run(4).paging() == {*NODES}
    assert not cluster.serve(datacenter(first=9)).run(4).paging()


def test_a_datacenter_that_stores_a_root_again_after_the_restore_of_its_backup_has_lost_nothing():
    cluster = Cluster(datacenter(first=9)).serve(datacenter(first=9, second=70)).run(2)
    assert not cluster.serve(datacenter(first=9, second=90)).run(5).losses_found()


def test_a_sidecar_without_a_database_copies_the_record_of_the_others():
    cluster = taken_over()
    for node in NODES:
        cluster.restart(node).run(15)
    assert all(cluster[node].table.history.loss for node in NODES)


@pytest.mark.parametrize(
    ("identity", "stored"), [("old", StoredHistory(0, ("other",), 50)), ("", StoredHistory(0, (), 99_999))]
)
@pytest.mark.parametrize("old_release", [(), ("n2",)])
@pytest.mark.slow
def test_a_database_of_another_cluster_or_from_before_a_rotation_is_outvoted(identity, stored, old_release):
    cluster = Cluster(identity)
    cluster.rewrite = lambda report: (
        replace(report, assessment=replace(report.assessment, history=None))
        if report.reporter in old_release
        else report
    )
    cluster.restart("n3")["n3"].table.history.restore(stored, cluster.now, cluster.now)
    assert not cluster.run(30).losses_found()
    assert cluster["n3"].table.history.report(cluster.now).agrees


def test_a_sidecar_that_has_missed_the_replacement_of_all_keys_does_not_page_in_the_next_outage():
    cluster = Cluster("first").serve("second first")
    cluster.served["n2"] = "second"
    cluster.run(3).serve("second").run(3)
    assert not cluster.lose_leader().run(6).losses_found()


def test_a_sidecar_does_not_give_up_its_record_while_the_one_that_may_confirm_it_is_down():
    cluster = Cluster().lose_leader()
    cluster.stopped = {"n2"}
    cluster.restart("n1", store=True).restart("n3").serve("new").elect("n1", 10)
    assert cluster.run(12).paging() == {"n1"}
    assert cluster.run(15).paging() == {"n1", "n3"}


def test_no_restart_is_allowed_while_a_loss_is_being_confirmed():
    cluster = Cluster().serve("foreign").run(1)
    assert not cluster.paging()
    assert cluster.advice("n1", "n2").reasons[0].startswith("Committed writes may be missing.")


@pytest.mark.slow
def test_the_loss_covers_tickets_and_the_risk_and_gives_them_its_first_step():
    cluster = taken_over().configure(refused_token="The token is rejected.", free_disk=0)
    cluster.dead = {"n2"}
    cluster.run(150)
    assert [*cluster["n1"].series] == [PAGE]
    problems = cluster["n1"].verdict().problems
    assert {"quorum_at_risk", "token_refused", "disk_full"} <= {each.check.name for each in problems}
    assert {each.step for each in problems} == {cluster.page().problem.step}


def test_the_loss_and_an_outage_do_not_hide_each_other():
    cluster = taken_over()
    cluster.dead, cluster.leader = {"n2", "n3"}, ""
    series = cluster.run(20)["n1"].series
    assert series.keys() == {PAGE, ("quorum_lost", "")}
    assert series["quorum_lost", ""].problem.step == series[PAGE].problem.step


@pytest.mark.parametrize("cause", [taken_over, recovered])
@pytest.mark.slow
def test_an_acceptance_at_one_sidecar_ends_the_page_at_all_and_the_next_loss_pages(cause):
    cluster = cause().accept().run(2)
    assert not cluster.paging()
    assert cluster["n2"].table.history.lacking_acceptance(["n1", "n3", "n4"]) == ["n4"]
    assert cluster.page().resolution.startswith("The missing writes are still lost")
    assert cluster.run(70).released() == {*NODES}
    assert cluster.serve("third").run(4).paging() == {*NODES}


@pytest.mark.parametrize("away", [60, 2 * ANNOUNCED_FOR])
@pytest.mark.parametrize("has_seen_loss", [True, False])
@pytest.mark.slow
def test_a_sidecar_that_was_down_during_the_acceptance_does_not_page_again(away, has_seen_loss):
    cluster = Cluster()
    cluster.stopped = set() if has_seen_loss else {"n3"}
    cluster.serve("foreign").run(4).stopped = {"n3"}
    cluster.run(5).accept().skip(away).run(5).restart("n3", store=True)
    for _ in range(30):
        assert not cluster.run(0.5).paging()


@pytest.mark.parametrize("identity", ["old", ""])
@pytest.mark.slow
def test_an_announced_rebuild_and_its_restore_do_not_page_even_if_all_hosts_reboot(identity):
    cluster = Cluster(identity).accept(announces=True).lose_leader().elect("n2").run(10).lose_leader()
    for node in NODES:
        cluster.restart(node, store=True)
    cluster.serve(identity and "new").elect("n1", 10).run(20).serve(identity).run(20)
    assert not cluster.losses_found()


@pytest.mark.parametrize("has_leader", [True, False])
@pytest.mark.slow
def test_an_announced_recovery_does_not_page_but_old_servers_that_overwrite_it_do(has_leader):
    cluster = Cluster() if has_leader else Cluster().lose_leader()
    cluster.accept(announces=True).lose_leader().elect("n1", 900).run(100)
    assert not cluster.losses_found()
    assert cluster.elect("n2", 1020).run(6).paging() == {*NODES}


def test_an_announcement_ends_after_two_hours():
    cluster = Cluster().accept(announces=True).skip(ANNOUNCED_FOR).run(5)
    assert cluster.serve("foreign").run(4).paging() == {*NODES}


def test_a_foreign_server_does_not_bring_the_announcement_of_its_own_cluster():
    foreign = Cluster("foreign").accept(announces=True)
    theirs = foreign["n1"].table.history.report(foreign.now)
    cluster = Cluster()
    cluster["n1"].table.history.take_report("n2", theirs, 0.0, cluster.now)
    assert cluster.serve("foreign").run(4).paging() == {*NODES}


def test_a_later_acceptance_wins_even_if_its_clock_is_behind():
    cluster = Cluster().accept("n1", announces=True)
    cluster["n2"].table.history.accept(0.0, "bob", "", cluster.now, announces=True)
    assert {cluster.run(1)[node].table.history.acceptance.author for node in NODES} == {"bob"}


def for_prometheus(story):
    """Return the labels and values of the three metrics with which Prometheus follows the data."""
    exported = VerdictMetrics(story.table, story.health)
    found = dict(exported.collect(story.health.verdict(story.table, story.now), None, "", story.now))
    return [dict(found[each]) for each in (metrics.IDENTITY, metrics.EMPTY, metrics.ACCEPTANCE)]


def test_a_sidecar_exports_the_old_identity_until_a_person_accepts_the_new_one():
    cluster = taken_over()
    assert for_prometheus(cluster["n1"]) == [{("old",): 1}, {}, {}]
    assert for_prometheus(cluster.accept().run(2)["n1"]) == [{("foreign",): 1}, {}, {(): 0}]


def test_an_announcement_is_exported_with_its_end():
    cluster = Cluster()
    end = round(cluster.now + ANNOUNCED_FOR)
    assert for_prometheus(cluster.accept(announces=True)["n1"])[2] == {(): end}
    assert for_prometheus(cluster.skip(ANNOUNCED_FOR).run(1)["n1"])[2] == {}


def test_only_the_newest_ids_are_exported():
    cluster = Cluster("k1 k2 k3").serve("k3 k4 k5").run(2)
    assert for_prometheus(cluster["n1"])[0].keys() == {("k1",), ("k3",), ("k4",), ("k5",)}


@pytest.mark.parametrize(("failure", "empty"), [("not_initialized", {(): 1}), ("sealed", {})])
def test_a_new_pod_says_whether_its_server_is_empty(failure, empty):
    assert for_prometheus(new_pod(5, node_failure=failure)) == [{}, empty, {}]
