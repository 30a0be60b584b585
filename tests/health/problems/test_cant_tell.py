"""A problem stays while its check has lost the source, and ends when the source shows a repair."""

from collections.abc import Callable
from typing import NamedTuple

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import ServerOpinion, Sign
from raft_exporter.health.advice.probation import AFTER_DROPOUT
from raft_exporter.health.alert_timers import TICKET_WAIT
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.inputs.certificates import Certificate
from raft_exporter.health.problems.problem import Phase
from tests.cluster.story import greeted, name_of, names_all, unanswered
from tests.health.alerts.raised import firing
from tests.health.sidecars import Sidecars

ALL = ("n1", "n2", "n3")
DAY = 86_400.0


def sidecar(node, **values):
    def change(sidecars):
        sidecars[node].sidecar = replace(sidecars[node].sidecar, **values)

    return change


def status(node, **values):
    return lambda sidecars: sidecars.status.update({node: values})


def no_status(*nodes):
    return lambda sidecars: sidecars.status.update(dict.fromkeys(nodes))


def evidence(node, *repeated):
    return lambda sidecars: sidecars.evidence.update({node: list(repeated)})


def answers(node, **values):
    return lambda sidecars: sidecars.answers_with.update({node: values})


def probes(node, result=None):
    """Give all probes of a node this result, or let them work."""
    return lambda sidecars: setattr(sidecars, "blocked", {(each, node): result for each in ALL if result})


def log(node, **index):
    """Let all sources report this index of a node's log, or the true one."""
    return both(status(node, **index), answers(node, **index))


def lags(node, entries):
    def change(sidecars):
        log(node, last_log_index=sidecars.logs["n1"] - entries)(sidecars)

    return change


def deaf(node, *others):
    return lambda sidecars: setattr(sidecars, "deaf", {(node, other) for other in others})


def both(*changes):
    return lambda sidecars: [change(sidecars) for change in changes]


class Case(NamedTuple):
    """The ``fault`` fires ``problem`` within ``seconds``. Each change is repeated once per second."""

    problem: str
    seconds: int
    fault: Callable
    loss: Callable
    repair: Callable
    writes: bool = False
    phase: Phase = Phase.UNVERIFIED
    """The phase after the ``loss``. A hung main loop counts as hung until it works, so it keeps firing."""


def api(node, *, up):
    def change(sidecars):
        sidecars.status[node], sidecars[node].table.inputs.up["node"] = {} if up else None, up

    return change


def unapplied(node):
    return both(api(node, up=True), status(node, fsm_pending=3)), api(node, up=False), api(node, up=True)


def disk(free):
    return sidecar("n3", free_disk=free), sidecar("n3", free_disk=None), sidecar("n3", free_disk=2**40)


def opinion(node, **values):
    repaired = both(status(node), evidence(node, ServerOpinion()))
    return both(status(node), evidence(node, ServerOpinion(**values))), no_status(node), repaired


def stall(node):
    return (
        probes(node, unanswered),
        both(probes(node, greeted), no_status(node)),
        both(probes(node), status(node)),
    )


