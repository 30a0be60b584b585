"""Tests of the status page in a real browser with a real cluster."""

import itertools
import re
import time
from contextlib import ExitStack, contextmanager

import pytest
from playwright.sync_api import expect

from lab.raftnodes.cluster import Settings
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import TOKEN, until
from raft_exporter.web.page import POLICY
from tests.e2e.browser import (
    CONNECTION_ERRORS,
    appearance_faults,
    record_times,
    set_visibility,
    wait_for_updates,
)

pytestmark = pytest.mark.lab

MAX_DELAY = 2.0
"""The maximum delay in seconds from the detection until the page shows it."""
_NAME = "(element) => element.ariaLabel ?? element.getAttribute('aria-labelledby') ?? element.textContent"
_CONTROLS = f"""
    Array.from(document.querySelectorAll("a[href], button, input, select, summary, [tabindex='0']"))
      .filter((element) => element.checkVisibility()).map({_NAME})
"""


def until_online(cluster):
    """Wait until all sidecars know the leader, and detect all members as online with new evidence."""

    def online(view):
        states = [(each.state, each.restored) for each in view.members]
        return view.node.leader is not None and states == [(State.ONLINE, False)] * 3

    until("all members online", lambda: all(view and online(view) for view in cluster.views().values()))


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    cluster = module_home.cluster(Settings("500ms", "500ms", "250ms", store="bolt"))
    until_online(cluster)
    return cluster


@pytest.fixture
def leader(cluster):
    return cluster.leader().id


@pytest.fixture
def sidecar(cluster, leader):
    """The sidecar of the leader."""
    return cluster.sidecars[leader]


@pytest.fixture
def victim(cluster, leader):
    """The id of a follower."""
    return max(cluster.nodes.keys() - {leader})


@pytest.fixture
def other_sidecar(cluster, leader):
    """The sidecar of the other follower."""
    return cluster.sidecars[min(cluster.nodes.keys() - {leader})]


@pytest.fixture
def status_page(sidecar, visit):
    """The status page of the leader's sidecar, before it is opened."""
    return visit(sidecar.url)


@pytest.fixture
def page(status_page):
    """The open status page of the leader's sidecar."""
    status_page.open()
    return status_page.page


@contextmanager
def killed(cluster, node):
    """Kill a node, and start it again at the end."""
    cluster.nodes[node].kill()
    try:
        yield
    finally:
        cluster.nodes[node].start()
        until_online(cluster)


def events(sidecar):
    return sidecar.client.events(0, 100, None).entries


def row(page, member):
    return page.locator(f'#members tbody tr[data-key="{member}"]')


def cell(reporter, member):
    return f'#connectivity tbody tr[data-key="{reporter}"] td[data-key="{member}"]'


def event_texts(page):
    """Return the texts of the events on the page, newest first."""
    more = page.locator("#more-events")
    while more.is_visible():
        more.click()
    return page.locator("#events li span").all_inner_texts()


def focus_button(page, name):
    """Press Tab until this button has the focus."""
    button = page.get_by_role("button", name=name)
    for _ in range(40):
        page.keyboard.press("Tab")
        if button.evaluate("(element) => element === document.activeElement"):
            return
    pytest.fail(f"the Tab key does not reach the button {name!r}")


def test_the_page_shows_a_healthy_cluster(leader, status_page):
    response, page = status_page.open(), status_page.page
    assert response.headers["content-security-policy"] == POLICY
    assert "unsafe" not in POLICY
    expect(page.locator("#tolerance")).to_have_text("1")
    expect(page.locator("#voters")).to_have_text("3 of 3 voters online, quorum 2")
    expect(page.locator("#leader")).to_have_text(leader)
    expect(page.locator("#members tbody .state")).to_have_text(["● online"] * 3)
    expect(page.locator("#writes")).to_have_text("accepted")
    expect(page.locator("#problems")).to_have_text("No sidecar reports a broken link.")
    expect(page.locator("#connectivity tbody td[data-contact=ok]")).to_have_count(9)
    expect(page).to_have_title("✓ Healthy: Raft cluster")
    expect(page.locator("#drawing [data-link=ok]")).to_have_count(3)
    expect(page.locator("#stale")).to_be_hidden()


