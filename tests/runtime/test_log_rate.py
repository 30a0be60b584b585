"""Tests of the limit for repeated log messages."""

import logging
import threading
from collections.abc import Callable
from unittest.mock import Mock

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.runtime.log_rate import BURST, WINDOW, LogKey, LogRate
from raft_exporter.runtime.logs import LogfmtFormatter, Output


def record(
    msg: object = "rejected", level: int = logging.WARNING, name: str = "raft_exporter.a", /, **fields: object
) -> logging.LogRecord:
    made = logging.LogRecord(name, level, "", 0, msg, None, None)
    made.fields = fields
    return made


class Desk:
    """An output with a clock and a timer that the test controls."""

    def __init__(self, burst: int = 2) -> None:
        self.now = 1000.0
        self.timers: list[tuple[float, Callable[[], None]]] = []
        self.output = Output(LogRate(burst), lambda: self.now, self._later)
        self.output.setFormatter(LogfmtFormatter())

    def log(self, times: int, made: logging.LogRecord | None = None) -> None:
        for _ in range(times):
            self.output.handle(made or record())

    def advance(self, seconds: float) -> None:
        """Advance the clock and run the timers."""
        end = self.now + seconds
        while self.timers and min(self.timers)[0] <= end:
            ring = min(self.timers)
            self.timers.remove(ring)
            self.now = ring[0]
            ring[1]()
        self.now = end

    def _later(self, seconds: float, act: Callable[[], None]) -> None:
        self.timers.append((self.now + seconds, act))


def lines(capsys: pytest.CaptureFixture[str]) -> list[str]:
    """Return the lines since the last call without their timestamps."""
    return [line.split(" ", 1)[1] for line in capsys.readouterr().err.splitlines()]


LINE = "level=warning logger=raft_exporter.a msg=rejected"
SUMMARY = 'level=warning logger=raft_exporter.a msg="message repeated" message=rejected times={} within=60s'


# the rate


def test_many_different_messages_share_one_window_per_level():
    rate = LogRate(burst=3, window=10.0, kinds=5)
    flood = [LogKey("x", logging.DEBUG, str(number)) for number in range(100)]
    assert sum(rate.passes(message, 0.0) for message in flood) == 5 + 3
    assert rate.passes(LogKey("x", logging.ERROR, "broke"), 0.0)
    (shared,) = rate.over(10.0)
    assert shared.message.text == "various messages"
    assert shared.times == 100 - 5 - 3


@given(
    st.lists(
        st.tuples(st.sampled_from("abcdefgh"), st.sampled_from((0.0, 0.1, 1.0, 7.0))),
        min_size=1,
        max_size=300,
    )
)
def test_every_message_is_written_or_counted(said):
    rate = LogRate(burst=3, window=5.0, kinds=4)
    now, written, held_back = 0.0, 0, 0
    for text, pause in said:
        now += pause
        held_back += sum(times for _, times in rate.over(now))
        written += rate.passes(LogKey("x", logging.INFO, text), now)
    held_back += sum(times for _, times in rate.over(float("inf")))
    assert written + held_back == len(said)
    assert rate.over(float("inf")) == []


def test_a_failure_of_thirty_members_is_logged_completely():
    states = ("suspect", "offline", "online")
    assert len(states) * 30 <= BURST
    assert BURST / WINDOW < 2


# what is the same message


def raised(error: Exception) -> logging.LogRecord:
    made = record("broke", logging.ERROR)
    made.exc_info = (type(error), error, None)
    return made


@pytest.mark.parametrize(
    ("one", "other", "same"),
    [
        (record(peer="n1"), record(peer="n2"), True),
        (record("Task failed\nfuture: 1"), record("Task failed\n2"), True),
        (record("broke", logging.WARNING, error="a"), record("broke", logging.WARNING, error="b"), True),
        (record("broke", logging.ERROR, error="a"), record("broke", logging.ERROR, error="b"), False),
        (raised(ValueError()), raised(KeyError()), False),
        (record("a"), record("b"), False),
        (record(), record("rejected", logging.INFO), False),
        (record(), record("rejected", logging.WARNING, "raft_exporter.b"), False),
    ],
)
def test_which_records_are_the_same_message(one, other, same):
    assert (LogKey.of(one) == LogKey.of(other)) is same


def test_long_error_texts_are_truncated():
    assert len(LogKey.of(record("broke", logging.ERROR, error="x" * 10_000)).fault) <= 200


# the output


def test_the_summary_is_written_at_the_end_of_the_window(capsys):
    desk = Desk()
    desk.log(1)
    desk.advance(50)
    desk.log(9)
    assert lines(capsys) == [LINE] * 2
    assert desk.output.suppressed == 8
    desk.advance(9.9)
    assert lines(capsys) == []
    desk.advance(0.1)
    assert lines(capsys) == [SUMMARY.format(8)]
    desk.advance(1000)
    assert lines(capsys) == []
    assert desk.timers == []
    assert desk.output.written == {"debug": 0, "info": 0, "warning": 3, "error": 0}


def test_only_suppressed_messages_have_a_summary(capsys):
    desk = Desk()
    desk.log(2)
    assert desk.timers == []
    desk.output.close()
    assert lines(capsys) == [LINE] * 2


def test_the_next_line_writes_the_summary_if_the_timer_is_late(capsys):
    desk = Desk()
    desk.log(5)
    desk.now += 61
    desk.log(1)
    assert lines(capsys) == [LINE, LINE, SUMMARY.format(3), LINE]
    desk.advance(1000)
    assert lines(capsys) == []


def test_each_message_has_its_own_summary(capsys):
    desk = Desk()
    desk.log(3)
    desk.advance(20)
    desk.log(4, record("other"))
    assert lines(capsys) == [LINE] * 2 + [LINE.replace("rejected", "other")] * 2
    assert len(desk.timers) == 1
    desk.advance(40)
    assert lines(capsys) == [SUMMARY.format(1)]
    desk.advance(20)
    assert lines(capsys) == [SUMMARY.format(2).replace("message=rejected", "message=other")]


def test_the_summary_is_written_at_the_end_of_the_process(capsys):
    desk = Desk()
    desk.log(5)
    desk.output.close()
    assert lines(capsys) == [LINE, LINE, SUMMARY.format(3)]


def test_lines_of_many_threads_are_written_or_counted(capsys):
    desk = Desk(burst=50)
    threads = [threading.Thread(target=desk.log, args=(100,)) for _ in range(8)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    assert lines(capsys) == [LINE] * 50
    assert desk.output.suppressed == 750
    assert desk.output.written["warning"] == 50


@pytest.mark.parametrize("stream", [None, Mock(write=Mock(side_effect=BrokenPipeError))])
def test_a_closed_standard_error_does_not_stop_the_process(monkeypatch, stream):
    desk = Desk()
    monkeypatch.setattr("sys.stderr", stream)
    desk.log(5)
    desk.advance(60)
    desk.log(5)
    desk.output.close()
    assert desk.output.suppressed == 6


def test_an_invalid_record_raises_no_exception(capsys):
    class Odd:
        def __str__(self) -> str:
            raise ValueError("odd")

    Desk().log(1, record(Odd()))
    assert "ValueError: odd" in capsys.readouterr().err
