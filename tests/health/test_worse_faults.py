"""A fault that gets worse never looks better. The Raft ports answer only the TLS handshake, as on Vault."""

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import (
    LeaderHeard,
    MainLoopWorked,
    ProbeKind,
    ProbeResult,
    Role,
    TelemetryHeard,
)
from raft_exporter.cluster.states import Reason, State
from tests.cluster.story import examples, unreachable
from tests.health.sidecars import Sidecars

WORKS = [TelemetryHeard(main_loop=MainLoopWorked())]
HANGS = [TelemetryHeard()]
NAMES_NO_LEADER = {"leader_id": None, "last_contact": None}


class Handshakes(Sidecars):
    """A probe shows that the process runs, but neither its main loop nor its log."""

    def _observed(self, node):
        for each in super()._observed(node):
            if isinstance(each, ProbeResult):
                yield replace(each, kind=ProbeKind.TLS, term=None, last_log_index=None)
            else:
                yield each


def hung_leader():
    """Return a cluster whose leader n1 has had a hung disk for 30 s. Only its own sidecar can see that."""
    sidecars = Handshakes()
    sidecars.evidence["n1"] = WORKS
    sidecars.run(5).evidence["n1"] = HANGS
    assert sidecars.run(30).answers() == {("n1", False, "leader_stalled n1")}
    return sidecars


def api_hangs(sidecars):
    """The followers ask the leader who leads, so they lose its name too."""
    sidecars.evidence["n1"], sidecars.status = [], {"n1": None, "n2": NAMES_NO_LEADER, "n3": NAMES_NO_LEADER}
    return sidecars


def states(sidecars):
    return {story.state("n1") for node, story in sidecars.stories.items() if node not in sidecars.stopped}


@pytest.mark.parametrize("stopped", [set(), {"n1"}], ids=["its sidecar runs", "its sidecar stops too"])
def test_a_stalled_leader_stays_stalled_when_its_api_hangs_too(stopped):
    sidecars = api_hangs(hung_leader())
    sidecars.stopped = stopped
    for _ in range(40):
        assert states(sidecars.run(1)) == {State.STALLED}
        assert True not in {verdict.writes for verdict in sidecars.verdicts()}
        assert not sidecars["n2"].series["leader_stalled", "n1"].has_ended


def main_loop_works(sidecars):
    sidecars.evidence["n1"] = WORKS


def log_grows(sidecars):
    sidecars.writes = True


def process_is_new(sidecars):
    sidecars.dead = {"n1"}
    sidecars.run(3).dead = set()


@pytest.mark.parametrize("proof", [main_loop_works, log_grows, process_is_new])
def test_only_proof_ends_a_stall(proof):
    sidecars = api_hangs(hung_leader()).run(5)
    sidecars.leader, sidecars.status["n1"] = "n2", NAMES_NO_LEADER
    assert states(sidecars.run(10)) == {State.STALLED}
    proof(sidecars)
    assert states(sidecars.run(6)) == {State.ONLINE}


def test_a_stalled_process_that_freezes_and_continues_is_still_stalled():
    sidecars = api_hangs(hung_leader())
    sidecars.frozen = {"n1"}
    assert states(sidecars.run(15)) == {State.OFFLINE}
    sidecars.frozen = set()
    assert states(sidecars.run(8)) == {State.STALLED}


@examples("after_the_kill", {"the process waits for the disk": "frozen", "the process is gone": "dead"})
def test_the_page_after_the_kill_does_not_ask_for_a_restart(after_the_kill):
    sidecars = hung_leader()
    setattr(sidecars, after_the_kill, {"n1"})
    sidecars.evidence["n1"], sidecars.leader, sidecars.writes = [], "n2", True
    steps = set()
    for _ in range(30):
        steps |= {each.step for each in sidecars.run(1)["n2"].verdict().problems if each.notifies}
    (page,) = (each for each in sidecars["n2"].verdict().problems if each.pages)
    assert page.step.startswith("Keep n1 (10.0.0.1) stopped until its disk works.")
    assert not [
        step for step in steps if "restart it" in step.replace("not restart", "") or step.startswith("Start")
    ]


def killed_after_a_stall():
    sidecars = hung_leader()
    sidecars.dead, sidecars.evidence["n1"], sidecars.leader, sidecars.writes = {"n1"}, [], "n2", True
    return sidecars.run(30)


def causes_of_pages(sidecars):
    return {each.cause.name for verdict in sidecars.verdicts() for each in verdict.problems if each.pages}


@pytest.mark.parametrize("restarted", [["n1"], ["n2"], ["n1", "n2", "n3"], ["n2", "n2"]], ids=" ".join)
def test_a_restarted_sidecar_still_knows_that_the_dead_server_had_stalled(restarted):
    sidecars = killed_after_a_stall()
    for node in restarted:
        sidecars.restart(node, store=True).run(2)
    assert causes_of_pages(sidecars.run(30)) == {"stopped_after_stall"}


def test_a_restarted_sidecar_knows_of_the_stall_before_its_probes_show_anything():
    sidecars = killed_after_a_stall()
    sidecars.blocked["n1", "n1"] = unreachable
    assert causes_of_pages(sidecars.restart("n1", store=True).run(4)) == {"stopped_after_stall"}


def test_a_stall_before_a_restart_of_the_sidecars_ends_when_the_server_is_back():
    sidecars = killed_after_a_stall()
    for node in sidecars.stories:
        sidecars.restart(node, store=True)
    sidecars.run(10).dead = set()
    sidecars.run(90).dead = {"n1"}
    assert causes_of_pages(sidecars.run(30)) == {"refused"}


def test_a_main_loop_that_pauses_during_a_shutdown_is_no_hung_disk():
    sidecars = Handshakes()
    sidecars.evidence["n3"] = WORKS
    sidecars.run(5).evidence["n3"] = HANGS
    assert sidecars.run(5)["n2"].reason("n3") is Reason.MAIN_LOOP_SILENT
    sidecars.dead, sidecars.evidence["n3"] = {"n3"}, []
    assert {each.cause.name for each in sidecars.run(20)["n2"].verdict().problems} == {"refused"}


def test_a_stall_that_has_ended_does_not_explain_a_later_stop():
    sidecars = hung_leader()
    main_loop_works(sidecars)
    sidecars.run(5).dead, sidecars.leader, sidecars.evidence["n1"] = {"n1"}, "n2", []
    assert {each.cause.name for each in sidecars.run(20)["n2"].verdict().problems} == {"refused"}


@pytest.mark.parametrize("heartbeats", [[], [LeaderHeard()]], ids=["no telemetry", "telemetry"])
def test_a_raft_leader_that_is_a_standby_is_no_working_leader(heartbeats):
    sidecars = Handshakes(writes=True)
    no_active = {"standby": True, "leader_id": "", "last_contact": None}
    sidecars.status = {"n1": {"standby": True}, "n2": no_active, "n3": no_active}
    sidecars.evidence |= {"n2": heartbeats, "n3": heartbeats}
    for _ in range(20):
        assert "ok" not in sidecars.run(1).statuses()
    assert sidecars.answers() == {(None, False, "no_leader")}
    assert sidecars["n1"].table.role(sidecars.now) is Role.LEADER


def test_the_followers_of_a_standby_do_not_prove_that_writes_work():
    """The standbys of OpenBao name the leader of their own Raft."""
    sidecars = Handshakes(writes=True)
    sidecars.status = {node: {"standby": True} for node in sidecars.stories}
    assert {(each.leader, each.writes, each.status) for each in sidecars.run(3).verdicts()} == {
        (None, False, "critical")
    }
