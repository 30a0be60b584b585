"""What happens to sidecars and hosts during an incident. Each disturbance is a context."""

import time
from contextlib import contextmanager

from lab.faults import frozen
from lab.judges import emergencies
from lab.waiting import require
from tests.exam.examination import recorded

_WATCHED_FOR = 70.0
"""Seconds. A page that loses its reason keeps firing for up to a minute."""
_BOOT = 10.0
"""Seconds for which a host is off."""


@contextmanager
def sidecar_dies(exam, server):
    sidecar = exam.cluster.sidecars[server.id]
    exam.say(f"kill the sidecar of {server.name}")
    sidecar.kill()
    try:
        with recorded(exam.history.stopped_sidecars, [server]):
            yield
    finally:
        exam.say(f"start the sidecar of {server.name}")
        _start(exam, server)


@contextmanager
def sidecar_pauses(exam, server):
    sidecar, seconds = exam.cluster.sidecars[server.id], exam.random.choice((3, 10, 30))
    exam.say(f"pause the sidecar of {server.name} for {seconds} s")
    with recorded(exam.history.stopped_sidecars, [server]), frozen(sidecar):
        time.sleep(seconds)
    yield


@contextmanager
def sidecar_restarts(exam, server):
    exam.say(f"restart the sidecar of {server.name} with its store")
    exam.cluster.sidecars[server.id].stop()
    _start(exam, server)
    yield


@contextmanager
def sidecar_loses_store(exam, server):
    exam.say(f"restart the sidecar of {server.name} without its store")
    with recorded(exam.history.lost_stores, [server]):
        exam.cluster.replace_sidecar(server)
    yield


@contextmanager
def host_reboots(exam, server):
    exam.say(f"reboot the host of {server.name}")
    with exam.away(server):
        exam.cluster.power_off(server)
        time.sleep(_BOOT)
        exam.cluster.power_on(server)
    yield


def disturb(exam):
    """Cause a random disturbance in five of six emergencies."""
    choices = (None, sidecar_dies, sidecar_pauses, sidecar_restarts, sidecar_loses_store, host_reboots)
    disturbance = exam.random.choice(choices)
    # The reboot of an impaired server would end some faults, and a hung disk prevents it.
    servers = exam.working() if disturbance is host_reboots else exam.cluster.servers
    servers = [server for server in servers if exam.cluster.sidecars[server.id].running]
    if exam.has_disturbances and disturbance and servers and emergencies.ongoing(exam.history, time.time()):
        with disturbance(exam, exam.random.choice(servers)):
            time.sleep(_WATCHED_FOR)


def _start(exam, server):
    exam.cluster.sidecars[server.id].start()
    require(f"the sidecar of {server.name} answers", lambda: exam.health(server))
