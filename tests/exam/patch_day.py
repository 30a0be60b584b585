"""Patch day: each host reboots in turn, as docs/operations.md says."""

import re
import shlex
import time
from pathlib import Path

from lab.judges import judge
from lab.timeline import Span
from lab.waiting import within

_PAGE = Path(__file__).parents[2] / "docs" / "operations.md"
_BOOT = 25.0
"""Seconds for which a host is off. Without a maintenance, that pages."""


def patch_day(exam):
    """The reboots cause no notification. A crash one minute later pages."""
    cluster, began = exam.cluster, time.time()
    hosts = [*cluster.followers(), cluster.leader()]
    for server in hosts:
        _reboot(exam, server)
    cluster.until_healthy()
    for maintenance in exam.history.maintenances:
        maintenance.ended = min(maintenance.ended, time.time())
    time.sleep(60)
    for alert in judge.new_notifications(exam.history, began):
        exam.complain(f"the patch day causes {alert.name}: {alert.summary}")
    _crash(exam, hosts[-((len(hosts) - 1) // 2) :])


def _reboot(exam, server):
    command = re.search(r"(?m)^raft-exporter (.*) && systemctl reboot$", _PAGE.read_text())[1]
    allowed = exam.asks(server, *shlex.split(command), seconds=exam.longest_wait)
    exam.history.maintenances.append(Span(server.name, time.time()))
    with exam.away(server):
        exam.cluster.sidecars[server.id].stop()
        exam.stop(server, allowed=allowed)
        exam.cluster.power_off(server)
        time.sleep(_BOOT)
        exam.cluster.power_on(server)


def _crash(exam, servers):
    began = time.time()

    def has_paged():
        return any(alert.severity == "critical" for alert in judge.new_notifications(exam.history, began))

    with exam.away(*servers):
        for server in servers:
            exam.say(f"kill {server.name}")
            server.kill()
        if not within(60 + exam.history.longer_scrape, has_paged):
            exam.complain("a crash one minute after the patch day does not page")
        exam.start(*servers)
