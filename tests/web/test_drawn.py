"""The status page in a browser, with unusual clusters."""

import itertools
import re

import msgspec
import pytest
from msgspec.structs import replace
from playwright.sync_api import expect

from raft_exporter.cluster.evidence import Role, Suffrage
from raft_exporter.cluster.links import LinkState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.texts.held_stops import HeldStops
from raft_exporter.health.verdict.effect import EFFECT_LABELS, Effect
from raft_exporter.health.verdict.standing import Standing
from raft_exporter.storage.events import Entry, EntryKind, EventLog
from raft_exporter.views.api_types import BlindSpot, HealthView, LinkView, RecentWrites
from raft_exporter.views.colours import EFFECT_COLOURS
from raft_exporter.views.discovery import TargetGroup
from raft_exporter.views.times import duration
from raft_exporter.views.wording import voters_and_tolerance
from raft_exporter.web import stream
from raft_exporter.web.runbook import runbook_routes
from tests.cluster.story import refused
from tests.e2e.browser import CONNECTION_ERRORS, appearance_faults
from tests.health.sidecars import Sidecars
from tests.web.fake_sidecar import TOKEN, cluster, member, offline_check, overridden, quorum_view

pytestmark = pytest.mark.lab

LONG = "raft-server-of-the-third-rack-in-a-place-whose-name-is-too-lo"
MARKUP = "<img src=x onerror=alert(1)>"
THREE = cluster(member("n1"), member("n2"), member("n3"))


def nine():
    """Return nine members with different problems."""
    return cluster(
        member("n1"),
        member(LONG, State.OFFLINE, Reason.REFUSED),
        member("n3", State.SUSPECT, Reason.SILENT),
        replace(member("n4", State.STALLED, Reason.MAIN_LOOP_SILENT), flapping=True),
        member("n5", State.ASYMMETRIC, Reason.HEARD_BY_OTHERS),
        member("n6", State.UNKNOWN, Reason.NO_EVIDENCE),
        overridden(member("n7", State.OFFLINE, Reason.SILENT_FOR_ALL), "ann", "the disk is being swapped"),
        replace(member("n8"), suffrage=Suffrage.NONVOTER, restored=True),
        replace(member("n9" * 30), address="a-host-with-a-long-name.in-a-domain.of-its-own.example:7000"),
    )


def lone():
    """Return an isolated node without an observer."""
    view = cluster(member("n1"), *(member(each, State.UNKNOWN, Reason.ISOLATED) for each in ("n2", "n3")))
    node = replace(
        view.node,
        isolated=True,
        role=Role.UNKNOWN,
        leader=None,
        has_leader=None,
        leader_silence_seconds=None,
        term=None,
    )
    reporters = (
        replace(view.reporters[0], credible=False, isolated=True),
        replace(view.reporters[1], credible=False, recent=False, age_seconds=90.0),
    )
    return replace(view, node=node, reporters=reporters, health=HealthView("ok", ()))


def empty():
    """Return the view of a sidecar without evidence."""
    node = replace(THREE.node, id=None, up=False, role=Role.UNKNOWN, leader=None, has_leader=None, term=None)
    nothing = replace(THREE.quorum, voters=None, quorum=None, voters_online=None, failure_tolerance=None)
    return replace(THREE, node=node, quorum=nothing, members=(), reporters=())


def in_maintenance(reason="upgrade", *, reserved=True):
    """Return a cluster in which n2 is in maintenance."""
    one = overridden(member("n2"), "ann", reason)
    one = replace(one, override=replace(one.override, until_online=True), reserved=reserved)
    return cluster(member("n1"), one, member("n3"))


def unhealthy():
    """Return a cluster with problems in all stages."""
    checks = (offline_check("n3"), replace(offline_check("n2"), muted=True))
    confirming = replace(offline_check("n1"), since_seconds=6.0, active_in_seconds=9.0, text="No writes.")
    ending = replace(offline_check("n1"), ends_in_seconds=90.0)
    return replace(THREE, health=HealthView("warning", checks, confirming=(confirming,), ending=(ending,)))


def test_the_page_starts_with_the_problems_and_what_to_do(show):
    sidecar, status_page = show(unhealthy())
    problems = status_page.page.locator("#checks li")
    expect(problems).to_have_text(
        [
            re.compile(pattern)
            for pattern in (
                r"^Warning .*\d\d:\d\d.*1m15s.*n3 is offline\. "
                r"Writes continue\. First step: Start the node\. Runbook",
                r"^Confirming .*6s.*9s n1 is offline\. No writes\.",
                r"^Muted .*override.*n2 is offline\.",
                r"^Resolved .*1m30s n1 is offline\.",
            )
        ]
    )
    runbook = problems.first.get_by_role("link", name="Runbook")
    expect(runbook).to_have_attribute("href", "page/runbook.html#raftpeeroffline")
    expect(problems.first).to_have_attribute("data-severity", "warning")
    expect(problems.last.get_by_text("Start the node.")).to_be_hidden()
    assert status_page.page.locator("main h2").first.inner_text() == "Health"
    sidecar.view = THREE
    expect(problems).to_contain_text(["No problems."])


