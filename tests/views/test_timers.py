"""What ``doctor`` says about missing timers of Raft."""

import pytest

from raft_exporter.cluster.evidence import NodeStatus, Role, Timed, Timer
from raft_exporter.views.diagnostics import checkup
from tests.views.states import around, table

IDLE = Timed(Timer.COMMIT, 0, 0.0)
SATURATION = Timed(Timer.MAIN_THREAD, 4, 0.0)


def note(*evidence, now=60.0, api_answers=True):
    state = table()
    state.inputs.up["node"] = api_answers
    for each in evidence:
        state.take(each, now)
    return next((each.text for each in checkup(state, around(), now).checks if each.name == "timers"), None)


def test_a_server_with_all_timers_has_no_note():
    assert note(IDLE, SATURATION) is None


def test_the_note_names_the_timers_that_are_missing():
    assert note().endswith("no commit time, log store time or thread saturation from this server")
    assert note(IDLE).endswith("no thread saturation from this server")


def test_the_note_of_a_standby_names_the_telemetry():
    assert "only in its telemetry" in note(NodeStatus(role=Role.FOLLOWER, standby=True))


@pytest.mark.parametrize("situation", [{"now": 20.0}, {"api_answers": False}])
def test_no_timers_are_expected_just_after_the_start_or_while_the_api_is_down(situation):
    assert note(**situation) is None
