"""Each bad time notifies, and each statement about writes is true, in whole simulations."""

import pytest

from bench.shared.simulator.invariants import Invariant
from bench.simulation.command import check, run
from bench.simulation.random_faults import Bursts, Fault, FaultKind, end_of
from bench.simulation.scenarios import scenario
from lab.delivery.setups import deliver
from lab.judges.belief import first_messages
from tests.bench.settings import PROBE, RESTART_TIME, THREE, sparing_firewall

VOTERS = "n1", "n2", "n3"
SECURED, WRITES = Fault(FaultKind.SECURED, ()), Fault(FaultKind.WRITES, ())
NAMES_LEADER = Fault(FaultKind.NAMES_LEADER, ())
REVOKED = Fault(FaultKind.TOKEN_REFUSED, VOTERS, (20, 290))
"""It ends 40 s after the hang, because sidecars without a token can't know of that dropout."""
HUNG_LEADER = Fault(FaultKind.HANG, ("n1",), (130, 250))


def recurring(seconds, bursts, until):
    return Fault(FaultKind.SLOW_DISKS, VOTERS, (30, until), seconds=seconds, bursts=bursts)


CASES = {
    "writes stop for 28 s of each 90 s": ([recurring(10, Bursts(28, 90), 800)], {"RaftCommitSlow"}),
    "writes are slow for 40 s of each 100 s": ([recurring(1.6, Bursts(40, 100), 600)], {"RaftCommitSlow"}),
    "a busy cluster rejects the token": ([SECURED, WRITES, REVOKED], {"RaftTokenRefused"}),
    "then its leader hangs": (
        [SECURED, WRITES, NAMES_LEADER, REVOKED, HUNG_LEADER],
        {"RaftTokenRefused", "RaftWritesUnknown"},
    ),
    "a firewall on the leader spares open connections": (
        [SECURED, *sparing_firewall("n1", (30, 120))],
        {"RaftLeaderUnresponsive"},
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_a_person_hears_the_truth(case):
    faults, alerts = CASES[case]
    faults = [THREE, PROBE, RESTART_TIME, *faults]
    world, history = run(1, faults, end_of(faults))
    assert check(world, history) == []
    assert {each.name for each in first_messages(deliver(history.exports).heard)} == alerts


@pytest.mark.slow
def test_a_hung_leader_that_no_server_names_pages_although_the_probes_begin_to_fail():
    """The probes time out only after 55 s, so the views date the failed writes and the page too late."""
    faults = [THREE, PROBE, RESTART_TIME, SECURED, WRITES, REVOKED, HUNG_LEADER]
    violations = check(*run(1, faults, end_of(faults)))
    assert [each.invariant for each in violations] == [Invariant.WRONG_START] * 2


@pytest.mark.slow
@pytest.mark.parametrize(
    ("numbers", "known"),
    [((1, 2, 6, 8), []), (range(1, 12), [Invariant.WRONG_START])],
    ids=["three faults", "all faults"],
)
def test_the_page_outlasts_the_only_witness_of_the_outage(numbers, known):
    """One follower is cut off, the other one hangs, and then the leader's sidecar dies.

    With all faults, a non-voter still reaches the first follower, which so does not count as lost. No client
    writes, so the sidecars prove the outage only later, and date it two minutes too late.
    """
    faults = scenario(126108)
    world, history = run(126108, [faults[number - 1] for number in numbers], end_of(faults))
    assert [each.invariant for each in check(world, history)] == known
    (page,) = (each for each in deliver(history.exports).raised if each.labels.alertname == "RaftQuorumLost")
    assert page.ended > faults[1].span[1]