def test_one_incident_is_one_block_that_starts_with_its_critical_problem(show):
    offline = replace(offline_check("n3"), incident="quorum_at_risk")
    at_risk = replace(offline, check="quorum_at_risk", peer=None, severity="critical", title="At risk.")
    disk = replace(offline, check="disk_full_soon", title="The disk fills.", incident="disk_full_soon n3")
    view = cluster(member("n1"), member("n2"), member("n3", State.OFFLINE, Reason.REFUSED))
    sidecar, status_page = show(
        replace(view, health=HealthView("critical", (replace(offline, fold="related"), disk, at_risk)))
    )
    page = status_page.page
    expect(page.locator("#checks li strong")).to_have_text(["At risk.", "The disk fills."])
    expect(page.locator("#checks .related p")).to_contain_text(["n3 is offline."])
    expect(page.locator("#tolerance")).to_have_attribute("data-level", "danger")
    both = replace(at_risk, title="n2 and n3 are down.")
    sidecar.view = replace(view, health=HealthView("critical", (replace(offline, fold="repeated"), both)))
    expect(page.locator("#checks .related p")).to_have_count(0)
    sidecar.view = replace(
        view, health=HealthView("warning", (offline,), confirming=(replace(at_risk, fold="related"),))
    )
    expect(page.locator("#checks li strong")).to_have_text(["n3 is offline."])
    expect(page.locator("#tolerance")).to_have_attribute("data-level", "danger")


def test_the_head_names_the_system_and_shows_each_effect_as_terminals_and_dashboards_do(show):
    sidecar, status_page = show(replace(THREE, node=replace(THREE.node, system="openbao")))
    page = status_page.page
    expect(page).to_have_title("✓ Healthy: OpenBao cluster")
    for effect in Effect:
        sidecar.view = replace(THREE, health=replace(THREE.health, effect=effect))
        expect(page.locator("#status")).to_have_text(EFFECT_LABELS[effect])
        coloured = page.locator("header" if effect is Effect.WRITES_BLOCKED else "#status")
        expect(coloured).to_have_css(
            "background-color", f"rgb{tuple(bytes.fromhex(EFFECT_COLOURS[effect][1:]))}"
        )


def test_a_healthy_page_still_shows_the_last_outage(show):
    spans = (590, 400, "accepted"), (400, 100, "blocked"), (100, 0, "accepted")
    writes = tuple(RecentWrites(THREE.at - start, THREE.at - end, state) for start, end, state in spans)
    page = show(replace(THREE, recent_writes=writes))[1].page
    expect(page.locator("#writes-summary")).to_contain_text("last 10 minutes: blocked for 5m")
    blocked, strip = (
        page.locator(f"#writes-strip {each}").bounding_box() for each in ("[data-state=blocked]", "")
    )
    assert blocked["width"] == pytest.approx(strip["width"] / 2, abs=1)


def test_a_member_is_shown_with_its_latest_name_and_not_with_its_id(show):
    joined = replace(member("1165ae2a-0000-4222-8333-444444444444"), name="10.0.0.2")
    sidecar, status_page = show(cluster(member("n1"), joined))
    page = status_page.page
    expect(page.locator("#drawing .name", has_text=joined.name)).to_be_visible()
    sidecar.view = cluster(member("n1"), replace(joined, name="vault2"))
    expect(page.get_by_role("button", name="Override vault2")).to_be_visible()
    for text in (joined.id, joined.name):
        expect(page.locator("body")).not_to_contain_text(text)


def drawn_links(page, view):
    """Draw a cluster, and return the state of each link."""
    draw = """async (view) => {
        (await import("/page/topology.js")).drawTopology(view);
        const links = document.querySelectorAll("#drawing [data-link]");
        return Object.fromEntries(Array.from(links, ({ dataset }) => [dataset.key, dataset.link]));
    }"""
    return page.evaluate(draw, msgspec.to_builtins(view))


def with_link(reporter, peer, state):
    """Return a reporter whose own link to a member fails."""
    return replace(reporter, links=reporter.links | {peer: LinkView(state, 30.0)})


def test_each_direction_of_a_link_is_only_drawn_as_connected_with_evidence(show):
    page = show(THREE)[1].page
    first, second, third = THREE.reporters
    cut, back = (with_link(*each, LinkState.NO_CONNECTION) for each in ((second, "n3"), (third, "n2")))
    silent = with_link(second, "n3", LinkState.NO_ANSWER)
    old = replace(cut, credible=False, recent=False, age_seconds=90.0)
    of_n1 = {"n1 n2": "ok", "n1 n3": "ok"}
    for reporters, expected in (
        ((first, second, third), of_n1 | {"n2 n3": "ok"}),
        ((first, cut, third), of_n1 | {"n2 to n3": "broken", "n3 to n2": "ok"}),
        ((first, silent, third), of_n1 | {"n2 to n3": "silent", "n3 to n2": "ok"}),
        ((first, cut, back), of_n1 | {"n2 n3": "broken"}),
    ):
        assert drawn_links(page, replace(THREE, reporters=reporters)) == expected
    unreported = {"n2 to n1": "unknown", "n3 to n1": "unknown", "n2 n3": "unknown"}
    for view, kind in (
        (replace(THREE, reporters=(first,)), "ok"),
        (replace(THREE, reporters=(first, old)), "ok"),
        (lone(), "broken"),
    ):
        assert drawn_links(page, view) == unreported | {"n1 to n2": kind, "n1 to n3": kind}
    dead = cluster(member("n1"), member("n2"), member("n3", State.OFFLINE, Reason.REFUSED))
    assert drawn_links(page, dead) == {"n1 n2": "ok", "n1 n3": "down", "n2 n3": "down"}


