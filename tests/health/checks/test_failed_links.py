"""Failed links get one diagnosis: the fewest faulty hosts, the direction and the port. n1 leads at first."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, ProbeKind, ProbeResult, Sign
from tests.cluster.story import refused, unreachable
from tests.health.sidecars import Sidecars

CANT_CONNECT = "n2 can't connect to the Raft port of any other server."


def notifications(sidecars, node):
    """Return the title and the step of each notification. A page inhibits the tickets."""
    problems = [each for each in sidecars[node].verdict().problems if each.notifies]
    return [(each.title, each.step) for each in [each for each in problems if each.pages] or problems]


def blocked(*hosts, ways, size=3, result=unreachable, dead=(), leader="n1", reports=False):
    sidecars = Sidecars(size, writes=True)
    for host in hosts:
        sidecars.block(host, result, ways=ways, reports=reports)
    sidecars.dead, sidecars.leader = set(dead), leader
    return sidecars.run(45)


@pytest.mark.parametrize("result", [unreachable, refused])
def test_a_host_that_cannot_connect_gets_one_ticket(result):
    sidecars = blocked("n2", ways=["out"], result=result, size=5)
    assert sidecars.answers() == {("n1", True, "peer_unreachable n2")}
    assert notifications(sidecars, "n2") == [
        (
            f"{CANT_CONNECT} Requests through n2 may fail.",
            "On n2 (10.0.0.2), check the firewall and the routes for outgoing connections to port 7000. "
            "Until then, send clients to the other servers.",
        )
    ]
    assert notifications(sidecars, "n3") == notifications(sidecars, "n2")


def test_a_host_that_cannot_fetch_reports_either_blames_itself():
    sidecars = blocked("n2", ways=["out"], reports=True)
    found = {(each.check.name, *each.members) for each in sidecars["n1"].verdict().problems}
    assert found == {("quorum_at_risk", "n2"), ("peer_unreachable", "n2")}


def test_the_link_that_recovers_last_opens_no_ticket_about_its_target():
    sidecars = blocked("n2", ways=["out"])
    del sidecars.blocked["n2", "n1"]
    assert sidecars.run(3).answers() == {("n1", True, "peer_unreachable n2")}
    assert notifications(sidecars, "n2")[0][0] == "n2 can't connect to the Raft port of n3."
    sidecars.blocked.clear()
    assert sidecars.run(10).answers() == {("n1", True)}


def test_a_report_without_a_row_for_a_member_shows_no_failed_link():
    """With TLS, a sidecar has no row for a member that accepts its probes, but whose API hangs."""

    def without_n2(report):
        rows = tuple(row for row in report.members if (report.reporter, row.peer) != ("n3", "n2"))
        return replace(report, members=rows)

    sidecars = Sidecars(writes=True)
    sidecars.rewrite = without_n2
    sidecars.block("n2", unreachable, ways=["out"])
    assert sidecars.run(45).answers() == {("n1", True, "quorum_at_risk", "peer_unreachable n2")}


def test_no_voter_may_restart_while_one_cannot_connect():
    sidecars = blocked("n2", ways=["out"])
    assert sidecars.released() == set()
    assert sidecars.advice("n3", "n2").reasons == (
        "New connections to the Raft port fail from n2 to n1 and n3. Open it, or a restarted server may not "
        "rejoin.",
        f"One more failure may stop writes. {CANT_CONNECT} Repair that first: raft-exporter health shows "
        "how.",
    )
    assert sidecars.advice("n3", "n1").reasons == (
        CANT_CONNECT,
        "While n1 restarts, the cluster may lose its quorum.",
        "Wait for n2. If this lasts, run raft-exporter doctor there, and repair or replace the server.",
    )
    assert sidecars.advice("n2", "n2").reasons[-1] == (
        "This node can't connect to the Raft port of any other server. Ask the sidecar of another node."
    )


def test_the_step_names_the_one_host_that_all_failed_links_share():
    sidecars = Sidecars(5, writes=True)
    sidecars.blocked = dict.fromkeys([("n2", "n4"), ("n3", "n4")], unreachable)
    assert notifications(sidecars.run(30), "n2") == [
        (
            "n2 and n3 can't connect to the Raft port of n4.",
            "On n4 (10.0.0.4), check the firewall for incoming connections to port 7000.",
        )
    ]


def test_a_single_link_is_named_by_both_ends():
    sidecars = Sidecars(writes=True)
    sidecars.blocked["n2", "n3"] = unreachable
    assert notifications(sidecars.run(45), "n2") == [
        (
            "n2 can't connect to the Raft port of n3.",
            "Check the firewalls and routes between n2 (10.0.0.2) and n3 (10.0.0.3), for connections to port "
            "7000.",
        )
    ]


@pytest.mark.parametrize(
    ("hosts", "options", "title", "step"),
    [
        (
            ["n2"],
            {"ways": ["in"]},
            "One more failure stops writes. No other server can connect to the Raft port of n2.",
            "On n2 (10.0.0.2), check the firewall for incoming connections to port 7000. Do not restart any",
        ),
        (
            ["n2"],
            {"ways": ["in", "out"], "result": refused},
            "One more failure stops writes. n2 is cut off on the Raft port, in both directions.",
            "On n2 (10.0.0.2), check the firewall for incoming and outgoing connections to port 7000.",
        ),
        (
            ["n1", "n2"],
            {"ways": ["in"]},
            "Forwarded writes may fail. No other server can connect to the Raft port of n1 and n2.",
            "On n1 (10.0.0.1) and n2 (10.0.0.2), check the firewall for incoming connections to port 7000.",
        ),
        (
            ["n2", "n3"],
            {"ways": ["out"]},
            "Forwarded writes may fail. n2 and n3 can't connect to the Raft port of any other server.",
            "On n2 (10.0.0.2) and n3 (10.0.0.3), check the firewall and the routes for outgoing connections",
        ),
        (
            ["n1"],
            {"ways": ["in"]},
            "Forwarded writes may fail. Most servers can't connect to the Raft port of the leader n1.",
            "Open the firewalls for the Raft port of n1",
        ),
        (
            ["n1", "n2"],
            {"ways": ["in", "out"], "leader": ""},
            "No writes are possible. No server can connect to the Raft port of another one. The cluster has",
            "Check the firewalls and routes between n1 (10.0.0.1), n2 (10.0.0.2) and n3 (10.0.0.3), for",
        ),
        (
            ["n1"],
            {"ways": ["in", "out"], "leader": "", "dead": ["n2"]},
            "No writes are possible. n2 is down. No other server can connect to the Raft port of n1.",
            "Writes resume when n2 is back.",
        ),
        (
            ["n1"],
            {"ways": ["in"], "leader": "", "dead": ["n2"]},
            "No writes are possible. n2 is down. No other server can connect to the Raft port of n1. The",
            "Writes resume when n2 is back.",
        ),
        (
            ["n1", "n2"],
            {"ways": ["in", "out"], "leader": "", "dead": ["n2"]},
            "No writes are possible. n2 is down. n1 and n3 can't connect to each other's Raft port.",
            "Check the firewalls and routes between n1 (10.0.0.1) and n3 (10.0.0.3), for connections to port",
        ),
        (
            ["n1", "n2"],
            {"ways": ["in", "out"], "leader": "", "dead": ["n4"], "size": 5},
            "No writes are possible. n4 is down. n1 and n2 are cut off on the Raft port, in both directions.",
            "Writes resume when n4 is back. Check the service on n4 (10.0.0.4).",
        ),
    ],
)
def test_the_page_names_the_hosts_the_direction_and_the_port(hosts, options, title, step):
    found = notifications(blocked(*hosts, **options), "n3")[0]  # it inhibits the other pages
    assert (found[0][: len(title)], found[1][: len(step)]) == (title, step)


def test_a_member_that_stops_or_starts_opens_no_problem_about_a_link():
    sidecars = Sidecars(writes=True)
    sidecars.dead = {"n2"}
    assert not any(sidecars.run(0.5)["n1"].names() for _ in range(12))
    sidecars.dead, sidecars.blocked["n1", "n2"] = set(), refused  # n1's next probe is late
    assert not any(sidecars.run(0.5)["n1"].names() for _ in range(6))
    assert "peer_unreachable n2" in sidecars.run(9)["n1"].names()


def test_an_observed_cause_comes_before_the_diagnosis():
    def unresolved(peer):
        return ProbeResult(peer, ProbeKind.RAFT, Outcome.TIMEOUT, sign=Sign.UNRESOLVED)

    ((title, _),) = notifications(blocked("n2", ways=["in"], result=unresolved), "n3")
    assert "resolve" in title


def test_the_page_about_a_missing_leader_names_a_failed_link():
    sidecars = Sidecars()
    sidecars.blocked["n2", "n3"], sidecars.leader = unreachable, ""
    title, _ = notifications(sidecars.run(15), "n2")[0]
    assert (
        title == "No writes are possible. n2 can't connect to the Raft port of n3. The cluster has no leader."
    )


def test_a_voter_that_follows_the_leader_before_its_probes_reconnect_does_not_page_again():
    sidecars = blocked("n2", ways=["in", "out"])
    labels = list(sidecars["n1"].health.series)
    del sidecars.blocked["n1", "n2"]
    assert list(sidecars.run(15)["n1"].health.series) == labels


def test_each_sidecar_describes_a_leader_at_one_end_of_a_failed_link_as_that():
    sidecars = Sidecars(writes=True)
    sidecars.blocked = dict.fromkeys([("n1", "n2"), ("n2", "n1")], unreachable)
    for verdict in sidecars.run(30).verdicts():
        assert {peer: voter.why for peer, voter in verdict.voters.items()} == {
            "n1": "is at one end of a failed link",
            "n2": "has no contact with the leader",
            "n3": "",
        }


def test_an_outage_that_only_failed_links_cause_needs_no_voter_to_return():
    sidecars = blocked("n1", "n2", "n3", ways=["in"], result=refused, leader="")
    (page,) = (each for each in sidecars["n3"].active if each.pages)
    assert "No server can connect to the Raft port of another one." in page.title
    assert "must return" not in page.text


def test_a_maintenance_at_one_end_of_a_failed_link_prevents_the_page():
    sidecars = Sidecars(writes=True)
    sidecars.maintain("n3")
    sidecars.blocked = dict.fromkeys([("n2", "n3"), ("n3", "n2")], unreachable)
    assert not any(story.series for story in sidecars.run(35).stories.values())
