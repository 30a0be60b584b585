"""Faults. Each lasts until it has been notified, and meanwhile the operator does what the sidecars allow."""

import os
import re
import signal
import time
from contextlib import ExitStack

from lab.faults import (
    cut_between,
    entries_lost,
    failing_snapshots,
    frozen,
    hung_api,
    isolated,
    killed,
    powered_off,
    raft_ports_cut,
    sealed,
    throttled,
    together,
    token_expiring,
    token_revoked,
)
from lab.judges import judge
from lab.judges.history import Rule
from lab.network import SIDECAR_PORT
from lab.recordings.traces import LINGER
from lab.timeline import Span
from lab.waiting import require, within
from raft_exporter.cluster.quorum import majority
from tests.exam.claimed import with_substitutes
from tests.exam.disturbances import disturb
from tests.exam.examination import names, recorded
from tests.exam.routine import replace_hosts

_NOTIFIED_WITHIN = 150.0
"""Seconds. The slowest alerts of these faults need a minute."""
_UNSEEN_FOR = 45.0
"""Seconds of a fault that the sidecars need not see. It is enough for a silent outage."""
_SHORTEST = 25.0
"""Seconds, so that the alerts that follow the first one can begin too."""
ADVICE_WITHIN = 90.0
"""Seconds for a server to start, and for an election."""

DEPOSED = "RaftLeaderDeposed"
_START = r"\b(re)?start\b|\bbring\b"
_KILL = re.compile("[Rr]un kill -9")
"""The first step. The page about an audit log names it only as the last resort."""
NETWORK = r"network|firewall|connection|packets"


def suffer(exam, what, fault, impaired, cure, *, visible=True, raises=()):
    """Cause the ``fault``, a context that impairs some servers, and wait until the cluster has recovered.

    An advice that matches ``cure`` leads the operator to the cause. A ``visible`` fault must be notified.
    Most sidecars must also report one of the checks that it ``raises``, about the server if it impairs one.
    """
    exam.say(what)
    span = Span(what, time.time())
    with exam.away(*impaired):
        with ExitStack() as stack:
            stack.enter_context(fault)
            if visible and raises:
                exam.expect_check(raises, impaired[0] if len(impaired) == 1 else None, _NOTIFIED_WITHIN)
            await_notification(exam, span, visible=visible)
            time.sleep(max(span.began + _SHORTEST - time.time(), 0))
            exam.numbers.compare(is_calm=False)
            disturb(exam)
            exam.prolong_emergency()
            if _is_blocked(exam):
                _follow_first_step(exam, span, cure, stack.close)
            elif impaired:
                exam.ask_the_wrong_side(impaired)
                if exam.has_disturbances:
                    _take_risks(exam, impaired)
            exam.say("end the fault")
        if ended := exam.cluster.repair():
            exam.say(f"start {', '.join(ended)}")
        exam.cluster.until_healthy()
    exam.expect_data(span.began)


def await_notification(exam, fault, *, visible=True):
    seconds = _NOTIFIED_WITHIN + exam.history.longer_wait if visible else _UNSEEN_FOR
    within(seconds + exam.history.longer_scrape, lambda: judge.new_notifications(exam.history, fault.began))
    time.sleep(LINGER * exam.cluster.variant.recorded)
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
    to_kill = [exam.monitor.names.get(each.peer) for each in alerts if _KILL.search(each.description)]
    for server in filter(None, to_kill):
        if server.running:
            os.kill(server.pid, signal.SIGKILL)  # the process ends only when its disk works
    if not to_kill and re.search(cure, advice, re.IGNORECASE):
        end_fault()
        exam.cluster.repair()
    exam.expect_writes(Rule.ADVICE_WORKS, f"the operator followed the advice ({advice})", ADVICE_WITHIN)


def _sees_logs(exam):
    """Without a token, the sidecars know neither the data directory nor the logs (docs/systems.md)."""
    return exam.cluster.variant.reads_api


def a_majority(exam):
    """Return so many servers that the others are no quorum, the leader first."""
    servers = exam.cluster.servers
    count = len(servers) - majority(len(servers))
    return [exam.cluster.leader(), *exam.random.sample(exam.cluster.followers(), count)]


def kill(exam, server):
    suffer(exam, f"kill {server.name}", killed(server), [server], _START, raises=["peer_offline"])


def freeze(exam, server):
    raises = ["peer_stalled", "peer_offline"]
    suffer(exam, f"freeze {server.name}", frozen(server), [server], _START, raises=raises)


def power_off(exam, server):
    suffer(exam, f"power off {server.name}", powered_off(exam.cluster, server), [server], _START)


def isolate(exam, server):
    suffer(exam, f"isolate {server.name}", isolated(exam.cluster, server), [server], NETWORK)


def hang_disk(exam, server):
    of_leader = with_substitutes("leader_stalled", server.system, exam.cluster.variant)
    raises = of_leader if server.leads() else ["peer_stalled", "replication_stalled"]
    what = f"the disk of {server.name} hangs"
    suffer(exam, what, server.disk.hanging(), [server], "disk", visible=_sees_logs(exam), raises=raises)