def test_the_table_shows_the_link_and_not_a_relayed_contact(show):
    first, second, third = THREE.reporters
    failing = with_link(first, "n2", LinkState.NO_ANSWER), with_link(second, "n3", LinkState.NO_CONNECTION)
    page = show(replace(THREE, reporters=(*failing, third)))[1].page
    expect(page.locator("#connectivity [data-contact=failed]")).to_have_text(
        ["30s, no answer", "30s, no connection"]
    )
    expect(page.locator("#problems li")).to_have_text(
        ["n2 does not answer n1.", "n3 is unreachable from n2, but reachable from n1."]
    )


def test_the_names_in_the_drawing_differ_and_fit(show):
    page = show(THREE)[1].page
    measure = """async (view) => {
        (await import("/page/topology.js")).drawTopology(view);
        const frame = document.getElementById("drawing").getBoundingClientRect();
        const names = [...document.querySelectorAll("#drawing .name")];
        const box = (text) => text.getBoundingClientRect();
        const apart = (a, b) => a.right <= b.left || a.bottom <= b.top;
        const meet = (a, b) => a !== b && !apart(box(a), box(b)) && !apart(box(b), box(a));
        const outside = ({ left, right, top, bottom }) =>
          left < frame.left || right > frame.right || top < frame.top || bottom > frame.bottom;
        const bad = names.filter((a) => outside(box(a)) || names.some((b) => meet(a, b)));
        return [new Set(names.map((name) => name.textContent)).size, bad.map((text) => text.textContent)];
    }"""
    for count, name in itertools.product(
        range(1, 10), ("vault-prod-{}.vault.svc.cluster.local", LONG + "{}")
    ):
        view = cluster(*(member(name.format(each)) for each in range(count)))
        assert page.evaluate(measure, msgspec.to_builtins(view)) == [count, []], (count, name)


def change(at, before, after, seconds):
    return {"at": at, "peer": "n1", "before": before, "after": after, "before_for": seconds}


def restart(stopped_at, at, state, seconds):
    members = [{"peer": "n1", "state": state, "seconds": seconds}]
    return {"at": at, "kind": "started", "last_run": {"until": stopped_at, "members": members}}


def test_a_strip_has_only_the_time_that_the_sidecar_saw(show):
    page = show(THREE)[1].page
    history = """async ([view, events]) => {
        const { start, spans } = (await import("/page/history.js")).historyOf(view, events);
        return [start, spans.get("n1").map(({ state, start, end }) => [state, start, end])];
    }"""
    first = change(100, "unknown", "online", 1)
    for since, resumed, events, expected in (
        # Online for a day.
        (86_400, None, [], [400, [["online", 400, 4000]]]),
        # The sidecar has run for 100 s, so the strip has two minutes.
        (100, None, [], [3880, [["online", 3900, 4000]]]),
        # The time of a recovering member includes the time offline.
        (
            1000,
            None,
            [
                change(2000, "online", "offline", 5000),
                change(2900, "offline", "recovering", 900),
                change(3000, "recovering", "online", 1000),
            ],
            [
                400,
                [
                    ["online", 400, 2000],
                    ["offline", 2000, 2900],
                    ["recovering", 2900, 3000],
                    ["online", 3000, 4000],
                ],
            ],
        ),
        # The sidecar stopped at an unknown time, and started again.
        (499, None, [first, change(3501, "unknown", "online", 1)], [400, [["online", 3501, 4000]]]),
        # The sidecar was stopped for 30 s, in the middle of a stall.
        (
            469,
            None,
            [
                first,
                change(3475, "online", "stalled", 3375),
                restart(3500, 3530, "stalled", 25),
                change(3531, "unknown", "online", 1),
            ],
            [400, [["online", 400, 3475], ["stalled", 3475, 3500], ["online", 3531, 4000]]],
        ),
        # The time in a restored state includes the time in which the sidecar was stopped.
        (
            1000,
            None,
            [restart(3500, 3530, "online", 500)],
            [2980, [["online", 3000, 3500], ["online", 3530, 4000]]],
        ),
        # The sidecar was paused for ten minutes.
        (3300, 3000, [first], [400, [["online", 400, 2400], ["online", 3000, 4000]]]),
        # A new leader is no change of its state.
        (
            3900,
            None,
            [first, change(3000, "online", "online", 9) | {"leads": True}],
            [400, [["online", 400, 4000]]],
        ),
    ):
        view = replace(cluster(replace(member("n1"), since_seconds=since)), at=4000.0, resumed_at=resumed)
        assert page.evaluate(history, [msgspec.to_builtins(view), events]) == expected, events


def fail_once(status_page, path):
    """Let the next request for a path fail."""
    status_page.allow(f"{path}.*ERR_FAILED", f"ERR_FAILED.*{path}")
    status_page.page.route(f"**/{path}*", lambda route: route.abort(), times=1)


