"""The comparison counts in the same way for all rules, and we can lose it."""

import pytest
import yaml

from lab.judges.history import History, Message
from lab.servers.systems import SYSTEMS
from lab.servers.variants import VARIANTS
from lab.timeline import Span
from tests.exam import steps
from tests.exam.made_up_histories import history, outage, readings
from tests.exam.other_rules import score
from tests.exam.other_rules.cases import INCIDENTS, ROUTINE
from tests.exam.other_rules.rule_sets import LABEL, rule_file, rule_sets
from tests.exam.other_rules.score import OURS, Page, Result

STEP = Span("step", 100, 280)


def result(step, emergency, *pages, routine=False, tickets=()):
    pages, tickets = ([Page(name, "A", after) for name, after in each] for each in (pages, tickets))
    return Result(step, routine, emergency, [OURS, "other"], pages, tickets)


def test_the_delay_is_that_of_the_first_page_of_each_set():
    results = [
        result("both", "writes failed", (OURS, 20), ("other", 70), ("other", 10)),
        result("theirs", "writes failed", ("other", 30)),
        result("nobody", "writes failed"),
        result("member", "no tolerance", (OURS, 300), ("other", 60)),
        result("harmless", "", ("other", 5), tickets=[(OURS, 50)]),
        result("restart", "", (OURS, 0), routine=True),
    ]
    assert score.totals(results)[1:] == [
        [OURS, "1 of 3", "20 s", "1 of 1", "300 s", "0 of 1", "1 of 1", "3", "1"],
        ["other", "2 of 3", "20 s", "1 of 1", "60 s", "1 of 1", "0 of 1", "5", "0"],
    ]
    assert score.missed_only_by_us(results) == ["theirs"]


@pytest.mark.parametrize(("ended", "emergency"), [(120, ""), (200, "writes failed")])
def test_the_writer_decides_whether_a_step_needs_a_page(ended, emergency):
    assert score.emergency_in(outage(ended), STEP) == emergency


@pytest.mark.parametrize(("restart_time", "is_emergency"), [(100, True), (300, False)])
def test_a_member_that_is_back_in_time_needs_no_page(restart_time, is_emergency):
    found = history(replication=readings(250), restart_time=restart_time)
    assert bool(score.emergency_in(found, STEP)) is is_emergency


def test_our_page_counts_only_if_it_is_delivered_during_the_fault():
    sent = [Message(120, "pager", "A"), Message(290, "pager", "Late"), Message(120, "ticket", "T")]
    assert [each.alert for each in score.our_pages(History(messages=sent), STEP)] == ["A"]
    assert [each.alert for each in score.our_tickets(History(messages=sent), STEP)] == ["T"]


def test_a_published_rule_only_gets_a_label(tmp_path):
    alert, record = {"alert": "A", "expr": "r == 0", "for": "2m"}, {"record": "r", "expr": "up"}
    (tmp_path / "vault/mixin").mkdir(parents=True)
    (tmp_path / "vault/mixin/a.yaml").write_text(yaml.safe_dump({"groups": [{"rules": [alert, record]}]}))
    (tmp_path / "vault/mixin/empty.yaml").touch()
    groups = yaml.safe_load(rule_file(rule_sets("vault", tmp_path)))["groups"]
    assert groups[-1] == {"name": "mixin", "rules": [record, alert | {"labels": {LABEL: "mixin"}}]}


@pytest.mark.parametrize("system", INCIDENTS)
def test_each_case_is_a_step_of_its_system(system):
    assert {*INCIDENTS[system], *ROUTINE} <= set(steps.possible(SYSTEMS[system], VARIANTS["getting-started"]))


def test_an_alert_that_always_fires_does_not_count_when_it_fires_again():
    pages = [Page("other", "Always", 5), Page("other", "Down", 20)]
    (counted,) = score.without_standing([Result("step", True, "", ["other"], pages, standing=["Always"])])
    assert counted.pages == pages[1:]
