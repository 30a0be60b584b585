"""Routine work of a team that knows none of our commands. Each server is back within the restart time."""

import time

from lab.faults import isolated
from lab.judges.judge import CATCH_UP

_AWAY = 22
"""Seconds. Without a restart time, this pages."""
_RESTART_SEC = 5
"""Seconds after which systemd starts a server that has crashed."""


def restarts(exam):
    """Restart two servers, and reboot a host for half of the restart time."""
    cluster = exam.cluster
    for number, server in enumerate(exam.random.sample(cluster.servers, 3)):
        (reboot if number == 1 else _restart)(exam, server)
        exam.until_healthy()
        time.sleep(CATCH_UP)


def _restart(exam, server):
    with exam.away(server):
        exam.stop(server, allowed=False)
        time.sleep(_AWAY)
        exam.start(server)


def reboot(exam, server):
    with exam.away(server):
        exam.stop(server, allowed=False)
        exam.cluster.power_off(server)
        time.sleep(exam.history.restart_time / 2)
        exam.cluster.power_on(server)


def crash(exam, server):
    """Kill a server once. Its service manager starts it again."""
    with exam.away(server):
        exam.say(f"kill {server.name}")
        server.kill()
        time.sleep(_RESTART_SEC)
        exam.start(server)


def migrate_host(exam, server):
    """Disconnect a host for a short time, as the migration of a virtual machine does."""
    exam.say(f"disconnect {server.name} for {_AWAY} s")
    with exam.away(server), isolated(exam.cluster, server):
        time.sleep(_AWAY)


def restart_sidecars(exam):
    """Restart all sidecars at once, as a package upgrade by configuration management does."""
    exam.say("restart all sidecars")
    sidecars = [exam.cluster.sidecars[server.id] for server in exam.cluster.servers]
    for sidecar in sidecars:
        sidecar.stop()
    for sidecar in sidecars:
        sidecar.start()


def refresh_instance(exam, server):
    """Remove a server first, and then start its replacement on a new host."""
    cluster = exam.cluster
    exam.monitor.keep_a_seed([each for each in cluster.servers if each is not server])
    with exam.away(server):
        exam.say(f"remove {server.name}, and end its host")
        leader = cluster.leader()
        exam.drop(server)
        server.leave(leader)
        cluster.power_off(server)
        exam.add_servers(1)
