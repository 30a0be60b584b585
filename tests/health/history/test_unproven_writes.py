"""For how long nothing has shown whether writes work."""

from raft_exporter.health.history.probed_writes import ProbedWrites
from raft_exporter.health.history.unproven_writes import UnprovenWrites
from raft_exporter.health.history.writes import Inference, Writes


def test_probes_that_begin_to_fail_do_not_postpone_the_page_about_a_rejected_token():
    """A hung leader's API lets the probes time out after a while. No check can name that leader."""
    unproven, blind = UnprovenWrites(), Inference(is_blind=True, committed_at=0.0)
    for at in range(61):
        probes = ProbedWrites(is_on=True, failing_since=50.0 if at > 55 else None)
        unproven.update(Writes.of(at, probes, blind, has_just_failed=False), woke_at=0.0, can_judge=True)
    assert unproven.is_overdue
