"""Which links count as failed, and which hosts explain them."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.links import LinkState, ObservedLink
from raft_exporter.cluster.reports import ReportedContact
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.moment.link_diagnosis import DirectedLink, LinkDiagnosis, diagnosis_of
from raft_exporter.health.observing.voter_input import VoterInput
from tests.cluster.story import FIVE, N1, N2, Story, probe, refused, status, unreachable


@pytest.mark.parametrize(
    ("running", "failed", "outgoing", "incoming", "unexplained"),
    [
        ("123", "12 13", "1", "", ""),
        ("123", "21 31", "", "1", ""),
        ("123", "12 13 21 31", "1", "1", ""),
        ("123", "12", "", "", "12"),
        ("12", "12", "", "", "12"),
        ("123", "21 31 12 32", "", "12", ""),
        ("123", "12 13 21 23", "12", "", ""),
        ("123", "12 13 21 23 31 32", "", "", "12 13 21 23 31 32"),
        ("12345", "12 13", "", "", "12 13"),
        ("12345", "12 13 14 15 34", "1", "", "34"),
    ],
)
def test_the_diagnosis_has_the_fewest_faulty_hosts(running, failed, outgoing, incoming, unexplained):
    found = diagnosis_of(set(running), {DirectedLink(*each) for each in failed.split()})
    assert (found.outgoing, found.incoming) == (set(outgoing), set(incoming))
    assert found.unexplained == {DirectedLink(*each) for each in unexplained.split()}


def links(text):
    return {DirectedLink(*each) for each in text.split()}


@pytest.mark.parametrize(("witnessed", "incoming"), [("", ""), ("1", ""), ("2", "2")])
def test_a_witness_makes_one_link_enough_for_its_target(witnessed, incoming):
    assert diagnosis_of(set("12"), links("12"), set(witnessed)).hosts == set(incoming)


@pytest.mark.parametrize(
    ("running", "failed", "expected"),
    [("12", "12", True), ("123", "12 13", True), ("123", "12 23", False), ("1", "", False)],
)
def test_a_member_connects_to_none_if_each_of_its_links_fails(running, failed, expected):
    assert diagnosis_of(set(running), links(failed)).connects_to_none("1") is expected


def observed(failing, at=0.0, *, members="123", **fields):
    """Return the links of all sidecars. ``failing`` has the time since which each link fails."""

    def link(name):
        if name in failing:
            return ObservedLink(LinkState.NO_CONNECTION, at - failing[name], at, **fields)
        return ObservedLink(LinkState.CONNECTED, 0.0, at)

    return {source: {target: link(source + target) for target in members} for source in members}


@pytest.mark.parametrize(
    ("failing", "running"),
    [("", "123"), ("13 23", "123"), ("13 23 33", "12"), ("33", "12"), ("31 32 33", "123")],
)
def test_a_member_runs_if_any_sidecar_connects_unless_its_own_finds_the_port_closed(failing, running):
    assert last_connections(observed(dict.fromkeys(failing.split(), 0), 5)) == dict.fromkeys(running, 5)


def test_a_sidecar_that_knows_only_its_own_port_can_find_it_closed():
    assert last_connections(observed({}, 5) | observed({"33": 0}, 5, members="3")).keys() == {"1", "2"}


def test_a_sidecar_that_connects_to_none_of_two_members_shows_nothing_about_its_own():
    assert last_connections(observed({"21": 0, "22": 0}, 5, members="12")).keys() == {"1", "2"}


def test_the_latest_connection_counts():
    assert last_connections(observed({}, 5) | observed({}, 3, members="3")) == dict.fromkeys("123", 5)


class Watched:
    """A watch that gets the links of all sidecars twice a second."""

    def __init__(self):
        self.watch, self.now = LinkWatch(), 0.0
        self.healthy = VoterInput.of(Story(N1, N2).table, 0.0)

    def play(self, seconds, failing, *, reports=None, **options):
        contact = ReportedContact(*[NEVER] * 3, False, NEVER, False, 1.0 if failing else None)
        for _ in range(round(2 * seconds)):
            self.now += 0.5
            received = {"1": SimpleNamespace(at=self.now, members={"2": contact})}
            voter_input = replace(self.healthy, now=self.now, reports=received | (reports or {}))
            self.watch.update(voter_input, lambda: observed(failing, self.now, **options))
        return self.watch.diagnosis


def test_a_link_fails_after_four_seconds_and_a_repair_ends_that_at_once():
    watched = Watched()
    assert watched.play(4, {"12": 0}).failed == set()
    assert watched.play(0.5, {"12": 0}).failed == links("12")
    assert watched.play(0.5, {}) == LinkDiagnosis()


def test_each_link_needs_its_own_four_seconds():
    watched = Watched()
    watched.play(10, {"12": 0})
    assert watched.play(3.5, {"12": 0, "13": 10}).failed == links("12")
    assert watched.play(0.5, {"12": 0, "13": 10}).outgoing == {"1"}


def test_after_a_repair_a_member_must_be_seen_running_for_four_seconds_again():
    watched = Watched()
    watched.play(10, {"12": 0})
    watched.play(5, {})
    assert watched.play(4, {"12": 12}).failed == set()
    assert watched.play(0.5, {"12": 12}).failed == links("12")


@pytest.mark.parametrize(("failing", "failed"), [("12", "12"), ("12 13", "")])
def test_a_sidecar_that_has_never_connected_to_any_host_shows_no_failed_link(failing, failed):
    assert Watched().play(5, dict.fromkeys(failing.split(), 0), never_connected=True).failed == links(failed)


@pytest.mark.parametrize(("of_witness", "hosts"), [("32", "2"), ("31 32", ""), ("", "")])
def test_the_sidecar_of_a_stopped_member_is_a_witness_if_it_can_connect_to_any_member(of_witness, hosts):
    found = Watched().play(5, dict.fromkeys(f"12 13 23 33 {of_witness}".split(), 0))
    assert (set(found.running), found.failed, found.hosts) == (set("12"), links("12"), set(hosts))


@pytest.mark.parametrize(
    ("contact_at", "host_at", "unconnected", "runs"),
    [(4.5, 0, 5, True), (2.5, 0, 5, False), (4.5, 4.5, 5, False), (4.5, 0, None, False)],
    ids=["a rule drops the probes", "no answer", "the port is closed", "its sidecar connects"],
)
def test_a_member_runs_if_it_answers_its_own_sidecar_behind_a_firewall(
    contact_at, host_at, unconnected, runs
):
    own = ReportedContact(contact_at, NEVER, NEVER, False, host_at, False, unconnected)
    report = SimpleNamespace(at=5, members={"3": own})
    found = Watched().play(5, dict.fromkeys(("13", "23", "33"), 0), reports={"3": report})
    assert ("3" in found.running) is runs


def failing_to(target):
    return lambda: {"n2": {target: ObservedLink(LinkState.NO_CONNECTION, 6, 6)}}


@pytest.mark.parametrize(("result", "runs"), [(unreachable, True), (refused, False), (probe, False)])
def test_the_same_holds_for_the_node_of_this_sidecar(result, runs):
    story, watch = Story(N1, N2), LinkWatch()
    story.run(6, status(), result("n1"), unreachable("n2"))
    watch.update(VoterInput.of(story.table, story.now), failing_to("n1"))
    assert set(watch.diagnosis.running) == ({"n1"} if runs else set())


@pytest.mark.parametrize(
    ("rule", "running"), [("may_be_blocked_here", {"n2", "n3"}), ("is_still_followed", {"n3"})]
)
def test_a_member_also_runs_if_only_this_host_may_be_blocked(monkeypatch, rule, running):
    story, watch = Story(*FIVE[:3]), LinkWatch()
    story.run(6, status(), unreachable("n3"))
    voter_input = VoterInput.of(story.table, story.now)
    monkeypatch.setattr(
        link_diagnosis, rule, lambda *given: given == (voter_input, voter_input.members["n3"])
    )
    watch.update(voter_input, failing_to("n3"))
    assert set(watch.diagnosis.running) == running