def fill_disk(exam, server):
    what = f"the disk of {server.name} is full"
    suffer(exam, what, server.disk.full(), [server], "disk", visible=_sees_logs(exam), raises=["disk_full"])


def hang_audit_log(exam, server):
    what = f"the audit log of {server.name} hangs"
    suffer(exam, what, server.audit_disk.hanging(), [server], "audit", raises=["leader_unresponsive"])


def fill_audit_log(exam, server):
    what = f"the audit log of {server.name} is full"
    suffer(exam, what, server.audit_disk.full(), [server], "audit", raises=["leader_unresponsive"])


def seal(exam, server):
    suffer(exam, f"seal {server.name}", sealed(server), [server], "unseal")


def hang_api(exam, server):
    what, fault = f"the API of {server.name} hangs", hung_api(exam.cluster, server)
    suffer(exam, what, fault, [server], _START, raises=["leader_unresponsive"])


def lose_entries(exam, server):
    """A new TLS connection begins with a long packet too, so the member can also lose its heartbeats."""
    what, fault = f"entries for {server.name} are lost", entries_lost(exam.cluster, server)
    raises = [] if server.tls else ["replication_stalled"]
    suffer(exam, what, fault, [server], NETWORK, visible=_sees_logs(exam), raises=raises)


def lose_all_entries(exam):
    """The leader keeps its followers by heartbeats, but commits nothing."""
    cluster = exam.cluster
    what, fault = "entries for all followers are lost", entries_lost(cluster, *cluster.followers())
    suffer(exam, what, fault, cluster.servers, NETWORK, raises=["commit_stalled"])


def kill_sidecar(exam, server):
    suffer(exam, f"kill the sidecar of {server.name}", killed(exam.cluster.sidecars[server.id]), [], _START)


def freeze_sidecar(exam, server):
    suffer(exam, f"freeze the sidecar of {server.name}", frozen(exam.cluster.sidecars[server.id]), [], _START)


def cut_link(exam):
    """Cut the link between two random servers. If one of them leads, the other one can't confirm writes."""
    pair = exam.random.sample(exam.cluster.servers, 2)
    impaired = [each for each in pair if not each.leads()] if any(each.leads() for each in pair) else []
    fault = cut_between(exam.cluster, pair[:1], pair[1:])
    link = Span(names(pair), time.time())
    exam.history.broken_links += [] if impaired else [link]
    try:
        with recorded(exam.history.unreachable, pair):
            suffer(exam, f"cut the link between {link.name}", fault, impaired, NETWORK)
    finally:
        link.ended = time.time()


def cut_one_way(exam):
    """A random server can't use its connections to another one. Those of the other one still work."""
    source, target = exam.random.sample(exam.cluster.servers, 2)
    ports = f"-p tcp -m multiport --dports {target.raft_port},{SIDECAR_PORT}"
    fault = exam.cluster.network.cut([(source.number, target.number)], ports)
    impaired = [target] if source.leads() else [source] if target.leads() else []
    with recorded(exam.history.unreachable, [target]):
        suffer(exam, f"{source.name} can't connect to {target.name}", fault, impaired, NETWORK)


def lose_packets(exam, server):
    fault = isolated(exam.cluster, server, "-m statistic --mode random --probability 0.1")
    suffer(exam, f"a tenth of the packets of {server.name} is lost", fault, [server], NETWORK, visible=False)


def slow_down(exam, server):
    suffer(exam, f"{server.name} gets little CPU time", throttled(server), [server], _START, visible=False)


def fail_snapshots(exam, server):
    """The alert needs 100,000 entries. Until then, all other answers must stay true."""
    suffer(exam, f"{server.name} can't store snapshots", failing_snapshots(server), [], "disk", visible=False)


def cut_raft(exam):
    what, fault = "the servers do not reach each other", raft_ports_cut(exam.cluster)
    suffer(exam, what, fault, exam.cluster.servers, NETWORK, raises=["no_leader"])


def keep_leader_active(exam):
    """Isolate a leader that joined with a repeated unseal key. It stays active until its restart."""
    cluster = exam.cluster
    replace_hosts(exam, impatient=True)
    exam.until_reported()  # no probe would see writes work for a second between two failovers
    server = cluster.leader()
    exam.say(f"isolate {server.name} until it has lost its leadership")
    with exam.away(server):
        with isolated(cluster, server):
            require(
                "another leader", lambda: any(each.leads() for each in cluster.servers if each is not server)
            )
        span = Span(f"{server.name} stays active", time.time())
        with exam.away(server):  # this is a new fault, after an election that may have paged by itself
            within(_NOTIFIED_WITHIN, lambda: any(each.name == DEPOSED for each in exam.monitor.active()))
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
    suffer(exam, f"kill {names(servers)}", killed(*servers), servers, _START, raises=["quorum_lost"])


def power_off_majority(exam):
    servers = a_majority(exam)
    fault = together(*(powered_off(exam.cluster, each) for each in servers))
    suffer(exam, f"power off {names(servers)}", fault, servers, _START)


def expire_token(exam):
    what = "the token of the sidecars expires"
    suffer(exam, what, token_expiring(exam.cluster), [], "token", raises=["token_refused"])


def revoke_token(exam):
    suffer(exam, "revoke the token of the sidecars", token_revoked(exam.cluster), [], "token")
