"""The status page and its tab distinguish an outage from a risk, also without colours."""

import pytest
from msgspec.structs import replace
from playwright.sync_api import expect

from raft_exporter.cluster.states import Reason, State
from raft_exporter.health.verdict.verdict import QUORUM_IS_LOST
from raft_exporter.views.api_types import FailedWrites
from tests.e2e.browser import CONNECTION_ERRORS, appearance_faults, set_visibility
from tests.web.fake_sidecar import cluster, member, offline_check

pytestmark = pytest.mark.lab

_LUMINANCE = """
    (element, property) => {
      const context = new OffscreenCanvas(1, 1).getContext("2d");
      const ground = getComputedStyle(document.body).backgroundColor;
      for (const colour of [ground, getComputedStyle(element)[property]]) {
        context.fillStyle = colour;
        context.fillRect(0, 0, 1, 1);
      }
      const pixel = context.getImageData(0, 0, 1, 1).data;
      const [red, green, blue] = Array.from(pixel, (each) => (each / 255) ** 2.2);
      return 0.2126 * red + 0.7152 * green + 0.0722 * blue;
    }
"""


def critical(title, effect, *, writes, unknown="", **problem):
    view = cluster(member("n1"), member("n2"), member("n3", State.OFFLINE, Reason.REFUSED))
    check = replace(offline_check("n3"), severity="critical", title=title, **problem)
    health = replace(view.health, checks=(check,), writes=writes, unknown=unknown, headline="critical")
    return replace(view, health=replace(health, status="critical", effect=effect))


HEALTHY = cluster(member("n1"), member("n2"), member("n3"))
AT_RISK = critical("One more failure stops writes. n3 is down.", "at_risk", writes=True)
BLOCKED = critical("No writes are possible. n3 is down.", "writes_blocked", writes=False)
DOUBT = critical(
    "Writes may be blocked. No sidecar can see a leader.", "unknown", writes=None, unknown="No leader."
)


def contrast(page, one, other, css="backgroundColor"):
    """Return the contrast of two elements, which does not depend on colour vision."""
    dark, light = sorted(page.locator(each).first.evaluate(_LUMINANCE, css) for each in (one, other))
    return (light + 0.05) / (dark + 0.05)


def test_the_tab_shows_the_effect_on_writes(show):
    sidecar, status_page = show(HEALTHY)
    page = status_page.page
    for view, title, icon in (
        (AT_RISK, "▲ At risk", "icon-risk"),
        (BLOCKED, "✕ Writes blocked", "icon-blocked"),
        (DOUBT, "? Unknown", "icon-unknown"),
        (HEALTHY, "✓ Healthy", "icon"),
    ):
        sidecar.view = view
        expect(page).to_have_title(f"{title}: Raft cluster")
        expect(page.locator("#status")).to_have_text(title)
        expect(page.locator("link[rel=icon]")).to_have_attribute("href", f"page/{icon}.svg")
        assert page.request.get(f"{sidecar.url}/page/{icon}.svg").ok


def test_a_tab_in_the_background_shows_an_outage_and_a_lost_connection(show):
    sidecar, status_page = show(HEALTHY)
    status_page.allow(CONNECTION_ERRORS)
    page = status_page.page
    set_visibility(page, "hidden")
    sidecar.view = BLOCKED
    expect(page).to_have_title("✕ Writes blocked: Raft cluster")
    with sidecar.restarted():
        expect(page).to_have_title("Not connected: Raft cluster")


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_only_an_outage_has_a_solid_band(scheme, show):
    sidecar, status_page = show(HEALTHY)
    status_page.allow(CONNECTION_ERRORS)
    page = status_page.page
    page.emulate_media(color_scheme=scheme)
    for view in (AT_RISK, DOUBT, BLOCKED):
        sidecar.view = view
        expect(page.locator("body")).to_have_attribute("data-effect", view.health.effect)
        assert (contrast(page, "header", "body") > 2.5) == (view is BLOCKED)
    with sidecar.restarted():
        expect(page.locator("#stale")).to_be_visible()
        assert max(contrast(page, each, "body") for each in ("header", "#stale")) < 1.5


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_online_and_offline_differ_in_lightness(scheme, show):
    page = show(AT_RISK)[1].page
    page.emulate_media(color_scheme=scheme)
    assert contrast(page, ".strip [data-state=online]", ".strip [data-state=offline]") > 2.5
    assert contrast(page, "[data-state=online] .dot", "[data-state=offline] .dot", "fill") > 2.5


