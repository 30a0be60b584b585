"""Raft works, but the clients get something else: requests that fail, or servers with different data."""

import json
import re
import time
from contextlib import contextmanager

from lab.faults import FROM_SERVERS, RESET, firewall, together
from lab.judges import judge
from lab.timeline import Span
from lab.waiting import require, within
from raft_exporter.demo.openbao import start_together
from tests.exam.examination import names
from tests.exam.outages import installed_snapshots, outage, rejoin

_MOST = "Most servers can't forward requests.*The leader itself works"
_CLOSED_PORT = 8199
_OVERWRITTEN_WITHIN = 30.0
"""Seconds in which a leader sends its snapshot to a server whose log differs."""


def _without_forwarding(exam, followers):
    """The servers can't connect to the leader. Their sidecars can, and the leader connects to them."""
    leader = exam.cluster.leader()
    rule = f"OUTPUT -p tcp -d {leader.host} --dport {leader.raft_port} {FROM_SERVERS} -j {RESET}"
    return together(*(firewall(exam.cluster, each, rule) for each in followers))


def followers_cannot_forward(exam):
    followers = exam.cluster.followers()
    with (
        outage(exam, f"{names(followers)} can't forward", _MOST) as named,
        _without_forwarding(exam, followers),
    ):
        named()


def _restart_with(exam, settings):
    """Restart each server with its new settings, the leader last."""
    for server in (*exam.cluster.followers(), exam.cluster.leader()):
        allowed = exam.is_safe(server, judge.CATCH_UP + judge.YES_WITHIN)
        with exam.away(server):
            exam.stop(server, allowed=allowed)
            server.settings |= settings[server]
            exam.start(server)
        exam.until_healthy()


def standbys_cannot_forward(exam):
    """Raft works, but no standby can forward, and its redirect leads to a closed port."""
    cluster = exam.cluster
    usual = {each: {"api_addr": each.settings["api_addr"]} for each in cluster.servers}
    _restart_with(exam, {each: {"api_addr": f"{each.scheme}://{each.host}:{_CLOSED_PORT}"} for each in usual})
    standbys, began = cluster.followers(), time.time()
    with (
        outage(exam, f"{names(standbys)} can't forward", _MOST) as named,
        _without_forwarding(exam, standbys),
    ):
        named()
    pages = [each for each in judge.new_notifications(exam.history, began) if each.severity == "critical"]
    if not any(re.search(_MOST, f"{each.summary} {each.description}") for each in pages):
        exam.complain("no page says that the standbys can't forward")
    _restart_with(exam, usual)


def follower_cannot_forward(exam):
    """A standby with a seal redirects its clients, and that works."""
    server, leader, began = exam.follower(), exam.cluster.leader(), time.time()
    words = f"Not all servers can forward.*Requests to .* {'get a redirect' if server.has_seal else 'fail'}"
    with (
        outage(exam, f"{server.name} can't forward", words, server, leader) as named,
        _without_forwarding(exam, [server]),
    ):
        named()
    for alert in judge.new_notifications(exam.history, began):
        if alert.severity == "critical":
            exam.complain(f"{alert.name} pages for one follower")


def leader_advertises_loopback(exam):
    """As with one service name for all servers, both forwarding and redirect lead back to the standby."""
    cluster = exam.cluster
    usual = {each: dict(each.settings) for each in cluster.servers}
    loopback = {"api_addr": "https://127.0.0.1:8200", "cluster_addr": "https://127.0.0.1:8201"}

    def restart(server, settings):
        with exam.away(server):
            server.stop(patience=30)
            server.settings |= settings
            exam.start(server)
            time.sleep(judge.GRACE)

    with outage(exam, "all servers advertise a loopback address", f"{_MOST}.*cluster_addr") as named:
        for server in (*cluster.followers(), cluster.leader()):
            restart(server, loopback)
        named()
        leader = next(each for each in cluster.servers if each.status("GET", "/v1/sys/health") == 200)
        for server in sorted(cluster.servers, key=lambda each: each is leader):
            restart(server, usual[server])


@contextmanager
def _with_other_data(exam):
    """Stop all servers and sidecars, and move their data aside. It is back at the end."""
    cluster, token = exam.cluster, exam.cluster.token()
    kept = {each: (dict(each.headers), getattr(each, "unseal_key", "")) for each in cluster.servers}
    uninitialized = Span("other data", time.time())
    exam.history.uninitialized.append(uninitialized)
    for server in cluster.servers:
        cluster.sidecars[server.id].stop()
        exam.writer.remove(server)
    for server in cluster.servers:
        server.kill()
        server.data.rename(server.data.with_name("aside"))
    yield
    for server in reversed(cluster.servers):
        cluster.sidecars[server.id].stop()
        server.kill()
        server.wipe()
        server.data.with_name("aside").rename(server.data)
        server.changed, (server.headers, server.unseal_key) = {}, kept[server]
    cluster.servers[0].token_path.write_text(token)
    cluster.set_members(cluster.servers)
    exam.start(*cluster.servers)
    for server in cluster.servers:
        cluster.replace_sidecar(server)
        exam.writer.add(server)
    uninitialized.ended = time.time()


