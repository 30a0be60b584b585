"""Outages that people have reported. A notification must name the cause, and its first step must help."""

import json
import re
import shutil
import sys
import time
from contextlib import contextmanager
from datetime import timedelta
from math import inf

import yaml

from lab import stepped_clock
from lab.faults import FROM_SERVERS, entries_lost, firewall, slow_entries, together
from lab.judges import judge
from lab.judges.history import Rule
from lab.servers.openbao import AUDIT_LOG
from lab.timeline import Span
from lab.waiting import require, within
from lab.writer import fill, importing
from raft_exporter.demo.cluster import Process
from raft_exporter.demo.openbao import start_together
from tests.exam import faults, routine
from tests.exam.examination import names

_NAMED_WITHIN = 200.0
"""Seconds. A member gets 90 s to catch up, and some causes must last for a minute."""
_TICKET_WITHIN = 60.0
"""Seconds from a problem to its ticket: a scrape, an evaluation and ``group_wait``."""
_PROXY = """
import socket, sys
listener = socket.create_server((sys.argv[1], int(sys.argv[2])))
while True:
    listener.accept()[0].close()
"""


def _expect_cause(exam, words, since, alerts, *, may_change=False, is_missing=False):
    """Wait until one of the ``alerts`` has these words, a regular expression. Return whether it has.

    With ``may_change``, the words need not be in its first notification.
    With ``is_missing``, the alert is about a stopped member, and first waits for the restart time.
    """

    def text(alert):
        return alert.latest_text if may_change else f"{alert.summary} {alert.description}"

    def named():
        return next((each for each in alerts() if re.search(words, text(each))), None)

    wait = exam.history.longer_wait if is_missing else 0.0
    alert = within(_NAMED_WITHIN + wait + exam.history.longer_scrape, named)
    if alert is None:
        exam.history.bad_advice.append(Span(f"no notification names the cause ({words})", since))
    else:
        exam.say(f"named after {time.time() - since:.0f} s by {alert.name}: {text(alert)}")
    return alert is not None


@contextmanager
def outage(exam, what, words, *impaired):
    """Yield a function that waits for the notification. The context causes the outage, and ends it."""
    exam.say(what)
    with exam.away(*impaired):
        began = time.time()

        def named(**options):
            _expect_cause(exam, words, began, lambda: judge.new_notifications(exam.history, began), **options)
            exam.prolong_emergency()

        yield named
        exam.cluster.until_healthy()


def rejoin(exam, server):
    """Let a server join with an empty data directory, and with its usual settings."""
    cluster = exam.cluster
    exam.say(f"stop {server.name}, and let it join with an empty data directory")
    if server.running:
        server.stop(patience=30)
    server.wipe()
    server.changed = {}
    cluster.set_members(cluster.servers)
    leader = require(
        "a leader", lambda: next((each for each in cluster.servers if each.running and each.leads()), None)
    )
    leader.forget(server)
    cluster.join(server, leader)


def _expect_silence(exam, since, why):
    for alert in judge.new_notifications(exam.history, since):
        exam.history.bad_advice.append(Span(f"{alert.name} {why}", alert.began))


def second_cluster(exam):
    """A follower loses its data, and a script starts a new cluster on its host."""
    cluster, server = exam.cluster, exam.follower()
    what = f"{server.name} loses its data, and starts a cluster of its own"
    with outage(exam, what, "separate cluster.*load balancer", server) as named:
        exam.writer.remove(server)
        server.kill()
        server.wipe()
        # The leader would overwrite the new cluster, unless that has its own keys, as on Vault.
        rule = f"OUTPUT -d {server.host} {FROM_SERVERS} -j REJECT"
        with together(*(firewall(cluster, other, rule) for other in cluster.servers if other is not server)):
            server.hosts, server.changed = (server.host,), server.alone
            start_together([server]) if server.has_seal else server.start()
            named()
            server.stop(patience=30)
        rejoin(exam, server)
    exam.writer.add(server)


