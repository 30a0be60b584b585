"""The judges rate each answer of ``safe-to-restart``, even if no restart follows it."""

import pytest

from lab.judges.history import History, Replication, RestartAnswer
from lab.judges.restarts import harmful_yeses, refusals
from lab.timeline import Span

MEMBERS = {"n1", "n2", "n3"}


@pytest.mark.parametrize(
    ("at", "about", "reasons", "is_harmful"),
    [
        pytest.param(150, "n1", "", True, id="a yes beside a dead voter"),
        pytest.param(150, "n1", "No.", False, id="a no"),
        pytest.param(150, "n3", "", False, id="its repair"),
        pytest.param(112, "n1", "", False, id="too early to know"),
        pytest.param(198, "n1", "", False, id="it has just returned"),
    ],
)
def test_a_yes_must_not_rely_on_a_voter_that_stores_nothing(at, about, reasons, is_harmful):
    readings = [
        Replication(at, MEMBERS, {"n3"} if 100 <= at < 200 else set(), set()) for at in range(0, 300, 2)
    ]
    answer = RestartAnswer(at, "n2", about, reasons)
    history = History(replication=readings, absences=[Span("n3", 95, 200)], restart_answers=[answer])
    assert [*harmful_yeses(history)] == [(answer, "n3")] * is_harmful


def test_the_refusals_of_one_sidecar_about_one_voter_are_joined():
    reasons = {0: "Early.", 5: "Busy.", 10: "Still busy.", 15: "", 20: "Again."}
    answers = [RestartAnswer(at, "n1", "n2", text) for at, text in reasons.items()]
    answers += [RestartAnswer(at, "n1", "n3", "") for at in reasons]
    answers.sort(key=lambda each: each.at)
    assert refusals(answers, since=5) == [Span("Busy.", 5, 10), Span("Again.", 20, 20)]
