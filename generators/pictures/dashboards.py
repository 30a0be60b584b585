"""Takes pictures of the top of each dashboard, as it looked at a moment of the incident."""

from collections.abc import Callable
from pathlib import Path
from typing import Final, NamedTuple

from playwright.sync_api import Page

from generators.pictures.camera import Camera
from generators.pictures.grafana_server import grafana
from generators.pictures.play import Moments


class Picture(NamedTuple):
    """A dashboard by its uid, the height of its picture in pixels, and the time that it shows."""

    uid: str
    height: int
    moment: Callable[[Moments], float]


PICTURES: Final = {
    "dashboard-cluster": Picture("raft-cluster", 674, lambda moments: moments.power_cut),
    "dashboard-cluster-outage": Picture("raft-cluster", 674, lambda moments: moments.start),
    "dashboard-fleet": Picture("raft-fleet", 600, lambda moments: moments.start),
    "dashboard-node": Picture("raft-node", 598, lambda moments: moments.start),
    "dashboard-exporter": Picture("raft-exporter", 674, lambda moments: moments.start),
}
"""By name. Each height ends below a panel or a row."""
_WIDTH: Final = 1280
_LOADS_WITHIN: Final = 120_000
_DRAWS_WITHIN: Final = 15_000
"""Milliseconds. Grafana gives no sign when it has drawn all panels and icons."""


def draw_dashboards(camera: Camera, public: Path, prometheus: str, moments: Moments) -> None:
    """Take all pictures. ``public`` is Grafana's folder of that name, and ``prometheus`` a URL."""
    with grafana(public, prometheus) as url:
        for name, picture in PICTURES.items():
            at = picture.moment(moments)
            minutes = round((at - moments.kill) / 60) + 1
            address = f"{url}/d/{picture.uid}/x?kiosk&from=now-{minutes}m&to=now"
            camera.take_screen(name, (_WIDTH, picture.height), shown(address, at))


def shown(url: str, at: float) -> Callable[[Page], None]:
    """Return a function that opens a dashboard in a browser whose clock stands at a Unix time."""

    def show(page: Page) -> None:
        page.clock.set_fixed_time(at)
        page.goto(url, wait_until="commit")
        page.wait_for_selector("[data-viz-panel-key]", timeout=_LOADS_WITHIN)
        page.wait_for_load_state("networkidle", timeout=_LOADS_WITHIN)
        page.wait_for_timeout(_DRAWS_WITHIN)

    return show