def block_gossip(exam):
    cluster, leader = exam.cluster, exam.cluster.leader()
    what = f"block the gossip port of the leader {leader.name}"
    rules = [
        f"{chain} ! {device} lo -p {protocol} --dport {leader.gossip_port} -j DROP"
        for chain, device in (("INPUT", "-i"), ("OUTPUT", "-o"))
        for protocol in ("tcp", "udp")
    ]
    with (
        outage(exam, what, "Open the gossip port", *cluster.servers) as named,
        firewall(cluster, leader, *rules),
    ):
        named()


def proxy_answers(exam):
    """A proxy accepts the connections for a dead server, and the other sidecars restart without a store."""
    cluster, server = exam.cluster, exam.follower()
    what = f"kill {server.name}, and let a proxy accept its connections"
    # A Raft port with TLS closes a probe as the proxy does. Only that of Vault and OpenBao answers it.
    words = "A proxy or another program" if server.has_seal else "has a closed API"
    with outage(exam, what, words, server) as named:
        server.kill()
        command = [sys.executable, "-c", _PROXY, server.host, str(server.raft_port)]
        proxy = Process("proxy", [*server.on_host, *command], cluster.home / "proxy.log")
        proxy.start()
        try:
            for other in cluster.servers:
                if other is not server:
                    cluster.replace_sidecar(other)
            named()
        finally:
            proxy.kill()
        exam.start(server)


def certificate_expires(exam):
    """The ticket about a certificate is ignored, and its server restarts after the expiry."""
    certificates, server = exam.cluster.certificates, exam.follower()
    exam.say(f"the certificate of {server.name} has a day left")
    began = time.time()
    certificates.expire(server.host, timedelta(days=1))
    server.reload()
    _expect_cause(exam, "due for renewal", began, lambda: judge.new_notifications(exam.history, began))
    exam.cluster.until_healthy()
    what = f"restart {server.name} with an expired certificate"
    with outage(exam, what, "expired certificate", server) as named:
        server.stop(patience=30)
        certificates.expire(server.host)
        server.start()
        named(is_missing=True)
        server.stop(patience=30)
        certificates.issue(server.host, server.tls_name)
        exam.start(server)


def audit_log_is_gone(exam):
    """No server can open its audit log, so no new leader becomes active."""
    cluster = exam.cluster
    logs = [each.audit_disk.path / AUDIT_LOG for each in cluster.servers]
    with outage(exam, "the audit logs can't be opened", "audit device", *cluster.servers) as named:
        for log in logs:
            log.unlink(missing_ok=True)
            log.mkdir()
        cluster.leader().transfer_leadership(exam.follower())
        named()
        for log in logs:
            log.rmdir()
        exam.expect_writes(Rule.ADVICE_WORKS, "the operator repaired the audit logs", faults.ADVICE_WITHIN)


def installed_snapshots(server, logged):
    """Return how many snapshots a server has got from a leader since its log had ``logged`` bytes."""
    return server.log.read_bytes()[logged:].lower().count(b"installed remote snapshot")


