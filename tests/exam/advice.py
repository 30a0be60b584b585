"""Steps in which one sidecar, by itself, would give advice that harms. The operator asks exactly that one."""

import time
from concurrent.futures import ThreadPoolExecutor

from lab.faults import RESET, closed_ports, firewall, hung_api
from lab.judges import judge
from lab.network import SIDECAR_PORT
from lab.waiting import require, within
from tests.exam import faults
from tests.exam.examination import names
from tests.exam.outages import outage, shrink_to_one

_NOTICED = 25.0
"""Seconds after which the sidecars have confirmed a fault."""


def reject_raft_port(exam, server):
    fault = closed_ports(exam.cluster, server, server.raft_port)
    faults.suffer(exam, f"a firewall rejects the Raft port of {server.name}", fault, [server], faults.NETWORK)


def reject_both_ports(exam, server):
    """To its sidecar, it looks as if all other servers and their sidecars had ended."""
    fault = closed_ports(exam.cluster, server, server.raft_port, SIDECAR_PORT)
    what = f"a firewall rejects the Raft port and the sidecar of {server.name}"
    faults.suffer(exam, what, fault, [server], faults.NETWORK)


def close_port_of_leader(exam):
    """The leader keeps its office, because its own connections work. No server can forward to it."""
    cluster, leader = exam.cluster, exam.cluster.leader()
    action = exam.random.choice(("DROP", RESET))
    rule = f"INPUT -p tcp --dport {leader.raft_port} -j {action}"
    what = f"{action.split()[0]} what arrives at the Raft port of the leader {leader.name}"
    with outage(exam, what, "connect to the Raft port of the leader.*Open", *cluster.servers) as named:
        with firewall(cluster, leader, rule):
            began = time.time()
            named()
            pages = [
                each for each in judge.new_notifications(exam.history, began) if each.severity == "critical"
            ]
            due = began + judge.NOTIFIED_WITHIN + exam.history.longer_scrape
            if not any(each.notified < due for each in pages):
                exam.complain("no page within a minute, although most servers can't forward writes")
            for server in cluster.servers:
                if exam.health(server).get("writes"):
                    exam.complain(f"the sidecar of {server.name} says that writes work")
        exam.until_healthy()


def block_api_with_dead_voter(exam):
    """The leader answers no requests, but the last follower still writes through it."""
    cluster, leader = exam.cluster, exam.cluster.leader()
    dead = exam.random.sample(cluster.followers(), (len(cluster.servers) - 1) // 2)
    exam.say(f"kill {names(dead)}, and block the API port of the leader {leader.name}")
    with exam.away(leader, *dead):
        for server in dead:
            server.kill()
        with hung_api(cluster, leader):
            time.sleep(_NOTICED)
            exam.prolong_emergency()
            for server in cluster.servers:
                if exam.command(server, "safe-to-restart", leader.host).returncode == 0:
                    exam.complain(f"the sidecar of {server.name} releases the leader, which the quorum needs")
        exam.start(*dead)
        cluster.until_healthy()


def two_maintenances(exam):
    """Two operators start a maintenance, at the same moment or seconds apart. Exactly one may begin."""
    servers, delays = exam.random.sample(exam.cluster.servers, 2), (0, exam.random.choice((0, 5)))

    def start(server, delay):
        time.sleep(delay)
        words = "maintenance", "start", "--wait", "20s", "--author", "examination"
        return exam.command(server, *words).returncode == 0

    time.sleep(judge.CATCH_UP)
    with ThreadPoolExecutor(2) as pool:
        allowed = [each for each, yes in zip(servers, pool.map(start, servers, delays), strict=True) if yes]
    if len(allowed) != 1:
        exam.complain(f"of two maintenances, {len(allowed)} may begin")
    for server in allowed:
        exam.command(server, "maintenance", "end", "--author", "examination")


def bootstrap_server_leaves(exam):
    """The first server is still in bootstrap mode, and knows no other one. It leaves, and starts again."""
    cluster, server = exam.cluster, shrink_to_one(exam)
    server.kill()
    server.changed = server.alone
    server.start()
    others = exam.add_servers(cluster.variant.voters - 1)
    exam.monitor.keep_a_seed(others)
    exam.monitor.until_scraped()
    # /sd does not list a server that has left, so only its own sidecar has the first step for it.
    what = f"{server.name} leaves, and starts in bootstrap mode"
    with outage(exam, what, "left the cluster.*Add a voter", server) as named:
        began = time.time()
        exam.writer.remove(server)
        server.leave(others[0])
        server.hosts = (server.host,)
        server.start()
        named()
        if not within(_NOTICED, lambda: "rejoin, and keep its data" in str(exam.health(server))):
            exam.complain(f"the sidecar of {server.name} does not say that it keeps its data")
        if server.leads():
            exam.complain(f"{server.name} leads a second cluster")
        exam.say(f"{server.name} joins with its data")
        server.stop(patience=30)
        server.changed = {}
        cluster.set_members(cluster.servers)
        server.start()
        require("it is a member", lambda: server.host in others[0].members())
    exam.writer.add(server)
    exam.expect_data(began)
