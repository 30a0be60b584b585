"""A notification names the network fault that the sidecars know. n1 leads at first."""

from functools import partial
from itertools import permutations, product

import pytest

from raft_exporter.cluster.evidence import Outcome, WriteResult
from tests.cluster.story import examples, fetched, greeted, refused, unreachable
from tests.health.probing import raised
from tests.health.sidecars import ProbingSidecars, Sidecars

CANT_CONNECT = "n2 can't connect to the Raft port of any other server."
LARGE_PACKETS = "Several servers seem hung, and n1 may be losing large packets."
no_handshake = partial(greeted, outcome=Outcome.TIMEOUT, waiting=0.5)


def page(sidecars, node, check):
    return next(each for each in sidecars[node].active if each.check.name == check)


def separate(sidecars, side, others):
    """Drop all packets between two groups of hosts."""
    ways = {way for pair in product(side, others) for way in permutations(pair)}
    sidecars.blocked |= dict.fromkeys(ways, unreachable)
    sidecars.deaf |= ways
    return sidecars


def cannot_connect(size=3, result=unreachable, *, covers_own_port=False):
    sidecars = Sidecars(size, writes=True)
    sidecars.block("n2", result, ways=["out"])
    sidecars.blocked |= {("n2", "n2"): unreachable} if covers_own_port else {}
    return sidecars


@pytest.mark.parametrize("covers_own_port", [False, True], ids=["spares loopback", "covers its own port"])
@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
def test_one_of_three_voters_that_cannot_connect_pages(result, covers_own_port):
    sidecars = cannot_connect(3, result, covers_own_port=covers_own_port).run(30)
    assert sidecars.answers() == {("n1", True, "quorum_at_risk", "peer_unreachable n2")}
    for node in sidecars.stories:
        found = page(sidecars, node, "quorum_at_risk")
        assert found.title == f"One more failure may stop writes. {CANT_CONNECT}"
        assert found.members == ("n2",)
        assert found.text == "Requests through n2 may fail. Writes still work."
        assert found.step == (
            "On n2 (10.0.0.2), check the firewall and the routes for outgoing connections to port 7000. Do "
            "not restart any voter until that is fixed."
        )
    sidecars.blocked.clear()
    assert sidecars.run(10).answers() == {("n1", True)}


@pytest.mark.parametrize("covers_own_port", [False, True], ids=["spares loopback", "covers its own port"])
@pytest.mark.parametrize("result", [unreachable, refused], ids=["drops", "rejects"])
def test_one_of_five_voters_that_cannot_connect_gets_one_ticket(result, covers_own_port):
    sidecars = cannot_connect(5, result, covers_own_port=covers_own_port).run(60)
    assert sidecars.answers() == {("n1", True, "peer_unreachable n2")}
    assert page(sidecars, "n3", "peer_unreachable").title.startswith(CANT_CONNECT)


def test_the_last_text_of_that_page_does_not_call_a_healthy_voter_recovering():
    sidecars = cannot_connect(3, refused).run(30)
    sidecars.blocked.clear()
    for _ in range(16):
        series = sidecars.run(0.5)["n2"].series["quorum_at_risk", ""]
        assert series.problem.title == f"One more failure may stop writes. {CANT_CONNECT}"


def test_the_page_also_names_a_failed_link_to_that_voter():
    sidecars = cannot_connect()
    sidecars.blocked["n3", "n2"] = unreachable
    found = page(sidecars.run(30), "n1", "quorum_at_risk")
    assert (
        found.title
        == f"One more failure may stop writes. {CANT_CONNECT} n3 can't connect to the Raft port of n2."
    )


def test_a_non_voter_that_cannot_connect_does_not_page():
    sidecars = Sidecars(writes=True, non_voters=1)
    sidecars.block("n4", unreachable, ways=["out"])
    assert sidecars.run(45).answers() == {("n1", True, "peer_unreachable n4")}


def test_a_maintenance_mutes_the_page_about_a_voter_that_cannot_connect():
    sidecars = cannot_connect()
    sidecars.maintain("n2")
    assert sidecars.run(30).answers() == {("n1", True)}


def test_the_page_about_a_voter_that_cannot_connect_stays_when_another_voter_stops():
    """The restart time of n3 must not end the page, just when the risk is highest."""
    sidecars = cannot_connect().configure(restart_time=300.0).run(30)
    sidecars.dead = {"n3"}
    assert not any(sidecars.run(0.5)["n1"].series["quorum_at_risk", ""].has_ended for _ in range(60))
    title = page(sidecars, "n1", "quorum_at_risk").title
    assert title.endswith("n3 is down. n2 can't connect to the Raft port of n1.")


def test_a_rule_for_incoming_connections_that_covers_the_own_port_is_named():
    """No sidecar connects to n2, but n2's API shows that it runs."""
    sidecars = Sidecars(writes=True)
    sidecars.block("n2", unreachable, ways=["in"])
    sidecars.blocked["n2", "n2"] = unreachable
    sidecars.run(45)
    assert {page(sidecars, node, "quorum_at_risk").title for node in sidecars.stories} == {
        "One more failure stops writes. No other server can connect to the Raft port of n2."
    }


def leader_behind_firewall(*, commits):
    """No host reaches n1 or its sidecar, but the connections that n1 opens work."""
    sidecars = ProbingSidecars()
    sidecars.block("n1", unreachable, ways=["in"], reports=True)
    sidecars.results = dict.fromkeys(["n2", "n3"], WriteResult.FAILED)
    sidecars.heartbeat_age, sidecars.writes = None, commits
    return next(each for each in sidecars.run(45)["n2"].active if each.pages)


