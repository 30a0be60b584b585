"""What a person hears about writes if faults come and go, the token is revoked, or the cause changes."""

import re
import time
from contextlib import contextmanager
from math import inf

from lab.faults import (
    closed_ports,
    firewall,
    raft_ports_cut,
    slow_disk,
    together,
    token_revoked,
)
from lab.judges import judge
from lab.judges.bad_time import CALLS_BLOCKED, CALM, NEEDS_A_PAGE, NEEDS_A_TICKET
from lab.judges.belief import first_messages
from lab.network import SIDECAR_PORT
from lab.waiting import require, within
from lab.writer import WRITE_TIMEOUT
from tests.exam import faults
from tests.exam.examination import names, recorded
from tests.exam.measured_writes import expect_page, idle, pages_since
from tests.exam.write_states import CLIENT_TIMEOUT, Watch

_UNMEASURED = 5.0
"""Seconds of a burst that can pass before the next write probe is sent."""
_DELIVERY = 60.0
_BLIND_PAGE_WITHIN = 105.0
"""Seconds: a minute without a commit, the reports, and the delivery."""
_UNPROVEN_AFTER = 75.0
"""Seconds without a commit after which no sidecar without a token may say that writes work."""
_UNKNOWN = "RaftWritesUnknown"


def _heard(exam, since):
    return [each for each in exam.history.heard if each.at > since]


def _print_messages(exam, since):
    for each in _heard(exam, since):
        exam.say(f"MESSAGE after {each.at - since:.0f} s, {each.labels['severity']}: {each}")


def _expect_words(exam, message, words):
    if not re.search(words, str(message)):
        exam.complain(f"a message lacks the words {words!r}: {message}")


def _recur(exam, *, fsync, seconds, period, bad_seconds, severity):
    """Slow all disks for some ``seconds`` of each ``period``, until a notification of that severity arrives.

    It is due after so many ``bad_seconds``, and must end after the calm time. Return all first messages.
    """
    cluster, began = exam.cluster, time.time()
    due = began + period * bad_seconds / (seconds - _UNMEASURED) + _DELIVERY + exam.history.longer_scrape

    def sent():
        return [each for each in _heard(exam, began) if each.labels["severity"] == severity]

    exam.say(f"each fsync takes {fsync:g} s, for {seconds:g} s of each {period:g} s")
    exam.writer.timeout = CLIENT_TIMEOUT
    try:
        with exam.away(*cluster.servers):
            while not sent() and time.time() < due:
                with together(*(slow_disk(each, fsync) for each in cluster.servers)):
                    time.sleep(seconds)
                repaired = time.time()
                within(period - seconds, sent)
            exam.command(exam.follower(), "status")
            exam.until_healthy()
    finally:
        exam.writer.timeout = WRITE_TIMEOUT
    if not sent():
        exam.complain(f"no notification of the severity {severity} arrives within {due - began:.0f} s")
    within(repaired + CALM - time.time(), lambda: not exam.monitor.active(), interval=3)
    exam.rest()
    _print_messages(exam, began)
    return list(first_messages(_heard(exam, began)))


def slowness_recurs(exam):
    """Writes are slow for less than half of any three minutes, and for more than a fifth of fifteen."""
    sent = _recur(exam, fsync=0.12, seconds=35, period=85, bad_seconds=NEEDS_A_TICKET, severity="warning")
    if [each.name for each in sent] != ["RaftCommitSlow"]:
        exam.complain(f"expected only RaftCommitSlow, got {[each.name for each in sent]}")
    for ticket in sent[:1]:
        _expect_words(exam, ticket, "of the last 15 minutes")


def outages_recur(exam):
    """Each outage is too short for a page, and five voters have too few of them in any five minutes."""
    sent = _recur(exam, fsync=1.5, seconds=25, period=56, bad_seconds=NEEDS_A_PAGE, severity="critical")
    if (pages := [each.name for each in sent if each.labels["severity"] == "critical"]) != ["RaftNoLeader"]:
        exam.complain(f"expected one page RaftNoLeader, got {pages}")