@pytest.mark.parametrize("first_request_fails", [False, True])
def test_a_strip_has_events_that_are_older_than_those_of_the_stream(show, first_request_fails):
    sidecar, status_page = show(THREE)
    if first_request_fails:
        fail_once(status_page, "api/v1/events")
    at = THREE.at - 600
    sidecar.event_log.add(Entry(0, at, EntryKind.STATE, "n2", State.OFFLINE, State.ONLINE, before_for=120.0))
    for _ in range(stream.SHOWN_EVENTS):
        sidecar.event_log.add(Entry(0, at, EntryKind.JOINED, "n9"))
    status_page.open()
    page = status_page.page
    if first_request_fails:
        expect(page.locator("#incomplete")).to_be_visible()
    strip = page.locator('#members [data-key="n2"] .strip')
    expect(strip).to_have_attribute("aria-label", re.compile(r"12 minutes: offline for 2m00s"))
    expect(page.locator("#incomplete")).to_be_hidden()
    before = page.locator("#events li").count()
    page.get_by_role("button", name="older events").click()
    assert page.locator("#events li").count() > before


def test_the_manual_fits_a_phone_and_its_policy_blocks_nothing(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    status_page.allow(r"icon\.svg: net::ERR_ABORTED")  # the next page can open before the icon has loaded
    page.set_viewport_size({"width": 390, "height": 800})
    for route in (each for each in runbook_routes() if each.path.endswith(".html")):
        page.goto(sidecar.url + route.path)
        assert page.evaluate("document.documentElement.scrollWidth") <= 390, route.path


def test_a_phone_gets_from_the_middle_of_the_runbook_to_another_alert_and_another_chapter(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    status_page.allow(r"icon\.svg: net::ERR_ABORTED")
    page.set_viewport_size({"width": 390, "height": 800})
    page.goto(f"{sidecar.url}/page/runbook.html#raftquorumatrisk")
    header = page.locator("header")
    expect(header).to_be_in_viewport(ratio=1)
    header.get_by_role("link", name="Contents").click()
    page.get_by_role("navigation", name="Contents").get_by_role("link", name="RaftNoLeader").click()
    expect(page.locator("#raftnoleader")).to_be_in_viewport()
    assert page.locator("#raftnoleader").bounding_box()["y"] >= header.bounding_box()["height"]
    header.get_by_role("link", name="Manual").click()
    page.get_by_role("link", name="Restart all servers").click()
    expect(page.locator("#restart-all-servers")).to_be_in_viewport()
    page.goto(f"{sidecar.url}/page/")
    assert appearance_faults(page) == []


def test_each_link_in_the_served_manual_has_a_target(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    status_page.allow(r"icon\.svg: net::ERR_ABORTED")
    targets, links = {f"{sidecar.url}/"}, set()
    for route in (each for each in runbook_routes() if each.path.endswith(".html")):
        page.goto(url := sidecar.url + route.path)
        ids = page.locator("[id]").evaluate_all("(all) => all.map(({ id }) => id)")
        targets |= {url, *(f"{url}#{each}" for each in ids)}
        found = page.locator("a:not([id])").evaluate_all("(all) => all.map(({ href }) => decodeURI(href))")
        links |= {(route.path, each) for each in found if not each or each.startswith(sidecar.url)}
    assert links
    assert {(path, link) for path, link in links if link not in targets} == set()


def test_a_solved_problem_does_not_hide_that_the_state_is_unknown(show):
    ending = replace(offline_check("n3"), ends_in_seconds=90.0)
    health = HealthView("unknown", (), "The state of n2 is unknown.", ending=(ending,))
    _, status_page = show(replace(THREE, health=health))
    expect(status_page.page.locator("#checks li").first).to_have_text("The state of n2 is unknown.")


def test_the_page_says_what_the_sidecar_cannot_see(show):
    disk = BlindSpot("disk", "how full the disk is", "set it", ("disk_full", "disk_full_soon"))
    sidecar, status_page = show(replace(THREE, health=HealthView("ok", (), blind=(disk,))))
    status_page.page.get_by_text("What this sidecar can't see").click()
    expect(status_page.page.locator("#blind-spots")).to_have_text(
        "How full the disk is. Set it. Without it, these checks can't work: disk_full and disk_full_soon."
    )
    sidecar.view = THREE
    expect(status_page.page.locator("#blind")).to_be_hidden()


@pytest.mark.parametrize("drawn", [nine, lone, empty, unhealthy, in_maintenance])
def test_any_cluster_is_displayed_correctly(drawn, show):
    page = show(drawn())[1].page
    assert appearance_faults(page) == []


def test_long_ids_wrap_and_do_not_overlap(show):
    page = show(nine())[1].page
    for width, name in itertools.product((1440, 390), (LONG, "n9" * 30)):
        page.set_viewport_size({"width": width, "height": 900})
        row = f'tr[data-key="{name}"]'
        assert page.locator(f"#connectivity tbody {row}").evaluate("(row) => row.offsetHeight") < 300
        head, state = (page.locator(f"#members {row} {part}").bounding_box() for part in ("th", ".state"))
        assert head["x"] + head["width"] <= state["x"]
        assert state["x"] + state["width"] <= width


def test_a_voter_that_does_not_count_comes_first_and_has_no_green_tick(show):
    full = replace(member("n3"), standing=Standing.LOST, cause="has a full disk")
    page = show(cluster(member("n1"), member("n2"), full))[1].page
    expect(page.locator("#members tbody .state")).to_have_text(["! not counted", "● online", "● online"])
    expect(page.locator("#drawing .symbol")).to_have_text(["✓", "✓", "!"])


def test_every_problem_has_a_text(show):
    page = show(nine())[1].page
    expect(page.locator("#members tbody .state")).to_have_text(
        [
            "✕ offline",
            "◐ suspect",
            "■ stalled",
            "◩ asymmetric",
            "? unknown",
            "✕ offline (ignored)",
            "● online",
            "● online",
            "● online",
        ]
    )
    reasons = page.locator("#members tbody .reason")
    expect(reasons.nth(0)).to_have_text("the Raft port refuses connections")
    expect(reasons.nth(2)).to_have_text("the process answers, but its Raft main loop does not; flapping")
    expect(reasons.nth(7)).to_have_text("recent contact; not confirmed since the restart")
    expect(page.locator("#overrides li span")).to_have_text(
        "n7: ⊘ ignore by ann, expires in 2h00m: the disk is being swapped"
    )
    page.get_by_role("heading", name="Last contact").click()
    bars = page.locator('#last-contact [data-key="n3"]').get_by_role("img")
    expect(bars.first).to_have_attribute(
        "aria-label", "last contact with n3: 3.00s ago, above the suspect threshold"
    )
    expect(page.locator('#members [data-key="n8"] th')).to_contain_text("non-voter")


def test_an_isolated_node_is_shown_with_the_ignored_reporters(show):
    page = show(lone())[1].page
    expect(page.locator("#leader")).to_have_text("unknown")
    expect(page.locator("#tolerance")).to_have_text("unknown")
    expect(page.locator("#voters")).to_have_text("1 of 3 voters online, 2 unknown, quorum 2")
    for sentence in (
        "n1 is isolated, so its reports do not count for the states of the members.",
        "Reports from n2 are ignored: the last one is 1m30s old.",
        "No reports from n3.",
    ):
        expect(page.locator("#problems")).to_contain_text(sentence)


def test_ignored_reports_do_not_have_the_colour_of_a_contact(show):
    reporters = (
        THREE.reporters[0],
        replace(THREE.reporters[1], credible=False, recent=False, age_seconds=90.0),
    )
    page = show(replace(THREE, reporters=reporters))[1].page
    colour = "(cell) => getComputedStyle(cell).color"
    fresh, stale = (page.locator(f'[data-contact="{each}"]').first for each in ("ok", "ok ignored"))
    assert fresh.evaluate(colour) != stale.evaluate(colour)


def test_each_announced_event_ends_with_one_full_stop(show):
    page = show(THREE)[1].page
    entries = [
        {"id": n, "at": 1, "text": text} for n, text in enumerate(("n2 is offline.", "n3 joined", "a."))
    ]
    announce = """async (entries) => {
        const { addEvents } = await import(new URL("events.js", document.querySelector("script[src]").src));
        addEvents({ entries });
        return document.getElementById("announcement").textContent;
    }"""
    assert page.evaluate(announce, entries) == "n2 is offline. n3 joined. a."


def test_the_page_shows_the_state_of_the_leader(show):
    sidecar, status_page = show(THREE)
    for view, shown in (
        (THREE, "n1"),
        (cluster(member("n1", State.STALLED, Reason.MAIN_LOOP_SILENT)), "n1 (stalled)"),
        (cluster(member("n1", State.SUSPECT, Reason.SILENT)), "n1 (suspect)"),
        (replace(THREE, health=HealthView("ok", ())), "unknown"),
        (replace(THREE, health=HealthView("critical", (), has_leader=False)), "none"),
        (replace(THREE, node=replace(THREE.node, leader=None, up=False)), "n1"),
    ):
        sidecar.view = view
        expect(status_page.page.locator("#leader")).to_have_text(shown)


def test_the_page_shows_whether_the_cluster_accepts_writes(show):
    sidecar, status_page = show(replace(THREE, health=HealthView("ok", (), writes=True)))
    writes, commits = (status_page.page.locator(each) for each in ("#writes", "#commits"))
    expect(writes).to_have_text("accepted")
    expect(commits).to_have_text("0.0 commits/s")
    node = replace(THREE.node, commit_index=THREE.node.commit_index + 100)
    sidecar.view = replace(sidecar.view, node=node)
    expect(commits).to_have_text(re.compile(r"^[1-9][0-9.]+ commits/s$"))
    sidecar.view = replace(sidecar.view, health=HealthView("critical", (), writes=False))
    expect(writes).to_have_text("blocked")
    expect(commits).to_be_empty()
    sidecar.view = replace(sidecar.view, health=HealthView("unknown", ()))
    expect(writes).to_have_text("unknown")


@pytest.mark.parametrize(("product", "name"), [("openbao", "OpenBao"), ("vault", "Vault"), (None, "Vault")])
def test_the_page_names_the_product(show, product, name):
    _, status_page = show(replace(THREE, node=replace(THREE.node, system="vault", product=product)))
    status_page.open()
    expect(status_page.page.locator("#cluster")).to_have_text(f"{name} cluster")


def test_an_address_stays_on_one_line(show):
    own = replace(member("n1"), address="bao-1.prod.example.org:8201")
    with_long_reason = overridden(member("n2"), "ann", "the disk is being swapped, " * 6)
    _, status_page = show(cluster(own, with_long_reason, member("n3")))
    status_page.page.set_viewport_size({"width": 1280, "height": 800})
    status_page.open()
    addresses = status_page.page.locator("#members tbody th .note")
    expect(addresses).to_have_count(3)
    assert len({each.bounding_box()["height"] for each in addresses.all()}) == 1


def test_the_page_links_the_pages_of_the_other_members(show):
    sidecar, status_page = show(THREE)
    sidecar.view = replace(THREE, cluster="orders")
    sidecar.groups = [
        TargetGroup((f"10.0.0.{each}:19641",), {"__scheme__": "https", "__meta_raft_peer": f"n{each}"})
        for each in (1, 2)
    ]
    status_page.open()
    page = status_page.page
    expect(page.locator("#cluster")).to_have_text("orders")
    expect(page.get_by_role("link", name="n2")).to_have_attribute("href", "https://10.0.0.2:19641/")
    expect(page.locator("#members th a[href]")).to_have_count(1)


def test_failing_members_are_first_and_a_row_that_moves_keeps_the_focus(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    button = page.get_by_role("button", name="Override n3")
    button.focus()
    sidecar.view = cluster(member("n1"), member("n2"), member("n3", State.OFFLINE, Reason.REFUSED))
    expect(page.locator("#members tbody th a")).to_have_text(["n3", "n1", "n2"])
    expect(button).to_be_focused()


def test_a_large_cluster_has_a_list_of_broken_connections_and_no_table(show):
    silent = [member(f"n{number}", State.OFFLINE, Reason.SILENT) for number in (8, 9)]
    view = cluster(*(member(f"n{number}") for number in range(1, 8)), *silent)
    _, status_page = show(replace(view, reporters=view.reporters[:7]))
    page = status_page.page
    expect(page.locator("#connectivity")).to_be_hidden()
    expect(page.locator("#problems li")).to_have_text(
        [f"{each} is unreachable from all other reporting nodes." for each in ("n8", "n9")]
        + ["No reports from n8 and n9."]
    )


def test_markup_is_shown_as_text(show):
    foe = replace(overridden(member(MARKUP, State.OFFLINE, Reason.REFUSED), MARKUP, MARKUP), address=MARKUP)
    sidecar, status_page = show(
        cluster(replace(foe, state=State.ONLINE), member("n2", State.OFFLINE, Reason.SILENT))
    )
    page = status_page.page
    sidecar.note(EntryKind.STATE, MARKUP, State.OFFLINE)
    expect(page.locator("#events li").first).to_contain_text(f"{MARKUP} is offline")
    expect(page.locator("#announcement")).to_contain_text(MARKUP)
    for place in (
        "#node",
        "#drawing",
        "#members",
        "#problems",
        "#last-contact",
        "#overrides",
    ):
        expect(page.locator(place)).to_contain_text(MARKUP)
    page.get_by_role("button", name=f"Override {MARKUP}").click()
    expect(page.locator("#change-title")).to_have_text(f"Override {MARKUP}")
    expect(page.locator("#present")).to_contain_text(MARKUP)
    page.get_by_label(f"End {MARKUP}'s override").check()
    page.get_by_label("Reason").fill(MARKUP)
    page.get_by_label("Your name").fill(MARKUP)
    page.get_by_label("Token").fill(TOKEN)
    page.get_by_role("button", name="Set").click()
    expect(page.locator("#announcement")).to_have_text(
        "The change is not stored: a restart of this sidecar reverts it."
    )
    assert page.locator("img").count() == 0


def test_without_a_token_the_page_explains_how_to_set_overrides(show):
    sidecar, status_page = show(cluster(overridden(member("n1"), "ann", "disk swap"), member("n2")))
    expect(status_page.page.locator("#no-changes")).to_be_hidden()
    expect(status_page.page.get_by_role("button", name="override")).to_have_count(3)
    sidecar.access.take(None, None)
    expect(status_page.page.locator("#no-changes")).to_contain_text(
        "To make changes here, set web.token_file"
    )
    expect(status_page.page.get_by_role("button", name="override")).to_have_count(0)
    expect(status_page.page.get_by_role("columnheader", name="Override")).to_have_count(0)


def test_the_page_adds_and_removes_members(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    drawn = ("#members tbody tr", "#connectivity tbody tr", "#connectivity thead th", "#last-contact > div")
    for names in (["n1", "n3"], ["n0", "n1", "n2", "n3", "n4"], ["n4", "n1"]):
        sidecar.view = cluster(*map(member, names))
        for selector in drawn:
            expect(page.locator(selector)).to_have_count(len(names))
        assert page.locator("#connectivity thead th").all_inner_texts() == names
        assert page.locator("#connectivity tbody th").all_inner_texts() == [
            f"{each}'s sidecar" for each in names
        ]
        assert page.locator("#last-contact h3").all_text_contents() == names


def test_simultaneous_events_are_all_announced(show):
    sidecar, status_page = show(THREE)
    for peer in ("n2", "n3"):
        sidecar.note(EntryKind.STATE, peer, State.OFFLINE)
    news = status_page.page.locator("#announcement[role=status]")
    expect(news).to_have_text("n2 is offline. n3 is offline.")
    assert news.evaluate("(element) => element.offsetWidth") <= 1


def test_without_a_store_the_event_log_is_empty_after_a_restart(show):
    sidecar, status_page = show(THREE)
    status_page.allow(CONNECTION_ERRORS)
    events = status_page.page.locator("#events li span")
    for kind, peer in ((EntryKind.STARTED, None), (EntryKind.JOINED, "n2"), (EntryKind.LEFT, "n2")):
        sidecar.note(kind, peer)
    expect(events).to_have_text(["n2 left the cluster", "n2 joined the cluster", "this sidecar started"])
    with sidecar.restarted():
        sidecar.event_log = EventLog(10)
    sidecar.note(EntryKind.ISOLATED)
    expect(events).to_have_text(["this node is isolated: it does not reach a majority of the voters"])


def test_the_page_reloads_after_an_upgrade_of_the_sidecar(show, monkeypatch):
    sidecar, status_page = show(THREE)
    status_page.allow(CONNECTION_ERRORS)
    status_page.page.evaluate("window.notReloaded = true")
    with sidecar.restarted():
        monkeypatch.setattr(stream, "__version__", "99.0")
    status_page.page.wait_for_function("() => !window.notReloaded")
    status_page.page.wait_for_selector("#live[data-live=live]")


def test_a_large_cluster_fits_on_two_screens(show):
    members = [member(f"n{number:02}") for number in range(49)]
    _, status_page = show(cluster(*members, member("n99", State.OFFLINE, Reason.REFUSED)))
    page = status_page.page
    rows = page.locator("#members tbody tr")
    expect(rows).to_have_count(11)
    expect(rows.first.locator("th a")).to_have_text("n99")
    assert page.evaluate("document.documentElement.scrollHeight") <= 1800
    page.get_by_role("button", name="Show all 50 members").click()
    expect(rows).to_have_count(50)


def test_the_page_has_the_same_words_as_the_terminal(show):
    page = show(THREE)[1].page

    def words(name, value):
        return page.evaluate(
            "async ([name, value]) => (await import('/page/words.js'))[name](value)", [name, value]
        )

    for seconds in (
        None,
        0,
        0.004,
        9.99,
        9.996,
        10,
        59.4,
        59.6,
        60,
        3599.4,
        3599.6,
        3600,
        90_061.0,
        2_591_940,
    ):
        assert words("duration", seconds) == duration(seconds), seconds
    for states in itertools.combinations_with_replacement((State.ONLINE, State.OFFLINE, State.UNKNOWN), 5):
        quorum = quorum_view(list(states), 7)
        voters, tolerance = (words(name, msgspec.to_builtins(quorum)) for name in ("voters", "tolerance"))
        assert (
            voters,
            tolerance if quorum.lost else f"failure tolerance {tolerance}",
        ) == voters_and_tolerance(quorum)
    assert [words("list", list("abc"[:count])) for count in range(4)] == ["", "a", "a and b", "a, b and c"]


def test_the_page_shows_the_versions_only_while_they_differ(show):
    def running(*versions):
        members = (
            replace(each, server_version=version)
            for each, version in zip(THREE.members, versions, strict=True)
        )
        return replace(THREE, members=tuple(members))

    sidecar, status_page = show(running("1.20.1", "1.21.0", "1.20.1"))
    cells = status_page.page.locator("#members td.version")
    expect(cells).to_have_text(["1.20.1", "1.21.0", "1.20.1"])
    expect(cells.first).to_be_visible()
    sidecar.view = running("1.21.0", "1.21.0", "")
    expect(cells.first).to_be_hidden()


def test_a_maintenance_is_shown_with_its_member_and_its_end(show):
    sidecar, status_page = show(in_maintenance())
    page = status_page.page
    first = page.locator("#checks li").first
    expect(first).to_contain_text("n2 is in maintenance. The next restart is reserved for n2.")
    expect(first).to_contain_text(re.compile(r"ends when n2 has restarted.*or at .*\d:\d\d \(in 2h00m\)"))
    expect(page.locator('#members [data-key="n2"] .state')).to_have_text("● online (maintenance)")
    expect(page.locator("#overrides span")).to_have_text(
        "n2: ⊘ maintenance by ann, expires in 2h00m: upgrade"
    )
    sidecar.view = in_maintenance(reserved=False)
    expect(first).to_contain_text("The next restart is not reserved for n2.")
    sidecar.view = cluster(member("n1"), overridden(member("n2"), "ann", "disk swap"))
    expect(page.locator("#checks")).not_to_contain_text("maintenance")


def test_a_held_stop_is_shown_with_its_deadline_in_place_of_its_maintenance(show):
    view, stops = in_maintenance(), HeldStops(("n2",), "systemd will stop n2 at 11:36:45 UTC.", "Cancel it.")
    page = show(replace(view, health=replace(view.health, held_stops=stops)))[1].page
    expect(page.locator("#checks li").first).to_have_text("systemd will stop n2 at 11:36:45 UTC. Cancel it.")
    expect(page.locator("#checks")).not_to_contain_text("maintenance")


def test_a_maintenance_does_not_invite_an_unsafe_restart(show):
    sidecars = Sidecars().run(40)
    sidecars.maintain("n1")
    sidecars.run(5).block("n3", reports=True)
    checks = show(sidecars.run(40).view("n1"))[1].page.locator("#checks")
    expect(checks).to_contain_text("n1 is in maintenance. Do not restart n1 now.")
    expect(checks).not_to_contain_text("reserved")


def test_a_maintenance_ends_by_the_clock_of_the_sidecar_and_names_what_it_mutes(show):
    view = in_maintenance()
    n1, n2, n3 = view.members
    n2 = replace(n2, override=replace(n2.override, expires_in_seconds=30 * 86400 - 60))
    health = HealthView("ok", (replace(offline_check("n2"), muted=True),))
    # That is 1 January 2001 at noon, so that the end is in January in each time zone.
    page = show(replace(view, members=(n1, n2, n3), health=health, at=978_350_400.0))[1].page
    expect(page.locator("#checks .maintenance")).to_contain_text(re.compile(r"2001.*\(in 29d23h\)"))
    expect(page.locator("#checks [data-severity=muted]")).to_contain_text("Muted by a maintenance")


def test_a_long_reason_has_the_whole_width_of_a_phone(show):
    page = show(in_maintenance(("the disk is being swapped, " * 20)[:500]))[1].page
    page.set_viewport_size({"width": 390, "height": 800})
    row, reason = (
        page.locator(f'#members [data-key="n2"] {each}').bounding_box() for each in ("", ".reason")
    )
    assert reason["width"] == row["width"]
    assert row["height"] < 500


def test_both_ends_of_a_cut_link_share_one_line(show):
    summary = "n2 and n3 can't connect to each other's Raft port."
    at_risk = replace(
        offline_check("n2"), check="quorum_at_risk", peer=None, severity="critical", incident="x"
    )
    ends = (
        replace(offline_check(peer), check="peer_unreachable", summary=summary, incident="x", fold="related")
        for peer in ("n2", "n3")
    )
    page = show(replace(THREE, health=HealthView("critical", (at_risk, *ends))))[1].page
    expect(page.locator("#checks .related span")).to_have_text([summary])


def test_the_page_does_not_call_a_link_unverified_that_its_sidecar_sees_as_cut(show):
    sidecars, ways = Sidecars().run(40), (("n2", "n3"), ("n3", "n2"))
    sidecars.blocked |= dict.fromkeys(ways, refused)
    sidecars.run(40).deaf.update(ways)
    page = show(sidecars.run(20).view("n2"))[1].page
    expect(page.locator("#checks")).to_contain_text("n2 can't connect to the Raft port of n3.")
    expect(page.locator("#checks")).not_to_contain_text("unverified")


def test_the_name_and_the_links_do_not_depend_on_the_first_request(show):
    sidecar, status_page = show(replace(THREE, cluster="orders"))
    sidecar.groups = [TargetGroup(("10.0.0.2:19641",), {"__scheme__": "http", "__meta_raft_peer": "n2"})]
    for path in ("sd", "api/v1/configuration"):
        fail_once(status_page, path)
    status_page.open()
    page = status_page.page
    expect(page.locator("#cluster")).to_have_text("orders")
    expect(page.get_by_role("link", name="n2")).to_have_attribute("href", "http://10.0.0.2:19641/")


def test_the_page_is_not_live_while_it_fails_to_draw(show):
    sidecar, status_page = show(THREE)
    status_page.allow("page error")
    page = status_page.page
    sidecar.view = replace(THREE, quorum=None)
    expect(page.locator("#stale")).to_contain_text("failed to show the latest data")
    expect(page.locator("#live")).to_have_text("stale")
    expect(page.locator("#status")).to_have_text("Not up to date")
    sidecar.view = THREE
    expect(page.locator("#live")).to_have_text("live")
    expect(page.locator("#status")).to_have_text("✓ Healthy")


def test_the_page_works_in_a_browser_without_group_by(show):
    status_page = show(THREE)[1]
    status_page.page.add_init_script("delete Map.groupBy")
    status_page.open()
    expect(status_page.page.locator("#members tbody tr")).to_have_count(3)


def test_an_override_that_is_not_stored_has_a_visible_warning(show):
    page = show(THREE)[1].page
    page.set_viewport_size({"width": 390, "height": 600})
    page.get_by_role("button", name="Override n3").click()
    for label, text in (("Reason", "disk swap"), ("Your name", "ann"), ("Token", TOKEN)):
        page.get_by_label(label).fill(text)
    page.get_by_role("button", name="Set").click()
    warning = page.locator("#change-warning")
    expect(warning).to_contain_text("not stored")
    expect(warning).to_be_in_viewport()
    page.get_by_role("button", name="Dismiss").click()
    expect(warning).to_be_hidden()
