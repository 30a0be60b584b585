"""The advice for what a sidecar can't see."""

import pytest

from raft_exporter.cluster.evidence import TelemetryHeard, Timed, Timer
from raft_exporter.health.checks import needs
from raft_exporter.health.inputs.profile import GO_SERVICE
from tests.cluster.story import Story, leading, probe


def test_a_sidecar_with_access_to_the_api_is_told_to_add_only_the_telemetry():
    advice = needs.with_access(GO_SERVICE, has_telemetry=False)
    assert "--telemetry" in advice[needs.MAIN_LOOPS.name]
    assert advice[needs.LOGS.name] == needs.CHECK_OTHERS
    assert "token" not in " ".join(advice.values())


def test_a_sidecar_with_access_and_telemetry_has_nothing_to_change():
    assert set(needs.with_access(GO_SERVICE, has_telemetry=True).values()) == {needs.CHECK_OTHERS}


@pytest.mark.parametrize(
    ("source", "is_blind"),
    [((), True), ((Timed(Timer.COMMIT, 0, 0.0),), False), ((TelemetryHeard(),), False)],
    ids=["the source has stopped", "idle in-memory metrics", "idle telemetry"],
)
@pytest.mark.parametrize("commits", [0, 3])
def test_a_leader_sees_slow_commits_only_while_its_timers_arrive(commits, source, is_blind):
    story, works = Story(), (leading(), probe("n1"), probe("n2"), probe("n3"))
    story.run(40.0, *works, Timed(Timer.COMMIT, commits, 0.01 * commits), every=1.0)
    assert needs.COMMIT_TIMES not in story.health.missing_sources(story.verdict())
    story.run(71.0, *works, *source, every=1.0)
    assert (needs.COMMIT_TIMES in story.health.missing_sources(story.verdict())) is is_blind
