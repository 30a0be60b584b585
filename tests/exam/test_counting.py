"""RaftLeaderChurn and RaftPeerFlapping need their events, and must end."""

import pytest

from lab.judges.counting import CHURN, FLAPPING, is_true
from lab.judges.history import Alert, Message, Rule
from lab.judges.judge import violations
from lab.timeline import Span
from lab.writer import Write
from tests.exam import month
from tests.exam.made_up_histories import END, broken, history

IN_THE_STEP, IN_SEVERAL_STEPS = (60, 80, 100, 120), (10, 20, 30, 120)


def counted(name, times, *, member="n2", **records):
    return history(
        absences=[Span("n2", at, at + 5) for at in times],
        leaders=[Span("a leader", at, at) for at in (0, *times)],
        alerts=[Alert(name, 125, member=member, notified=155)],
        messages=[Message(155, "ticket", name)],
        **records,
    )


@pytest.mark.parametrize("name", [CHURN, FLAPPING])
@pytest.mark.parametrize(
    ("times", "routine", "is_needless"),
    [
        pytest.param(IN_THE_STEP, False, False, id="a fault that keeps returning"),
        pytest.param(IN_THE_STEP[1:], False, True, id="too few events"),
        pytest.param(IN_THE_STEP, True, True, id="one piece of routine work"),
        pytest.param(IN_SEVERAL_STEPS, True, False, id="several steps add up"),
        pytest.param(IN_SEVERAL_STEPS[1:], True, True, id="too few events in several steps"),
    ],
)
def test_an_alert_that_counts_events_can_be_needless(name, times, routine, is_needless):
    found = counted(name, times, routine=routine)
    assert [each.rule for each in violations(found, 250)] == [Rule.NEEDS_A_PERSON] * is_needless
    assert bool(month.miscounted(found)) is (routine and is_needless)


@pytest.mark.parametrize(
    ("times", "member", "rest", "may_fire"),
    [
        pytest.param(IN_THE_STEP, "n2", 200, True, id="recent stops"),
        pytest.param(IN_THE_STEP, "n3", 200, False, id="of another member"),
        pytest.param(IN_THE_STEP, "n2", 500, False, id="the next one is overdue"),
        pytest.param((-3000, -2000, -1000, 120), "n2", 1200, True, id="a slow crash loop"),
    ],
)
def test_flapping_ends_when_the_next_failure_is_overdue(times, member, rest, may_fire):
    found = counted(FLAPPING, times, member=member, rests=[Span("rest", rest, END)])
    assert broken(found) == ([] if may_fire else [Rule.EVERYTHING_ENDS])


@pytest.mark.parametrize("is_dead", [True, False])
def test_the_outages_of_the_others_do_not_let_a_dead_member_flap(is_dead):
    absence = Span("n2", 50, 200)
    writes = [Write("", at, at + 1, acknowledged=at % 20 > 8) for at in range(50, 130)]
    found = counted(FLAPPING, (), routine=False)
    found.writes, found.absences, found.deaths = writes, [absence], [absence] * is_dead
    assert is_true(found, found.alerts[0]) is not is_dead
