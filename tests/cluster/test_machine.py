"""Random histories of a cluster, with ten detection cycles per H. The checks run after each cycle."""

from collections import Counter

from hypothesis import Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import RuleBasedStateMachine, initialize, rule

from raft_exporter.cluster.evidence import (
    Configuration,
    HeartbeatsAnswered,
    LeaderChanged,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Report,
    Role,
    RoleChanged,
    Server,
    StatusLost,
)
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, Reason, State
from tests.cluster.story import N1, N2, N3, N4, POLICY, leading
from tests.cluster.world import PEERS, PROBES, Scene, scenes

SILENCE = {Reason.SILENT_FOR_ALL: POLICY.gone_after, Reason.PROCESS_SILENT: POLICY.stall_after}
"""The minimum silence for each reason that depends on silence."""
CLOSED = {Reason.REFUSED, Reason.PROCESS_GONE}
EPSILON = 1e-6
MOSTLY_HEALTHY = ["answers", "answers", "answers", "dies", "freezes", "refuses"]


class Cluster(RuleBasedStateMachine):
    """The cluster state and a simple model of it."""

    def __init__(self):
        super().__init__()
        self.now = 0.0
        self.table = ClusterState(POLICY, (), 0.0)
        self.history = []
        self.transitions = []
        self.index = 0
        self.servers = {}
        self.results = {}
        self.counts = {}
        self.armed = {}
        """The start of the time without contact, by member."""
        self.contacts = {}
        """The last evidence that can be a contact, by member."""
        self.witnessed = {}
        """The last status or report that contained a contact, by member."""
        self.reports = {}

    # the events

    @initialize(full=st.booleans())
    def begin(self, full):
        self.take(NodeIdentity(id="n1", address=N1.address, heartbeat_timeout=1.0))
        self.configure([N1, N2, N3, N4] if full else [N1, N2])

    @rule(scene=scenes())
    def repeat(self, scene):
        for _ in range(scene.halves):
            self.take(*scene.evidence())
            self.tick(5)

    @rule(scene=scenes(MOSTLY_HEALTHY))
    def repeat_mostly_healthy(self, scene):
        self.repeat(scene)

    @rule(ticks=st.integers(1, 60))
    def receive_nothing(self, ticks):
        self.tick(ticks)

    @rule(
        peer=st.sampled_from(("n1", *PEERS)),
        behaviour=st.sampled_from(tuple(PROBES)),
        ticks=st.integers(0, 12),
    )
    def probe_once(self, peer, behaviour, ticks):
        if result := PROBES[behaviour](peer):
            self.take(result)
        self.tick(ticks)

    @rule(role=st.sampled_from(Role), leader=st.sampled_from(("", "n1", "n2", "n3", "n9")))
    def change_leadership(self, role, leader):
        self.take(RoleChanged(role=role), LeaderChanged(leader_id=leader, leader_address=""))
        self.tick(1)

    @rule()
    def lose_status(self):
        self.take(StatusLost())
        self.tick(1)

    @rule(stay=st.frozensets(st.sampled_from((N2, N3, N4))), moved=st.frozensets(st.sampled_from(PEERS)))
    def reconfigure(self, stay, moved):
        servers = [
            Server(id=each.id, address=f"10.9.{self.index}.1:7000") if each.id in moved else each
            for each in sorted(stay, key=lambda server: server.id)
        ]
        self.take(leading())  # without a leader, the members do not change
        self.configure([N1, *servers])

    # the model

    def take(self, *evidence):
        for each in evidence:
            self.history.append((self.now, each))
            self.table.take(each, self.now)
            match each:
                case ProbeResult(kind=ProbeKind.RAFT, outcome=Outcome.OK) | HeartbeatsAnswered():
                    self.contacts[each.peer] = self.now
                case ProbeResult(kind=ProbeKind.RAFT, outcome=Outcome.BAD_ANSWER):
                    if self.now - self.witnessed.get(each.peer, NEVER) < POLICY.gone_after + EPSILON:
                        self.contacts[each.peer] = self.now
                case NodeStatus(leader_id=str(leader)):
                    self.contacts["n1"] = self.contacts[leader] = self.witnessed["n1"] = self.now
                case Report():
                    seen = (row.peer for row in each.members if (row.heartbeat, row.raft) != (None, None))
                    self.witnessed |= dict.fromkeys(seen, self.now)
                    if each.reporter in self.servers:
                        self.reports[each.reporter] = (self.now - each.age, each)

    def configure(self, servers):
        self.index += 1
        wanted = {each.id: each for each in servers}
        for peer in self.servers.keys() | wanted.keys():
            before, after = self.servers.get(peer), wanted.get(peer)
            if before is not None and after is not None and before.address == after.address:
                continue
            self.armed[peer] = self.now
            for reporter, (at, report) in list(self.reports.items()):
                rows = tuple(row for row in report.members if row.peer != peer)
                self.reports[reporter] = (at, Report(reporter, rows, report.isolated))
            if after is None:
                self.reports.pop(peer, None)
        first = not self.servers
        self.servers = wanted
        self.take(Configuration(servers=tuple(servers), index=self.index))
        if first:
            for peer in wanted:
                self.results[peer] = self.table.members[peer].detected
                self.counts[peer] = Counter()
        self.tick(1)

    def tick(self, times):
        for _ in range(times):
            self.now = round(self.now + 0.1, 6)
            was_isolated = self.table.isolated
            self.history.append((self.now, None))
            transitions = self.table.detect(self.now)
            self.transitions.append(transitions)
            if was_isolated and not self.table.isolated:
                # Counted from when the node reached a majority again, which can be that long ago.
                reachable_since = self.now - 2 * POLICY.suspect_after
                self.armed = {peer: max(at, reachable_since) for peer, at in self.armed.items()}
            for each in transitions:
                self.follow(each)
            self.check()

    def follow(self, change):
        peer, before, after = change.peer, change.before, change.after
        if after is None:
            known = self.results.pop(peer)
            assert before is not None
            assert (before.state, before.since) == (known.state, known.since)
            del self.counts[peer]
            return
        if before is None:
            assert (after.state, after.reason) == (State.UNKNOWN, Reason.NO_EVIDENCE)
            self.results[peer], self.counts[peer] = after, Counter()
            return
        known = self.results[peer]
        assert (before.state, before.since) == (known.state, known.since)
        assert after.state is not before.state
        same_failure = {before.state, after.state} == {State.OFFLINE, State.RECOVERING}
        assert after.since == (before.since if same_failure else self.now)
        if (before.state, after.state) != (State.RECOVERING, State.OFFLINE):
            self.counts[peer][after.state] += 1
        if after.state is State.OFFLINE:
            self.fall(peer, after)
        self.results[peer] = after

    # checks at each transition

    def fall(self, peer, after):
        """A member is offline because its port is closed or because it is silent."""
        assert after.reason in {*SILENCE, *CLOSED}
        if after.reason in CLOSED:
            return
        quiet_since = max(self.armed[peer], self.table.members[peer].evidence.contact_at)
        assert self.now - quiet_since >= SILENCE[after.reason] - EPSILON
        assert peer == "n1" or not self.table.isolated
        for at, report in self.reports.values():
            if report.isolated or self.now - at >= POLICY.suspect_after:
                continue
            for row in report.members:
                ages = [age for age in (row.heartbeat, row.raft) if age is not None]
                if row.peer == peer and ages:
                    assert self.now - at + min(ages) >= POLICY.suspect_after - EPSILON

    # checks after each cycle

    def check(self):
        members = {peer: each for peer, each in self.table.members.items() if not each.removed}
        assert members.keys() == self.servers.keys() == self.results.keys()
        held = self.table.reports.latest()
        assert held.keys() <= members.keys()
        for peer, member in members.items():
            detected, known = member.detected, self.results[peer]
            assert (detected.state, detected.since) == (known.state, known.since)
            assert 0 <= detected.since <= self.now
            assert member.transitions == self.counts[peer]
            assert member.server == self.servers[peer]
            assert detected.down or detected.state is not State.OFFLINE
            silence = self.now - max(self.armed[peer], self.contacts.get(peer, 0.0))
            # If its port does not answer us, the contact of another sidecar with its process is enough.
            heard = (
                min(silence, self.now - member.evidence.reported_at)
                if member.evidence.unanswered
                else silence
            )
            assert detected.state is not State.ONLINE or heard < POLICY.suspect_after + EPSILON
            if self.table.isolated and peer != "n1" and silence >= POLICY.suspect_after:
                assert detected.state not in {State.SUSPECT, State.ASYMMETRIC, State.ONLINE} or (
                    detected.reason is Reason.REFUSED
                )

    def teardown(self):
        """The same evidence at the same times gives the same results."""
        again = ClusterState(POLICY, (), 0.0)
        transitions = []
        for now, evidence in self.history:
            if evidence is None:
                transitions.append(again.detect(now))
            else:
                again.take(evidence, now)
        assert transitions == self.transitions
        assert again.report(self.now) == self.table.report(self.now)
        assert {peer: each.detected for peer, each in again.members.items()} == {
            peer: each.detected for peer, each in self.table.members.items()
        }


