"""Takes screenshots with Chromium, in light and dark mode."""

import contextlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Final, Literal

from msgspec import Struct
from playwright.sync_api import Browser, Page, sync_playwright

from lab.programs import find

_SCHEMES: Final[dict[Literal["light", "dark"], str]] = {"light": "", "dark": "-dark"}
"""The suffix of the file name for each color scheme."""
CHROMIUM_FLAGS: Final = ("--no-sandbox", "--disable-gpu", "--disable-background-networking")
_MIN_HEIGHT: Final = 100


class Frame(Struct, frozen=True):
    """The size of a picture: ``width`` in CSS pixels, and the device pixels per CSS pixel."""

    width: int
    scale: float


class Camera:
    """Saves screenshots as NAME.png and NAME-dark.png in ``folder``."""

    def __init__(self, browser: Browser, folder: Path) -> None:
        self._browser = browser
        self._folder = folder

    def take(self, name: str, frame: Frame, show: Callable[[Page], object]) -> None:
        """Take both screenshots of the page that ``show`` opens."""
        for scheme, suffix in _SCHEMES.items():
            page = self._browser.new_page(
                color_scheme=scheme,
                viewport={"width": frame.width, "height": _MIN_HEIGHT},
                device_scale_factor=frame.scale,
                ignore_https_errors=True,  # the browser does not have the sidecars' own CA
            )
            show(page)
            page.screenshot(path=self._folder / f"{name}{suffix}.png", full_page=True)
            page.close()

    def take_screen(self, name: str, size: tuple[int, int], show: Callable[[Page], object]) -> None:
        """Save only NAME.png, with what a window of this width and height shows without scrolling."""
        page = self._browser.new_page(viewport={"width": size[0], "height": size[1]}, locale="en-US")
        show(page)
        page.screenshot(path=self._folder / f"{name}.png")
        page.close()


@contextlib.contextmanager
def camera(folder: Path) -> Iterator[Camera]:
    """Start Chromium; DemoError if it is not installed."""
    program = find("chromium")
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program, args=CHROMIUM_FLAGS)
        try:
            yield Camera(browser, folder)
        finally:
            browser.close()
