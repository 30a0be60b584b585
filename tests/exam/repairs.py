"""Incidents whose repair takes time. The last message must be true, and give no step that is done."""

import os
import signal
import time

from lab.faults import slow_links
from lab.judges import judge
from lab.judges.belief import Effect, first_messages
from lab.judges.history import Rule
from lab.waiting import require
from tests.exam.examination import names
from tests.exam.faults import ADVICE_WITHIN
from tests.exam.incidents import await_page, incident, replace_all_pods
from tests.exam.views import follow_link

_MINUTE = 60.0
_DELAYS = (0.1, 0.3, 0.8)
"""Seconds each way. The last one is longer than the lease of a Nomad leader."""


def _opened_since(exam, since):
    return [message for message in first_messages(exam.history.heard) if message.at > since]


def leader_volume_hangs(exam):
    """The Raft data and the audit log hang together. After kill -9, the process stays until they work."""
    leader, began = exam.cluster.leader(), time.time()
    with (
        incident(exam, f"the volume of {leader.name} hangs, with its audit log", leader),
        leader.disk.hanging(),
        leader.audit_disk.hanging(),
    ):
        await_page(exam)
        is_advised = any("kill -9" in message.description for message in _opened_since(exam, began))
        if not (is_advised and exam.is_safe(leader)):
            exam.complain("the page and safe-to-restart do not lead to kill -9")
        exam.say(f"kill -9 {leader.name}")
        os.kill(leader.pid, signal.SIGKILL)
        exam.expect_writes(Rule.ADVICE_WORKS, "the operator killed the hung leader", ADVICE_WITHIN)
        resumed = time.time()
        time.sleep(_MINUTE)
        exam.prolong_emergency()
    for message in _opened_since(exam, resumed):
        if "kill -9" in message.description or "unknown whether writes work" in message.description:
            exam.complain(f"a notification doubts the failover: {message}")


def links_slow_down(exam):
    """Members and leaders come and go, so the outage keeps changing its name."""
    cluster = exam.cluster
    with (
        incident(exam, "the links between the servers slow down", *cluster.servers),
        slow_links(cluster) as delay,
    ):
        for seconds in _DELAYS:
            exam.say(f"each way takes {seconds:g} s")
            delay(seconds)
            time.sleep(_MINUTE / 2)
        await_page(exam)


def voters_return_in_turn(exam):
    """Two hosts of five return a minute apart. The sidecar on the first one has missed the page."""
    cluster = exam.cluster
    first, second = dead = exam.random.sample(cluster.followers(), 2)
    with incident(exam, f"power off {names(dead)}", second):
        with exam.away(first):
            for server in dead:
                cluster.power_off(server)
            await_page(exam)
            follow_link(exam, dead, have_majority=False)
            exam.say(f"power on {first.name}")
            cluster.power_on(first)
        time.sleep(_MINUTE)
    stale = f"with {len(cluster.servers) - len(dead)} of"
    repaired = time.time()
    exam.rest()
    for message in _opened_since(exam, repaired):
        if stale in message.description:
            exam.complain(f"a notification has an old count of voters: {message}")


def pods_unsealed_in_turn(exam):
    """All pods are new, and are unsealed a minute apart, or as slowly as a shorter restart time allows."""
    cluster, began = exam.cluster, time.time()
    first, second, last = exam.random.sample(cluster.servers, 3)

    def unseal(server):
        exam.say(f"unseal {server.name}")
        cluster.unseal([server])

    with incident(exam, "all servers restart sealed, with new sidecars", *cluster.servers):
        replace_all_pods(cluster)
        await_page(exam)
        unseal(first)
        time.sleep(_MINUTE)
        unseal(second)
        since = time.time()
        require("writes work", lambda: exam.history.wait_for_write(since)[0])
        time.sleep(min(_MINUTE, exam.history.restart_time - judge.CATCH_UP))
        unseal(last)
    exam.until_reported()
    exam.rest()
    sent = _opened_since(exam, began)
    if [message.effect for message in sent] != [Effect.BLOCKED]:
        exam.complain(f"expected one page for the outage and its repair, got {[*map(str, sent)]}")