def test_a_stale_page_marks_good_news_as_old(show):
    sidecar, status_page = show(HEALTHY)
    status_page.allow(CONNECTION_ERRORS)
    checks = status_page.page.locator("#checks")
    with sidecar.restarted():
        expect(status_page.page).to_have_title("Not connected: Raft cluster")
        assert "Last known: No problems." in checks.aria_snapshot()
        expect(checks.get_by_text("keeps its quorum")).to_be_hidden()


def test_the_headline_is_the_title_and_the_first_step_has_its_own_line(show):
    page = show(BLOCKED)[1].page
    expect(page.locator("#checks strong").first).to_have_text(BLOCKED.health.checks[0].title)
    assert "First step: Start the node. Runbook" in page.locator("#checks").inner_text().splitlines()


def test_a_problem_that_waits_for_the_restart_time_has_a_dashed_border(show):
    sidecar, status_page = show(critical("n3 is down.", "restarting", writes=True, notifies_in_seconds=90.0))
    problem = status_page.page.locator("#checks > li")
    expect(problem).to_contain_text("may be a restart: pages in 1m30s")
    expect(problem).to_have_css("border-style", "dashed")
    sidecar.view = AT_RISK
    expect(problem).to_have_css("border-style", "solid")


def test_a_voter_that_the_quorum_needs_does_not_say_that_it_is_lost(show):
    effects = {"n1": QUORUM_IS_LOST, "n2": "Writes continue.", "n3": ""}
    members = (
        replace(member(each), if_it_fails=text, needed_for_quorum=each == "n1")
        for each, text in effects.items()
    )
    page = show(cluster(*members))[1].page
    expect(page.locator("#members .reason .note")).to_have_text(
        ["Needed for the quorum", "If it fails: Writes continue.", ""]
    )


@pytest.mark.parametrize("view", [AT_RISK, DOUBT, BLOCKED], ids=["risk", "doubt", "blocked"])
def test_each_effect_fits_all_widths_and_is_accessible(view, show):
    assert appearance_faults(show(view)[1].page) == []


def with_failed_writes(view, through, **health):
    return replace(view, health=replace(view.health, failed_writes=FailedWrites(through, 95.0), **health))


def test_a_sidecar_that_is_alone_shows_what_its_write_probe_proves(show):
    _, status_page = show(with_failed_writes(DOUBT, "n1", alone=True))
    page = status_page.page
    expect(page).to_have_title("✕ Writes through n1 fail: Raft cluster")
    expect(page.locator("#writes")).to_have_text("failing")
    expect(page.locator("#commits")).to_contain_text("Writes through n1 have failed since ")


def test_failing_write_probes_are_no_good_news_before_a_check_has_found_the_cause(show):
    view = with_failed_writes(
        HEALTHY, "most servers", writes=False, status="critical", effect="writes_blocked"
    )
    page = show(view)[1].page
    expect(page.locator("main")).to_contain_text("Writes through most servers fail.")
    expect(page.locator("main")).not_to_contain_text("No problems")


@pytest.mark.parametrize(("seconds", "shown"), [(0.0124, "12 ms"), (0.344, "340 ms"), (1.64, "1.6 s")])
def test_the_card_of_the_writes_shows_their_latency(show, seconds, shown):
    health = replace(HEALTHY.health, writes=True, write_latency_seconds=seconds)
    page = show(replace(HEALTHY, health=health))[1].page
    expect(page.locator("#commits")).to_contain_text(f"latency {shown}")
