"""What one second of observations says."""

import pytest

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.observation import Entries, Position, Probe, SeenMember, Sight, Symptom
from raft_exporter.health.checks.causes import EMPTIED, SEALED
from raft_exporter.health.moment.faults import Kind
from raft_exporter.health.moment.writes import Obstacle, Work, WriteStatus
from tests.health.hosts import DOWN, GONE, NODES, moment_of, seen

BLOCKED = SeenMember(refuses_probes=True)
UNREACHABLE, STALLED = SeenMember(sight=Sight.UNREACHABLE), SeenMember(sight=Sight.STALLED)


def kinds(moment):
    return {peer: fault.kind for peer, fault in moment.faults.items()}


def all_see(**fields):
    return moment_of(**dict.fromkeys(NODES, seen(**fields)))


def each_sees(sign, *nodes):
    return moment_of(**{node: seen(signs=[(node, sign)] * (node in nodes)) for node in NODES})


@pytest.mark.parametrize("wrong", [{"n2": DOWN, "n3": DOWN}, {"n1": GONE, "n2": GONE}, {"n3": DOWN}])
def test_the_others_contradict_one_sidecar_with_wrong_evidence(wrong):
    moment = moment_of(n1=seen(), n2=seen(), n3=seen(views=wrong))
    assert (moment.faults, moment.writes.work, moment.is_at_risk) == ({}, Work.GOOD, False)


def test_a_hung_leader_needs_only_its_own_sidecar():
    moment = moment_of(n1=seen(views={"n1": STALLED}), n2=seen(), n3=seen())
    assert (moment.writes.obstacle, moment.is_proven) == (Obstacle.LEADER_STALLED, True)


def test_a_leader_that_has_died_or_restarted_does_not_lead_although_it_is_still_named():
    assert all_see(views={"n1": DOWN}).writes.obstacle is Obstacle.NO_LEADER
    assert moment_of(n1=seen(leader=""), n2=seen(), n3=seen()).writes.obstacle is Obstacle.NO_LEADER


def test_a_lone_sidecar_only_suspects_a_lost_quorum():
    alone = moment_of(n3=seen(views={"n1": UNREACHABLE, "n2": UNREACHABLE}, leader=""))
    assert (alone.writes.obstacle, alone.is_proven) == (Obstacle.QUORUM_LOST, False)
    confirmed = all_see(views={"n1": DOWN, "n2": DOWN}, leader="")
    assert (confirmed.writes.obstacle, confirmed.is_proven) == (Obstacle.QUORUM_LOST, True)


def test_a_leader_that_keeps_its_role_still_reaches_the_silent_voters():
    silent = SeenMember(sight=Sight.UNREACHABLE, refuses_probes=True)
    moment = moment_of(n1=seen(views={"n2": silent, "n3": silent}))
    assert (moment.writes.work, moment.links.outgoing, moment.is_at_risk) == (Work.GOOD, {"n1"}, True)


def test_only_the_largest_group_counts():
    majority = seen(views={"n3": GONE}, hears=frozenset({"n1", "n2"}))
    moment = moment_of(n1=majority, n2=majority, n3=seen(leader="", hears=frozenset({"n3"})))
    assert (kinds(moment), moment.leader) == ({"n3": Kind.GONE}, "n1")


@pytest.mark.parametrize(
    ("fields", "kind"),
    [
        ({"views": {"n3": SeenMember(entries=Entries.NOT_GROWING)}}, Kind.NO_ENTRIES),
        ({"views": {"n3": SeenMember(sight=Sight.STALLED, entries=Entries.CATCHING_UP)}}, Kind.CATCHING_UP),
        ({"views": {"n3": SeenMember(Position.VACANT, Sight.UNKNOWN)}}, Kind.LEFT),
        ({"signs": [("n3", Symptom.NOT_FOLLOWING)]}, Kind.CUT_OFF),
        ({"signs": [("n3", Symptom.FULL_DISK)]}, Kind.FULL_DISK),
    ],
)
def test_a_voter_that_runs_can_use_up_the_failure_tolerance(fields, kind):
    moment = all_see(**fields)
    assert (kinds(moment), moment.writes.work, moment.is_at_risk) == ({"n3": kind}, Work.GOOD, True)


def test_one_failed_direction_is_no_risk_but_a_host_that_opens_no_connection_is():
    one_way = moment_of(n1=seen(), n2=seen(), n3=seen(views={"n2": BLOCKED}))
    assert (one_way.links.suspects, one_way.is_at_risk) == ({"n2", "n3"}, False)
    outgoing = moment_of(n1=seen(), n2=seen(), n3=seen(views={"n1": BLOCKED, "n2": BLOCKED}))
    assert (kinds(outgoing), outgoing.is_at_risk) == ({"n3": Kind.CANNOT_CONNECT}, True)


@pytest.mark.parametrize(
    ("probe", "work"), [(Probe.QUICK, Work.GOOD), (Probe.NONE, Work.UNKNOWN), (Probe.FAILS, Work.BLOCKED)]
)
def test_the_followers_probes_decide_whether_a_firewall_at_the_leader_stops_writes(probe, work):
    follower = seen(views={"n1": BLOCKED}, probe=probe)
    writes = moment_of(n1=seen(probe=Probe.QUICK), n2=follower, n3=follower).writes
    assert (writes.work, writes.obstacle) == (work, Obstacle.LEADER_UNREACHABLE)


