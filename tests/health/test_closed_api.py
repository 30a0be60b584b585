"""A server whose API refuses connections: it is starting, it votes without its API, or it has ended."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    Configuration,
    MemberLog,
    Outcome,
    ProbeKind,
    ProbeResult,
    ServerOpinion,
    StatusLost,
)
from tests.cluster.story import N1, N2, N3, examples, probe, refused, unanswered, unreachable
from tests.health.sidecars import Sidecars


def closes(peer):
    """A Raft port with TLS closes the probe of a sidecar that has no server certificate."""
    return probe(peer, Outcome.BAD_ANSWER)


class Agents(Sidecars):
    """Servers whose Raft ports require TLS. ``without_api`` has the result of a probe of each such server."""

    def __init__(self, *, tls=True, writes=True):
        self.tls, self.without_api, self.relays = tls, {}, True
        super().__init__(writes=writes)
        self.run(10)

    def start(self, node):
        """Stop a server, and start it up to the point at which its Raft port is open."""
        self.dead.add(node)
        self.without_api[node] = refused
        self.run(3)
        self.without_api[node] = unanswered
        return self

    def join_raft(self, node):
        self.dead.discard(node)
        self.without_api[node] = closes if self.tls else None
        return self

    def _observed(self, node):
        for each in super()._observed(node):
            if not isinstance(each, ProbeResult):
                yield StatusLost(refused=True) if node in self.without_api else each
            elif result := self.without_api.get(each.peer):
                yield result(each.peer)
            else:
                yield closes(each.peer) if self.tls and each.outcome is Outcome.OK else each
        if node == self.leader and node not in self.without_api and self.relays and self.now % 5 == 0:
            answering = self.without_api.keys() - self.dead
            yield from (MemberLog(peer, self.logs[peer], age=5.0) for peer in answering)

    def notifications(self, node="n1"):
        return {each.check.name: each for each in self[node].verdict().problems if each.notifies}


@pytest.mark.parametrize(("asked", "tls"), [("n1", True), ("n3", True), ("n2", False)])
def test_a_starting_server_pages_as_starting_and_may_not_restart(asked, tls):
    sidecars = Agents(tls=tls).start("n3").run(60)
    page = sidecars.notifications(asked)["quorum_at_risk"]
    assert page.title == "One more failure stops writes. n3 has not finished starting."
    assert page.step.startswith("Do not restart n3")
    assert sidecars[asked].result("n3") == ("offline", "process_silent")
    (reason,) = sidecars.advice(asked, "n3").reasons
    assert "has not finished starting" in reason
    assert "stop the server" in reason


def test_a_start_without_progress_gets_a_yes_when_it_is_stopped():
    sidecars = Agents().start("n3").run(60)
    sidecars.without_api["n3"] = refused
    assert sidecars.run(2).released() == {"n3"}


def test_two_starting_servers_are_not_called_hung():
    sidecars = Agents().start("n2").start("n3")
    sidecars.leader = ""
    page = sidecars.run(60).notifications()["quorum_lost"]
    assert "n2 and n3 have not finished starting" in page.title
    assert not sidecars.released()


def test_a_page_in_the_first_seconds_of_a_start_does_not_call_the_server_hung():
    sidecars = Agents().start("n2").start("n3")
    sidecars.leader = ""
    for _ in range(14):
        sidecars.run(0.5)
        assert not any("hung" in each.title for one in sidecars.verdicts() for each in one.problems)


def test_a_starting_server_is_refused_although_the_autopilot_has_removed_it():
    sidecars = Agents().start("n3").run(30)
    for node in ("n1", "n2"):
        sidecars[node].take(Configuration((N1, N2), index=2))
    sidecars.run(30)
    assert sidecars["n3"].table.was_removed
    assert sidecars["n1"].table.members["n3"].removed
    assert not sidecars.released()
    assert "n3 has not finished starting" in sidecars.notifications()["quorum_at_risk"].title


def test_a_sidecar_that_has_never_reached_the_api_knows_a_start_too():
    sidecars = Agents().start("n3").run(10).restart("n3", store=True)
    state = sidecars["n3"].table
    state.inputs.api_refuses = True
    for _ in range(12):
        sidecars["n3"].detect(unanswered("n3"), at=sidecars["n3"].now + 0.5)
    assert state.is_starting("n3", sidecars["n3"].now)


@examples(
    ("results", "is_starting"),
    {
        "clients fill the queue of the port": ([(unanswered, 2), (unreachable, 30)], True),
        "the host has lost its address": ([(unreachable, 30)], False),
        "only an old connection was made": ([(lambda peer: unanswered(peer, host_age=60.0), 30)], False),
        "a proxy holds each connection briefly": ([(unanswered, 3), (closes, 1)], False),
    },
)
def test_only_an_open_and_silent_port_shows_a_start(results, is_starting):
    sidecars = Agents()
    sidecars.dead.add("n3")
    for result, seconds in results:
        sidecars.without_api["n3"] = result
        sidecars.run(seconds)
    assert sidecars["n1"].table.is_starting("n3", sidecars.now) is is_starting


def test_a_paused_server_is_hung_and_may_restart():
    sidecars = Agents()
    sidecars.frozen.add("n3")
    assert "n3 is hung" in sidecars.run(60).notifications()["quorum_at_risk"].title
    assert sidecars.released() == {"n3"}


def test_a_starting_server_is_not_taken_for_a_hung_leader():
    sidecars = Agents().start("n3").run(20)
    sidecars.status = {node: {"leader_id": None} for node in sidecars.stories}
    sidecars.leader = ""
    causes = {each.cause.name for each in sidecars.run(60)["n2"].active if each.peer == "n3"}
    assert causes == {"starting"}


def without_api(seconds=30, **more):
    sidecars = Agents(**more).start("n3").run(2).join_raft("n3")
    sidecars["n3"].table.inputs.up["node"] = False
    return sidecars.run(seconds)


@examples(("tls", "writes"), {"TLS": (True, True), "TLS, idle": (True, False), "plain": (False, True)})
def test_a_voter_without_its_api_counts_and_opens_a_ticket(tls, writes):
    sidecars = without_api(100, tls=tls, writes=writes)
    for node in sidecars.stories:
        assert [each.summary for each in sidecars.notifications(node).values()] == [
            "n3 still votes, but its API is closed."
        ]
        assert sidecars[node].verdict().quorum.failure_tolerance == 1


@pytest.mark.slow
@pytest.mark.parametrize("successor", ["n2", "n3"])
def test_a_voter_without_its_api_keeps_the_quorum_when_the_leader_dies(successor):
    sidecars = without_api()
    sidecars.dead.add("n1")
    sidecars.leader = ""
    sidecars.run(5).leader = successor
    for _ in range(90):
        assert "quorum_lost" not in sidecars.run(1).notifications("n2")
    assert sidecars["n2"].state("n3") == "online"
    assert "n3" not in sidecars.released()


def test_a_voter_without_its_api_is_never_called_starting():
    sidecars = without_api()
    sidecars.without_api["n3"] = unanswered
    assert not sidecars.run(60)["n1"].table.is_starting("n3", sidecars.now)


def test_a_voter_without_its_api_is_missed_when_it_ends_and_can_start_again():
    sidecars = without_api()
    sidecars.dead.add("n3")
    sidecars.without_api["n3"] = refused
    assert "n3 is down" in sidecars.run(30).notifications()["quorum_at_risk"].title
    sidecars.without_api["n3"] = unanswered
    assert sidecars.run(10)["n1"].table.is_starting("n3", sidecars.now)


@pytest.mark.parametrize(("tls", "words"), [(True, "n3 has a closed API"), (False, "A proxy")])
def test_the_autopilots_healthy_is_no_proof_and_only_a_changed_answer_shows_a_proxy(tls, words):
    sidecars = Agents(tls=tls)
    sidecars.dead.add("n3")
    sidecars.without_api["n3"] = closes
    sidecars.evidence["n1"] = [ServerOpinion(autopilot=(("n3", True),))]
    sidecars.evidence["n3"] = [MemberLog("n3", sidecars.logs["n3"], repeated_for=20.0)]
    assert words in sidecars.run(60).notifications()["quorum_at_risk"].title


def test_a_dead_leader_behind_a_proxy_is_not_kept_alive_by_followers_that_still_name_it():
    sidecars = Agents()
    sidecars.without_api["n1"] = closes
    sidecars.run(3).leader = "n2"
    sidecars.dead.add("n1")
    assert sidecars.run(20)["n2"].state("n1") == "offline"


@pytest.mark.parametrize(("fault", "may_have_crashed"), [("dead", True), ("frozen", False)])
def test_a_notification_speaks_of_a_crash_only_if_the_port_was_closed(fault, may_have_crashed):
    sidecars = Sidecars(writes=True)
    for _ in range(4):
        getattr(sidecars, fault).add("n3")
        getattr(sidecars.run(13), fault).clear()
        sidecars.run(20)
    problems = {each.check.name: each for each in sidecars["n1"].verdict().problems}
    for name in ("quorum_at_risk", "peer_flapping"):
        assert ("panic" in f"{problems[name].text} {problems[name].step}") is may_have_crashed


def test_a_joiner_that_has_marked_itself_as_removed_is_not_told_to_start_and_is_still_missed():
    sidecars = Sidecars(2, non_voters=1, writes=True)
    sidecars.dead.add("n3")
    sidecars.stopped.add("n3")
    answer = ProbeResult("n3", ProbeKind.SIDECAR, Outcome.BAD_ANSWER, host_age=0.0, knows_removal=True)
    for node in ("n1", "n2"):
        sidecars.blocked[node, "n3"] = refused
        sidecars.evidence[node] = [replace(answer, sealed=True)]
    problems = {each.check.name: each for each in sidecars.run(90)["n1"].verdict().problems if each.notifies}
    assert "marked as removed" in problems["peer_offline"].summary
    assert N3.id in problems["voters_missing"].text