NO_LOG = both(no_status("n3"), probes("n3", greeted))
WITH_LOG = both(probes("n3"), log("n3"))
CASES = {
    "leader_stalled": Case("leader_stalled n1", 20, *stall("n1"), phase=Phase.FIRING),
    "leader_deposed": Case(
        "leader_deposed n3", 25, status("n3", still_active=True), no_status("n3"), status("n3")
    ),
    "peer_stalled": Case("peer_stalled n3", 20, *stall("n3"), phase=Phase.FIRING),
    "peer_stalled, not applying": Case("peer_stalled n3", 75, *unapplied("n3")),
    "replication_stalled": Case(
        "replication_stalled n3",
        28,
        both(probes("n3"), log("n3", last_log_index=10)),
        NO_LOG,
        WITH_LOG,
        writes=True,
    ),
    "peer_unreachable": Case(
        "peer_unreachable n3", 25, *opinion("n2", failed_in_gossip=("n3",)), phase=Phase.FIRING
    ),
    "follower_lagging": Case(
        "follower_lagging n3", 85, both(probes("n3"), lags("n3", 40)), NO_LOG, WITH_LOG, writes=True
    ),
    "term_too_high": Case(
        "term_too_high n3",
        35,
        both(*map(status, ALL), status("n3", term=7), answers("n3", term=7)),
        both(*(status(node, term=None) for node in ALL)),
        both(*map(status, ALL), answers("n3")),
    ),
    "certificate_expiring": Case(
        "certificate_expiring n3",
        65,
        sidecar("n3", api_certificate=Certificate(-300 * DAY, 3600.0)),
        both(sidecar("n3", api_certificate=None), api("n3", up=False)),
        both(sidecar("n3", api_certificate=Certificate(0.0, 300 * DAY)), api("n3", up=True)),
    ),
    "address_changed": Case(
        "address_changed n3",
        20,
        *opinion("n3", address="10.0.0.33:7000", moved=(("n3", "10.0.0.33:7000"),)),
    ),
    "log_growing": Case(
        "log_growing n3",
        605,
        status("n3", snapshot_index=-200_000),
        status("n3", snapshot_index=None),
        status("n3"),
    ),
    "disk_full": Case("disk_full n3", 25, *disk(0)),
    "disk_full_soon": Case("disk_full_soon n3", 65, *disk(2**27)),
    "seal_failing": Case("seal_failing n1", 35, *opinion("n1", seal_fails=True)),
    "clock_differs": Case(
        "clock_differs n3",
        65,
        both(deaf("n3"), sidecar("n3", clocks={"n1": 30.0, "n2": 30.0})),
        deaf("n3", "n1", "n2"),
        both(deaf("n3"), sidecar("n3", clocks={"n1": 0.0, "n2": 0.0})),
    ),
}
EXCEPTIONS = {"no_leader", "voters_missing", "two_clusters", "commit_slow", "commit_stalled"}
EXCEPTIONS |= {"leader_unresponsive", "apply_stalled"}
"""The checks whose problems end without their source, become unknown writes, or have their own tests."""


def during(sidecars, change, seconds):
    """Return the problems that all sidecars have had all the time."""
    always = None
    for _ in range(seconds):
        change(sidecars)
        sidecars.run(1)
        assert not any(story.health.errors for story in sidecars.stories.values())
        now = set.intersection(*(sidecars[node].agreed() for node in ALL))
        always = now if always is None else always & now
    return always


def fired(case, size=3):
    """Return sidecars with an alert about the problem, or about the risk that follows from it."""
    sidecars = Sidecars(size, writes=case.writes)
    during(sidecars, case.fault, case.seconds)
    assert case.problem in sidecars["n1"].agreed()
    during(sidecars, case.fault, 0 if firing(sidecars) else int(TICKET_WAIT))
    assert firing(sidecars)
    return sidecars


def test_each_check_with_a_source_has_a_case():
    with_source = {check.name for check in CHECKS if check.detection.needs or check.detection.can_tell}
    assert {case.problem.split()[0] for case in CASES.values()} >= with_source - EXCEPTIONS


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES.values(), ids=CASES)
def test_a_problem_stays_without_its_source_until_that_shows_a_repair(case):
    sidecars = fired(case)
    alerts, released = firing(sidecars), sidecars.released()
    assert alerts <= during(sidecars, case.loss, 100)
    phases = {each.phase for each in sidecars["n1"].verdict().problems if name_of(each) in alerts}
    assert phases == {case.phase}
    assert alerts <= firing(sidecars)
    assert "ok" not in sidecars.statuses()
    assert sidecars.released() <= released | {case.problem.split()[-1]}
    during(sidecars, case.repair, 25)
    assert sidecars.answers() == {("n1", True)}
    if sidecars.released() != set(ALL):
        sidecars.run(AFTER_DROPOUT + 15)  # the repaired voter must first keep up, and its page must end
    assert sidecars.released() == set(ALL)


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", ["term_too_high", "disk_full_soon", "replication_stalled", "follower_lagging"]
)
def test_a_problem_has_no_gap_if_its_source_returns_without_a_repair(name):
    case = CASES[name]
    sidecars = fired(case)
    alerts = firing(sidecars)
    during(sidecars, case.loss, 75)
    during(sidecars, case.fault, 1)  # a lag shows only after two readings
    assert alerts <= during(sidecars, case.fault, case.seconds)
    assert {each.phase for each in sidecars["n1"].verdict().problems} == {Phase.FIRING}


@pytest.mark.slow
@pytest.mark.parametrize("name", ["disk_full", "replication_stalled", "leader_deposed"])
def test_a_problem_stays_while_all_sidecars_restart_in_turn_without_the_source(name):
    case = CASES[name]
    sidecars = fired(case)
    alerts = firing(sidecars)
    during(sidecars, case.loss, 15)
    for node in reversed(ALL):
        during(sidecars.restart(node), case.loss, 3)
        assert alerts <= during(sidecars, case.loss, 22)
    assert alerts <= firing(sidecars)