@pytest.mark.parametrize(
    ("probes", "work", "obstacle"),
    [
        ((Probe.QUICK, Probe.QUICK, Probe.FAILS), Work.GOOD, None),
        ((Probe.QUICK, Probe.SLOW, Probe.SLOW), Work.GOOD, None),
        ((Probe.SLOW, Probe.SLOW, Probe.QUICK), Work.SLOW, None),
        ((Probe.QUICK, Probe.FAILS, Probe.FAILS), Work.BLOCKED, Obstacle.PROBES_FAIL),
        ((Probe.LATE, Probe.LATE, Probe.FAILS), Work.BLOCKED, Obstacle.PROBES_LATE),
        ((Probe.NONE, Probe.NONE, Probe.FAILS), Work.UNKNOWN, Obstacle.ONE_PROBE_FAILS),
    ],
)
def test_the_write_probes(probes, work, obstacle):
    writes = moment_of(**{node: seen(probe=each) for node, each in zip(NODES, probes, strict=True)}).writes
    assert (writes.work, writes.obstacle) == (work, obstacle)


def test_a_named_leader_proves_nothing_without_its_sidecar_but_a_commit_does():
    assert moment_of(n2=seen(), n3=seen()).writes.obstacle is Obstacle.LEADER_UNWATCHED
    assert moment_of(n2=seen(), n3=seen(signs=[("n3", Symptom.COMMITS)])).writes.work is Work.GOOD
    assert each_sees(Symptom.API_LOST, "n1").writes.obstacle is Obstacle.LEADER_UNWATCHED


def test_what_the_leaders_sidecar_last_saw_holds_until_a_write_works():
    stale = {"n1": seen(signs=[("n1", Symptom.NOT_SERVING)])}
    assert moment_of(stale, n2=seen(), n3=seen()).writes.obstacle is Obstacle.NOT_SERVING
    assert moment_of(stale, n2=seen(probe=Probe.QUICK), n3=seen()).writes.work is Work.GOOD


@pytest.mark.parametrize(
    ("sign", "obstacle"),
    [(Sign.EXPIRED, Obstacle.MOST_EXPIRED), (Sign.REQUESTS_FAIL, Obstacle.NOT_FORWARDED)],
)
def test_a_fault_of_most_servers_is_an_outage(sign, obstacle):
    assert each_sees(sign, "n2").writes.work is Work.GOOD
    assert each_sees(sign, "n2", "n3").writes[:2] == (Work.BLOCKED, obstacle)


def test_a_new_sidecar_knows_from_the_log_that_the_leader_had_one():
    new = seen(views={"n1": SeenMember(has_sidecar=False)})
    assert moment_of(n2=new).writes.work is Work.GOOD
    assert moment_of(stale={"n1": seen()}, n2=new).writes.obstacle is Obstacle.LEADER_UNWATCHED


def test_a_leader_that_serves_no_requests_is_blamed_although_no_server_names_it():
    hung = seen(leader=None, signs=[("n1", Symptom.NOT_SERVING)])
    moment = moment_of(n1=hung, n2=seen(leader=None), n3=seen(leader=None))
    assert (moment.leader, moment.writes.obstacle) == ("n1", Obstacle.NOT_SERVING)


@pytest.mark.parametrize(("view", "obstacle"), [(BLOCKED, Obstacle.QUORUM_LOST), (SeenMember(), None)])
def test_a_voter_without_a_leader_is_lost_only_if_its_link_fails(view, obstacle):
    leaderless = seen(views={"n3": DOWN}, leader="", signs=[("n2", Symptom.NOT_FOLLOWING)])
    assert moment_of(n1=seen(views={"n2": view, "n3": DOWN}), n2=leaderless).writes.obstacle is obstacle


@pytest.mark.parametrize(("probe", "leader"), [(Probe.QUICK, "n1"), (Probe.FAILS, ""), (Probe.NONE, "")])
def test_only_working_probes_outweigh_a_leader_that_denies_it(probe, leader):
    assert moment_of(n1=seen(leader=""), n2=seen(probe=probe), n3=seen(probe=probe)).leader == leader


@pytest.mark.parametrize(("cause", "is_proven"), [("", False), (SEALED.name, True), (EMPTIED.name, True)])
def test_servers_that_are_known_to_be_sealed_or_empty_form_no_majority(cause, is_proven):
    out = SeenMember(sight=Sight.DOWN, cause=cause)
    assert moment_of(n1=seen(views={"n2": out, "n3": out}, leader="")).is_proven is is_proven


@pytest.mark.parametrize(
    ("leader", "signs", "writes"),
    [
        (None, [], WriteStatus(Work.GOOD, is_assumed=True)),
        (None, [Symptom.API_LOST], WriteStatus(Work.UNKNOWN, Obstacle.LEADER_UNSEEN)),
        ("n1", [Symptom.NOT_SERVING, Symptom.API_LOST], WriteStatus(Work.UNKNOWN, Obstacle.LEADER_API_DOWN)),
        ("n1", [Symptom.NOT_COMMITTING], WriteStatus(Work.BLOCKED, Obstacle.NOT_COMMITTING)),
        ("n1", [Symptom.NOT_APPLYING], WriteStatus(Work.BLOCKED, Obstacle.NOT_APPLYING)),
    ],
)
def test_what_the_leaders_sidecar_sees_without_the_probe(leader, signs, writes):
    beside_leader = seen(leader=leader, signs=[("n1", each) for each in signs])
    assert moment_of(n1=beside_leader, n2=seen(leader=leader), n3=seen(leader=leader)).writes == writes
