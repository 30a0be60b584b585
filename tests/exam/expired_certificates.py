"""The certificates of all servers expire. Open connections still work, and no new client can connect."""

import re
import time
from datetime import timedelta

from lab.waiting import require
from tests.exam.measured_writes import pages_since
from tests.exam.outages import outage
from tests.exam.write_states import Watch

_LEFT = timedelta(seconds=40)
"""A sidecar sees a new certificate within 30 s."""
_LASTS = 40.0
_NOTICED = 10.0


def all_expire(exam):
    """The page, the status and the report show an outage. The reload that the page advises ends it."""

    def expire():
        _load(exam.cluster, _LEFT)
        time.sleep(_LEFT.total_seconds())

    _examine(exam, expire, "RaftLeaderUnresponsive")


def all_expire_and_sidecars_restart(exam):
    """The sidecars have no open connections, so that none of them can ask who leads."""
    sidecars = [exam.cluster.sidecars[each.id] for each in exam.cluster.servers]

    def expire():
        for sidecar in sidecars:
            sidecar.kill()
        _load(exam.cluster, -_LEFT)
        for sidecar in sidecars:
            sidecar.start()
        require("the new sidecars answer", lambda: all(map(exam.health, exam.cluster.servers)))

    _examine(exam, expire, "RaftWritesUnknown")


def _load(cluster, left):
    for server in cluster.servers:
        cluster.certificates.expire(server.host, left)
        server.reload()


def _examine(exam, expire, alert):
    cluster, watch = exam.cluster, Watch(exam)
    with outage(exam, "all certificates expire", "expired certificate.*reload", *cluster.servers) as named:
        expire()
        cluster.certificates.renew()  # as a renewal job that does not reload the servers
        noticed = time.time() + _NOTICED
        named()
        require("a page", lambda: pages_since(exam, watch.began))
        time.sleep(max(noticed + _LASTS - time.time(), 0))
        watch.expect("no new client can write", lambda each: each.writes is False, noticed)
        for page in pages_since(exam, watch.began):
            if re.search("Writes (still )?work", f"{page.summary} {page.description}"):
                exam.complain(f"no new client can write, but the page says: {page.summary}")
        exam.say("reload all servers")
        for server in cluster.servers:
            server.reload()
    watch.expect_pages(alert)
