"""The page of the demo, and the commands that it accepts."""

import pytest
import requests
from msgspec.structs import replace
from playwright.sync_api import expect

from raft_exporter.cluster.states import Reason, State
from raft_exporter.demo.chart import Chart, Mark, WriteSpan
from raft_exporter.demo.cluster import DemoCluster, until
from raft_exporter.demo.faults import ACTIONS, NodeFaults
from raft_exporter.demo.monitoring import ActiveAlert
from raft_exporter.demo.playground import (
    Latest,
    NodeRow,
    Offer,
    Playground,
    Status,
    Stopwatch,
    best_view,
    node_rows,
    offer,
)
from raft_exporter.health.checks.check import Severity
from raft_exporter.views.api_types import CheckView, HealthView
from tests.demo.views import view
from tests.e2e.browser import StatusPage, appearance_faults, browser, visit  # noqa: F401 - fixtures
from tests.web.fake_sidecar import cluster, member, offline_check

OFFLINE = (State.OFFLINE, Reason.REFUSED)
FAULTS = ("kill", "freeze", "stall", "cut")


def with_checks(found, *severities):
    checks = tuple(
        CheckView(each, each, None, f"A {each} problem.", "Do something.", 1.0, muted=False)
        for each in severities
    )
    return replace(found, health=HealthView("critical", checks))


def row(node, fault="", actions=FAULTS):
    return NodeRow(node, f"http://127.0.0.1:1/{node}", fault, actions, ("online", "offline", "unknown"))


def n2_is_down():
    offline = replace(offline_check("n2"), summary="n2 is down.", incident="quorum_at_risk")
    title = "One more failure stops writes. n2 is down."
    at_risk = replace(offline, check="quorum_at_risk", peer=None, severity="critical", title=title)
    found = cluster(member("n1"), member("n2", *OFFLINE), member("n3"))
    health = replace(
        found.health, checks=(replace(offline, fold="repeated"), at_risk), writes=True, effect="at_risk"
    )
    return replace(found, health=health)