def snapshot_loop(exam, *, loses_data=False):
    """The leader deletes its log during each snapshot. The first step must end that, on the same link."""
    cluster, leader, server = exam.cluster, exam.cluster.leader(), exam.follower()
    what = f"{server.name} needs one snapshot after the other"
    with outage(exam, what, f"running.*Raise {leader.trailing_logs_setting}", server) as named:
        logged, began = server.log.stat().st_size, time.time()
        with slow_entries(cluster, server, kilobits_per_second=600):
            server.kill()
            fill(leader, "large", 40, 50_000)
            if loses_data:
                shutil.rmtree(next(server.data.rglob("raft")))
                routine.outrun_log(leader)
            time.sleep(3)  # each sidecar must notice the restart, but the autopilot must not remove it
            exam.start(server)
            routine.outrun_log(leader)
            with importing(leader, clients=6, size=10):
                named(may_change=True)  # the page can come before the second transfer shows the loop
                for page in judge.new_notifications(exam.history, began):
                    if page.severity == "critical" and page.ended < inf:
                        exam.history.bad_advice.append(Span(f"{page.name} ended during the loop", page.ended))
                exam.say(f"raise {leader.trailing_logs_setting} on {leader.name}")
                leader.keep_log(100_000)
                if not within(_NAMED_WITHIN, lambda: leader.applied_index() - server.applied_index() < 100):
                    exam.history.bad_advice.append(
                        Span("more trailing logs do not end the loop", time.time())
                    )
        exam.say(f"{server.name} has installed {installed_snapshots(server, logged)} snapshots")
        leader.keep_log(routine.TRAILING_LOGS)


def token_in_snapshot(exam):
    """The server rejects its sidecar's token until the first snapshot of the loop has arrived."""
    snapshot_loop(exam, loses_data=True)


def slow_commits(exam):
    """The commits of a new leader are slow from the beginning."""
    cluster, leader = exam.cluster, exam.cluster.leader()
    with exam.away(leader):
        exam.stop(leader, allowed=False)
        exam.start(leader)
    exam.until_healthy()
    measured = "write" if cluster.variant.write_probe else "commit"
    with (
        outage(exam, "all commits are slow", rf"A {measured} takes \d+ ms", *cluster.servers) as named,
        exam.slow_followers(kilobits_per_second=2000),
        importing(cluster.leader(), clients=4, size=50_000),
    ):
        exam.expect_check(["commit_slow"], None, 220)
        named()


def never_promoted(exam):
    cluster = exam.cluster
    time.sleep(cluster.kind.no_promotions_after)
    with outage(exam, "the autopilot promotes no new server", "not promoting.*autopilot") as named:
        before = cluster.leader().set_autopilot(cluster.kind.no_promotions)
        server = cluster.add()
        named()
        cluster.leader().set_autopilot(before)
    exam.writer.add(server)
    routine.remove(exam, [server])


def clock_differs(exam):
    """The sidecar has the clock of its host. A server can't get another one here."""
    cluster, server = exam.cluster, exam.random.choice(exam.cluster.servers)
    sidecar, difference = cluster.sidecars[server.id], cluster.home / "clock"
    with outage(
        exam, f"the clock of {server.name} is two hours ahead", r"clock on .* 7\d\d\d s ahead"
    ) as named:
        stepped_clock.step(difference, 7200.0)
        stepped = sidecar.with_program([sys.executable, "-m", stepped_clock.__name__, str(difference)])
        sidecar.stop()
        cluster.sidecars[server.id] = stepped
        stepped.start()
        named()
        stepped.stop()
        cluster.sidecars[server.id] = sidecar
        sidecar.start()


def same_id_twice(exam):
    """A new server has the id of a follower, and takes its place in the configuration."""
    cluster, server = exam.cluster, exam.follower()
    exam.monitor.keep_a_seed([server])

    def joined(twin):
        """It stays sealed, so the request gets no answer."""
        twin.status("PUT", "/v1/sys/unseal", 10.0, json={"key": server.unseal_key})
        return twin.host in cluster.leader().members()

    with outage(
        exam, f"a new server joins with the id of {server.name}", "Compare the node ids", server
    ) as named:
        twin = cluster.new_server()
        twin.storage["node_id"], twin.hosts = server.raft_id, (*server.hosts, twin.host)
        with cluster.running(twin):
            require("it joins", lambda: joined(twin))
            named()
        rejoin(exam, server)


def shrink_to_one(exam):
    cluster, leader = exam.cluster, exam.cluster.leader()
    exam.monitor.keep_a_seed([leader])
    exam.monitor.until_scraped()
    gone = cluster.followers()
    exam.say(f"remove {names(gone)} in order")
    for server in gone:
        exam.drop(server)
        server.leave(leader)
        cluster.power_off(server)
        cluster.until_healthy()
    return leader


