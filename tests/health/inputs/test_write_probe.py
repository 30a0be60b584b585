"""The results of one sidecar's write probes become the state in its report."""

import pytest

from raft_exporter.cluster.evidence import WriteProbeState, WriteResult
from raft_exporter.health.inputs.write_probe import WriteProbeLog

WORKED, FAILED, CANT_TELL = WriteResult


def log_of(*probes):
    """Each probe has its start, its end and its result."""
    log = WriteProbeLog()
    for sent, answered, result in probes:
        log.sent(sent)
        log.answered(result, answered)
    return log


@pytest.mark.parametrize(
    ("probes", "state"),
    [
        ([], WriteProbeState(CANT_TELL)),
        ([(0, 1, WORKED), (5, 6, WORKED)], WriteProbeState(WORKED, 99, 94, took=1)),
        ([(0, 1, WORKED), (5, 8, WORKED)], WriteProbeState(WORKED, 92, 92, took=3)),
        ([(0, 1, WORKED), (5, 10, FAILED), (10, 20, FAILED)], WriteProbeState(FAILED, 95, 99, took=1)),
        ([(0, 1, FAILED), (5, 6, WORKED), (10, 11, FAILED)], WriteProbeState(FAILED, 90, 94, took=1)),
        ([(0, 1, FAILED), (5, 6, CANT_TELL)], WriteProbeState(CANT_TELL)),
        ([(0, 1, WORKED), (5, 6, CANT_TELL)], WriteProbeState(CANT_TELL, 0, 99, took=1)),
        ([(0, 1, FAILED), (5, 6, CANT_TELL), (10, 11, FAILED)], WriteProbeState(FAILED, 100)),
        (
            [(0, 1, FAILED), (5, 6, CANT_TELL), (9, 9, CANT_TELL), (60, 61, FAILED)],
            WriteProbeState(FAILED, 40),
        ),
    ],
    ids=[
        *("none yet", "work", "a slow one ends a run", "fail", "fail again", "refused after a failure"),
        *("refused after a success", "a brief refusal ends no failure", "a lasting refusal does"),
    ],
)
def test_the_state_follows_from_the_results(probes, state):
    assert log_of(*probes).state(100) == state


def test_an_open_probe_is_slow_after_two_seconds_and_has_failed_after_five():
    log = log_of((0, 0, WORKED))
    log.sent(5)
    assert log.state(6.9) == WriteProbeState(WORKED, 6.9, 6.9, took=0)
    assert log.state(7) == WriteProbeState(FAILED, 2, 7, is_only_slow=True, took=0)
    assert log.state(10) == WriteProbeState(FAILED, 5, 10, took=0)


def test_the_probes_around_a_pause_of_the_sidecar_are_two_runs():
    log = log_of((0, 0, WORKED))
    log.missed()
    assert log.state(1).result is CANT_TELL
    log.answered(WORKED, 5)
    assert log.state(6) == WriteProbeState(WORKED, 1, 1, took=0)


def test_only_a_lasting_refusal_blames_the_token():
    log = log_of((0, 0, CANT_TELL), (5, 5, CANT_TELL))
    assert [log.is_refused(at) for at in (9, 10)] == [False, True]


def test_a_success_after_more_than_five_seconds_is_a_failure():
    log = log_of((0, 0, WORKED), (5, 15, WORKED), (15, 20.1, WORKED))
    assert log.state(21) == WriteProbeState(FAILED, 16, 21, took=0, late=pytest.approx(5.1))


def test_failures_that_a_server_receives_do_not_count_from_those_that_none_received():
    log = log_of()
    log.answered(FAILED, 0, is_received=False)
    assert log.state(1) == WriteProbeState(FAILED, 1, is_received=False)
    log.answered(FAILED, 2)
    assert log.state(3) == WriteProbeState(FAILED, 1)