STATUS = Status(
    nodes=(row("n1"), row("n2", "killed", ("heal",)), row("n3")),
    latest=Latest("n2 is killed.", "Detected after 0.9 s.", "All sidecars report it as offline."),
    offer=Offer("Heal all nodes", "heal all"),
    view=n2_is_down(),
    chart=Chart(
        0.0,
        60.0,
        (WriteSpan(0.0, 30.0, committed=True, writes=150), WriteSpan(30.0, 59.0, committed=False, writes=24)),
        (
            Mark(3.0, "fault"),
            Mark(9.0, "healed"),
            Mark(30.0, "fault"),
            Mark(30.9, "detected"),
            Mark(45.0, "paged"),
            Mark(50.0, "paged"),
        ),
    ),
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


@pytest.fixture
def page(playground, visit):  # noqa: F811
    status_page = visit(playground.url)
    status_page.open()
    return status_page.page


def test_each_row_has_the_fault_and_the_states_that_all_sidecars_report(tmp_path, raftnodes):
    demo = DemoCluster(tmp_path)
    faults = NodeFaults(demo)
    faults.faulty[demo.nodes["n2"]] = "stall"
    views = {"n1": view(n2=OFFLINE), "n2": None, "n3": view()}
    first, second, _ = node_rows(views, demo.nodes.values(), dict.fromkeys(views, ""), faults)
    assert (first.fault, first.actions) == ("", FAULTS)
    assert (second.fault, second.actions) == ("disk hangs", ("kill", "freeze", "cut", "heal"))
    assert second.reports == ("offline", "unknown", "online")


def test_the_page_shows_a_sidecar_that_is_in_contact_with_the_others():
    good = view("n2")
    alone = replace(view(), health=HealthView("unknown", (), alone=True))
    isolated = replace(view(), node=replace(view().node, isolated=True))
    assert best_view({"n1": alone, "n2": isolated, "n3": None, "n4": good}) is good
    assert best_view({"n1": None, "n2": alone}) is alone
    assert best_view({"n1": None}) is None


@pytest.mark.parametrize(
    ("rows", "found", "in_drill", "expected"),
    [
        ([row("n1")], STATUS.view, False, Offer("Hang the leader's disk", "stall n1")),
        ([row("n1")], view(), False, Offer("Hang the leader's disk")),
        ([row("n1")], None, False, Offer("Hang the leader's disk")),
        ([row("n1", actions=("kill", "freeze"))], STATUS.view, False, Offer("Kill the leader", "kill n1")),
        (STATUS.nodes, STATUS.view, False, Offer("Heal all nodes", "heal all")),
        ([row("n1", actions=())], STATUS.view, True, Offer("Show the answer", "answer")),
    ],
)
def test_the_main_button_offers_the_next_step(rows, found, in_drill, expected):
    assert offer(rows, found, in_drill=in_drill) == expected


def test_the_detection_of_a_fault_ignores_earlier_problems():
    earlier, new = with_checks(view(), Severity.WARNING, Severity.CRITICAL).health.checks
    new = replace(new, active_in_seconds=14.0)
    before = replace(view(), health=HealthView("warning", (earlier,)))
    after = replace(view(), health=HealthView("warning", (earlier,), confirming=(new,)))
    active = replace(view(), health=HealthView("critical", (earlier, replace(new, active_in_seconds=0.0))))
    detection = Stopwatch(10.0, {"n1": before})
    assert detection.describe(10.5, {"n1": before}) == "Not detected yet."
    assert detection.describe(10.9, {"n1": after}) == "Detected after 0.9 s."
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


def test_the_page_draws_the_cluster_like_the_status_page_and_names_a_problem_once(page):
    expect(page).to_have_title("▲ At risk: raft-exporter demo")
    expect(page.locator("#drawing .node[data-state=offline] .name")).to_have_text("n2")
    expect(page.locator("#writes")).to_have_text("accepted")
    expect(page.locator("#latest")).to_contain_text("n2 is killed. Detected after 0.9 s. All sidecars")
    assert page.locator("body").inner_text().count("n2 is down") == 1
    expect(page.locator("#log")).to_be_hidden()
    page.get_by_text("What each sidecar reports").click()
    expect(page.locator("#nodes tbody tr").first).to_have_text("n1● online✕ offline? unknown")


def test_the_chart_has_the_writes_and_the_marks_of_the_latest_fault(page):
    expect(page.locator("#state-legend li")).to_have_text(["150 committed", "24 failed"])
    expect(page.locator("#marks li")).to_have_text(["Fault", "Detected after 0.9 s", "Paged after 15.0 s"])
    strip, failed, fault, paged = (
        page.locator(each).bounding_box()
        for each in ("#spans", "#spans [data-state=offline]", "[data-kind=fault]", "[data-kind=paged]")
    )
    places = [(each["x"] - strip["x"]) / strip["width"] for each in (failed, fault, paged)]
    assert places == pytest.approx([0.5, 0.5, 0.75], abs=0.01)


def test_the_buttons_cause_the_possible_faults_of_the_chosen_node(playground, page):
    sent = []

    def press(name):
        count = len(sent)
        page.get_by_role("button", name=name).click()
        until("the command", lambda: sent.extend(playground.commands()) or len(sent) > count)

    expect(page.get_by_role("radio", name="n2: killed")).to_be_checked()
    expect(page.get_by_role("button", name="Kill n2")).to_be_disabled()
    expect(page.locator("#drill")).to_be_disabled()
    press("Heal n2")
    page.get_by_role("radio", name="n1").check()
    expect(page.get_by_role("button", name="Heal n1")).to_be_disabled()
    press("Cut off n1")
    page.locator('#drawing [data-key="n3"] .symbol').click()
    press("Freeze n3")
    press("Heal all nodes")
    playground.show(replace(STATUS, nodes=(row("n1"), row("n2"), row("n3"))))
    page.get_by_text("The faults, and a drill").click()
    press("Start a drill")
    assert sent == ["heal n2", "cut n1", "freeze n3", "heal all", "drill"]


def test_a_double_click_sends_one_command(playground, page):
    sent = []
    page.get_by_role("button", name="Heal all nodes").dblclick()
    page.get_by_role("button", name="Heal n2").click()
    until("the last command", lambda: sent.extend(playground.commands()) or "heal n2" in sent)
    assert sorted(sent) == ["heal all", "heal n2"]


def test_the_page_is_not_connected_without_a_status_or_a_sidecar(playground, page):
    playground.show(replace(STATUS, view=None))
    expect(page.locator("#stale")).to_have_text("No sidecar answers yet.")
    playground.status = b""
    expect(page.locator("#stale")).to_contain_text("The demo does not answer.")
    expect(page).to_have_title("Not connected: raft-exporter demo")


def test_the_page_lists_the_alerts_and_fits_all_widths(playground, page):
    for summary in page.locator("summary").all():
        summary.click()
    expect(page.locator("#alerts li")).to_have_text(["RaftPeerOffline: n2 is offline. Receiver: ticket."])
    expect(page.locator("#no-pager")).to_be_hidden()
    playground.show(replace(STATUS, alerts=(ActiveAlert("critical", "RaftQuorumLost"), *STATUS.alerts)))
    expect(page.locator("#alerts li")).to_have_count(2)
    colours = "(items) => items.map((item) => getComputedStyle(item).borderLeftColor)"
    assert len(set(page.locator("#alerts li").evaluate_all(colours))) == 2
    playground.show(replace(STATUS, alerts=None))
    expect(page.locator("#alerts li")).to_contain_text(["Unknown: Alertmanager is not installed"])
    expect(page.locator("#no-pager")).to_be_visible()
    assert appearance_faults(page) == []
