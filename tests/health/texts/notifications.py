"""The notification for each check and cause, made from a second in which only that cause is wrong."""

from functools import cache

from raft_exporter.cluster.observation import Sight
from raft_exporter.health.alerts.gravity import gravity_of
from raft_exporter.health.checks import CHECKS, causes, connections, leader, members, quorum, slow_writes
from raft_exporter.health.checks.check import Cause, Subject
from raft_exporter.health.checks.writes_unknown import LEADER_UNWATCHED
from raft_exporter.health.moment.faults import Kind, MemberFault
from raft_exporter.health.moment.writes import Work, WriteStatus
from raft_exporter.health.problems.present import RISK, WRITES, PresentProblem
from raft_exporter.health.texts.wording import Writer
from tests.health.sidecars import Sidecars

FURTHER_CAUSES = {
    leader.NO_LEADER: (
        *(leader.NOT_ACTIVE, leader.AT_LOOPBACK, leader.NO_ELECTION_OR_AUDIT, leader.NAME_SERVER),
        *(leader.RECURRING, *leader.PREVENT_ELECTIONS, *leader.OF_STORAGE.values()),
    ),
    leader.LEADER_UNRESPONSIVE: (
        *(*leader.SYMPTOMS, *leader.REFUSES_CLIENTS.values(), leader.MOST_EXPIRED),
        *(connections.GOSSIP_OF_LEADER, connections.PORT_OF_LEADER, connections.NOT_FORWARDED),
    ),
    members.PEER_STALLED: (members.NOT_APPLYING,),
    members.PEER_UNREACHABLE: (
        *(connections.LOOPBACK, connections.GOSSIP, connections.CANT_FORWARD),
        *(connections.NO_FORWARDING, connections.NOT_IN_GOSSIP),
    ),
    members.LEADER_UNSTABLE: (members.LEADERS_STOP,),
    slow_writes.COMMIT_SLOW: tuple(each for each in vars(slow_writes).values() if isinstance(each, Cause)),
}
"""The causes that follow from the observations of all sidecars. A check lists only those of its condition."""
_OF_MEMBERS = {
    quorum.QUORUM_LOST: (Kind.DOWN, Kind.STALLED, *quorum.WITHOUT_QUORUM),
    quorum.QUORUM_AT_RISK: (Kind.DOWN, Kind.STALLED, Kind.LEFT, *causes.LOST),
    members.PEER_OFFLINE: (Kind.DOWN, *causes.OFFLINE),
    members.REPLICATION_STALLED: (
        Kind.NO_ENTRIES,
        causes.FULL_DISK,
        causes.DISK_WAS_FULL,
        *causes.CATCHING_UP,
    ),
}
"""The checks that take their causes from the faults of the members."""


def all_causes():
    """Yield each check with each of its causes. A ``Kind`` stands for a member's fault without a cause."""
    for check in CHECKS:
        found = _OF_MEMBERS.get(check) or (None, *check.causes, *FURTHER_CAUSES.get(check, ()))
        yield from ((check, cause) for cause in dict.fromkeys(found))


@cache
def _healthy(servers):
    sidecars = type("Named", (Sidecars,), {"servers": servers})()
    return sidecars["n1"].verdict().writer


def writer_of(sidecar, servers=Sidecars.servers):
    """Return the writer at n1, which leads a healthy cluster."""
    writer = _healthy(servers)
    inputs = writer.inputs
    inputs = type(inputs)(inputs.state, inputs.now, inputs.voter_input, sidecar, inputs.trends)
    return Writer(writer.second, inputs, writer.own, {})


def worded(writer, check, cause):
    """Return the problem of a check about n2, or about n2 and n3 if the quorum is lost."""
    moment, peer = writer.second.moment, {Subject.NODE: "n1", Subject.MEMBER: "n2"}.get(check.subject, "")
    subject = WRITES if check.is_about_writes else check.name
    problem = PresentProblem(subject, check, gravity_of(check), 0.0, 0.0, peer, cause=cause, members=("n2",))
    if check in _OF_MEMBERS:
        lost = ("n2", "n3") if check is quorum.QUORUM_LOST else ("n2",)
        moment = _with_faults(moment, lost, cause)
        problem = problem._replace(cause=None, subject=peer or subject)
    if check is quorum.QUORUM_AT_RISK:
        problem = problem._replace(subject=RISK, missing=("n2",))
    if check.is_about_writes or cause is causes.MAY_LEAD:
        moment = moment._replace(writes=WriteStatus(Work.UNKNOWN))
    if cause in {causes.MAY_LEAD, LEADER_UNWATCHED} and check is not quorum.QUORUM_LOST:
        moment = moment._replace(leader="n2")
    return Writer(writer.second._replace(moment=moment), writer.inputs, writer.own, {}).worded(problem)


def _with_faults(moment, peers, cause):
    fault = MemberFault(cause) if isinstance(cause, Kind) else MemberFault(Kind.DOWN, cause.name)
    return moment._replace(
        faults=dict.fromkeys(peers, fault), sights=moment.sights | dict.fromkeys(peers, Sight.DOWN)
    )
