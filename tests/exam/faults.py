"""Faults. Each lasts until it has been notified, and meanwhile the operator does what the sidecars allow."""

import os
import re
import signal
import subprocess
import threading
import time
from contextlib import ExitStack, contextmanager, suppress
from itertools import permutations

from raft_exporter.cluster.quorum import majority
from tests.exam import judge
from tests.exam.cluster import number_of
from tests.exam.disturbances import disturb
from tests.exam.examination import names
from tests.exam.history import Rule, Span
from tests.exam.routine import replace_hosts
from tests.exam.waiting import require, within
from tests.harness.hosts import SIDECAR_PORT
from tests.harness.openbao import seal_server
from tests.systems.firewall import FROM_SERVERS, RESET, WITH_ENTRIES

_NOTIFIED_WITHIN = 150.0
"""Seconds. The slowest alerts of these faults need a minute."""
_UNSEEN_FOR = 45.0
"""Seconds of a fault that the sidecars need not see. It is enough for a silent outage."""
_SHORTEST = 25.0
"""Seconds, so that the alerts that follow the first one can begin too."""
ADVICE_WITHIN = 90.0
"""Seconds for a server to start, and for an election."""

_DEPOSED = "RaftLeaderDeposed"
_START = r"\b(re)?start\b|\bbring\b"
NETWORK = r"network|firewall|connection"


def suffer(exam, what, fault, impaired, cure, *, visible=True):
    """Cause the ``fault``, a context that impairs some servers, and wait until the cluster has recovered.

    An advice that matches ``cure`` leads the operator to the cause. A ``visible`` fault must be notified.
    """
    exam.say(what)
    span = Span(what, time.time())
    with exam.away(*impaired):
        with ExitStack() as stack:
            stack.enter_context(fault)
            await_notification(exam, span, visible=visible)
            time.sleep(max(span.began + _SHORTEST - time.time(), 0))
            exam.numbers.compare(is_calm=False)
            disturb(exam)
            exam.prolong_emergency()
            if _is_blocked(exam):
                _follow_first_step(exam, span, cure, stack.close)
            elif impaired:
                exam.ask_the_wrong_side(impaired)
                _take_risks(exam, impaired)
            exam.say("end the fault")
        if ended := exam.cluster.repair():
            exam.say(f"start {', '.join(ended)}")
        exam.cluster.until_healthy()
    exam.expect_data(span.began)


def await_notification(exam, fault, *, visible=True):
    within(
        _NOTIFIED_WITHIN if visible else _UNSEEN_FOR,
        lambda: judge.new_notifications(exam.history, fault.began),
    )
    fault.ended = time.time()
    if visible:
        exam.history.faults.append(fault)


def _is_blocked(exam):
    """Return whether writes fail for longer than an election takes."""
    since = time.time()
    return not within(exam.election_limit, lambda: exam.history.wait_for_write(since)[0])


def _take_risks(exam, impaired):
    """Use the failure tolerance, or restart a server if any sidecar allows it."""
    server, hosts = exam.random.choice(exam.working()), [*filter(exam.health, impaired), None]
    if exam.random.random() < 0.5:
        exam.use_tolerance()
    elif any(exam.is_safe(server, seconds=0, asked=host) for host in hosts):
        exam.restart_as_allowed(server)


def _follow_first_step(exam, fault, cure, end_fault):
    """Do what the pages say, or the tickets if there is no page."""
    alerts = [each for each in judge.new_notifications(exam.history, fault.began) if each.ended > time.time()]
    alerts = [each for each in alerts if each.severity == "critical"] or alerts
    if not alerts:
        return
    advice = " ".join(f"{each.name}: {each.summary} {each.description}" for each in alerts)
    exam.say(f"follow the advice: {advice}")
    to_kill = [exam.monitor.names.get(each.peer) for each in alerts if "kill -9" in each.description]
    for server in filter(None, to_kill):
        if server.running:
            os.kill(server.pid, signal.SIGKILL)  # the process ends only when its disk works
    if not to_kill and re.search(cure, advice, re.IGNORECASE):
        end_fault()
        exam.cluster.repair()
    exam.expect_writes(Rule.ADVICE_WORKS, f"the operator followed the advice ({advice})", ADVICE_WITHIN)


