"""The Override dialog in a browser, while the cluster and the sidecar change."""

import pytest
from msgspec.structs import replace
from playwright.sync_api import expect

from generators.pictures.camera import CHROMIUM_FLAGS
from lab.programs import find
from raft_exporter.views.api_types import OverrideView
from tests.e2e.browser import CONNECTION_ERRORS, appearance_faults, set_visibility
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member

THREE = cluster(member("n1"), member("n2"), member("n3"))
OVERRIDE_OF_N2 = "**/api/v1/overrides/n2*"


def in_maintenance(author="bob"):
    override = OverrideView("ignore", "kernel", author, 600.0, until_online=True)
    return cluster(member("n1"), replace(member("n2"), override=override), member("n3"))


def fill(page, name="n2", reason="disk swap"):
    page.get_by_role("button", name=f"Override {name}").click()
    for label, text in (("Reason", reason), ("Your name", "ann"), ("Token", TOKEN)):
        page.get_by_label(label).fill(text)


def press(page, name):
    page.get_by_role("dialog").get_by_role("button", name=name).click()


def hold(page, url):
    """Let the requests for a URL hang, and return the list that gets them."""
    held = []
    page.route(url, lambda route: held.append(route))  # noqa: PLW0108 - Playwright rejects a built-in method
    return held


def test_a_yes_ends_when_the_restart_becomes_unsafe(browser):
    reasons = []

    class Sidecar(FakeSidecar):
        def restart_advice(self, peer):
            return replace(super().restart_advice(peer), safe=not reasons, reasons=tuple(reasons))

    with Sidecar(THREE) as sidecar, browser.new_context() as context:
        page = context.new_page()
        page.goto(sidecar.url)
        fill(page)
        expect(page.locator("#restart")).to_have_text("n2 can be restarted now.")
        reasons.append("n3 is down.")
        expect(page.locator("#restart")).to_have_text("Do not restart n2 now. n3 is down.")
        assert appearance_faults(page) == []


def test_a_yes_ends_when_the_sidecar_hangs_or_stops_or_the_tab_is_hidden(show):
    sidecar, status_page = show(THREE)
    status_page.allow(CONNECTION_ERRORS, "ERR_ABORTED")
    page, yes, none = status_page.page, "n2 can be restarted now.", "The sidecar gives no answer."
    line = page.locator("#restart")
    fill(page)
    expect(line).to_have_text(yes)
    with sidecar.restarted():
        expect(line).to_contain_text(none)
    expect(line).to_have_text(yes)
    set_visibility(page, "hidden")
    expect(line).to_have_text("Asking whether n2 can be restarted.")
    set_visibility(page, "visible")
    expect(line).to_have_text(yes)
    page.evaluate(
        "() => { window.fetch = (_, { signal }) => new Promise((_, fail) => { signal.onabort = fail; }); }"
    )
    expect(line).to_contain_text(none)


def test_plain_http_to_another_host_has_no_field_for_the_token(browser):
    flags = [*CHROMIUM_FLAGS, "--no-proxy-server", "--host-resolver-rules=MAP sidecar.test 127.0.0.1"]
    with (
        FakeSidecar(THREE) as sidecar,
        browser.browser_type.launch(executable_path=find("chromium"), args=flags) as elsewhere,
    ):
        page = elsewhere.new_page()
        page.goto(f"http://sidecar.test:{sidecar.port}")
        page.get_by_role("button", name="Override n2").click()
        expect(page.locator("#no-tls")).to_contain_text("kubectl port-forward")
        expect(page.locator("#restart")).to_have_text("n2 can be restarted now.")
        expect(page.get_by_label("Token")).to_be_hidden()
        expect(page.locator("#change-submit")).to_be_hidden()
        assert appearance_faults(page) == []


def test_a_maintenance_is_replaced_only_with_consent(show):
    sidecar, status_page = show(in_maintenance())
    page = status_page.page
    fill(page)
    expect(page.locator("#present")).to_have_text(
        "n2 is in maintenance, set by bob, for another 10m00s: kernel"
    )
    assert appearance_faults(page) == []
    press(page, "Set")
    expect(page.get_by_label("End bob's maintenance")).to_be_focused()
    page.get_by_label("End bob's maintenance").check()
    sidecar.view = in_maintenance("eve")
    expect(page.get_by_label("End eve's maintenance")).not_to_be_checked()
    assert sidecar.overrides.active() == ()
    page.get_by_label("End eve's maintenance").check()
    press(page, "Set")
    expect(page.get_by_role("dialog")).to_be_hidden()
    assert [each.author for each in sidecar.overrides.active()] == ["ann"]