Cluster.TestCase.settings = settings(
    derandomize=True,
    max_examples=40,
    stateful_step_count=12,
    report_multiple_bugs=False,
    phases=[Phase.generate],
)
TestCluster = Cluster.TestCase


def test_a_port_that_closes_the_probes_and_then_does_not_answer_is_online_if_others_have_heartbeats():
    cluster = Cluster()
    cluster.begin(full=True)
    heard = {"heartbeats": frozenset(), "content": ("heartbeats", "nothing", "nothing")}
    cluster.repeat(Scene(10, behaviour=("answers", "answers", "misleads"), **heard))
    cluster.repeat(Scene(10, behaviour=("answers", "answers", "freezes"), **heard))
    member = cluster.table.members["n4"]
    assert member.detected.state is State.ONLINE
    assert member.without_contact(cluster.now) > POLICY.suspect_after


def test_the_state_machine_reaches_every_state():
    """Otherwise, the state machine would prove little."""
    cluster = Cluster()
    cluster.begin(full=True)
    for fault in (
        {"behaviour": ("answers", "answers", "refuses")},
        {"behaviour": ("answers", "answers", "dies"), "content": ("reaches", "nothing", "nothing")},
        {"behaviour": ("answers", "answers", "freezes")},
        {"behaviour": ("dies", "dies", "dies")},
    ):
        cluster.repeat(Scene(40, heartbeats=frozenset(), **fault))
        cluster.repeat(Scene(40))
    assert set(cluster.counts["n4"]) == set(State)
    cluster.teardown()