@contextmanager
def _between(begin, end, *items):
    for item in items:
        begin(item)
    try:
        yield
    finally:
        for item in items:
            end(item)


@contextmanager
def _killed(*processes):
    """They are started after the fault, together with any that have crashed."""
    for process in processes:
        process.kill()
    yield


def _frozen(process):
    return _between(lambda each: each.freeze(), lambda each: each.running and each.thaw(), process)


def _links(servers, others):
    pairs = [(number_of(a), number_of(b)) for a in servers for b in others if a is not b]
    return [*pairs, *((b, a) for a, b in pairs)]


def _sees_logs(exam):
    """Without a token, the sidecars know neither the data directory nor the logs (docs/systems.md)."""
    return exam.cluster.variant.token


def a_majority(exam):
    """Return so many servers that the others are no quorum, the leader first."""
    servers = exam.cluster.servers
    count = len(servers) - majority(len(servers))
    return [exam.cluster.leader(), *exam.random.sample(exam.cluster.followers(), count)]


def kill(exam, server):
    suffer(exam, f"kill {server.name}", _killed(server), [server], _START)


def freeze(exam, server):
    suffer(exam, f"freeze {server.name}", _frozen(server), [server], _START)


def power_off(exam, server):
    fault = _between(exam.cluster.power_off, lambda _: None, server)
    suffer(exam, f"power off {server.name}", fault, [server], _START)


def isolate(exam, server):
    fault = exam.cluster.network.cut(_links([server], exam.cluster.servers))
    suffer(exam, f"isolate {server.name}", fault, [server], NETWORK)


def hang_disk(exam, server):
    fault = server.disk.hanging()
    suffer(exam, f"the disk of {server.name} hangs", fault, [server], "disk", visible=_sees_logs(exam))


def fill_disk(exam, server):
    fault = server.disk.full()
    suffer(exam, f"the disk of {server.name} is full", fault, [server], "disk", visible=_sees_logs(exam))


def hang_audit_log(exam, server):
    suffer(exam, f"the audit log of {server.name} hangs", server.audit_disk.hanging(), [server], "audit")


def fill_audit_log(exam, server):
    suffer(exam, f"the audit log of {server.name} is full", server.audit_disk.full(), [server], "audit")


def seal(exam, server):
    fault = _between(seal_server, lambda _: None, server)
    suffer(exam, f"seal {server.name}", fault, [server], "unseal")


def hang_api(exam, server):
    fault = exam.cluster.network.filtered(
        number_of(server), f"INPUT -p tcp --dport {server.api_port} -j DROP"
    )
    suffer(exam, f"the API of {server.name} hangs", fault, [server], _START)


def lose_entries(exam, server):
    """Reset the connections that carry log entries. Heartbeats are shorter."""
    rule = f"INPUT -p tcp --dport {server.raft_port} {WITH_ENTRIES} -j {RESET}"

    @contextmanager
    def fault():
        with exam.cluster.network.filtered(number_of(server), rule):
            exam.cluster.leader().put("long", "x" * 5000)
            yield

    # A new TLS connection begins with a long packet too, so the member can also lose its heartbeats.
    suffer(exam, f"entries for {server.name} are lost", fault(), [server], NETWORK, visible=_sees_logs(exam))


def kill_sidecar(exam, server):
    fault = _killed(exam.cluster.sidecars[server.id])
    suffer(exam, f"kill the sidecar of {server.name}", fault, [], _START)


def freeze_sidecar(exam, server):
    fault = _frozen(exam.cluster.sidecars[server.id])
    suffer(exam, f"freeze the sidecar of {server.name}", fault, [], _START)


def cut_link(exam):
    """Cut the link between two random servers. If one of them leads, the other one can't confirm writes."""
    pair = exam.random.sample(exam.cluster.servers, 2)
    impaired = [each for each in pair if not each.leads()] if any(each.leads() for each in pair) else []
    fault = exam.cluster.network.cut(_links(pair[:1], pair[1:]))
    link = Span(names(pair), time.time())
    exam.history.broken_links += [] if impaired else [link]
    try:
        suffer(exam, f"cut the link between {link.name}", fault, impaired, NETWORK)
    finally:
        link.ended = time.time()


