"""The keys of the section ``checks`` move the limits of the tickets."""

import pytest

from raft_exporter import config
from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.health.history.commit_times import CommitTimes
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.moment.writes import Work
from tests.cluster.story import Story, leading, probe, status

DAY = 86_400


def test_the_configuration_has_the_limits():
    assert config.parse("", "").checks.limits == DEFAULT_LIMITS
    text = "checks: {free_disk_mib: 10240, certificate_notice: 30d, token_notice: 1w, slow_write: 250ms}"
    assert config.parse(text, "").checks.limits == Limits(10_240, 30 * DAY, 7 * DAY, 0.25)


@pytest.mark.parametrize(
    ("notice", "lifetime", "due"), [(30, 365, 30), (30, None, 30), (90, 90, 45), (30, 40, 2), (1, 40, 1)]
)
def test_a_certificate_is_due_at_its_notice_unless_it_lives_too_briefly(notice, lifetime, due):
    is_due, lifetime = Limits(certificate_notice=notice * DAY).is_certificate_due, lifetime and lifetime * DAY
    assert (is_due(due * DAY, lifetime), is_due(due * DAY - 1, lifetime)) == (False, True)


@pytest.mark.parametrize(("notice", "lifetime", "due"), [(3, 32, 3), (7, 32, 7), (30, 32, 16), (7, 20, 2)])
def test_so_is_a_token(notice, lifetime, due):
    is_due = Limits(token_notice=notice * DAY).is_token_due
    assert (is_due(due * DAY, lifetime * DAY), is_due(due * DAY - 1, lifetime * DAY)) == (False, True)


@pytest.mark.parametrize(
    ("limit", "took", "leads", "is_slow"),
    [(0.25, 0.3, True, True), (1, 0.8, True, False), (0.25, 0.6, False, True), (1, 1.5, False, False)],
)
def test_a_probe_is_slow_above_the_limit_or_above_twice_that_through_a_follower(limit, took, leads, is_slow):
    def work(limits):
        story = Story()
        probed = WriteProbeState(WriteResult.WORKED, worked=0, took=took)
        story.sidecar = SidecarStatus(write_probe=probed, limits=limits)
        story.run(3, leading() if leads else status(), probe("n1"), probe("n2"), probe("n3"))
        return story.verdict().moment.writes.work

    expected = (Work.SLOW, Work.GOOD) if is_slow else (Work.GOOD, Work.SLOW)
    assert (work(Limits(slow_write=limit)), work(DEFAULT_LIMITS)) == expected


@pytest.mark.parametrize(
    ("limit", "took", "usual", "is_slow"),
    [(0.25, 0.3, None, True), (1, 0.8, None, False), (0.25, 0.06, 0.001, True), (1, 0.15, 0.001, False)],
)
def test_the_limit_also_applies_to_commits(limit, took, usual, is_slow):
    assert bool(CommitTimes().problem(10, 10 * took, 20, usual, limits=Limits(slow_write=limit))) is is_slow
    assert bool(CommitTimes().problem(10, 10 * took, 20, usual)) is not is_slow