def test_a_maintenance_that_the_page_has_not_shown_yet_is_not_replaced(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    fill(page)
    set_visibility(page, "hidden")  # ends the stream
    sidecar.view = in_maintenance()
    press(page, "Set")
    expect(page.locator("#change-error")).to_have_text("Someone else has just muted n2. Nothing was changed.")
    expect(page.get_by_label("End bob's maintenance")).to_be_visible()
    assert sidecar.overrides.active() == ()


def test_a_maintenance_is_never_called_an_override(show):
    sidecar, status_page = show(THREE)
    page, dialog = status_page.page, status_page.page.get_by_role("dialog")
    fill(page)
    page.get_by_label("State").select_option("maintenance")
    expect(page.locator("#change-title")).to_have_text("Start a maintenance of n2")
    expect(dialog).not_to_contain_text("override", ignore_case=True, use_inner_text=True)
    press(page, "Start")
    expect(dialog).to_be_hidden()
    assert [each.until_online for each in sidecar.overrides.active()] == [True]
    sidecar.view = in_maintenance()
    page.get_by_role("button", name="End the maintenance of n2").click()
    expect(dialog).not_to_contain_text("override", ignore_case=True, use_inner_text=True)
    press(page, "End")
    expect(dialog).to_be_hidden()
    assert sidecar.overrides.active() == ()


def test_the_next_member_does_not_get_the_last_duration(show):
    page = show(THREE)[1].page
    fill(page)
    page.get_by_label("State").select_option("offline")
    page.get_by_label("Duration").select_option("30 days")
    press(page, "Cancel")
    page.get_by_role("button", name="Override n3").click()
    for label, value in (("State", "ignore"), ("Duration", "3600"), ("Reason", ""), ("Your name", "ann")):
        expect(page.get_by_label(label)).to_have_value(value)


def test_a_blank_reason_is_named(show):
    page = show(THREE)[1].page
    fill(page, reason="  ")
    press(page, "Set")
    expect(page.locator("#change-error")).to_have_text("Enter a reason.")


@pytest.mark.parametrize(
    ("url", "text"),
    [("**/api/v1/cluster", "Nothing was changed."), (OVERRIDE_OF_N2, "may still take effect")],
)
def test_a_save_to_a_hung_sidecar_ends(show, url, text):
    status_page = show(THREE)[1]
    status_page.allow("ERR_ABORTED")
    page = status_page.page
    fill(page)
    held = hold(page, url)
    press(page, "Set")
    expect(page.locator("#change-error")).to_contain_text(text)
    expect(page.locator("#change-submit")).to_be_enabled()
    held.pop().abort()


def test_a_late_answer_does_not_close_the_dialog_of_another_member(show):
    page = show(THREE)[1].page
    fill(page)
    held = hold(page, OVERRIDE_OF_N2)
    with page.expect_request(OVERRIDE_OF_N2):
        press(page, "Set")
    press(page, "Cancel")
    fill(page, "n3")
    held.pop().continue_()
    expect(page.locator("#change-warning")).to_contain_text("The override of n2 was changed")
    expect(page.locator("#change-title")).to_have_text("Override n3")
    expect(page.locator("#change-submit")).to_be_visible()


def test_nothing_is_sent_to_a_hung_sidecar_after_cancel(show):
    sidecar, status_page = show(THREE)
    page = status_page.page
    fill(page)
    held = hold(page, "**/api/v1/cluster")
    with page.expect_request("**/api/v1/cluster"):
        press(page, "Set")
    press(page, "Cancel")
    fill(page, "n3")
    page.unroute("**/api/v1/cluster")  # lets the held request go on
    assert len(held) == 1
    press(page, "Set")
    expect(page.get_by_role("dialog")).to_be_hidden()
    assert [each.peer for each in sidecar.overrides.active()] == ["n3"]