def each_alone(exam):
    """A script initializes each server by itself. All sidecars get the first server's token."""
    cluster, first = exam.cluster, exam.cluster.servers[0]
    what, words = "each server starts a cluster of its own", "separate clusters.*Copy the data directories"
    with outage(exam, what, words, *cluster.servers) as named, _with_other_data(exam):
        for server in cluster.servers:
            server.hosts, server.changed = (server.host,), server.alone
            start_together([server]) if server.has_seal else server.start()
        require("it leads", first.leads)
        first.bootstrap()
        first.token_path.write_text(require("a token", first.make_token))
        for server in cluster.servers:
            cluster.sidecars[server.id].env["RAFT_EXPORTER_RUN_EXPECTED_VOTERS"] = str(len(cluster.servers))
            cluster.replace_sidecar(server)
        named()
        time.sleep(2 * judge.ALERT_DELAY)  # the tickets of the single servers must stay inhibited


def _is_one_cluster(server, other):
    """Return whether a write through one server arrives at the other."""
    return server.put("joined", "1") and other.read("joined") == "1"


def _expect_overwritten(exam, recovered, leader, since):
    exam.say(f"{leader.name} has overwritten the data of {recovered.name}")
    if recovered.read("recovered") is not None:
        exam.complain("the write after the recovery has survived, but the manual calls it lost")

    def is_paged():
        return any(each.name == "RaftDataLost" for each in judge.new_notifications(exam.history, since))

    if not within(judge.ALERT_DELAY + exam.alert_latency, is_paged):
        exam.complain("the writes since the recovery are lost, and RaftDataLost has not paged")
    exam.accept_loss(leader)


def old_servers_return(exam):
    """One server is recovered alone. Against the advice, the others start with their old data.

    They elect a leader, which can overwrite the recovered server at any time. The step can't choose when.
    Until then, there are two clusters, and a page must say so. If the operator stops the server in time, its
    data must survive. Otherwise, RaftDataLost must page.
    """
    cluster, recovered = exam.cluster, exam.follower()
    old = [each for each in cluster.servers if each is not recovered]
    # The first step is that of RaftDataLost if that page is open. Both name the server to stop and copy.
    step = rf"(Stop|such as) ({recovered.name}|{recovered.host})\b.* copy"
    what, words = f"recover {recovered.name} alone", f"two clusters with different data.*{step}"
    with outage(exam, what, words, *cluster.servers) as named:
        for server in cluster.servers:
            server.kill()
        time.sleep(judge.GRACE)
        exam.accept_loss(recovered, "--announce")
        peers = [{"id": recovered.raft_id, "address": recovered.address, "non_voter": False}]
        (recovered.data / "raft" / "peers.json").write_text(json.dumps(peers))
        exam.start(recovered)
        require("a write", lambda: recovered.put("recovered", "1"))
        time.sleep(2 * judge.ALERT_DELAY)
        with exam.away(*old):  # this is a new fault
            logged, returned = recovered.log.stat().st_size, time.time()
            cluster.keep_data(old)
            exam.start(*old)
            leader = require(
                "an old server leads", lambda: next((each for each in old if each.leads()), None)
            )
            if within(_OVERWRITTEN_WITHIN, lambda: _is_one_cluster(recovered, leader)):
                _expect_overwritten(exam, recovered, leader, returned)
                return
            named()
            exam.say(f"stop {recovered.name}")
            recovered.stop(patience=30)
            if installed_snapshots(recovered, logged):
                exam.start(recovered)
                require("one cluster", lambda: _is_one_cluster(recovered, leader))
                _expect_overwritten(exam, recovered, leader, returned)
                return
            time.sleep(2 * judge.ALERT_DELAY)
        exam.say(f"keep {recovered.name}, and stop {names(old)}")
        with exam.away(*old):
            for server in old:
                server.stop(patience=30)
            exam.start(recovered)
            require("it is active", lambda: recovered.put("kept", "1"))
        if recovered.read("recovered") != "1":
            exam.complain("the write after the recovery is lost")
        for server in old:
            rejoin(exam, server)
        exam.accept_loss(recovered)