def test_the_page_blocks_content_from_other_origins(sidecar, other_sidecar, status_page):
    page, other_origin = status_page.page, other_sidecar.url
    status_page.allow(
        "Content Security Policy", "TrustedScript|TrustedHTML", "another host", "failed: .*: csp"
    )
    page.add_init_script(
        "window.blocked = [];"
        "document.addEventListener('securitypolicyviolation', (e) => blocked.push(e.effectiveDirective));"
    )
    smuggled = (
        f"<script>window.owned = true</script><img id=foreign src={other_origin}/page/icon.svg>"
        f"<p style='color: red' onclick='owned = true'></p><script src={other_origin}/page/words.js></script>"
    )

    def smuggle(route):
        response = route.fetch()
        route.fulfill(response=response, body=response.text().replace("</main>", f"{smuggled}</main>"))

    page.route(f"{sidecar.url}/", smuggle)
    status_page.open()
    refused = page.evaluate(
        """async (other) => {
          const failed = [];
          await fetch(`${other}/api/v1/cluster`).catch(() => failed.push("fetch"));
          try { document.body.innerHTML = "<p>"; } catch { failed.push("innerHTML"); }
          return failed;
        }""",
        other_origin,
    )
    assert refused == ["fetch", "innerHTML"]
    assert page.evaluate("typeof owned") == "undefined"
    assert page.evaluate("document.querySelector('#foreign').naturalWidth") == 0
    directives = {"script-src-elem", "script-src-attr", "style-src-attr", "img-src", "connect-src"}
    assert set(page.evaluate("blocked")) == directives | {"require-trusted-types-for"}


def test_an_offline_member_is_shown_within_two_seconds_of_its_detection(
    cluster, leader, victim, sidecar, page
):
    last = events(sidecar)[-1].id
    times = record_times(
        page,
        {
            "connectivity": (cell(leader, victim), "title", "Detected state: offline, the Raft port refuses"),
            "members": (f'#members tr[data-key="{victim}"] .state', "text", "✕ offline"),
            "events": ("#events li", "text", f"{victim} is offline"),
            "announcement": ("#announcement[role=status]", "text", f"{victim} is offline"),
        },
    )
    with killed(cluster, victim):
        shown = times()
        entries = [entry for entry in events(sidecar) if entry.id > last and entry.after == "offline"]
        assert [entry.peer for entry in entries] == [victim]
        delays = {name: at - entries[0].at for name, at in shown.items()}
        assert max(delays.values()) <= MAX_DELAY, delays
        expect(page.locator(cell(leader, victim))).to_contain_text("refused")
        expect(row(page, victim).locator(".reason")).to_contain_text("the Raft port refuses connections")
        expect(page.locator("#problems")).to_contain_text(
            re.compile(rf"{victim} refuses connections from n\d and n\d\.")
        )
        expect(page.locator("#tolerance")).to_have_text("0")
        expect(row(page, leader).locator(".reason .note")).to_have_text("Needed for the quorum")
        expect(page.locator("#checks > li strong")).to_contain_text([victim])
        expect(page.locator("#checks > li")).to_have_count(1)
    expect(row(page, victim).locator(".state")).to_have_text("● online")
    expect(row(page, victim).locator(".strip [data-state=offline]")).to_have_count(1)
    expect(page.locator("#problems")).to_have_text("No sidecar reports a broken link.")
    expect(page.locator("#tolerance")).to_have_text("1")


