"""raft-wal stores nothing after its disk was full, until the server restarts."""

import pytest

from raft_exporter.cluster.evidence import Sign
from tests.health.faults import GIB, set_free_disk
from tests.health.sidecars import Sidecars

STEP = "restart n3"


def freed(*, recovers):
    sidecars = Sidecars(writes=True)
    sidecars.without_entries = {"n3"}
    set_free_disk(sidecars, 0).run(8).without_entries = set() if recovers else {"n3"}
    return set_free_disk(sidecars, 100 * GIB)


def step_of(sidecars, check):
    return sidecars["n1"].series[check, ""].problem.step


def test_a_follower_that_stores_nothing_needs_a_restart():
    assert STEP in step_of(freed(recovers=False).run(25), "quorum_at_risk")


def test_the_next_page_and_the_refusal_remember_the_disk():
    sidecars = freed(recovers=False)
    sidecars.leader, sidecars.logs = "", dict.fromkeys(sidecars.logs, sidecars.logs["n3"])
    assert STEP in step_of(sidecars.run(12), "no_leader")
    advice = sidecars.advice("n1", "n3")
    assert (advice.safe, STEP in advice.reasons[-1]) == (False, True)


def test_a_server_that_has_stored_an_entry_needs_none():
    sidecars = freed(recovers=True).run(4)
    sidecars.leader = ""
    assert STEP not in step_of(sidecars.run(12), "no_leader")


@pytest.mark.parametrize("fault", ["dead", "frozen"])
def test_a_server_that_was_down_while_its_disk_was_full_is_not_blamed_on_that_disk(fault):
    sidecars = Sidecars(writes=True)
    setattr(sidecars, fault, {"n3"})
    set_free_disk(set_free_disk(sidecars.run(12), 0).run(4), 100 * GIB).run(4)
    assert ("n3", Sign.DISK_WAS_FULL) not in sidecars["n3"].verdict().moment.witnesses.signs