def test_a_full_disk_that_cannot_be_measured_lowers_the_failure_tolerance_and_names_the_reason():
    case = CASES["disk_full"]
    sidecars = fired(case, size=5)
    during(sidecars, case.loss, 30)
    assert sidecars.statuses() == {"warning"}
    assert {each.quorum.failure_tolerance for each in sidecars.verdicts()} == {1}
    (problem,) = (each for each in sidecars["n3"].verdict().problems if each.peer)
    assert names_all(f"{problem.text} {problem.step}", "unverified", "can't tell", "doctor on n3")


@pytest.mark.slow
def test_an_unverified_problem_of_one_of_five_voters_lowers_the_failure_tolerance():
    case = CASES["replication_stalled"]
    sidecars = fired(case, size=5)
    during(sidecars, case.loss, 20)
    assert {each.quorum.failure_tolerance for each in sidecars.verdicts()} == {1}
    assert sidecars.released() <= {"n3"}


def test_a_problem_without_its_source_ends_when_its_member_goes_offline():
    case = CASES["replication_stalled"]
    sidecars = fired(case, size=5)
    during(sidecars, case.loss, 15)
    sidecars.blocked, sidecars.dead = {}, {"n3"}
    assert case.problem not in sidecars.run(5)["n1"].agreed()


def test_an_expired_certificate_ends_with_its_sign():
    sidecars = Sidecars()
    during(sidecars, sidecar("n3", api_sign=Sign.EXPIRED), 15)
    assert "certificate_expiring n3" in sidecars["n1"].agreed()
    during(sidecars, sidecar("n3", api_sign=None), 10)
    assert sidecars.answers() == {("n1", True)}


def test_a_source_that_never_worked_keeps_no_problem_from_ending():
    """With TLS probes alone, no sidecar ever sees the main loop of n1."""
    sidecars = Sidecars()
    probes("n1", greeted)(sidecars)
    sidecars.run(35).blocked |= {(node, "n3"): unanswered for node in ALL}
    assert "peer_stalled n3" in sidecars.run(15)["n1"].agreed()
    probes("n1", greeted)(sidecars)
    assert sidecars.run(10).answers() == {("n1", True)}


def test_missing_voters_end_without_an_expected_size():
    sidecars = Sidecars()
    sidecars["n1"].table.roster.configured = 5
    assert sidecars.run(62).answers() == {("n1", True, "voters_missing")}
    sidecars["n1"].table.roster.configured = None
    assert sidecars.run(3).answers() == {("n1", True)}


def test_a_missing_leader_becomes_unknown_writes_without_its_source():
    sidecars = Sidecars()
    sidecars.leader = ""
    assert firing(sidecars.run(10)) == {"no_leader"}
    for story in sidecars.stories.values():
        story.table.inputs.up["node"] = False
    during(sidecars, no_status(*ALL), 70)
    assert sidecars["n1"].names() >= {"writes_unknown"}
    assert "no_leader" not in sidecars["n1"].agreed()


def test_a_sidecar_whose_evaluation_fails_keeps_no_problem_firing_at_the_others():
    sidecars = Sidecars()
    sidecars.dead, sidecars.stopped = {"n3"}, {"n3"}
    sidecars.run(20)["n2"].health._update = lambda *_: 1 / 0
    assert "quorum_at_risk" in sidecars.run(10)["n1"].agreed()
    sidecars.dead, sidecars.stopped = set(), set()
    assert sidecars.run(15)["n1"].agreed() == set()
    assert not sidecars.advice("n2", "n3").safe


@pytest.mark.slow
def test_two_state_machines_stay_unverified_over_a_restart_and_do_not_keep_each_other_open():
    fault, loss, repair = (both(*pair) for pair in zip(unapplied("n2"), unapplied("n3"), strict=True))
    sidecars = fired(Case("peer_stalled n3", 75, fault, loss, repair))
    during(sidecars, loss, 10)
    during(sidecars.restart("n3"), loss, 3)
    assert during(sidecars, loss, 20) >= {"peer_stalled n2", "peer_stalled n3"}
    during(sidecars, repair, 5)
    assert sidecars.answers() == {("n1", True)}