def voters_leave(exam):
    with outage(exam, "the cluster shrinks", "left the cluster.*Add a voter.*expected_voters") as named:
        shrink_to_one(exam)
        named()
        exam.add_servers(exam.cluster.variant.voters - 1)


def _kill_only_voter(exam, server):
    """Expect the page about the lost quorum, which comes before the page about the next fault.

    So one piece of work pages twice: see "Known wrong reports" in docs/troubleshooting.md.
    """
    with exam.away(server):
        server.kill()
        began = time.time()
        _expect_cause(exam, "quorum is lost", began, lambda: judge.new_notifications(exam.history, began))


def address_changes(exam):
    """The only server stops, and returns with another address. Its configuration keeps the old one."""
    server = shrink_to_one(exam)
    sidecar, what = exam.cluster.sidecars[server.id], f"{server.name} starts with another Raft port"
    with sidecar.expecting(voters=1):
        require("the sidecar knows one member", lambda: len((sidecar.view() or {}).get("members", ())) == 1)
        _kill_only_voter(exam, server)
        with outage(exam, what, "new address.*old address", server) as named:
            server.changed = server.other_raft_port
            server.start()
            named()
            server.kill()
            server.changed = {}
            server.start()
        exam.add_servers(exam.cluster.variant.voters - 1)


def member_moves(exam, *, at_once=False):
    """A follower returns with its data at a new address. It forwards writes, but gets no entries."""
    cluster, server = exam.cluster, exam.follower()
    member = rf"({server.name}|{re.escape(server.host)}(:\d+)?)"
    words = rf"{member} is running at a new address.*Its new address is \d.*old address back"
    if at_once:  # a pod keeps its name, which lets the sidecars find it before the page
        server.host_name = "pod"
        with exam.away(server):
            exam.stop(server, allowed=False)
            exam.start(server)
            exam.until_healthy()
        exam.until_reported()
    with outage(exam, f"{server.name} moves to a new address", words, server) as named:
        if at_once:  # like a pod: the others see its port close
            server.stop(patience=30)
            time.sleep(2)
        with cluster.moved(server) as sidecar:
            named()
            if not within(_NAMED_WITHIN, lambda: "'address_changed'" in str(sidecar.view())):
                exam.complain(f"the sidecar of {server.name} does not report the new address")
        exam.say(f"give {server.name} its old address back")
        cluster.repair()


def leaders_crash(exam):
    """Each server crashes when it becomes the leader, and starts again."""
    cluster, began = exam.cluster, time.time()

    def named():
        """A page can precede the second crash. Its later text must then name the cause."""
        return any(re.search("keeps? going offline", alert.latest_text) for alert in pages())

    def notified():
        return [alert for alert in exam.history.alerts if began <= alert.began and alert.notified < inf]

    def pages():
        return [alert for alert in notified() if alert.severity == "critical"]

    def crash_until(end, is_done=lambda: False):
        while not is_done() and time.time() < end:
            for server in (each for each in cluster.servers if each.leads(0.2)):
                server.kill()
                exam.history.crashes.append(Span(server.name, time.time(), time.time()))
                time.sleep(2)
                server.start()

    exam.say("each new leader crashes")
    with exam.away(*cluster.servers):
        crash_until(began + 2 * _NAMED_WITHIN, named)
        if not named():
            exam.complain("no page says that the servers crash")
        crash_until(time.time() + _TICKET_WITHIN)
        cluster.until_healthy()
    for ticket in (each for each in notified() if each.name == "RaftPeerFlapping"):
        if any(page.notified + judge.ALERT_DELAY < ticket.began < page.ended for page in pages()):
            exam.complain(f"a ticket about {ticket.member} repeats the page")


