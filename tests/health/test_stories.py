"""Which alerts follow from the observations, and when. The times count from the end of a healthy start."""

from raft_exporter.cluster.observation import LocalFault, Probe, SeenMember, Sight, Symptom
from raft_exporter.health.moment.writes import Work
from tests.health.hosts import DOWN, GONE, NODES, Hosts

FIVE = (*NODES, "n4", "n5")
RISK = "quorum_at_risk", "", ("n3",)
NO_QUORUM = {"views": {"n2": DOWN, "n3": DOWN}, "leader": ""}


def stalled(node):
    return {"views": {node: SeenMember(sight=Sight.STALLED)}, "leader": node}


def local(node, *fault):
    return {node: {"faults": frozenset([LocalFault(*fault)])}}


def test_a_dead_voter_pages_once_and_its_alert_ends_a_minute_after_the_repair():
    hosts = Hosts().run(200, views={"n3": DOWN}).run(59)
    assert (hosts.sent, len(hosts.alerts())) == ([(14, *RISK)], 1)
    assert hosts.run(1).alerts() == []


def test_a_dead_voter_of_five_opens_a_ticket_and_a_second_one_pages():
    hosts = Hosts(FIVE).run(60, views={"n5": DOWN}).run(60, views={"n4": DOWN, "n5": DOWN})
    assert hosts.sent == [(44, "peer_offline", "n5", ()), (74, "quorum_at_risk", "", ("n4", "n5"))]


def test_restarts_in_turn_send_nothing_within_the_restart_time():
    hosts = Hosts(restart_time=45)
    for node in ("n2", "n3", "n2"):
        hosts.run(40, views={node: DOWN}).run(25)
    assert hosts.sent == []


def test_a_hung_voter_gets_no_restart_time():
    assert Hosts(restart_time=300).run(20, views={"n3": SeenMember(sight=Sight.FROZEN)}).sent == [(14, *RISK)]


def test_a_voter_that_has_stopped_with_a_full_disk_gets_no_restart_time():
    full = {"n3": {"signs": [("n3", Symptom.FULL_DISK)]}}
    assert Hosts(restart_time=300).run(20, views={"n3": DOWN}, own=full).sent == [(14, *RISK)]


def test_a_restart_time_of_half_an_hour_survives_the_restart_of_each_sidecar():
    hosts, away = Hosts(restart_time=1800), {"views": {"n3": GONE}, "silent": ["n3"]}
    hosts.run(1200, **away).restart("n2")
    hosts.run(60, **away).restart("n1")
    ((second, *labels),) = hosts.run(700, **away).sent
    assert (second, tuple(labels)) == (1803, RISK)


def test_the_restart_time_begins_again_after_an_outage_that_has_paged():
    hosts = Hosts(restart_time=120).run(100, **NO_QUORUM).run(130, views={"n3": DOWN})
    assert hosts.sent == [(3, "quorum_lost", "", ()), (220, *RISK)]


def test_a_sidecar_without_a_database_gets_the_same_alerts_and_the_same_start():
    hosts = Hosts().run(150, **NO_QUORUM)
    hosts.restart("n3")
    hosts.run(2, **NO_QUORUM)
    ages = {host.second.past.of(Work.BLOCKED).lasted for host in hosts.hosts.values()}
    assert (hosts.alerts("n3"), ages) == ([("quorum_lost", "", (), False)], {151})


def test_after_a_partition_both_sides_tell_the_story_of_the_larger_one():
    unreachable = SeenMember(sight=Sight.UNREACHABLE)
    alone = {"n3": {"views": {"n1": unreachable, "n2": unreachable}, "leader": ""}}
    hosts = Hosts().run(60, cut_off=["n3"], views={"n3": GONE}, own=alone)
    assert hosts.alerts("n3") == [("quorum_lost", "", (), False)]
    hosts.run(20, cut_off=["n3"], views={"n3": GONE}, own=alone)
    assert hosts.alerts("n3") == [("quorum_lost", "", (), False), ("node_isolated", "n3", (), False)]
    hosts.run(5)
    assert (hosts.alerts("n3"), len(hosts.sent)) == ([(*RISK, False)], 1)


def test_leaders_that_hang_in_turn_page_once_unless_the_next_one_stays_hung():
    hosts = Hosts()
    for term, node in enumerate(("n1", "n2", "n3"), 3):
        hosts.run(20, term=term, **stalled(node)).run(12, term=term, leader=node)
    assert hosts.sent == [(4, "leader_stalled", "n1", ())]
    assert hosts.run(50, term=6, **stalled("n2")).sent[1:] == [(96 + 46, "leader_stalled", "n2", ())]


def test_writes_that_may_stop_page_again_when_they_do():
    def behind_firewall(probe):
        return {
            node: {"views": {"n1": SeenMember(refuses_probes=True)}, "probe": probe} for node in NODES[1:]
        }

    hosts = Hosts().run(60, own=behind_firewall(Probe.QUICK)).run(10, own=behind_firewall(Probe.FAILS))
    assert [labels[::3] for labels in hosts.alerts()] == [
        ("leader_unresponsive", each) for each in (False, True)
    ]


def test_short_outages_page_when_they_are_more_than_a_rolling_restart_causes():
    hosts = Hosts(election=27.5)
    for _ in range(4):
        hosts.run(8, leader="").run(12)
    assert hosts.sent == []
    assert hosts.run(8, leader="").sent == [(83, "no_leader", "", ())]