def revoked_token(exam):
    """Without a token, the cluster is busy, then its leader's disk hangs, and then it is idle."""
    began = time.time()
    with _revoked(exam):
        _busy_without_token(exam)
        watch = Watch(exam)
        _hung_without_token(exam, watch)
    watch.until_resolved()
    watch.expect_pages(_UNKNOWN, "RaftLeaderUnresponsive")
    _idle_without_token(exam)
    exam.rest()
    _print_messages(exam, began)


@contextmanager
def _revoked(exam):
    """The new token at the end also ends the page, which would otherwise wait for five minutes of commits."""
    exam.say("revoke the token of the sidecars")
    with token_revoked(exam.cluster), recorded(exam.history.revoked_tokens, exam.cluster.servers):
        yield
    exam.say("give the sidecars a new token")


def _busy_without_token(exam):
    began = time.time()
    within(judge.ENDED_WITHIN, lambda: judge.new_notifications(exam.history, began))
    time.sleep(max(began + _BLIND_PAGE_WITHIN + exam.history.longer_scrape - time.time(), 0))
    exam.command(exam.follower(), "health")
    if (sent := {each.name for each in judge.new_notifications(exam.history, began)}) != {"RaftTokenRefused"}:
        exam.complain(f"expected only RaftTokenRefused in a busy cluster, got {sorted(sent)}")


def _hung_without_token(exam, watch):
    leader, asked = exam.cluster.leader(), exam.follower()
    exam.say(f"the disk of {leader.name} hangs")
    with exam.away(leader):
        with leader.disk.hanging():
            _expect_blind_page(exam, watch)
            if exam.command(asked, "safe-to-restart", asked.host).returncode == 0:
                exam.complain(f"the sidecar of {asked.name} allows a restart")
        exam.cluster.repair()
        exam.until_healthy()


def _idle_without_token(exam):
    """Only Consul answers a consistent read without a token. An idle Vault looks like a hung one.

    Nomad commits an entry of its own now and then, so a page and no page can both be right there.
    """
    if exam.cluster.kind.system == "nomad":
        return
    has_sign = exam.cluster.kind.system == "consul"
    exam.say("no client writes")
    with idle(exam), _revoked(exam):
        watch = Watch(exam)
        if has_sign:
            time.sleep(_BLIND_PAGE_WITHIN + exam.history.longer_scrape)
            exam.command(exam.follower(), "health")
        else:
            _expect_blind_page(exam, watch)
    watch.until_resolved()
    watch.expect_pages(*[] if has_sign else [_UNKNOWN])


def permissions_lost(exam):
    """The token stays valid, but its policy allows nothing. No probe has a result, and no client writes."""
    cluster, watch = exam.cluster, Watch(exam)
    exam.say("the policy of the sidecars loses all permissions, and no client writes")
    with idle(exam):
        try:
            cluster.leader().token('path "nothing" { capabilities = ["read"] }')  # it replaces the policy
            _expect_blind_page(exam, watch)
        finally:
            cluster.write_token()
    watch.until_resolved()
    _print_messages(exam, watch.began)
    watch.expect_pages(_UNKNOWN)


def _expect_blind_page(exam, watch):
    expect_page(exam, watch.began, _BLIND_PAGE_WITHIN + exam.history.longer_scrape)
    time.sleep(max(watch.began + _UNPROVEN_AFTER + 10 - time.time(), 0))
    if "Writes still work" in exam.command(exam.cluster.servers[0], "health").stdout:
        exam.complain("health says that writes still work")
    watch.expect("nothing shows a commit", lambda each: not each.writes, watch.began + _UNPROVEN_AFTER)


@contextmanager
def _new_connections_dropped(exam, server):
    others = ",".join(each.host for each in exam.cluster.servers if each is not server)
    rule = f"INPUT -s {others} -p tcp --syn --dport {server.raft_port} -j DROP"
    exam.say(f"a firewall on {server.name} drops new connections to its Raft port")
    with exam.away(server), firewall(exam.cluster, server, rule):
        yield


