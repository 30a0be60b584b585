"""What the problems, the voters and the reports say about writes, without the write probes."""

from math import inf
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.checks.leader import (
    LEADER_UNRESPONSIVE,
    NO_LEADER,
    PROBES_FAIL,
    RECURRING,
    SHORT_LIVED,
)
from raft_exporter.health.checks.members import PEER_OFFLINE
from raft_exporter.health.checks.needs import LEADERS_REPORT
from raft_exporter.health.checks.node import DISK_FULL_SOON, NODE_ISOLATED
from raft_exporter.health.checks.writes_unknown import ALL_SEALED, WRITES_UNKNOWN
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.verdict.standing import Absence, Standing, Voter
from tests.health.sidecars import Sidecars

NOW = 5.0


class Evidence:
    """What n2's sidecar knows of a healthy, idle cluster that n1 leads. A test changes single facts."""

    def __init__(self):
        story = Sidecars()["n2"]
        self.state, self.findings = story.table, story.health.findings
        self.verdict = story.health.verdict(self.state, NOW)
        self.vote, self.voters = self.verdict.vote, dict(self.verdict.voters)

    def change(self, peer, report=None, **assessment):
        old = self.vote.recent[peer]
        new = replace(
            old, report=replace(old.report, **report or {}), assessment=replace(old.assessment, **assessment)
        )
        self.vote.recent[peer] = self.vote.credible[peer] = new

    def infer(self, *problems, **changed):
        usual = {"quorum": self.verdict.quorum, "suspected": (), "has_leader": True, "alone": False}
        return infer(
            self.state, self.vote, self.findings, voters=self.voters, problems=problems, **usual | changed
        )


@pytest.fixture
def evidence():
    return Evidence()


def outage(check=NO_LEADER, **fields):
    return Problem(check=check, **{"since": -20.0, "blocks_writes": True} | fields)


def test_a_healthy_cluster_has_proof_that_writes_work(evidence):
    ticket = Problem(check=DISK_FULL_SOON)
    assert replace(evidence.infer(ticket), committed_at=NEVER) == Inference(work=True, has_proof_of_work=True)


@pytest.mark.parametrize("changed", [{"quorum": None}, {"has_leader": None}])
def test_writes_are_unknown_without_the_members_or_a_leader(evidence, changed):
    found = evidence.infer(**changed)
    assert (found.work, found.has_proof_of_work, found.blocked_until) == (None, False, None)


def test_what_each_kind_of_outage_proves(evidence):
    limits = evidence.state.thresholds
    proven_until = NOW - limits.heartbeat_timeout - limits.gone_after
    for problem, expected in (
        (outage(), (False, -20, -20, proven_until)),
        (outage(phase=Phase.PENDING), (None, None, -20, None)),
        (outage(phase=Phase.UNVERIFIED), (None, -20, -20, None)),
        (outage(LEADER_UNRESPONSIVE, cause=PROBES_FAIL), (None, -20, -20, None)),
        (outage(cause=SHORT_LIVED), (False, -20, -20, None)),
        (outage(cause=RECURRING), (False, NOW, inf, proven_until)),
        (outage(cause=RECURRING, blocks_writes=False), (True, None, inf, None)),
    ):
        found = evidence.infer(problem)
        assert (found.work, found.outage_since, found.claimed_at, found.blocked_until) == expected, problem


def test_a_missing_leader_proves_the_outage_until_it_could_be_noticed(evidence):
    evidence.vote.leader = None
    found = evidence.infer(outage(cause=SHORT_LIVED), has_leader=False)
    assert found.blocked_until == NOW - evidence.state.thresholds.suspect_after


def test_which_suspicions_show_an_outage(evidence):
    isolation = Problem(check=NODE_ISOLATED, since=-20, own=True)
    for problem, alone, expected in (
        (outage(), True, (True, -20)),
        (outage(), False, (False, -20)),
        (isolation, True, (False, -20)),
        (isolation, False, (False, None)),
        (replace(isolation, own=False), True, (False, None)),
        (Problem(check=WRITES_UNKNOWN, since=-20, cause=ALL_SEALED), False, (False, -20)),
        (Problem(check=WRITES_UNKNOWN, since=-20, own=True), True, (False, None)),
    ):
        found = evidence.infer(suspected=[problem], alone=alone)
        assert (found.suspects_outage, found.outage_since, found.is_alone) == (*expected, alone), problem


def test_writes_may_have_stopped_before_the_outage_was_detected(evidence):
    def fault(check=PEER_OFFLINE, *, since):
        return Problem(check=check, since=since, raise_after=10)

    assert evidence.infer(outage(LEADER_UNRESPONSIVE)).doubted_since == -28
    assert evidence.infer(outage(), fault(since=-34)).doubted_since == -34
    assert evidence.infer(outage(), fault(since=-35)).doubted_since == -20
    assert evidence.infer(outage(), fault(DISK_FULL_SOON, since=-30)).doubted_since == -20


