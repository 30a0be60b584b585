"""Runs the incident of docs/incident.md: n3's server dies, n2 loses power, and the operator repairs both."""

import time
from collections.abc import Callable
from typing import Final

from msgspec import Struct

from generators.pictures.console import typed
from generators.pictures.incident import message, notices_of
from generators.pictures.site import Keep, Site
from lab.guide import GUIDE
from lab.waiting import require
from raft_exporter.demo.receiver import Notification
from raft_exporter.runtime.errors import DemoError

MARGIN: Final = 60.0
"""Seconds of a healthy cluster before the first fault."""
_SETTLES: Final = 2.0 * GUIDE.scrape_interval
"""Seconds after which the dashboards show a new state."""
_TIMEOUT: Final = 600.0
"""Seconds. It is longer than the restart time."""


class Moments(Struct, frozen=True):
    """The Unix times of the incident. Each is the end of the phase before it."""

    kill: float
    power_cut: float
    start: float
    power_on: float
    end: float


def play(site: Site, keep: Keep, look: Callable[[str, str], None]) -> Moments:
    """Cause both faults, follow the advice of the notifications, and wait until all alerts have resolved.

    ``look`` gets the name of a picture and the URL of a status page. DemoError if a step takes too long, or
    if the cluster does not do what docs/incident.md describes.
    """
    n1, n2, n3 = site.hosts
    status_page = f"https://{n1.address}:19641"

    time.sleep(MARGIN)
    if site.vault.leader().name != n1.name:
        raise DemoError("expected that n1 is the leader, but the cluster has held an election")

    kill = time.time()
    n3.run("systemctl kill --signal KILL vault")
    keep("incident-page-at-risk", message(_page(site, "RaftQuorumAtRisk")))
    look("page", status_page)
    keep("incident-doctor", site.with_usual_paths(typed(n3, "raft-exporter doctor", exit_code=None)))
    keep("safe-to-restart-no", typed(n1, "raft-exporter safe-to-restart n2", exit_code=1))
    time.sleep(_SETTLES)

    power_cut = time.time()
    n2.power_off()
    keep("incident-page-outage", message(_page(site, "RaftQuorumLost")))
    time.sleep(_SETTLES)
    look("page-outage", status_page)

    start = time.time()
    n3.run("systemctl start vault")
    site.vault.unseal([site.vault.nodes[n3.name]])
    require("writes work again", lambda: site.vault.nodes[n1.name].put("key", "value"))
    time.sleep(_SETTLES)

    power_on = time.time()
    n2.power_on()
    site.vault.unseal([site.vault.nodes[n2.name]])
    require("all alerts resolve", lambda: _all_resolved(site, kill), seconds=_TIMEOUT)
    keep("incident-resolved", "\n".join(message(each) for each in _since(site, start)))
    time.sleep(_SETTLES)
    return Moments(kill, power_cut, start, power_on, time.time())


def _since(site: Site, start: float) -> list[Notification]:
    return [each for each in site.receiver.notifications if each.at >= start]


def _page(site: Site, alert: str) -> Notification:
    """Wait for the first notification of an alert."""

    def first() -> Notification | None:
        return next((each for each in site.receiver.notifications if each.alerts[0].name == alert), None)

    found: Notification = require(f"{alert} notifies", first, seconds=_TIMEOUT)
    return found


def _all_resolved(site: Site, start: float) -> bool:
    notices = notices_of(_since(site, start), start)
    last = {(each.receiver, each.alert, each.member): each.status for each in notices}
    return set(last.values()) == {"resolved"}
