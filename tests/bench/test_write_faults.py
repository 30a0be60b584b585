"""The product breaks no rule of the simulation if it is hard to tell whether writes work, and since when."""

import pytest

from bench.simulation.command import check, run
from bench.simulation.random_faults import Fault, FaultKind, end_of
from lab.delivery.setups import deliver
from tests.bench.settings import PROBE, RESTART_TIME, THREE, slow_disks

LASTING = 20, 140
ONLY_N3 = Fault(FaultKind.ONLY_SIDECAR, ("n3",))


def on(kind, nodes, span=LASTING):
    return [Fault(kind, (node,), span) for node in nodes.split()]


CASES = {
    "writes take 1.6 s": [slow_disks(1.6, LASTING)],
    "writes take 3 s": [slow_disks(3, LASTING)],
    "writes take 10 s": [slow_disks(10, LASTING)],
    "a single sidecar sees writes of 10 s": [ONLY_N3, slow_disks(10, LASTING)],
    "a single sidecar's API is closed": [ONLY_N3, *on(FaultKind.API_CLOSED, "n3")],
    "the API of both followers is closed": on(FaultKind.API_CLOSED, "n2 n3"),
    "all tokens are rejected": on(FaultKind.TOKEN_REFUSED, "n1 n2 n3"),
    "a second outage after 25 s": [
        *on(FaultKind.FREEZE, "n1 n2", (20, 50)),
        *on(FaultKind.HANG, "n1 n3", (75, 105)),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("case", CASES)
def test_pages_and_figures_follow_the_writes(case):
    faults = [THREE, PROBE, RESTART_TIME, *CASES[case]]
    assert check(*run(1, faults, end_of(faults))) == []


@pytest.mark.slow
def test_the_ticket_about_slow_writes_ends_about_three_minutes_after_the_repair():
    """See "Slow writes and slow voters" in docs/development/timing.md."""
    faults = [THREE, PROBE, slow_disks(1.6, LASTING)]
    (ticket,) = deliver(run(1, faults, end_of(faults))[1].exports).raised
    assert ticket.labels.alertname == "RaftCommitSlow"
    assert 135 < ticket.ended - LASTING[1] < 210