def test_overrides_can_be_set_and_cleared_with_the_mouse(victim, other_sidecar, page, visit):
    other_page = visit(other_sidecar.url)
    other_page.open()
    row(page, victim).get_by_role("button").click()
    expect(page.get_by_role("dialog", name=f"Override {victim}")).to_be_visible()
    page.get_by_label("State").select_option("offline")
    page.get_by_label("Duration").select_option("2 hours")
    page.get_by_label("Reason").fill("disk swap")
    page.get_by_label("Your name").fill("ann")
    page.get_by_label("Token").fill(TOKEN)
    page.get_by_role("button", name="Set").click()
    expect(page.get_by_role("dialog")).to_be_hidden()
    for shown in (page, other_page.page):
        expect(shown.locator("#overrides")).to_contain_text(
            re.compile(rf"{victim}: ✕ offline by ann, expires in (2h00m|1h59m): disk swap")
        )
        expect(row(shown, victim).locator(".state")).to_have_text("✕ offline (override)")
        expect(row(shown, victim).locator(".reason")).to_contain_text("Detected state: online, recent")
        expect(shown.locator("#events")).to_contain_text(
            f"ann set override offline for {victim} (2h00m): disk swap"
        )
    page.get_by_role("button", name=f"Clear the override for {victim}").click()
    expect(page.get_by_label("State")).to_be_hidden()
    expect(page.get_by_label("Your name")).to_have_value("ann")
    page.get_by_role("dialog").get_by_role("button", name="Clear").click()
    for shown in (page, other_page.page):
        expect(shown.locator("#overrides")).to_have_text("None.")
        expect(row(shown, victim).locator(".state")).to_have_text("● online")
        expect(shown.locator("#events")).to_contain_text(f"ann cleared the override for {victim}")


def test_a_maintenance_ends_when_the_node_is_back(cluster, victim, page):
    row(page, victim).get_by_role("button").click()
    expect(page.locator("#restart")).to_contain_text(f"{victim} can be restarted now. This assumes that ")
    page.get_by_label("State").select_option("maintenance")
    page.get_by_label("Reason").fill("upgrade")
    page.get_by_label("Your name").fill("ann")
    page.get_by_label("Token").fill(TOKEN)
    page.get_by_role("button", name="Start").click()
    expect(page.locator("#overrides")).to_contain_text(f"{victim}: ⊘ maintenance by ann")
    expect(page.locator("#checks")).to_contain_text(f"The next restart is reserved for {victim}.")
    expect(page.locator("#events")).to_contain_text(f"ann started a maintenance of {victim}")
    with killed(cluster, victim):
        expect(row(page, victim).locator(".state")).to_contain_text("offline")
    # The member must be up to date for 20 s first.
    expect(page.locator("#overrides")).to_have_text("None.", timeout=60_000)
    expect(page.locator("#checks")).not_to_contain_text("maintenance")
    expect(page.locator("#events")).to_contain_text(f"ended the maintenance of {victim}: online again")


def test_overrides_can_be_set_and_cleared_with_the_keyboard(victim, other_sidecar, visit):
    status_page = visit(other_sidecar.url)
    status_page.allow("401")
    status_page.open()
    page, keys = status_page.page, status_page.page.keyboard
    focus_button(page, f"Override {victim}")
    keys.press("Enter")
    keys.type("ign")  # in the list of states
    keys.press("Tab")
    keys.press("Tab")
    keys.type("disk swap")
    keys.press("Tab")
    keys.type("eve")
    keys.press("Tab")
    keys.type("wrong")
    keys.press("Enter")
    expect(page.locator("#change-error[role=alert]")).to_contain_text("The token is wrong.")
    expect(page.get_by_role("dialog")).to_be_visible()
    assert other_sidecar.client.overrides().overrides == ()
    page.get_by_label("Token").fill("wr\u00f6ng \u2713")
    keys.press("Enter")
    expect(page.locator("#change-error")).to_have_text(
        "The token must consist of printable ASCII characters."
    )
    keys.press("ControlOrMeta+a")
    keys.type(TOKEN)
    keys.press("Enter")
    expect(page.get_by_role("dialog")).to_be_hidden()
    expect(page.get_by_role("button", name=f"Override {victim}")).to_be_focused()
    expect(row(page, victim).locator(".state")).to_have_text("● online (ignored)")
    expect(page.locator("#overrides")).to_contain_text(f"{victim}: ⊘ ignore by eve")
    focus_button(page, f"Clear the override for {victim}")
    keys.press("Enter")
    keys.press("Escape")
    expect(page.get_by_role("dialog")).to_be_hidden()
    expect(page.locator("#overrides")).to_contain_text(f"{victim}: ⊘ ignore by eve")
    keys.press("Enter")
    keys.type("done")
    keys.press("Enter")
    expect(page.locator("#overrides")).to_have_text("None.")
    expect(page.locator("#overrides-title")).to_be_focused()
    expect(page.locator("#events li").first).to_contain_text(f"eve cleared the override for {victim}: done")


