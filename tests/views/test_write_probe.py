"""The write probe in ``doctor`` and in the metrics."""

import pytest
from prometheus_client.parser import text_string_to_metric_families

from raft_exporter.cluster.evidence import WriteResult
from raft_exporter.sources.node_api.write_probe import Answer, WriteProbe
from raft_exporter.views.exposition import Exposition
from raft_exporter.views.write_probe import write_probe_checks
from tests.health.sidecars import ProbingSidecars, Sidecars
from tests.views.states import empty

WORKED, FAILED, CANT_TELL = WriteResult


def answered(answer):
    """Return a probe that got this answer at the time 0."""
    probe = WriteProbe(float)
    probe.log.sent(0.0)
    probe.log.answered(answer.result, 0.0)
    probe.last = answer
    return probe


def checks(probe, now=1.0, system="vault"):
    return list(write_probe_checks(probe, system, empty(), now))


@pytest.mark.parametrize(
    ("answer", "now", "ok", "text"),
    [
        (Answer(WORKED, took=1.6), 3.0, True, "worked 3.00s ago, and took 1.60s"),
        (Answer(FAILED, "status 500: no key"), 75.0, False, "has failed for 1m15s: status 500: no key"),
        (Answer(CANT_TELL, "status 403", "add it"), 3.0, None, "can't tell: status 403"),
        (Answer(CANT_TELL, "status 403", "add it"), 15.0, False, "can't tell: status 403"),
    ],
    ids=["worked", "failed", "refused by a new leader", "refused for longer"],
)
def test_doctor_shows_the_latest_result_with_the_error_of_the_server(answer, now, ok, text):
    (check,) = checks(answered(answer), now)
    assert (check.ok, check.text) == (ok, text)
    assert bool(check.hint) is (answer.result is not WORKED)
    assert check.hint.startswith(answer.remedy)


def test_only_a_refused_probe_leaves_the_advice_to_a_failed_check_of_the_api():
    def line(answer):
        (check,) = write_probe_checks(answered(answer), "vault", empty(), 75.0, api_fails=True)
        return check.ok, check.hint

    assert line(Answer(CANT_TELL, "status 403", "run setup --write-probe")) == (None, "")
    assert line(Answer(FAILED, "status 500"))[0] is False


def test_an_earlier_success_does_not_hide_a_probe_that_hangs():
    probe = answered(Answer(WORKED))
    probe.log.sent(5.0)
    (check,) = checks(probe, 25.0)
    assert (check.ok, check.text) == (False, "has failed for 20s: no answer")


def test_a_late_success_shows_how_long_the_write_took():
    probe = WriteProbe(float)
    probe.log.sent(0.0)
    probe.log.answered(WORKED, 12.0)
    probe.log.sent(12.0)
    probe.last = Answer(WORKED, took=12.0)
    (check,) = checks(probe, 20.0)
    assert (check.ok, check.text) == (
        False,
        "has failed for 20s: the last write took 12s, and the limit is 5s",
    )


def test_a_probe_without_a_result_is_not_ok():
    assert [check.ok for check in checks(WriteProbe(float))] == [None]


def test_doctor_suggests_the_probe_only_for_a_system_that_has_one():
    assert [(each.ok, "setup --write-probe" in each.hint) for each in checks(None)] == [(None, True)]
    assert checks(None, system="rqlite") == []
    (check,) = checks(WriteProbe(float), system="rqlite")
    assert (check.ok, check.hint) == (False, "remove node.api.write_probe, or --write-probe")


def scraped(sidecars, probe, *, small=False):
    """Return the samples about the probe, by their name and the value of their label."""
    story = sidecars["n2"]
    exposition = Exposition(
        story.table,
        now=lambda: sidecars.now,
        perf=float,
        wall=float,
        lag=float,
        store_errors=int,
        health=story.health,
        write_probe=lambda: probe,
    )
    return {
        (sample.name, *sample.labels.values()): sample.value
        for family in text_string_to_metric_families(exposition.text(small=small))
        for sample in family.samples
        if sample.name.startswith(("raft_write_probe", "raft_cluster_writes_blocked"))
    }


@pytest.mark.parametrize("small", [False, True])
def test_both_sets_have_the_results_the_latency_and_the_blocked_time(small):
    probe = WriteProbe(float)
    probe.totals |= {WORKED: 1, FAILED: 2}
    probe.durations.observe(0.02)
    found = scraped(ProbingSidecars().run(30).all_probes(FAILED).run(20), probe, small=small)
    assert [found["raft_write_probes_total", result] for result in WriteResult] == [1, 2, 0]
    assert [found["raft_write_probe_duration_seconds_bucket", le] for le in ("0.01", "0.025")] == [0, 1]
    assert found["raft_cluster_writes_blocked_seconds_total",] == 22, "with 2 s before the first sign"


def test_without_the_probe_there_is_no_series_that_claims_working_writes():
    assert scraped(Sidecars().run(30), None) == {}