def bootstrap_twice(exam):
    """Two servers in bootstrap mode see each other in the gossip, and each leads."""
    cluster, server = exam.cluster, shrink_to_one(exam)
    _kill_only_voter(exam, server)
    with outage(exam, "two servers are in bootstrap mode", "two clusters.*remove bootstrap", server) as named:
        server.changed = server.alone
        server.start()
        second = cluster.new_server()
        second.hosts, second.changed = (server.host,), second.alone
        with cluster.running(second):
            named()
        server.kill()
        server.changed = {}
        server.start()
    exam.add_servers(cluster.variant.voters - 1)


def other_region(exam):
    """A server of another region joins the gossip, and dies. That is no problem of this cluster."""
    cluster, began = exam.cluster, time.time()
    far = cluster.new_server()
    far.hosts, far.changed = (*cluster.leader().hosts, far.host), far.alone | {"region": "far", "name": "n1"}
    cluster.certificates.issue(far.host, "server.far.nomad")
    exam.say("a server of another region joins the gossip, and dies")
    with cluster.running(far):
        require("the regions know each other", lambda: "far" in (cluster.leader().ask("/v1/regions") or ()))
        time.sleep(30)
    time.sleep(60)
    _expect_silence(exam, began, "is about another region")


def loopback_address(exam):
    """The first server has a loopback address in the configuration, as after a migration. Others join it."""
    cluster, server = exam.cluster, shrink_to_one(exam)
    what = f"{server.name} gets a loopback address in the configuration"
    with outage(exam, what, "loopback address.*Do not restart.*remove-peer.*rejoin", server) as named:
        server.stop(patience=30)
        peers = [{"id": server.raft_id, "address": f"127.0.0.1:{server.raft_port}", "non_voter": False}]
        (server.data / "raft" / "peers.json").write_text(json.dumps(peers))
        exam.start(server)
        require(f"{server.name} is active", lambda: server.status("GET", "/v1/sys/health") == 200)
        server.stands_at = "127.0.0.1"
        others = [cluster.add() for _ in range(cluster.variant.voters - 1)]
        require("all are voters", lambda: sum(server.members().values()) == cluster.variant.voters)
        for other in others:
            exam.writer.add(other)
        began = time.time()
        named()
        if exam.command(server, "safe-to-restart").returncode == 0:
            exam.complain("safe-to-restart allows the restart of a leader with a loopback address")
        exam.say(f"remove {server.name} while it leads")
        server.forget(server)
        require("another leader", lambda: any(each.leads() for each in others))
        server.stands_at = server.host
        rejoin(exam, server)
    exam.expect_data(began)


def never_forms(exam):
    """All servers are new, and wait for more servers than exist. Their old data ends the step."""
    cluster = exam.cluster
    what = "all servers start without data, and expect two more"
    uninitialized = Span(what, time.time())
    exam.history.uninitialized.append(uninitialized)
    with outage(exam, what, "has not formed.*bootstrap_expect", *cluster.servers) as named:
        for server in cluster.servers:
            cluster.sidecars[server.id].stop()
        for server in cluster.servers:
            server.kill()
        for server in cluster.servers:
            server.data.rename(server.data.with_name("aside"))
            server.changed = server.expecting(len(cluster.servers) + 2)
            server.start()
            cluster.replace_sidecar(server)
        named()
        for server in cluster.servers:
            server.kill()
            server.wipe()
            server.data.with_name("aside").rename(server.data)
            server.changed = {}
        uninitialized.ended = time.time()
        exam.start(*cluster.servers)


def lose_large_packets(exam):
    cluster, server = exam.cluster, exam.follower()
    with (
        outage(exam, f"large packets for {server.name} are lost", "large packets", server) as named,
        entries_lost(cluster, server, action="DROP"),
    ):
        named()


