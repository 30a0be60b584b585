"""Routine work while a ticket is open. The work sends nothing, and the ticket stays."""

import time
from contextlib import contextmanager

from lab.judges import judge
from lab.timeline import Span
from lab.waiting import PATIENCE, require, within
from tests.exam import faults, unannounced
from tests.exam.examination import recorded

_WATCHED_FOR = 70.0
"""Seconds after the work. A ticket that loses its reason keeps firing for a minute."""
_JOB_WAITS = "60s"


@contextmanager
def _with_ticket(exam, what, server):
    """Wait for the ticket about a fault that has just begun. The context does the work."""
    exam.say(what)
    fault = Span(what, time.time())
    faults.await_notification(exam, fault)

    def has_ticket():
        return any(each.member == server.name for each in judge.new_notifications(exam.history, fault.began))

    within(PATIENCE, has_ticket)  # four voters page first, if the cleanup is slower than the restart time
    with recorded(exam.history.beside_tickets, [server]):
        yield
        exam.until_healthy()
        time.sleep(_WATCHED_FOR + exam.alert_latency)


@contextmanager
def _with_dead_voter(exam, end=None):
    """Power off a follower, and yield it when it has its ticket. Until the end, no step waits for it.

    ``end`` is another way to end its server.
    """
    cluster, dead = exam.cluster, exam.follower()
    with exam.away(dead):
        (end or cluster.power_off)(dead)
        exam.drop(dead)
        cluster.bystanders.append(dead)
        try:
            with _with_ticket(exam, f"{dead.name} stays down", dead):
                yield dead
        finally:
            cluster.bystanders.remove(dead)
            cluster.take_back(dead)
        exam.say(f"start {', '.join(cluster.repair())}")
        cluster.until_healthy()
    exam.writer.add(dead)


def reboot_beside_full_disk(exam):
    full, other = exam.random.sample(exam.cluster.followers(), 2)
    with full.disk.full(but=200 << 20), _with_ticket(exam, f"the disk of {full.name} is nearly full", full):
        unannounced.reboot(exam, other)
        exam.until_healthy()
        unannounced.reboot(exam, full)


def reboot_beside_dead_voter(exam):
    with _with_dead_voter(exam):
        unannounced.reboot(exam, exam.follower())


def refresh_beside_dead_voter(exam):
    with _with_dead_voter(exam):
        unannounced.refresh_instance(exam, exam.follower())


def removed_voter_stays_dead(exam):
    """The autopilot removes the dead voter. Then a sidecar loses its store, as in a new pod."""
    cluster = exam.cluster
    with _with_dead_voter(exam) as dead:
        require("its removal", lambda: dead.host not in cluster.leader().members())
        server = exam.follower()
        exam.say(f"restart the sidecar of {server.name} without its store")
        cluster.replace_sidecar(server)


def bad_patch(exam):
    """The first patched server does not start, and the autopilot removes it. The job must get no more yes."""
    cluster = exam.cluster

    def patch(server):
        """The maintenance also raises an alert with the severity info."""
        wait, mute = exam.longest_wait, exam.history.restart_time
        options = "--wait", f"{wait:g}s", "--for", f"{mute:g}s", "--author", "examination"
        allowed = exam.asks(server, "maintenance", "start", *options, seconds=wait)
        exam.history.maintenances.append(Span(server.name, time.time(), time.time() + mute))
        exam.stop(server, allowed=allowed)

    with _with_dead_voter(exam, patch) as dead:
        require("its removal", lambda: dead.host not in cluster.leader().members())
        hosts = [each.host for each in cluster.servers]
        answer = exam.command(exam.follower(), "safe-to-restart", "--next", "--wait", _JOB_WAITS, *hosts)
        if answer.returncode == 0:
            exam.complain(f"{dead.name} has not returned from its patch, but the next server gets a yes")
        elif dead.host not in (reasons := answer.stdout + answer.stderr) and dead.name not in reasons:
            exam.complain(f"the refusal does not name {dead.name}: {reasons}")