@pytest.mark.parametrize(("age", "committed_at"), [(None, 1), (2, 3), (9, 1)])
def test_the_last_commit_is_the_later_of_the_seen_and_the_reported_one(evidence, age, committed_at):
    node = evidence.state.node
    node.committed_at, node.status = 1, replace(node.status, commit_age=age)
    assert evidence.infer().committed_at == committed_at
    node.status = None
    assert evidence.infer().committed_at == 1


@pytest.mark.parametrize(
    ("refused", "leader", "leader_sees_no_commit", "is_blind"),
    [
        ("n1 n2", "n1", False, True),
        ("n1", "n1", False, False),
        ("n1", "n1", True, True),
        ("n2 n3", "n1", True, False),
        ("n2", None, False, True),
        ("n2", "n9", False, True),
        ("n1 n3", None, False, False),
    ],
)
def test_the_leaders_sidecar_says_whether_a_rejected_token_blinds_all(
    evidence, refused, leader, leader_sees_no_commit, is_blind
):
    for peer in refused.split():
        evidence.change(peer, signs=((peer, Sign.TOKEN_REFUSED),))
    evidence.vote.leader = leader
    evidence.vote.failing = {(WRITES_UNKNOWN.name, ""): {"n1"}} if leader_sees_no_commit else {}
    assert evidence.infer().is_blind is is_blind


@pytest.mark.parametrize(("committed_at", "has_proof"), [(NOW - 3, True), (NOW - 5, False)])
def test_without_the_leaders_report_only_a_new_commit_is_proof(evidence, committed_at, has_proof):
    evidence.findings.cant_tell.missing_sources = {LEADERS_REPORT: []}
    evidence.state.node.committed_at = committed_at
    assert evidence.infer().has_proof_of_work is has_proof


@pytest.mark.parametrize("has_observer", [False, True])
def test_the_main_loop_of_a_go_service_must_have_been_heard(evidence, monkeypatch, has_observer):
    unheard = {(evidence.state, NOW): {"n1"}}
    monkeypatch.setattr(inference, "unheard_main_loops", lambda *arguments: unheard[arguments])
    evidence.state.inputs.up["observer"], evidence.state.node.committed_at = has_observer, NEVER
    assert evidence.infer().has_proof_of_work is not has_observer


def test_a_sidecar_that_has_just_woken_has_no_proof(evidence):
    evidence.state.has_just_woken = lambda now: now == NOW
    assert not evidence.infer().has_proof_of_work


@pytest.mark.parametrize(("cut_off", "work"), [(set(), None), ({"n2"}, True)])
def test_a_leader_that_has_restarted_does_not_count_unless_only_this_host_lost_it(
    evidence, monkeypatch, cut_off, work
):
    monkeypatch.setattr(inference, "may_have_restarted", lambda *given: given == (evidence.state, "n1", NOW))
    evidence.vote.cannot_connect = {"n1": cut_off}.get
    assert evidence.infer().work is work


@pytest.mark.parametrize(
    ("api_down", "absence", "checks", "work"),
    [
        (True, Absence.CATCHING_UP, (("peer_offline", "n3"),), None),
        (True, Absence.CATCHING_UP, (("source_down", "n1"),), True),
        (True, None, (), True),
        (False, Absence.CATCHING_UP, (), True),
    ],
)
def test_a_leader_whose_api_is_silent_beside_a_missing_voter_may_not_serve_yet(
    evidence, api_down, absence, checks, work
):
    evidence.change("n1", {"api_down": api_down, "checks": checks})
    evidence.voters["n3"] = replace(evidence.voters["n3"], absence=absence)
    assert evidence.infer().work is work


@pytest.mark.parametrize(
    ("leader", "working", "reporting", "unconnected", "not_forwarding", "commits"),
    [
        ("1", "123", "", "", "", True),
        ("1", "12", "12345", "", "", False),
        ("1", "234", "12345", "", "", False),
        ("1", "12345", "12345", "23", "", True),
        ("1", "12345", "12345", "23", "4", False),
        ("1", "12345", "23", "2", "", False),
        ("1", "12345", "234", "2", "", True),
        ("1", "123", "12345", "2", "", False),
        ("1", "123", "12345", "4", "", True),
        ("1", "123", "12", "4", "", True),
        ("1", "123", "1", "4", "", False),
        (None, "123", "", "", "12", True),
        ("9", "123", "", "", "", True),
        (None, "12", "", "", "", False),
        (None, "12345", "", "", "123", False),
    ],
)
def test_a_leader_commits_if_a_quorum_works_and_most_servers_may_reach_it(
    leader, working, *, reporting, unconnected, not_forwarding, commits
):
    vote = SimpleNamespace(
        leader=leader,
        credible=reporting,
        cannot_connect={"1": set(unconnected)}.get,
        cannot_forward=lambda: set(not_forwarding),
    )
    voters = {peer: Voter(Standing.COUNTS, takes_part=peer in working) for peer in "12345"}
    assert leader_commits(vote, voters, 3) is commits
