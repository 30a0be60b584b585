"""When the record of writes begins and ends an outage."""

import pytest


class Recorder:
    """Enters one entry a second. The sidecar has started at second 0."""

    def __init__(self):
        self.outages, self.now, self.woke_at, self.reported = Outages(), 0, 0, []

    def run(self, seconds, inference, *, probes_work=False, **probes):
        for _ in range(seconds):
            self.now += 1
            worked = (0, self.now) if probes_work else None
            writes = Writes.of(
                self.now, ProbedWrites(worked=worked, **probes), inference, has_just_failed=False
            )
            self.outages.update(writes, woke_at=self.woke_at, reported_starts=self.reported)
        return self

    def works(self, seconds, **probes):
        return self.run(seconds, Inference(work=True), **probes)

    def unknown(self, seconds, **probes):
        return self.run(seconds, Inference(), **probes)

    def problem(self, seconds, since=None, *, is_alone=False, **probes):
        since = self.now + 1 if since is None else since
        inference = Inference(work=None if is_alone else False, outage_since=since, is_alone=is_alone)
        return self.run(seconds, inference, **probes)

    def spans(self):
        return [(each.start, each.end) for each in self.outages.since(0)]


def test_an_outage_lasts_from_the_last_working_write_to_the_next():
    assert Recorder().works(10).unknown(5).problem(20).unknown(5).works(5).spans() == [(10, 41)]


@pytest.mark.parametrize(("between", "spans"), [(5, [(10, 56)]), (12, [(10, 31), (42, 63)])])
def test_writes_must_work_for_ten_seconds_between_two_outages(between, spans):
    assert Recorder().works(10).problem(20).works(between).problem(20).works(1).spans() == spans


def test_two_problems_are_one_outage_if_no_write_has_worked_between_them():
    assert Recorder().works(10).problem(20).unknown(20).problem(20).works(1).spans() == [(10, 71)]


def test_a_long_time_without_evidence_is_not_a_part_of_the_outage():
    assert Recorder().works(10).problem(20).unknown(300).works(1).spans() == [(10, 30)]


def test_a_problem_that_ends_late_does_not_prolong_a_measured_outage():
    recorder = Recorder().works(10).problem(20, failing_since=11).problem(40, since=11, probes_work=True)
    assert (recorder.spans(), recorder.outages.last.has_exact_end) == ([(11, 30)], True)
    assert recorder.problem(5, since=11).spans() == [(11, 30), (70, 75)]


def test_an_outage_begins_with_the_failed_probes_if_they_have_worked_during_its_problem():
    recorder = Recorder().works(10).problem(100, probes_work=True).problem(10, since=11, failing_since=111)
    assert recorder.spans() == [(111, 120)]


def test_a_probe_that_has_failed_for_long_does_not_date_the_outage():
    recorder = Recorder().works(100, none_works_since=1).problem(10, none_works_since=1)
    assert recorder.spans() == [(100, 110)]
    assert Recorder().works(100).unknown(10, failing_since=1).spans() == [(100, 110)]


def test_a_sidecar_that_was_paused_does_not_know_the_start():
    recorder = Recorder().works(10)
    recorder.now = recorder.woke_at = 100
    assert recorder.problem(5).outages.reported_age(105) is None
    recorder.reported = [40]
    assert recorder.problem(1, since=101).outages.reported_age(106) == 66


@pytest.mark.parametrize(
    ("is_alone", "reported", "start"),
    [(True, 80, 80), (True, 15, 10), (True, 2, 10), (True, 500, 10), (False, 80, 10)],
    ids=["it was cut off", "a small difference", "the other was cut off", "the next outage", "it is sure"],
)
def test_a_later_start_in_a_report_replaces_only_a_suspected_one(is_alone, reported, start):
    recorder = Recorder().works(10).problem(100, is_alone=is_alone)
    recorder.reported = [reported]
    assert recorder.works(1).spans() == [(start, 111)]


@pytest.mark.parametrize(("worked_for", "start"), [(3, -100), (12, 12)])
def test_a_new_sidecar_that_has_seen_writes_work_only_briefly_joins_the_outage_of_the_others(
    worked_for, start
):
    recorder = Recorder().works(worked_for)
    recorder.reported = [-100]
    assert recorder.problem(5).outages.last.start == start


def test_the_report_has_the_start_until_half_a_minute_after_the_end():
    outages = Recorder().works(10).problem(20).works(1).outages
    assert [outages.reported_age(now) for now in (60, 61)] == [50, None]


def test_after_a_pause_the_start_moves_back_and_a_later_one_in_a_report_replaces_it():
    recorder = Recorder().works(10).problem(20)
    recorder.outages.add_pause(600)
    assert recorder.problem(1, since=11).spans() == [(-590, 31)]
    recorder.reported = [25]
    assert recorder.problem(1, since=11).spans() == [(25, 32)]


def test_a_pause_does_not_move_an_outage_that_is_over():
    recorder = Recorder().works(10).problem(20).works(1)
    recorder.outages.add_pause(600)
    assert recorder.spans() == [(10, 31)]


def test_the_latest_of_several_reported_starts_counts():
    recorder = Recorder().works(10).problem(100, is_alone=True)
    recorder.reported = [40, 80, 60]
    assert recorder.works(1).spans() == [(80, 111)]
    recorder.reported = [95]
    assert recorder.works(1).spans() == [(95, 111)], "a start from a report is never sure"


def test_a_problem_has_the_outage_that_lasts_or_had_just_ended():
    recorder = Recorder().works(10).problem(20).works(30).problem(5)
    starts = [[each.start for each in recorder.outages.since(at)] for at in (40, 42, 1000)]
    assert starts == [[10, 60], [60], [60]]


