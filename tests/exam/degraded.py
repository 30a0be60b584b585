"""Faults of servers that keep running. A health check or ``doctor`` must show each."""

import re
import time
from functools import partial

from lab.faults import failing_snapshots, firewall, raft_ports_cut, slow_disk, slow_entries
from lab.judges import judge
from lab.timeline import Span
from lab.waiting import require, within
from lab.writer import importing
from tests.exam import faults
from tests.exam.outages import outage
from tests.exam.recovery import UnrecoveredError

_USUAL_COMMITS = 330.0
"""Seconds after which a sidecar knows the usual time of a commit."""
_LONG_LOG = 101_000
"""Entries without a snapshot. The check needs 100,000 for ten minutes."""


def _raises(exam, what, check, server, seconds):
    """Wait for the check, and for its notification."""
    exam.say(what)
    fault = Span(what, time.time())
    exam.expect_check([check], server, seconds)
    faults.await_notification(exam, fault)


def disk_nearly_full(exam):
    server = exam.follower()
    with server.disk.full(but=200 << 20):
        _raises(exam, f"the disk of {server.name} is nearly full", "disk_full_soon", server, 150)


def follower_lags(exam):
    """The entries arrive more slowly than clients write them."""
    cluster, server = exam.cluster, exam.follower()
    with exam.away(server):
        with (
            slow_entries(cluster, server, kilobits_per_second=480),
            importing(cluster.leader(), clients=12, size=3000, pause=0.25),
        ):
            _raises(exam, f"the link to {server.name} is slow", "follower_lagging", server, 240)
        cluster.until_healthy()


def voter_stays_slow(exam):
    """Each fsync of a follower takes 1.5 s. It stays some seconds behind, and so does not count."""
    server, began = exam.follower(), time.time()
    names_lag = rf"({server.name}|{server.host}) is lagging.* \d+ s behind"
    with exam.away(server):
        with slow_disk(server, 1.5):
            _raises(exam, f"the disk of {server.name} is slow", "follower_lagging", server, 120)
            for host, *command in ((exam.cluster.leader(), "status"), (server, "doctor", "--no-log")):
                text = " ".join(exam.command(host, *command).stdout.split())
                if "Healthy" in text or not re.search(names_lag, text):
                    exam.complain(f"{command[0]} on {host.name} does not name {server.name} and its lag")
        exam.until_healthy()
    sent = [each.name for each in judge.new_notifications(exam.history, began)]
    if sent != ["RaftFollowerLagging"]:
        exam.complain(f"expected only RaftFollowerLagging, got {sent}")


def term_runs_away(exam):
    """A follower and the other servers do not reach each other's Raft port. Their sidecars do."""
    cluster, server = exam.cluster, exam.follower()
    with exam.away(server):
        with raft_ports_cut(cluster, server):
            _raises(exam, f"{server.name} starts elections in vain", "term_too_high", server, 150)
        cluster.until_healthy()


def commits_slow_down(exam):
    """The ticket compares the commits with their usual time. On a busy machine, that is up to 70 ms."""
    cluster = exam.cluster
    with importing(cluster.leader(), clients=1, size=50_000, pause=0.25):
        time.sleep(_USUAL_COMMITS)
        with (
            outage(
                exam, "the commits become slow", r"takes \d+ ms, usually \d+ ms", *cluster.servers
            ) as named,
            exam.slow_followers(kilobits_per_second=400),
        ):
            exam.expect_check(["commit_slow"], None, 380)
            named()


def log_grows(exam):
    leader = exam.cluster.leader()
    with failing_snapshots(leader):
        enough = leader.applied_index() + _LONG_LOG
        with exam.away(*exam.cluster.servers), importing(leader, clients=32, size=1, pause=0):
            require("a long log", lambda: leader.applied_index() > enough, interval=3, seconds=1800)
        _raises(exam, f"{leader.name} takes no snapshots of its long log", "log_growing", leader, 700)
    require("a snapshot", lambda: "log_growing" not in exam.monitor.problems(), seconds=300)


def endless_statement(exam):
    """The API of rqlite hangs with its state machine. The cluster does not recover from this."""
    leader = exam.cluster.leader()
    endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT count(*) FROM n"
    with exam.away(*exam.cluster.servers):
        leader.status("POST", "/db/execute", timeout=1, json=[f"CREATE TABLE endless AS {endless}"])
        _raises(exam, "an SQL statement never ends", "leader_unresponsive", leader, 30)
    raise UnrecoveredError


def host_loses_packets(exam):
    """Raft may survive that without a problem, so ``doctor`` must show it on both sides."""
    leader, follower = exam.cluster.leader(), exam.follower()
    loss = "-m statistic --mode random --probability 0.3 -j DROP"
    rules = [f"INPUT -s {other.host} {loss}" for other in exam.cluster.followers()]
    require(
        "no late answers before the fault, which needs an idle machine",
        lambda: not any(_doctor_says(exam, each, "for packet loss") for each in (leader, follower)),
        interval=10,
        seconds=200,
    )
    exam.say(f"the leader {leader.name} loses 30 % of the packets from the other servers")
    with exam.away(*exam.cluster.servers), firewall(exam.cluster, leader, *rules):
        for server, words in (
            (leader, "check this host for packet loss"),
            (follower, "check both ends for packet loss"),
        ):
            if not within(120, partial(_doctor_says, exam, server, words), interval=10):
                exam.complain(f"doctor on {server.name} does not say: {words}")


def _doctor_says(exam, server, words):
    return words in exam.command(server, "doctor", "--no-log").stdout
