"""Tests of the status page in headless Chromium: errors of the browser, layout and accessibility."""

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from typing import Final, Literal

import pytest
from axe_playwright_python.sync_playwright import Axe  # type: ignore[import-untyped]
from playwright.sync_api import (
    Browser,
    ConsoleMessage,
    Error,
    Page,
    Request,
    Response,
    expect,
    sync_playwright,
)

from generators.pictures.camera import CHROMIUM_FLAGS
from lab.programs import find

CONNECTION_ERRORS: Final = (
    r"ERR_CONNECTION_REFUSED|ERR_INCOMPLETE_CHUNKED_ENCODING|ERR_EMPTY_RESPONSE|ERR_CONNECTION_RESET"
)
"""Errors that the browser logs when a server stops."""

_SCHEMES: Final[tuple[Literal["light", "dark"], ...]] = ("light", "dark")
_AXE_COMBINATIONS: Final = {(1440, "light"), (390, "dark")}
"""The combinations that axe-core checks. It takes seconds, so each width and color scheme is checked once."""
_TIMEOUT_MS: Final = 20_000
"""Milliseconds to wait for expected content."""
_RECORD_TIMES: Final = """
    (expected) => {
      window.times = {};
      const test = {
        text: (element, sign) => element.textContent.includes(sign),
        title: (element, sign) => element.title.includes(sign),
      };
      const look = () => {
        for (const [name, [selector, kind, sign]] of Object.entries(expected)) {
          const element = document.querySelector(selector);
          if (!(name in window.times) && element && test[kind](element, sign)) {
            window.times[name] = Date.now() / 1000;
          }
        }
      };
      new MutationObserver(look).observe(
        document.body, { subtree: true, childList: true, characterData: true, attributes: true });
    }
"""
_SET_VISIBILITY: Final = """
    (state) => {
      Object.defineProperty(document, "visibilityState", { value: state, configurable: true });
      Object.defineProperty(document, "hidden", { value: state === "hidden", configurable: true });
      document.dispatchEvent(new Event("visibilitychange"));
    }
"""
_WAIT_FOR_UPDATES: Final = """
    async (count) => {
      for (let drawn = 0; drawn < count; drawn += 1) {
        await new Promise((done) => {
          const observer = new MutationObserver(() => { observer.disconnect(); done(); });
          observer.observe(document.querySelector("#connectivity"), { subtree: true, childList: true });
        });
      }
    }
"""


@contextmanager
def run_browser(path: str) -> Iterator[Browser]:
    """Run headless Chromium with a new profile."""
    expect.set_options(timeout=_TIMEOUT_MS)
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=path, args=CHROMIUM_FLAGS)
        try:
            yield browser
        finally:
            browser.close()


class StatusPage:
    """The page of a sidecar. Records all errors of the browser."""

    def __init__(self, browser: Browser, url: str) -> None:
        self.url = url
        self._allowed: list[re.Pattern[str]] = []
        self._errors: list[str] = []
        self.page: Page = browser.new_context(viewport={"width": 1440, "height": 900}).new_page()
        self.page.set_default_timeout(_TIMEOUT_MS)
        self.page.on("console", self._console)
        self.page.on("pageerror", self._page_error)
        self.page.on("request", self._request)
        self.page.on("requestfailed", self._failed)
        self.page.on("response", self._response)

    def open(self) -> Response:
        """Open the page, and wait for the first state of the cluster."""
        answer = self.page.goto(self.url)
        assert answer is not None
        self.page.wait_for_selector("#live[data-live=live]")
        return answer

    def allow(self, *patterns: str) -> None:
        """Ignore errors that match these patterns."""
        self._allowed += [re.compile(pattern) for pattern in patterns]

    def close(self) -> None:
        """Close the page. AssertionError if the browser reported unexpected errors."""
        self.page.context.close()
        left = [each for each in self._errors if not any(one.search(each) for one in self._allowed)]
        assert left == [], left

    def _console(self, message: ConsoleMessage) -> None:
        if message.type in {"error", "warning", "assert"}:
            self._errors.append(f"console {message.type}: {message.text} ({message.location['url']})")

    def _page_error(self, error: Error) -> None:
        self._errors.append(f"page error: {error}")

    def _request(self, request: Request) -> None:
        if not request.url.startswith(f"{self.url}/"):
            self._errors.append(f"request to another host: {request.url}")

    def _failed(self, request: Request) -> None:
        # The page closes its own stream, and a reload cancels the request for a new icon of the tab.
        may_be_cancelled = request.resource_type == "eventsource" or "/page/icon" in request.url
        if not (may_be_cancelled and request.failure == "net::ERR_ABORTED"):
            self._errors.append(f"failed: {request.url}: {request.failure}")

    def _response(self, response: Response) -> None:
        if response.status >= 400:
            self._errors.append(f"status {response.status}: {response.url}")


