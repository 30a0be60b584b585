"""The events of a month, and the count of their notifications."""

import random

import pytest
from msgspec.structs import replace

from lab.judges.history import History, Message, Step
from lab.servers.systems import OLDEST, SYSTEMS
from lab.servers.variants import VARIANTS
from tests.exam import month
from tests.exam.steps import STEPS, possible


@pytest.mark.parametrize("system", ["vault", "consul", "nomad"])
def test_a_month_has_twelve_routine_events_and_five_incidents(system):
    steps = possible(SYSTEMS[system], VARIANTS["getting-started"])
    events = month.events(steps, random.Random(1))
    routine = [name for name in events if STEPS[name].routine]
    assert len(routine) >= 12
    assert len(events) - len(routine) == 5
    assert events != month.events(steps, random.Random(2))


def test_routine_work_sends_nothing_and_an_incident_one_notification():
    names = "silent", "noisy", "missed", "once", "twice"
    steps = [Step(name, 100 * number, routine=number < 2) for number, name in enumerate(names)]
    messages = [Message(at, "pager", "RaftQuorumAtRisk") for at in (150, 350, 410, 900)]
    assert month.miscounted(History(steps=steps, messages=messages)) == ["noisy", "missed", "twice"]


def test_a_day_has_routine_work_and_two_different_incidents():
    steps = possible(SYSTEMS["nomad"], replace(VARIANTS["getting-started"], voters=5))
    days = [month.day(steps, random.Random(seed)) for seed in range(30)]
    for day in days:
        assert len(set(day)) == 3
        assert sum(STEPS[name].routine or "-beside-" in name for name in day) == 1
    assert any("reboot-beside-dead-voter" in day for day in days)


def test_a_kind_of_incident_that_a_server_does_not_allow_is_left_out():
    steps = possible(OLDEST["consul"], VARIANTS["getting-started"])
    assert sum(not STEPS[name].routine for name in month.events(steps, random.Random(1))) == 4
    assert all(set(month.day(steps, random.Random(seed))) <= set(steps) for seed in range(10))
