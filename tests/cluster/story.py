"""A cluster state that receives evidence over time, and functions that create evidence. H is one second."""

import pytest

from raft_exporter.cluster.evidence import (
    Assessment,
    Configuration,
    HeartbeatsAnswered,
    NodeIdentity,
    NodeStatus,
    Outcome,
    ProbeKind,
    ProbeResult,
    Report,
    ReportedMember,
    Role,
    Server,
)
from raft_exporter.cluster.histogram import BOUNDS
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.health.alerts.series import sent_directly
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.health.problems.problem import Problem
from raft_exporter.views.cluster_view import cluster_view, member_view, node_view
from raft_exporter.views.recovery import plan_of

N1, N2, N3, N4, N5 = (Server(id=f"n{i}", address=f"10.0.0.{i}:7000") for i in (1, 2, 3, 4, 5))
FIVE = (N1, N2, N3, N4, N5)
MOVED = Server(id="n3", address="10.0.0.33:7000")
POLICY = Thresholds.of(1.0)
BUCKETS = (1,) + (0,) * len(BOUNDS)


def examples(names, rows):
    """Run a test for each row of a table. The keys of ``rows`` name the examples."""
    return pytest.mark.parametrize(names, list(rows.values()), ids=list(rows))


def names_all(text, *facts):
    """Return whether a text has all of these words. The wording around them is in notifications.txt."""
    return all(fact in text for fact in facts)


class Story:
    """A cluster state, its health checks and its clock. By default, n1 is the node of this sidecar."""

    def __init__(self, *servers, h=1.0, node=N1, now=0.0):
        self.now = now
        self.table = ClusterState(Thresholds.of(h), (), self.now)
        self.health = HealthChecks()
        self.sidecar = SidecarStatus()
        self.take(NodeIdentity(id=node.id, address=node.address, heartbeat_timeout=h))
        self.take(Configuration(servers=servers or (N1, N2, N3), index=1))

    @classmethod
    def without_node(cls, *static):
        """Return a story whose node has reported neither its id nor the members."""
        story = cls()
        story.table = ClusterState(POLICY, static, 0.0)
        return story

    def take(self, *evidence, at=None):
        self.now = self.now if at is None else at
        for each in evidence:
            self.table.take(each, self.now)

    def detect(self, *evidence, at=None):
        """Take the evidence, and return the state of each member after it."""
        self.take(*evidence, at=at)
        self.table.detect(self.now)
        return {peer: str(member.detected.state) for peer, member in self.table.members.items()}

    def repeat(self, until, *evidence, every=0.5):
        """Repeat the same evidence until a time. Return the state changes of n3 (or else n2, n1)."""
        watched = next(peer for peer in ("n3", "n2", "n1") if peer in self.table.members)
        began, steps = self.now, round((until - self.now) / every)
        seen = [(self.now, self.state(watched))]
        for step in range(1, steps + 1):
            self.take(*evidence, at=round(began + step * every, 6))
            self.detect()
            if watched in self.table.members and self.state(watched) is not seen[-1][1]:
                seen.append((self.now, self.state(watched)))
        return seen[1:]

    def run(self, until, *evidence, every=0.25):
        """Repeat the same evidence, and update the health checks. Return when each check became active."""
        raised = []
        while self.now < until:
            before = self.names()
            self.detect(*evidence, at=round(min(self.now + every, until), 6))
            self.health.update(self.table, self.now, self.sidecar)
            assert not self.health.errors
            assert all(self.summaries())
            raised += [(self.now, name_of(each)) for each in self.active if name_of(each) not in before]
        return raised

    def verdict(self):
        """Return the facts of the verdict, together with its status and its direct alerts."""
        verdict = self.health.verdict(self.table, self.now)
        status = self.health.status(verdict)
        direct = sent_directly(self.health.series.values(), self.health.second)
        verdict.notifications = tuple(each.problem for each in direct if not each.has_ended)
        verdict.status, verdict.unknown = status.word, status.doubt.text
        return verdict

    @property
    def active(self):
        """The problems that fire, including an outage that only this sidecar suspects."""
        return self.health.verdict(self.table, self.now).active

    @property
    def series(self):
        """The exported alerts, by their check and their member. Of two such, the newer one counts."""
        return {each.problem.key: each for each in self.health.series.values()}

    def plan(self):
        return plan_of(cluster_view(self.table, self.now, 0.0, self.health))

    def names(self):
        """Return the checks that are active."""
        return set(map(name_of, self.active))

    def summaries(self):
        return [problem.summary for problem in self.active]

    def agreed(self):
        """Return the problems of the verdict."""
        return set(map(name_of, self.verdict().problems))

    def override(self, peer, state):
        self.table.overrides[peer] = Override(self.now, "n1", state, 1e9, "ann", "planned work", peer)

    def rows(self, at=None):
        """Return the rows of the report of this sidecar, by member."""
        return {each.peer: each for each in self.table.report(self.now if at is None else at).members}

    def silence(self, peer):
        return member_view(self.table, peer, peer, self.now, 0.0).silence_seconds

    def detected(self, peer):
        return self.table.members[peer].detected

    def up(self, at):
        return node_view(self.table, at).up

    def flapping(self, peer):
        return self.table.members[peer].is_flapping(self.now)

    def state(self, peer):
        return self.detected(peer).state

    def reason(self, peer):
        return self.table.members[peer].detected.reason

    def result(self, peer):
        return self.state(peer), self.reason(peer)


