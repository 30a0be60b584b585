"""Writes that are slow but work. One ticket must give their latency, and name the place that slows them."""

import re
import time
from contextlib import contextmanager

from lab.faults import slow_disk, slow_links, together
from lab.judges import judge
from lab.waiting import within
from lab.writer import WRITE_TIMEOUT, importing

_TICKET_WITHIN = 200.0
"""Seconds: 90 slow ones, which need not be in a row, and the delivery."""
_CLIENT_TIMEOUT = 5.0
_LATENCY = r"A write takes [\d.]+ m?s"


@contextmanager
def _slowed(exam, what):
    exam.say(what)
    exam.writer.timeout = _CLIENT_TIMEOUT
    try:
        with exam.away(*exam.cluster.servers):
            yield time.time()
            exam.until_healthy()
    finally:
        exam.writer.timeout = WRITE_TIMEOUT


def _sent(exam, since):
    return [each for each in exam.history.heard if each.at > since and each.firing]


def _expect_ticket(exam, what, fault, place):
    """Cause the ``fault``. Its only notification, even after the repair, must name the ``place``."""
    with _slowed(exam, what) as began, fault:
        if tickets := within(_TICKET_WITHIN, lambda: _sent(exam, began)):
            exam.say(f"after {tickets[0].at - began:.0f} s: {tickets[0]}")
        exam.command(exam.follower(), "status")
    exam.rest()
    sent = [each.name for each in judge.new_notifications(exam.history, began)]
    if sent != ["RaftCommitSlow"]:
        exam.complain(f"expected only RaftCommitSlow, got {sent}")
    for words in place, _LATENCY:
        if tickets and not re.search(words, str(tickets[0])):
            exam.complain(f"the ticket lacks the words {words!r}: {tickets[0]}")


def leaders_disk(exam):
    leader = exam.cluster.leader()
    place = rf"The leader ({leader.name}|{leader.host})\S* has a slow disk"
    _expect_ticket(exam, f"the disk of the leader {leader.name} is slow", slow_disk(leader, 0.2), place)


def followers_disks(exam):
    disks = together(*(slow_disk(each, 0.25) for each in exam.cluster.followers()))
    # A Vault standby offers no metrics, so only the leader's wait is known there.
    place = "are slow to store entries|waits long for its followers"
    _expect_ticket(exam, "the disks of all followers are slow", disks, place)


def all_disks(exam):
    disks = together(*(slow_disk(each, 0.17) for each in exam.cluster.servers))
    place = "The disks of the leader and its followers are slow|stores entries slowly, and waits"
    _expect_ticket(exam, "all disks are slow", disks, place)


def network(exam):
    """The delay grows in two steps. A sudden delay would end the short lease of Nomad's leader."""

    @contextmanager
    def delayed():
        with slow_links(exam.cluster) as delay:
            delay(0.15)
            time.sleep(2)
            delay(0.3)
            yield

    _expect_ticket(exam, "each way takes 300 ms", delayed(), "The network between")


def heavy_load(exam):
    """For a minute, many clients write to disks that take 40 ms for each fsync."""
    disks = together(*(slow_disk(each, 0.04) for each in exam.cluster.servers))
    with _slowed(exam, "a minute of heavy load") as began:
        with disks, importing(exam.cluster.leader(), clients=64, size=2000, pause=0):
            time.sleep(60)
            latency = exam.health(exam.follower()).get("write_latency_seconds")
        exam.say(f"the load ends after {time.time() - began:.0f} s. The latency was {latency} s")
    time.sleep(judge.ALERT_DELAY)
    if sent := _sent(exam, began):
        exam.complain(f"expected no notification, got {sent[0]}")