def test_an_outage_that_has_just_begun_has_the_age_zero():
    outages = Recorder().works(10).problem(1).outages
    assert [outages.reported_age(now) for now in (9, 10, 10.5)] == [0, 0, 0.5]


def test_only_the_last_thousand_outages_are_kept():
    recorder = Recorder()
    for _ in range(1001):
        recorder.now += 20
        recorder.works(1).problem(1).works(1)
    assert len(recorder.spans()) == 1000


@pytest.mark.parametrize(
    ("is_alone", "work", "since"), [(False, False, 12), (True, None, 12), (False, None, None)]
)
def test_probes_that_reach_no_server_measure_an_outage_only_if_the_inference_shows_one(is_alone, work, since):
    inference = Inference(work=work, is_alone=is_alone)
    writes = Writes.of(13, ProbedWrites(none_works_since=12), inference, has_just_failed=False)
    assert Recorder().works(10).outages.update(writes, woke_at=0, reported_starts=()) == since


def test_an_outage_that_the_probes_show_begins_when_they_last_worked_if_they_had_failed_long_before():
    recorder = Recorder().unknown(100, probes_work=True).unknown(1, failing_since=1)
    assert recorder.spans() == [(100, 101)]


@pytest.mark.parametrize(("failing_since", "start"), [(5, 5), (15, 10)])
def test_the_probes_can_only_advance_the_start_of_an_outage_in_which_they_never_worked(failing_since, start):
    recorder = Recorder().works(10).problem(10).problem(5, since=11, failing_since=failing_since)
    assert recorder.spans() == [(start, 25)]


def test_an_outage_keeps_its_measured_start_and_what_has_shown_it():
    recorder = Recorder().works(10).problem(10, failing_since=11).problem(5, since=11, failing_since=8)
    last = recorder.problem(5, since=11, is_alone=True).outages.last
    assert (last.start, last.end, last.is_measured, last.is_confirmed) == (11, 30, True, True)


def test_failing_probes_do_not_change_the_start_of_an_outage_that_was_over():
    recorder = Recorder().works(10).problem(10).works(3).unknown(2, failing_since=24)
    assert recorder.spans() == [(10, 25)]


def test_a_problem_that_is_found_long_after_the_last_write_dates_the_outage_itself():
    last = Recorder().works(10).unknown(40).problem(5).outages.last
    assert (last.start, last.is_measured, last.has_start, last.is_start_sure) == (51, False, True, True)


def test_a_start_that_only_one_probe_suspects_is_not_sure():
    last = Recorder().works(10).unknown(5, suspected_since=11).outages.last
    assert (last.start, last.has_start, last.is_start_sure, last.is_confirmed) == (11, True, False, False)


def test_two_problems_are_two_outages_after_half_a_minute_without_evidence():
    assert Recorder().works(10).problem(20).unknown(40).problem(5).spans() == [(10, 30), (71, 75)]


def test_a_new_sidecar_knows_the_start_if_writes_worked_shortly_before_it_began_to_watch():
    def has_start(woke_at):
        recorder = Recorder().works(10)
        recorder.now = recorder.woke_at = woke_at
        return recorder.problem(1).outages.last.has_start

    assert (has_start(30), has_start(50)) == (True, False)


@pytest.mark.parametrize(
    ("unknown_for", "probes_work", "end", "has_end"), [(5, True, 36, True), (40, True, 30, False)]
)
def test_an_outage_has_an_end_only_if_writes_worked_soon_after_its_last_evidence(
    unknown_for, probes_work, end, has_end
):
    recorder = Recorder().works(10).problem(20).unknown(unknown_for).unknown(1, probes_work=probes_work)
    last = recorder.outages.last
    assert (last.end, last.is_over, last.has_end, last.has_exact_end) == (end, True, has_end, False)


def test_an_outage_that_goes_on_has_an_end_again():
    recorder = Recorder().works(10).problem(20).unknown(40).problem(1, since=25)
    assert (recorder.spans(), recorder.outages.present.has_end) == ([(10, 71)], True)


@pytest.mark.parametrize(
    ("is_alone", "failing_since", "works_since", "may_stop", "is_refuted"),
    [
        (True, None, 0, False, True),
        (True, None, 15, False, False),
        (False, None, 0, False, False),
        (False, None, 0, True, True),
        (False, 11, 0, True, False),
    ],
    ids=["suspected", "a later success", "confirmed", "a sparing firewall", "measured"],
)
def test_a_probe_that_has_worked_all_the_time_refutes_an_outage_without_proof(
    is_alone, failing_since, works_since, may_stop, is_refuted
):
    outages = Recorder().works(10).problem(10, is_alone=is_alone, failing_since=failing_since).outages
    writes = Writes(at=21, probes=ProbedWrites(worked=(works_since, 21)), may_stop=may_stop)
    outages.update(writes, woke_at=0, reported_starts=())
    assert (outages.last is None) is is_refuted


def test_one_working_probe_beside_the_failing_ones_does_not_move_the_start():
    probes = {"failing_since": 11, "interrupted_since": 11}
    outages = Recorder().works(10).unknown(30, probes_work=True, **probes).outages
    writes = Writes.of(41, ProbedWrites(**probes), Inference(), has_just_failed=False)
    assert outages.update(writes, woke_at=0, reported_starts=()) == 11


def test_an_outage_whose_end_the_probes_have_measured_has_an_end():
    last = Recorder().works(10).problem(20, failing_since=11).works(1, probes_work=True).outages.last
    assert (last.end, last.has_end, last.has_exact_end) == (30, True, True)
