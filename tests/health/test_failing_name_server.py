"""The name server fails. Raft keeps its connections, and the probes use the last addresses."""

import pytest

from tests.cluster.story import unreachable
from tests.health.sidecars import Sidecars


def failing(*nodes, size=3):
    return Sidecars(size, writes=True).configure(*nodes, name_server_fails=True)


def problem(sidecars, node, check):
    return next(each for each in sidecars[node].verdict().problems if each.check.name == check)


def test_all_sidecars_open_the_same_ticket_about_the_name_server():
    sidecars = failing()
    assert sidecars.run(29)["n1"].agreed() == set()
    assert sidecars.run(3).statuses() == {"warning"}
    assert sidecars["n1"].agreed() == {"source_down n1", "source_down n2", "source_down n3"}
    titles = {each.title for verdict in sidecars.verdicts() for each in verdict.problems}
    assert titles == {"The name server is failing."}
    assert sidecars.configure(name_server_fails=False).run(5).statuses() == {"ok"}
    assert sidecars.released() == {"n1", "n2", "n3"}


def test_the_ticket_names_the_only_host_without_a_name_server():
    sidecars = failing("n2").run(32)
    assert sidecars["n1"].agreed() == {"source_down n2"}
    ticket = problem(sidecars, "n1", "source_down")
    assert "test with getent hosts on n2" in ticket.step


@pytest.mark.parametrize("size", [3, 5])
def test_no_server_may_restart_even_before_the_ticket(size):
    assert Sidecars(size, writes=True).run(1).released()
    sidecars = failing("n2", size=size).run(1)
    assert sidecars.released() == set()
    assert sidecars.advice("n1", "n3").reasons == (
        "The name server is failing on n2. Repair it, or a restarted server can't reconnect.",
    )


def test_a_hung_server_keeps_its_connections_and_may_not_restart():
    sidecars = failing()
    sidecars.frozen = {"n3"}
    assert sidecars.run(20).released() == set()


def test_the_page_about_a_dead_member_also_names_the_name_server():
    sidecars = failing()
    sidecars.dead = {"n3"}
    page = problem(sidecars.run(32), "n1", "quorum_at_risk")
    assert (page.cause.name, list(page.members)) == ("refused", ["n3"])
    assert page.text.startswith("The name server is failing on n1, n2 and n3, so repair that too.")


def test_the_name_server_explains_why_no_election_succeeds():
    sidecars = failing()
    sidecars.dead, sidecars.leader = {"n1"}, ""
    assert problem(sidecars.run(20), "n2", "no_leader").cause.name == "name_server"


def test_a_host_that_is_cut_off_opens_no_ticket_about_the_name_server():
    sidecars = failing("n3")
    sidecars.block("n3", unreachable, reports=True)
    assert "source_down n3" not in sidecars.run(35)["n3"].names()