def cut_one_way(exam):
    """A random server can't use its connections to another one. Those of the other one still work."""
    source, target = exam.random.sample(exam.cluster.servers, 2)
    ports = f"-p tcp -m multiport --dports {target.raft_port},{SIDECAR_PORT}"
    fault = exam.cluster.network.cut([(number_of(source), number_of(target))], ports)
    impaired = [target] if source.leads() else [source] if target.leads() else []
    suffer(exam, f"{source.name} can't connect to {target.name}", fault, impaired, NETWORK)


def lose_packets(exam, server):
    links = _links([server], exam.cluster.servers)
    fault = exam.cluster.network.cut(links, "-m statistic --mode random --probability 0.1")
    suffer(exam, f"a tenth of the packets of {server.name} is lost", fault, [server], NETWORK, visible=False)


def slow_down(exam, server):
    """Let a server run for only a third of the time, in short turns."""

    @contextmanager
    def fault():
        ended, pid = threading.Event(), server.pid

        def throttle():
            with suppress(ProcessLookupError):
                while not ended.wait(0.1):
                    os.kill(pid, signal.SIGSTOP)
                    ended.wait(0.2)
                    os.kill(pid, signal.SIGCONT)

        thread = threading.Thread(target=throttle)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    suffer(exam, f"{server.name} gets little CPU time", fault(), [server], _START, visible=False)


def fail_snapshots(exam, server):
    """The alert needs 100,000 entries. Until then, all other answers must stay true."""

    def attribute(change):
        return lambda folder: subprocess.run(["chattr", change, folder], check=True)

    fault = _between(attribute("+i"), attribute("-i"), *server.data.rglob("*snapshots"))
    suffer(exam, f"{server.name} can't store snapshots", fault, [], "disk", visible=False)


def cut_raft(exam):
    """The servers do not reach each other's Raft port, but the sidecars do."""
    servers, network = exam.cluster.servers, exam.cluster.network

    @contextmanager
    def fault():
        with ExitStack() as stack:
            for source, target in permutations(servers, 2):
                rule = f"OUTPUT -p tcp -d {target.host} --dport {target.raft_port} {FROM_SERVERS} -j DROP"
                stack.enter_context(network.filtered(number_of(source), rule))
            yield

    suffer(exam, "the servers do not reach each other", fault(), servers, NETWORK)


def keep_leader_active(exam):
    """Isolate a leader that joined with a repeated unseal key. It stays active until its restart."""
    cluster = exam.cluster
    replace_hosts(exam, impatient=True)
    server = cluster.leader()
    exam.say(f"isolate {server.name} until it has lost its leadership")
    with exam.away(server):
        with cluster.network.cut(_links([server], cluster.servers)):
            require(
                "another leader", lambda: any(each.leads() for each in cluster.servers if each is not server)
            )
        span = Span(f"{server.name} stays active", time.time())
        within(_NOTIFIED_WITHIN, lambda: any(each.name == _DEPOSED for each in exam.monitor.active()))
        await_notification(exam, span)
        exam.stop(server, allowed=exam.is_safe(server, exam.longest_wait))
        exam.start(server)
    for other in cluster.servers:  # they would stay active in later steps
        if other is not server:
            exam.until_healthy()
            allowed = exam.is_safe(other, exam.longest_wait)
            with exam.away(other):
                exam.stop(other, allowed=allowed)
                exam.start(other)


def kill_majority(exam):
    servers = a_majority(exam)
    suffer(exam, f"kill {names(servers)}", _killed(*servers), servers, _START)


def expire_token(exam):
    """Consul and Nomad allow no token that ends in less than a minute."""
    cluster = exam.cluster
    fault = _between(cluster.write_token, lambda _: cluster.write_token(), 61)
    suffer(exam, "the token of the sidecars expires", fault, [], "token")


def revoke_token(exam):
    cluster = exam.cluster
    fault = _between(cluster.leader().revoke_token, lambda _: cluster.write_token(), cluster.token())
    suffer(exam, "revoke the token of the sidecars", fault, [], "token")