def _restart_if_deposed(exam, server):
    """An OpenBao server can stay active after it has lost its leadership. Follow the page about that."""
    since = time.time()

    def is_paged():
        pages = (each for each in judge.new_notifications(exam.history, since) if each.name == faults.DEPOSED)
        return any(each.member == server.name for each in pages)

    def works():
        return any(each.acknowledged for each in exam.history.writes_since(since) if each.name == server.name)

    with exam.away(server):  # this is a new fault
        require(f"writes through {server.name}, or a page", lambda: works() or is_paged(), interval=0.5)
        if not works():
            exam.stop(server, allowed=exam.is_safe(server, exam.longest_wait))
            exam.start(server)


def leaders_starve(exam):
    """Each leader gets no CPU time until another one leads."""
    cluster, began = exam.cluster, time.time()
    # The check allows one change for each voter of the last 15 minutes. A replacement doubles their number.
    for changes in range(2 * len(cluster.servers) + 2):
        if changes >= len(cluster.servers) + 2 and "leader_unstable" in exam.monitor.problems():
            break
        leader, others = cluster.leader(), cluster.followers()
        exam.say(f"the leader {leader.name} starves")
        with exam.away(leader):
            leader.freeze()
            require("another leader", lambda others=others: any(each.leads() for each in others))
            leader.thaw()
            _restart_if_deposed(exam, leader)
            exam.until_healthy()
        time.sleep(5)
    # The ticket counts the elections of 15 minutes, so it can have begun in an earlier step. If the
    # interruptions are long, RaftNoLeader pages in its place.
    _expect_cause(exam, "keeps (pausing or )?changing.*overload", began, exam.monitor.active)


def rebuild_server(exam):
    """A server dies, and returns at its address without data. On Consul and Nomad, it has a new id."""
    server = exam.follower()
    with outage(exam, f"{server.name} dies with its data", "Start ", server) as named:
        server.kill()
        named(is_missing=True)
        rejoin(exam, server)


def address_of_load_balancer(exam):
    """The variable of the system's tools names another host. The sidecar must find its own server."""
    cluster, server, began = exam.cluster, exam.follower(), time.time()
    sidecar, leader = cluster.sidecars[server.id], cluster.leader()
    usual = sidecar.config.read_text()
    config = yaml.safe_load(usual)
    del config["node"]["api"]["url"]
    config.pop("telemetry", None)
    exam.say(f"the sidecar of {server.name} has no URL, and VAULT_ADDR leads to {leader.name}")
    for text, env in ((yaml.safe_dump(config), {"VAULT_ADDR": leader.url}), (usual, {})):
        sidecar.config.write_text(text)
        sidecar.env = env
        cluster.replace_sidecar(server)
        require("it reads a server", lambda: (sidecar.view() or {}).get("node", {}).get("up"))
        if (node := sidecar.view()["node"]["id"]) != server.raft_id:
            exam.history.bad_advice.append(Span(f"the sidecar of {server.name} watches {node}", began))
        time.sleep(75 if env else 0)
    _expect_silence(exam, began, "is about a cluster that works")


def non_voter_dies(exam):
    (server,) = exam.cluster.bystanders
    with outage(exam, f"kill the non-voter {server.name}", "is down.*Writes still work", server) as named:
        server.kill()
        named(is_missing=True)
        exam.start(server)


def dead_server_removed(exam):
    """The autopilot removes a dead server. The sidecars must list it as removed."""
    cluster, server, leader = exam.cluster, exam.follower(), exam.cluster.leader()

    def members_of(other):
        members = cluster.sidecars[other.id].view()["members"]
        return {cluster.by_address(each["address"]) for each in members if not each["removed"]}

    exam.say(f"kill {server.name}, and wait for its removal")
    with exam.away(server):
        server.kill()
        require("its removal", lambda: server.host not in leader.members())
        if not within(90, lambda: all(server not in members_of(each) for each in exam.working())):
            exam.complain(f"a sidecar lists the removed {server.name} as a member")
        exam.prolong_emergency()
        exam.start(server)
        cluster.until_healthy()
