"""The page of the demo, and the commands that it accepts."""

import pytest
import requests
from msgspec.structs import replace
from playwright.sync_api import expect

from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo.cluster import until
from raft_exporter.demo.faults import ACTIONS
from raft_exporter.demo.monitoring import ActiveAlert
from raft_exporter.demo.playground import Latest, Playground, Status, Stopwatch, node_rows, problems
from raft_exporter.health.checks.check import Severity
from raft_exporter.views.cluster_view import CheckView, HealthView
from tests.demo.views import view
from tests.e2e.browser import StatusPage, appearance_faults, browser, visit  # noqa: F401 - fixtures

OFFLINE = (State.OFFLINE, Reason.REFUSED)


def with_checks(found, *severities):
    checks = tuple(
        CheckView(each, each, None, f"A {each} problem.", "Do something.", 1.0, muted=False)
        for each in severities
    )
    return replace(found, health=HealthView("critical", checks))


VIEWS = {
    "n1": with_checks(view("n1", leader="n1", n2=OFFLINE), Severity.WARNING, Severity.CRITICAL),
    "n2": None,
    "n3": with_checks(view("n1", leader="n1"), Severity.WARNING),
}
STATUS = Status(
    nodes=tuple(node_rows(VIEWS, {each: f"http://127.0.0.1:1/{each}" for each in VIEWS}, ["n2"])),
    latest=Latest("n2 is killed.", "Detected after 0.9 s.", "All sidecars report it as offline."),
    writes=True,
    problems=tuple(problems(VIEWS)),
    alerts=(ActiveAlert("warning", "RaftPeerOffline: n2 is offline. Receiver: ticket."),),
    links={"Prometheus": "http://127.0.0.1:2"},
    command="raft-exporter status",
    log=("  1.0 s  n2 is killed",),
    actions=ACTIONS,
)


@pytest.fixture
def playground():
    with Playground() as page:
        page.show(STATUS)
        yield page


def test_each_row_has_the_states_that_all_sidecars_report():
    rows = {row.id: row for row in STATUS.nodes}
    assert rows["n2"].reports == ("offline", "unknown", "online")
    assert [row.role for row in STATUS.nodes] == ["leader", "unknown", "leader"]
    assert [row.faulty for row in STATUS.nodes] == [False, True, False]


def test_each_problem_is_shown_once_and_the_critical_ones_first():
    assert [(each.problem.summary, each.reported_by) for each in STATUS.problems] == [
        ("A critical problem.", ("n1",)),
        ("A warning problem.", ("n1", "n3")),
    ]


def test_a_problem_is_solved_only_if_no_sidecar_reports_it_any_more():
    (check,) = with_checks(view(), Severity.WARNING).health.checks
    solved = replace(view(), health=HealthView("ok", (), ending=(check,)))
    confirming = replace(view(), health=HealthView("ok", (), confirming=(check,)))
    assert [each.stage for each in problems({"n1": solved, "n2": confirming})] == ["confirming"]
    assert [each.stage for each in problems({"n1": solved, "n2": None})] == ["ending"]


def test_the_detection_of_a_fault_ignores_earlier_problems():
    earlier, new = with_checks(view(), Severity.WARNING, Severity.CRITICAL).health.checks
    new = replace(new, active_in_seconds=14.0)
    before = replace(view(), health=HealthView("warning", (earlier,)))
    after = replace(view(), health=HealthView("warning", (earlier,), confirming=(new,)))
    active = replace(view(), health=HealthView("critical", (earlier, replace(new, active_in_seconds=0.0))))
    detection = Stopwatch(10.0, {"n1": before})
    assert detection.describe(10.5, {"n1": before}) == "Not detected yet."
    assert detection.describe(10.9, {"n1": after}) == "Detected after 0.9 s. The alert follows in 14 s."
    assert detection.describe(25.0, {"n1": active}) == "Detected after 0.9 s."


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({"Origin": "{url}"}, 202),
        ({}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": "http://example.com"}, 403),
        ({"Origin": "http://127.0.0.1:1"}, 403),
        ({"Origin": "http://example.com", "Host": "example.com"}, 403),
    ],
)
def test_only_the_page_itself_can_cause_faults(headers, status, playground):
    sent = {name: value.format(url=playground.url) for name, value in headers.items()}
    answer = requests.post(f"{playground.url}/commands", data="kill n1", headers=sent, timeout=5)
    assert answer.status_code == status
    assert list(playground.commands()) == (["kill n1"] if status == 202 else [])


def test_other_host_names_and_files_are_rejected(playground):
    assert requests.get(playground.url, headers={"Host": "example.com"}, timeout=5).status_code == 403
    assert requests.get(f"{playground.url}/../run.py", timeout=5).status_code == 404
    own = {"Origin": playground.url}
    assert (
        requests.post(f"{playground.url}/commands", data="k" * 101, headers=own, timeout=5).status_code == 400
    )


def test_the_buttons_cause_faults(
    playground,
    visit,  # noqa: F811
):
    status_page = visit(playground.url)
    status_page.open()
    page = status_page.page
    expect(page.locator("#nodes tbody tr").nth(1)).to_contain_text("✕ offline")
    expect(page.locator("#latest")).to_contain_text("n2 is killed. Detected after 0.9 s. All sidecars")
    expect(page.locator("#checks li").first).to_contain_text("A critical problem.")
    expect(page.locator("#checks li").first).to_contain_text("Reported by n1.")
    expect(page.locator("#writes")).to_have_text("accepted")
    expect(page.locator("#alerts li")).to_have_text(["RaftPeerOffline: n2 is offline. Receiver: ticket."])
    expect(page.get_by_role("button", name="Heal n1")).to_be_disabled()
    page.get_by_role("button", name="Cut off n1").click()
    page.get_by_role("button", name="Heal n2").click()
    sent = []

    def both_sent():
        sent.extend(playground.commands())
        return len(sent) == 2

    until("both commands", both_sent)
    assert sorted(sent) == ["cut n1", "heal n2"]
    playground.show(replace(STATUS, alerts=(ActiveAlert("critical", "RaftQuorumLost"), *STATUS.alerts)))
    expect(page.locator("#alerts li")).to_have_count(2)
    colours = "(items) => items.map((item) => getComputedStyle(item).borderLeftColor)"
    assert len(set(page.locator("#alerts li").evaluate_all(colours))) == 2
    playground.show(replace(STATUS, alerts=None))
    expect(page.locator("#alerts li")).to_contain_text(["Unknown: Alertmanager is not installed"])
    assert appearance_faults(page) == []