def firewall_spares_open_connections(exam):
    """The followers still forward each write to the leader. The page must say so, and count no outage."""
    watch = Watch(exam)
    with _new_connections_dropped(exam, exam.cluster.leader()):
        expect_page(exam, watch.began, _DELIVERY + exam.history.longer_scrape)
        time.sleep(30)
        exam.command(exam.follower(), "status")
    watch.until_resolved()
    _print_messages(exam, watch.began)
    watch.expect_pages("RaftLeaderUnresponsive")
    for text in (*map(str, _heard(exam, watch.began)), watch.report()):
        if CALLS_BLOCKED.search(text) or "writes may be blocked for" in text:
            exam.complain(f"writes work, but a text says: {text}")
    watch.expect("writes work", lambda each: each.effect != "writes_blocked", watch.began + 30)
    if exam.cluster.variant.write_probe:
        for page in _heard(exam, watch.began)[:1]:
            _expect_words(exam, page, "Writes work, but may stop")
        watch.expect_durations(true=0.0)


def firewalls_spare_open_connections(exam):
    """No sidecar reaches another host, but Raft keeps committing. No text may call the quorum lost."""
    cluster, watch = exam.cluster, Watch(exam)

    def rules(server):
        others = ",".join(each.host for each in cluster.servers if each is not server)
        return (
            f"INPUT -s {others} -p tcp --syn --dport {server.raft_port} -j DROP",
            f"INPUT -s {others} -p tcp --dport {SIDECAR_PORT} -j DROP",
        )

    exam.say("firewalls on all servers drop new connections to the Raft port, and the sidecars' reports")
    firewalls = (firewall(cluster, server, rule) for server in cluster.servers for rule in rules(server))
    with exam.away(*cluster.servers), together(*firewalls):
        expect_page(exam, watch.began, _DELIVERY + exam.history.longer_scrape)
        shown = [exam.command(server, "status").stdout for server in cluster.servers]
    watch.until_resolved()
    _print_messages(exam, watch.began)
    for text in (*map(str, _heard(exam, watch.began)), *shown):
        if CALLS_BLOCKED.search(text) or re.search(r"quorum (is |may be )?lost", text):
            exam.complain(f"writes work, but a text says: {text}")


def witness_of_outage_dies(exam):
    """One follower is cut off, and the other one's disk hangs. After the page, the leader's sidecar dies."""
    cluster, leader, began = exam.cluster, exam.cluster.leader(), time.time()
    cut_off, hung = exam.random.sample(cluster.followers(), 2)
    exam.say(f"a firewall cuts off the Raft port of {cut_off.name}, and the disk of {hung.name} hangs")
    with exam.away(cut_off, hung):
        with closed_ports(cluster, cut_off, cut_off.raft_port), hung.disk.hanging():
            expect_page(exam, began, _DELIVERY + exam.history.longer_scrape)
            exam.say(f"kill the sidecar of {leader.name}")
            with recorded(exam.history.stopped_sidecars, [leader]):
                cluster.sidecars[leader.id].kill()
                time.sleep(2 * _DELIVERY)
                exam.command(cut_off, "health")
            if not any(each.ended == inf for each in pages_since(exam, began)):
                exam.complain("no page is open, although writes fail")
        cluster.repair()
        exam.until_healthy()
    exam.rest()
    _print_messages(exam, began)


def outage_changes_its_cause(exam):
    """A majority dies. When it returns, firewalls keep the servers apart, and that needs another step."""
    cluster, watch, dead = exam.cluster, Watch(exam), faults.a_majority(exam)
    exam.say(f"kill {names(dead)}")
    with exam.away(*cluster.servers):
        for server in dead:
            server.kill()
        expect_page(exam, watch.began, _DELIVERY + exam.history.longer_scrape)
        exam.say("firewalls drop the connections between the servers")
        with raft_ports_cut(cluster):
            exam.start(*dead)
            expect_page(exam, time.time(), 2 * _DELIVERY + exam.history.longer_scrape)
            require("the first page ends", lambda: not all(each.firing for each in _heard(exam, watch.began)))
        exam.until_healthy()
    watch.until_resolved()
    _print_messages(exam, watch.began)
    ended = next(each for each in _heard(exam, watch.began) if not each.firing)
    if CALLS_BLOCKED.search(ended.resolution) or ended.says_that_writes_work:
        exam.complain(f"this is not true both during the outage and after it: {ended}")
