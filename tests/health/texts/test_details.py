"""The names, addresses and figures that a notification gives beside its cause."""

from raft_exporter.cluster.evidence import Configuration, Outcome, Server, ServerOpinion, Sign
from raft_exporter.health.checks.leader import NO_LEADER, RECURRING
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.moment.writes import Work
from raft_exporter.health.past import Past, TimeSpan
from raft_exporter.health.texts.wording import Writer
from tests.cluster.story import MOVED, N1, N2, probe
from tests.health.sidecars import Sidecars
from tests.health.texts.notifications import worded, writer_of


def page(sidecars, check, peer=""):
    return sidecars["n1"].series[check, peer].problem


def test_a_page_has_the_new_address_of_a_voter():
    sidecars = Sidecars()
    sidecars.dead = sidecars.stopped = {"n3"}
    sidecars.evidence = {node: [ServerOpinion(moved=(("n3", MOVED.address),))] for node in sidecars.stories}
    found = page(sidecars.run(20), "quorum_at_risk")
    assert found.title == "One more failure stops writes. n3 is running at a new address."
    assert found.text.startswith("Its new address is 10.0.0.33:7000.")


def test_a_page_names_the_servers_whose_certificates_have_expired():
    sidecars = Sidecars().configure("n2", "n3", api_sign=Sign.EXPIRED)
    found = page(sidecars.run(15), "leader_unresponsive", "n1")
    assert found.text == "New clients can't connect to n2 and n3."


def test_a_page_about_a_missing_leader_names_the_voter_at_the_loopback_address():
    sidecars = Sidecars()
    members = Configuration((N1, N2, Server("n3", "127.0.0.1:7000")), 2)
    sidecars.evidence = {node: [members] for node in sidecars.stories}
    sidecars.run(2).leader = ""
    found = page(sidecars.run(12), "no_leader")
    assert "n3 has a loopback address in the Raft configuration." in found.title
    assert "peers.json" in found.step


def test_a_page_about_recurring_outages_says_how_long_writes_were_blocked():
    writer = writer_of(SidecarStatus())
    past = Past(0, 600, {(Work.BLOCKED, ""): (TimeSpan(100, 220), TimeSpan(300, 480))})
    writer = Writer(writer.second._replace(past=past), writer.inputs, writer.own, {})
    assert worded(writer, NO_LEADER, RECURRING).text == "Writes were blocked for 5 of the last 15 minutes."


def test_a_ticket_has_the_id_of_the_node_that_answers_in_place_of_a_member():
    sidecars = Sidecars()
    sidecars.dead = sidecars.stopped = {"n3"}
    stranger = probe("n3", Outcome.BAD_ANSWER, other_id="n7")
    sidecars.blocked = {(node, "n3"): lambda _: stranger for node in sidecars.stories}
    _, ticket = sidecars.run(20)["n1"].active
    assert ticket.text.startswith("That node has the id n7.")