def test_the_page_about_failing_probes_names_the_firewall_of_the_leader():
    found = leader_behind_firewall(commits=True)
    assert found.title == "Writes are blocked. Most servers can't connect to the Raft port of the leader n1."
    assert found.step.startswith("Open the firewalls for the Raft port of n1 (10.0.0.1)")


def test_a_leader_that_is_only_named_and_sends_no_entries_may_be_dead():
    assert "firewall" not in leader_behind_firewall(commits=False).step


def test_the_page_about_a_slow_election_names_the_zone_that_is_cut_off():
    sidecars = separate(Sidecars(5), ["n1", "n2"], ["n3", "n4", "n5"])
    sidecars.leader = ""
    found = page(sidecars.run(14), "n3", "no_leader")
    assert found.title == "No writes are possible. n1 and n2 are unreachable. The cluster has no leader."
    assert found.step.startswith("Check power and network of n1 (10.0.0.1) and n2 (10.0.0.2).")


@pytest.fixture(scope="module")
def wrong_route():
    """Return the sidecars after 50 s of a route that separates two pairs, and when each alert began."""
    sidecars, began = separate(Sidecars(5, writes=True), ["n1", "n4"], ["n2", "n3"]), {}
    for _ in range(100):
        keys = (key for story in sidecars.run(0.5).stories.values() for key in story.series)
        began = {check: sidecars.now for check, _ in keys} | began
    return sidecars, began


def test_each_sidecar_names_a_wrong_route_between_two_pairs(wrong_route):
    """Only n5 reaches all hosts, and passes their observations on."""
    titles = {page(wrong_route[0], node, "quorum_at_risk").title for node in ("n1", "n2", "n5")}
    assert titles == {
        "One more failure stops writes. n1 and n4 are cut off from n2 and n3 on the Raft port.",
    }


def test_each_sidecar_beside_a_wrong_route_knows_that_writes_work(wrong_route):
    pages = [story.series["quorum_at_risk", ""] for story in wrong_route[0].stories.values()]
    assert {each.problem.text for each in pages} == {
        "Requests through n2 and n3 may fail. Writes still work, with 3 of 5 voters."
    }


def test_the_views_show_the_diagnosis_once_and_not_for_each_member(wrong_route):
    folds = [(each.check, each.fold) for each in wrong_route[0].view("n5").health.checks]
    assert folds == [("quorum_at_risk", ""), ("peer_unreachable", "related")]


def test_a_wrong_route_sends_no_ticket_about_its_links_before_its_page(wrong_route):
    sidecars, began = wrong_route
    assert "peer_unreachable" in {check for check, _ in raised(sidecars)}
    assert ("quorum_at_risk" in began, "peer_unreachable" in began) == (True, False)


def test_a_sidecar_that_knows_a_page_only_from_reports_names_the_hosts():
    """The sidecar of the stopped n3 can't tell whether there is a leader."""
    sidecars = Sidecars()
    sidecars.blocked = dict.fromkeys(permutations(["n1", "n2"]), unreachable)
    sidecars.dead, sidecars.leader = {"n3"}, ""
    found = page(sidecars.run(30), "n3", "no_leader")
    assert found.title == (
        "No writes are possible. n3 is down. n1 and n2 can't connect to each other's Raft port. The cluster "
        "has no leader."
    )


def losing_large_packets(*, silent=("n1", "n2", "n3"), report=Outcome.TIMEOUT, size=3):
    """The ``silent`` servers answer no handshake, and no report passes between n1 and the other hosts."""
    sidecars = Sidecars(size)
    for node, peer in product(sidecars.stories, repeat=2):
        if peer in silent:
            sidecars.blocked[node, peer] = no_handshake
        if (node == "n1") != (peer == "n1"):
            sidecars.deaf.add((node, peer))
            sidecars.evidence[node].append(fetched(peer, report))
    sidecars.leader = ""
    return sidecars


@pytest.mark.parametrize("size", [3, 5])
def test_servers_that_seem_hung_while_the_reports_of_one_host_time_out_get_the_test_of_large_packets(size):
    sidecars = losing_large_packets(size=size, silent=[f"n{n + 1}" for n in range(size)]).run(45)
    found = page(sidecars, "n2", "no_leader")
    assert found.title == f"No writes are possible. {LARGE_PACKETS} The cluster has no leader."
    assert found.step.startswith("Test the network of n1 (10.0.0.1) with large packets: from another server")
    for node in sidecars.stories:
        steps = {each.step for each in sidecars[node].active}
        assert steps == {found.step}, "not even n1's sidecar sends the reader to a healthy server"


def test_a_handshake_that_is_still_stuck_after_the_repair_blames_no_healthy_server():
    sidecars = losing_large_packets().run(20)
    sidecars.deaf, sidecars.evidence = set(), {node: [] for node in sidecars.stories}
    assert LARGE_PACKETS in page(sidecars.run(15), "n2", "no_leader").title
    sidecars.blocked.clear()
    assert "large packets" not in page(sidecars.run(50), "n2", "no_leader").title


@examples(
    ("options", "api_hangs"),
    {
        "only one server seems hung": ({"silent": ["n1"]}, False),
        "the sidecar is only stopped": ({"report": Outcome.REFUSED}, False),
        "an API hangs too": ({}, True),
    },
)
def test_other_hangs_are_not_blamed_on_large_packets(options, api_hangs):
    sidecars = losing_large_packets(**options)
    sidecars.status["n3"] = None if api_hangs else {}
    titles = [each.title for each in sidecars.run(45)["n2"].active]
    assert titles
    assert not any("large packets" in title for title in titles)


def test_an_observed_cause_stays_beside_lost_packets():
    sidecars = losing_large_packets(size=5, silent=["n1", "n2"])
    sidecars.dead = {"n5"}
    assert "n5 is down" in next(each.title for each in sidecars.run(45)["n3"].active if each.pages)