def test_slow_writes_open_a_ticket_but_not_after_an_outage_that_has_paged():
    assert Hosts().run(100, probe=Probe.SLOW).sent == [(91, "commit_slow", "", ())]
    hosts = Hosts().run(80, probe=Probe.SLOW).run(60, probe=Probe.FAILS).run(30, probe=Probe.SLOW)
    assert hosts.sent == [(116, "leader_unresponsive", "n1", ())]


def test_a_minute_without_proof_pages_and_a_commit_ends_that():
    hosts = Hosts().run(70, own={"n1": {"signs": [("n1", Symptom.API_LOST)]}})
    assert hosts.sent == [(51, "writes_unknown", "", ())]
    assert hosts.run(60, signs=[("n1", Symptom.API_LOST), ("n2", Symptom.COMMITS)]).alerts() == []


def test_a_maintenance_mutes_the_risk_but_no_outage():
    muted = {"in_maintenance": frozenset({"n3"})}
    assert Hosts().run(100, views={"n3": DOWN}, **muted).run(20, views={"n3": DOWN}).sent == [(111, *RISK)]
    assert Hosts().run(5, **NO_QUORUM, **muted).sent == [(3, "quorum_lost", "", ())]


def test_a_page_does_not_end_because_its_member_becomes_unknown():
    hosts = Hosts().run(30, views={"n3": DOWN}).run(200, views={"n3": SeenMember(sight=Sight.UNKNOWN)})
    assert hosts.alerts() == [(*RISK, False)]


def test_lost_data_pages_from_one_witness_beside_any_other_page():
    hosts = Hosts().run(10, **NO_QUORUM).run(5, own=local("n3", "data_lost", "", "short_log", 2), **NO_QUORUM)
    assert [each[1] for each in hosts.sent] == ["quorum_lost", "data_lost"]


def test_a_ticket_about_a_disk_outlasts_a_reboot_until_the_new_sidecar_can_tell():
    hosts = Hosts(restart_time=300).run(70, own=local("n3", "disk_full_soon", "n3", "", 60))
    hosts.run(100, silent=["n3"], views={"n3": GONE}).restart("n3")
    hosts.run(200, own={"n3": {"cannot_tell": frozenset({"disk_full_soon"})}})
    assert (hosts.sent, len(hosts.alerts())) == ([(61, "disk_full_soon", "n3", ())], 1)
    assert hosts.run(60).alerts() == []


def test_a_token_that_all_servers_reject_is_one_ticket():
    own = {node: local(node, "token_refused", node, "", 60)[node] for node in NODES}
    assert Hosts().run(200, own=own).sent == [(91, "token_refused", "n1", ())]


def behind_firewall(node):
    leaderless = {"leader": "", "signs": [(node, Symptom.NOT_FOLLOWING)]}
    return {"own": {node: leaderless}, "views": {node: SeenMember(refuses_probes=True)}}


def test_a_voter_behind_a_firewall_gets_no_time_to_find_the_leader():
    assert Hosts().run(40, **behind_firewall("n3")).sent == [(14, *RISK)]


def test_a_voter_that_still_looks_for_the_leader_after_a_firewall_sends_no_second_ticket():
    blocked = behind_firewall("n5")
    hosts = Hosts(FIVE).run(120, **blocked).run(10, own=blocked["own"]).run(10)
    assert hosts.sent == [(36, "peer_unreachable", "n5", ())]


def test_a_token_that_all_servers_reject_is_one_ticket_whichever_host_is_named():
    def refused(*nodes):
        return {node: local(node, "token_refused", node, "", 60)[node] for node in nodes}

    hosts = Hosts().run(3, own=refused("n3")).run(300, own=refused(*NODES))
    assert hosts.sent == [(91, "token_refused", "n3", ())]


def test_a_minute_without_evidence_pages_although_the_probes_have_only_begun_to_fail():
    blind = {node: {"leader": None, "signs": [(node, Symptom.API_LOST)]} for node in NODES}
    hosts = Hosts().run(45, own=blind).run(10, own=blind, probe=Probe.FAILS)
    assert hosts.sent == [(51, "leader_unresponsive", "", ())]


def test_each_short_outage_counts_from_before_the_probes_noticed_it():
    hosts = Hosts()
    for _ in range(10):  # writes hang for 19 s of each 90 s
        hosts.run(3, probe=Probe.WAITING).run(14, probe=Probe.FAILS).run(73, probe=Probe.QUICK)
    assert [check for _, check, *_ in hosts.sent] == ["commit_slow"]


def test_an_outage_keeps_its_start_while_no_sidecar_runs():
    hosts = Hosts().run(100, **NO_QUORUM).run(60, silent=NODES).run(5, **NO_QUORUM)
    assert (hosts.hosts["n2"].second.past.of(Work.BLOCKED).lasted, len(hosts.sent)) == (164, 1)


def test_a_sidecar_that_was_paused_for_an_hour_gets_the_start_of_an_outage_from_the_others():
    hosts = Hosts().run(2400, silent=["n3"]).run(1200, silent=["n3"], **NO_QUORUM).run(3, **NO_QUORUM)
    assert {host.second.past.of(Work.BLOCKED).lasted for host in hosts.hosts.values()} == {1202}


def test_the_override_of_a_stalled_leader_does_not_end_the_page_about_a_lost_quorum():
    muted = {"overridden": frozenset({"n2"})}
    hosts = Hosts().run(10, **NO_QUORUM, **muted).run(10, **stalled("n2"), **muted)
    assert hosts.alerts() == [("quorum_lost", "", (), False)]
