"""Steps on a cluster with auto-unseal."""

import time

from lab.faults import RESET, seal
from lab.waiting import within
from tests.exam.outages import outage

_NOTICED = 40.0
"""Seconds from a failed use of the seal until all sidecars know of it. OpenBao's gauge is read every 30 s."""


def stays_sealed(exam):
    """A server that was sealed does not unseal itself until its restart."""
    server = exam.cluster.leader()
    with outage(exam, f"seal {server.name}", "is sealed.*restart it to trigger auto-unseal", server) as named:
        seal(server)
        named()
        exam.stop(server, allowed=exam.is_safe(server, exam.longest_wait))
        exam.start(server)


def seal_fails(exam):
    """The servers keep working, but none could start again."""
    cluster, leader = exam.cluster, exam.cluster.leader()

    def use_seal():
        """A snapshot has a checksum that the seal protects. OpenBao tests its seal by itself."""
        leader.status("GET", leader.snapshot_save, 60.0)

    with outage(
        exam, "the transit server is down", "auto-unseal backend.*New credentials need a restart"
    ) as named:
        with cluster.network.filtered(cluster.transit.number, f"INPUT -p tcp -j {RESET}"):
            use_seal()
            time.sleep(_NOTICED)
            for server in cluster.servers:
                if any(exam.is_safe(each, seconds=0, asked=server) for each in cluster.servers):
                    exam.complain(f"the sidecar of {server.name} allows a restart while the seal fails")
            named()
        use_seal()
        if not within(exam.longest_wait, lambda: exam.is_safe(exam.follower(), seconds=0)):
            exam.complain("no restart is allowed, although the seal works again")
