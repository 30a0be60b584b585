"""For how long nothing has shown whether writes work."""

import pytest

from raft_exporter.cluster.states import NEVER


def test_probes_that_begin_to_fail_do_not_postpone_the_page_about_a_rejected_token():
    """A hung leader's API lets the probes time out after a while. No check can name that leader."""
    unproven, blind = UnprovenWrites(), Inference(is_blind=True, committed_at=0.0)
    for at in range(61):
        probes = ProbedWrites(is_on=True, failing_since=50.0 if at > 55 else None)
        unproven.update(Writes.of(at, probes, blind, has_just_failed=False), woke_at=0.0, can_judge=True)
    assert unproven.is_overdue


WORKS, UNKNOWN, BLOCKED = (Inference(work=work) for work in (True, None, False))


class Entries:
    """Enters one entry a second."""

    def __init__(self):
        self.unproven, self.now = UnprovenWrites(), 0

    def play(self, seconds, inference, *, probes_work=False, woke_at=0, can_judge=True):
        for _ in range(seconds):
            self.now += 1
            probes = ProbedWrites(worked=(0, self.now) if probes_work else None)
            writes = Writes.of(self.now, probes, inference, has_just_failed=False)
            self.unproven.update(writes, woke_at=woke_at, can_judge=can_judge)
        return self


def test_a_new_record_lacks_nothing():
    unproven = UnprovenWrites()
    assert (unproven.is_lacking, unproven.is_overdue, unproven.was_overdue) == (False, False, False)
    assert unproven.lacked_at == NEVER


def test_a_minute_without_evidence_is_overdue():
    entries = Entries().play(10, WORKS).play(59, UNKNOWN)
    assert (entries.unproven.is_lacking, entries.unproven.is_overdue) == (True, False)
    assert entries.play(1, UNKNOWN).unproven.is_overdue


@pytest.mark.parametrize(
    ("inference", "more"),
    [
        (UNKNOWN, {"probes_work": True}),
        (BLOCKED, {}),
        (Inference(work=False, is_blind=True), {}),
        (UNKNOWN, {"can_judge": False}),
        (UNKNOWN, {"woke_at": 51}),
        (Inference(committed_at=51), {}),
    ],
    ids=["a probe works", "an outage", "an outage without a token", "cut off", "a pause", "a commit"],
)
def test_the_minute_begins_again(inference, more):
    entries = Entries().play(50, UNKNOWN).play(1, inference, **more)
    assert not entries.play(59, UNKNOWN).unproven.is_overdue
    assert entries.play(1, UNKNOWN).unproven.is_overdue


def test_working_writes_end_the_need_at_once_and_single_commits_after_five_minutes():
    assert not Entries().play(60, UNKNOWN).play(1, WORKS).unproven.was_overdue
    entries = Entries().play(60, UNKNOWN)
    commits = Inference(work=True, is_blind=True, committed_at=1000)
    assert (entries.play(299, commits).unproven.was_overdue, entries.unproven.is_overdue) == (True, False)
    assert not entries.play(1, commits).unproven.was_overdue


def test_evidence_is_lacking_only_after_the_record_could_tell_and_without_a_recent_commit():
    assert not Entries().play(10, UNKNOWN).unproven.is_lacking
    entries = Entries().play(10, WORKS).play(14, Inference(committed_at=10))
    assert not entries.unproven.is_lacking
    assert entries.play(1, Inference(committed_at=10)).unproven.lacked_at == 25