def name_of(problem):
    return f"{problem.check.name} {problem.peer}".strip()


def status(role=Role.FOLLOWER, leader="n2", contact=0.1, **more):
    facts = {
        "role": role,
        "term": 3,
        "last_log_index": 10,
        "commit_index": 10,
        "applied_index": 8,
        "snapshot_index": 0,
        "fsm_pending": 0,
        "protocol_version": 3,
        "leader_id": leader,
        "leader_address": "",
        "last_contact": contact,
    }
    return NodeStatus(**(facts | more))


def leading(**more):
    return status(Role.LEADER, "n1", None, **more)


def probe(peer, outcome=Outcome.OK, host_age=0.0, **more):
    if outcome is Outcome.OK:
        more = {"round_trip": 0.001, "term": 3, "last_log_index": 10} | more
    return ProbeResult(peer=peer, kind=ProbeKind.RAFT, outcome=outcome, host_age=host_age, **more)


def greeted(peer, outcome=Outcome.OK, host_age=0.0, waiting=None):
    """The result of a TLS probe."""
    took = 0.001 if outcome is Outcome.OK else None
    return ProbeResult(peer, ProbeKind.TLS, outcome, round_trip=took, host_age=host_age, waiting=waiting)


def fetched(peer, outcome=Outcome.OK, host_age=0.0):
    """The result of a request to the sidecar of a member."""
    return ProbeResult(peer, ProbeKind.SIDECAR, outcome, host_age=host_age)


def answered(peer, age=0.0, count=1):
    return HeartbeatsAnswered(peer=peer, count=count, total=0.001, buckets=BUCKETS, age=age)


def refused(peer):
    return probe(peer, Outcome.REFUSED)


def unanswered(peer, host_age=0.0, waiting=0.5):
    return probe(peer, Outcome.TIMEOUT, host_age, waiting=None if host_age is None else waiting)


def row(peer, *, raft=None, **more):
    """A row of a report: the reporter had an answer ``raft`` seconds ago."""
    facts = {"silence": 0.0 if raft is None else raft, "raft": raft}
    return ReportedMember(peer=peer, **(facts | more))


def report(reporter, *rows, **more):
    """A report of another sidecar. Unless the test gives an ``assessment``, that only names the leader."""
    more.setdefault("assessment", Assessment(leader=more.get("leader", "")))
    return Report(reporter=reporter, members=rows, **more)


def gone(reporter):
    """The report of a sidecar whose own node refuses its probes."""
    return report(reporter, row(reporter, refusals=3, refused_for=1.0))


def reaches(reporter, *peers, age=0.1):
    """A report with recent contacts to these members."""
    return report(reporter, *(row(peer, raft=age) for peer in peers))


def cannot_reach(reporter, *peers, silence=5.0):
    """A report without contact to these members for ``silence`` seconds."""
    return report(reporter, *(row(peer, silence=silence) for peer in peers))


def unreachable(peer):
    """A probe that neither the member nor its host answers."""
    return unanswered(peer, host_age=None)


def agreed(check, peer="", name="", summary=""):
    """A problem of a verdict, with the usual texts of its check."""
    title, step = check.headline.format(member=name), check.step_for(None, TemplateContext([name]))
    return Problem(
        check=check, peer=peer, name=name, title=title, summary=summary or check.summary, step=step
    )