def test_the_page_reconnects_after_a_restart_of_the_sidecar(cluster, sidecar, status_page, page):
    status_page.allow(CONNECTION_ERRORS)
    page.evaluate("window.notReloaded = true")
    sidecar.stop()
    try:
        expect(page.locator("#stale[role=alert]")).to_contain_text("Stale: the sidecar is unreachable.")
        expect(page.locator("#live")).to_have_text("stale")
        expect(page.locator("#status")).to_have_text("Not connected")
        expect(page.locator("#members tbody .state")).to_have_text(["● online"] * 3)
        expect(page.locator("#events li")).not_to_have_count(0)
    finally:
        sidecar.start()
    expect(page.locator("#live")).to_have_text("live")
    expect(page.locator("#stale")).to_be_hidden()
    until_online(cluster)
    expect(page.locator("#members tbody .state")).to_have_text(["● online"] * 3)
    assert page.evaluate("window.notReloaded")
    texts = [entry.text for entry in reversed(events(sidecar))]
    assert texts.count("this sidecar started") > 1
    until("the events after the restart", lambda: event_texts(page)[-len(texts) :] == texts)


def seconds_in(text):
    """Return the seconds of the first duration in a text, such as 12s or 1m32s."""
    minutes, seconds = re.search(r"(?:(\d+)m)?(\d+)s", text).groups("0")
    return 60 * int(minutes) + int(seconds)


def test_a_restart_of_the_sidecar_keeps_the_strips_and_the_start_of_a_problem(
    cluster, leader, victim, sidecar, status_page
):
    status_page.allow(CONNECTION_ERRORS)
    status_page.open()
    page = status_page.page
    strip, since = row(page, leader).locator(".strip"), page.locator("#checks .top .note").first
    with killed(cluster, victim):
        expect(page.locator("#checks .label").first).to_have_text("Critical", timeout=60_000)
        online, lasted = seconds_in(strip.get_attribute("aria-label")), seconds_in(since.inner_text())
        sidecar.stop()
        sidecar.start()
        until("the sidecar", sidecar.view)
        status_page.open()
        expect(page.locator("#checks .label").first).to_have_text("Critical", timeout=60_000)
        started = [each for each in events(sidecar) if each.kind == "started"][-1]
        assert seconds_in(since.inner_text()) >= lasted + time.time() - started.last_run.until - 3
        assert seconds_in(strip.get_attribute("aria-label")) >= online


def test_a_forced_state_is_shown_as_muted_and_not_counted_as_online(cluster, victim, sidecar, page):
    with killed(cluster, victim):
        expect(page.locator("#checks .label").first).to_have_text("Critical", timeout=60_000)
        last = events(sidecar)[-1].id
        row(page, victim).get_by_role("button").click()
        page.get_by_label("State").select_option("online")
        for label, text in (("Reason", "test"), ("Your name", "ann"), ("Token", TOKEN)):
            page.get_by_label(label).fill(text)
        page.get_by_role("button", name="Set").click()
        expect(page.locator("#checks .label").first).to_have_text("Muted")
        assert [each.text for each in events(sidecar) if each.id > last and "solved" in each.text] == []
        expect(page.locator("#checks")).not_to_contain_text("Resolved")
        expect(page.locator("#voters")).to_have_text(
            f"2 of 3 voters online, quorum 2. Only an override shows {victim} as online."
        )
        page.get_by_role("button", name=f"Clear the override for {victim}").click()
        page.get_by_role("dialog").get_by_role("button", name="Clear").click()
        expect(page.locator("#overrides")).to_have_text("None.")