def record_times(page: Page, expected: dict[str, tuple[str, str, str]]) -> Callable[[], dict[str, float]]:
    """Record when the page first shows each of ``expected``: a selector, ``text`` or ``title``, and content.

    Returns a function that waits for all of them, and returns their Unix times.
    """
    page.evaluate(_RECORD_TIMES, expected)

    def times() -> dict[str, float]:
        page.wait_for_function("(count) => Object.keys(window.times).length === count", arg=len(expected))
        return {str(name): float(at) for name, at in page.evaluate("window.times").items()}

    return times


def accessibility_violations(page: Page) -> list[str]:
    """Return the accessibility violations that axe-core finds."""
    found = Axe().run(page).response["violations"]
    return [
        f"{each['id']} ({each['impact']}): {'; '.join(node['html'] for node in each['nodes'])}"
        for each in found
    ]


def roles_without_name(page: Page) -> list[str]:
    """Return the roles of interactive elements without an accessible name."""
    session = page.context.new_cdp_session(page)
    nodes = session.send("Accessibility.getFullAXTree")["nodes"]
    session.detach()
    acting = {"button", "link", "textbox", "combobox", "group", "region", "dialog", "checkbox"}
    shown = [
        (node["role"]["value"], node.get("name", {}).get("value", ""))
        for node in nodes
        if not node["ignored"]
    ]
    return [role for role, name in shown if role in acting and not name.strip()]


def appearance_faults(page: Page) -> list[str]:
    """Return layout and accessibility faults, wide and narrow, light and dark."""
    faults: list[str] = []
    for width in (1440, 390):
        page.set_viewport_size({"width": width, "height": 900})
        for scheme in _SCHEMES:
            page.emulate_media(color_scheme=scheme)
            over = page.evaluate(
                "document.documentElement.scrollWidth - document.documentElement.clientWidth"
            )
            found = [f"{over} pixels too wide"] if over > 0 else []
            found += accessibility_violations(page) if (width, scheme) in _AXE_COMBINATIONS else []
            faults += [f"{width} {scheme}: {fault}" for fault in (*found, *roles_without_name(page))]
    return faults


def set_visibility(page: Page, state: Literal["hidden", "visible"]) -> None:
    """Tell the page that its tab is in the background, or in the foreground."""
    page.evaluate(_SET_VISIBILITY, state)


def wait_for_updates(page: Page, count: int) -> None:
    """Wait until the page has displayed ``count`` new states of the cluster."""
    page.evaluate(_WAIT_FOR_UPDATES, count)


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    """Run a browser for the tests of a module. These tests can't be async: Playwright has its own loop."""
    with run_browser(find("chromium")) as browser:
        yield browser


@pytest.fixture
def visit(browser: Browser) -> Iterator[Callable[[str], StatusPage]]:
    """Open pages of sidecars. Errors in the browser fail the test at its end."""
    with ExitStack() as stack:

        def open_page(url: str) -> StatusPage:
            status_page = StatusPage(browser, url)
            stack.callback(status_page.close)
            return status_page

        yield open_page
