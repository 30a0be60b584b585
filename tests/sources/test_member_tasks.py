"""When the tasks of all members continue."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from raft_exporter.sources.member_tasks import MAX_INTERVALS, next_request_at

INTERVALS = st.floats(min_value=0.01, max_value=60)


@given(now=st.floats(min_value=0, max_value=1e7), interval=INTERVALS)
def test_a_turn_is_neither_immediate_nor_late(now, interval):
    wait = (next_request_at(now, interval) - now) / interval
    assert MAX_INTERVALS - 1 - 1e-3 <= wait <= MAX_INTERVALS + 1e-3


def test_all_members_have_the_same_turns():
    assert {next_request_at(now, 0.5) for now in (100.01, 100.02, 100.39)} == {100.5}
    assert next_request_at(100.41, 0.5) == 101.0
    assert next_request_at(100.01, 0.25) == pytest.approx(100.25)