def test_the_page_is_stale_while_the_sidecar_is_frozen(cluster, sidecar, page):
    # A page's first state can be a second old, and so from before the last test's member was back.
    expect(page.locator("#members tbody .state")).to_have_text(["● online"] * 3)
    try:
        with page.expect_request("**/api/v1/stream"):  # the page closes the silent connection
            sidecar.freeze()
            expect(page.locator("#live")).to_have_text("stale", timeout=6000)
        expect(page.locator("#stale[role=alert]")).to_contain_text("the sidecar does not answer")
        expect(page.locator("#members tbody .state")).to_have_text(["● online"] * 3)
    finally:
        sidecar.thaw()
    expect(page.locator("#live")).to_have_text("live")
    expect(page.locator("#stale")).to_be_hidden()
    until_online(cluster)


def test_updates_keep_the_focus_and_the_typed_text(victim, page):
    button, reason = row(page, victim).get_by_role("button"), page.get_by_label("Reason")
    button.focus()
    wait_for_updates(page, 2)
    expect(button).to_be_focused()
    button.press("Enter")
    page.get_by_label("State").select_option("stalled")
    reason.press_sequentially("disk ")
    wait_for_updates(page, 2)
    expect(reason).to_be_focused()
    page.keyboard.type("swap")
    expect(reason).to_have_value("disk swap")
    expect(page.get_by_label("State")).to_have_value("stalled")
    page.keyboard.press("Escape")
    expect(page.get_by_role("dialog")).to_be_hidden()
    expect(button).to_be_focused()


def test_a_hidden_page_closes_its_stream_and_only_polls_the_state(sidecar, status_page):
    page = status_page.page
    page.clock.install()
    status_page.open()
    with page.expect_event("requestfailed", lambda request: request.url.endswith("/api/v1/stream")):
        set_visibility(page, "hidden")
    requests = []
    page.on("request", lambda request: requests.append(request.url))
    for _ in range(3):
        with page.expect_event("requestfinished"):
            page.clock.fast_forward(10_000)
    assert requests == [f"{sidecar.url}/api/v1/cluster"] * 3
    with page.expect_request("**/api/v1/stream"):
        set_visibility(page, "visible")
    wait_for_updates(page, 1)
    expect(page.locator("#live")).to_have_text("live")


def test_the_tab_key_reaches_all_controls_in_page_order(page):
    controls = page.evaluate(_CONTROLS)
    assert len(controls) >= 11
    reached = []
    for _ in controls:
        page.keyboard.press("Tab")
        reached.append(page.evaluate(f"({_NAME})(document.activeElement)"))
    assert reached == controls
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.tagName") == "BODY"
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    assert page.evaluate("document.activeElement.id") == "members"


def test_headings_skip_no_level(page):
    levels = [
        int(tag[1])
        for tag in page.evaluate(
            "Array.from(document.querySelectorAll('h1, h2, h3, h4, h5, h6')).map((each) => each.tagName)"
        )
    ]
    assert levels.count(1) == 1
    assert levels[0] == 1
    assert all(after - before <= 1 for before, after in itertools.pairwise(levels))


@pytest.mark.parametrize("state", ["healthy", "offline", "stale", "dialog"])
def test_the_page_fits_all_widths_and_is_accessible(state, cluster, victim, sidecar, status_page):
    status_page.open()
    page = status_page.page
    with ExitStack() as stack:
        match state:
            case "offline":
                stack.enter_context(killed(cluster, victim))
                expect(row(page, victim).locator(".state")).to_have_text("✕ offline")
            case "stale":
                status_page.allow(CONNECTION_ERRORS)
                stack.callback(until_online, cluster)
                stack.callback(sidecar.start)
                sidecar.stop()
                expect(page.locator("#stale")).to_be_visible()
            case "dialog":
                row(page, victim).get_by_role("button").click()
                expect(page.get_by_role("dialog")).to_be_visible()
        assert appearance_faults(page) == []
