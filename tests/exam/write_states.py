"""Situations in which the record of writes must tell good, slow, blocked and unknown writes apart."""

import re
import time
from collections import Counter
from contextlib import contextmanager
from itertools import cycle, product
from math import inf
from statistics import median

from lab.faults import probes_rate_limited, slow_disk, together, token_revoked
from lab.judges import judge
from lab.judges.belief import OUTAGES
from lab.judges.emergencies import failing_writes
from lab.judges.history import Rule, Span
from lab.waiting import PATIENCE, require, within
from lab.writer import BLOCKED, WRITE_TIMEOUT
from raft_exporter.health.history.write_periods import union
from raft_exporter.runtime.errors import DemoError
from tests.exam import clients, faults
from tests.exam.examination import names, recorded
from tests.exam.measured_writes import compare_seconds, expect_page, pages_since
from tests.exam.post_mortem import seconds_in

_LATE = 10.0
"""Seconds by which the status may differ from the writer."""
_PAGE_WITHIN = 70.0
"""Seconds: 40 s of failed probes, and the delivery."""
_LASTS = 150.0
CLIENT_TIMEOUT = 5.0
"""Seconds. The sidecars regard a write as failed only after this time."""
_FSYNCS = 9.4
"""A write on Vault takes as long as this number of fsyncs, including those of the writes before it."""
_COUNTER = "raft_cluster_writes_blocked_seconds_total"
_UNKNOWN = "RaftWritesUnknown"


class Watch:
    """Compares what the sidecars of ``servers`` report from now on with the history of the writer."""

    def __init__(self, exam, servers=None):
        self._exam, self._servers = exam, servers or exam.cluster.servers
        self._counted = {each: self.metric(each, _COUNTER) for each in self._servers}
        self.began = time.time()

    def metric(self, server, series):
        """Return the value of a series, None if the sidecar does not export it."""
        text = self._exam.cluster.sidecars[server.id].metrics() or ""
        found = re.search(rf"(?m)^{series}(?:{{.*}})? (\S+)$", text)
        return float(found[1]) if found else None

    def outages(self, longer_than=BLOCKED):
        """Return the start and the end of each time in which the writer failed through most servers."""
        spans = union((each.began, each.ended) for each in failing_writes(self._exam.history))
        return [(start, end) for start, end in spans if end > self.began and end - start > longer_than]

    def answers(self, since, until=inf):
        asked = {each.name for each in self._servers}
        return [
            each for each in self._exam.monitor.answers if each.name in asked and since <= each.at < until
        ]

    def expect(self, claim, is_true, since, until=inf):
        """Complain if an answer of a sidecar between two times refutes a claim."""
        answers = self.answers(since, until)
        self._exam.say(f"{claim}: the effects are {dict(Counter(each.effect for each in answers))}")
        if not answers:
            raise DemoError(f"no sidecar has answered while {claim}")
        if wrong := [each for each in answers if not is_true(each)]:
            times = f"{wrong[0].at - self.began:.0f} to {wrong[-1].at - self.began:.0f} s"
            self._exam.complain(f"{claim}, but {len(wrong)} answers from {times} differ, such as {wrong[0]}")

    def expect_pages(self, *allowed):
        """Expect exactly one page, with one of these names. Without a name, expect no page."""
        sent = [each.name for each in pages_since(self._exam, self.began)]
        if len(sent) != bool(allowed) or not set(sent) <= set(allowed):
            self._exam.complain(f"expected {' or '.join(sorted(allowed)) or 'no page'}, got {sent}")

    def expect_status(self):
        """Each sidecar must show each outage with its own start, and working writes after it."""
        outages = self.outages(_LATE)
        for (start, end), following in zip(outages, [*(each for each, _ in outages[1:]), inf], strict=True):

            def is_dated(answer, start=start):
                true = answer.at - start
                return answer.failed_for is not None and abs(answer.failed_for - true) <= max(
                    _LATE, true / 10
                )

            late = max(_LATE, (end - start) / 10)
            self._exam.say(f"an outage from {start - self.began:.0f} to {end - self.began:.0f} s")
            self.expect("writes fail", lambda each: each.writes is False, start + late, end - late)
            self.expect("writes have failed since that start", is_dated, start + late, end - late)
            self.expect("writes work", _says_working, end + late, following)

    def expect_durations(self, true=None, *, is_proven=True):
        """Compare the counters, Grafana, the report and the last messages with the blocked seconds.

        Unless the outage ``is_proven``, the report may also say that writes may have been blocked.
        """
        exam = self._exam
        if true is None:
            spans = [(start - self.began, end - start) for start, end in self.outages()]
            for at, took in spans:
                exam.say(f"after {at:.0f} s, the writer failed for {took:.1f} s")
            true = sum(took for _, took in spans)
        for server, before in self._counted.items():
            counted = self.metric(server, _COUNTER)
            if counted is None:
                exam.complain(f"the sidecar of {server.name} does not export {_COUNTER}")
            else:
                compare_seconds(exam, f"the counter of {server.name}", counted - (before or 0.0), true)
        compare_seconds(exam, "Grafana", exam.monitor.blocked_seconds(self._seconds()), true)
        report = self.report()
        compare_seconds(exam, "the report", (_blocked_in if is_proven else _doubted_in)(report), true)
        due = "Due to page" if true else "page due"  # without an outage, only the timeline has the page
        if pages_since(exam, self.began) and due not in report:
            exam.complain("a page has arrived, but the report has none that was due")
        for message in (each for each in exam.history.heard if each.at > self.began and not each.firing):
            found = re.search(r"Writes work again, after ([^.]+)\.", message.resolution)
            ended = [end - start for start, end in self.outages(_LATE) if end < message.at]
            if found and ended:
                seconds = seconds_in(found[1].replace(" ", "").replace("min", "m"))
                compare_seconds(exam, f"the last message of {message.name}", seconds, ended[-1])

    def report(self):
        exam, asked = self._exam, self._servers[-1]
        file = str(exam.cluster.home / f"writes-{time.time():.0f}.tar.gz")
        exam.command(asked, "bundle", "--to", file)
        return exam.command(asked, "report", file, "--last", f"{self._seconds()}s").stdout

    def until_resolved(self):
        """Wait until the cluster is healthy, and the receiver has heard of the end of each page."""
        exam = self._exam
        exam.until_healthy()
        exam.until_reported()
        exam.rest(pages_only=True)

        def are_resolved():
            last = {each.identity: each for each in exam.history.heard if each.at > self.began}
            return not any(each.firing and each.labels["severity"] == "critical" for each in last.values())

        within(60, are_resolved)
        time.sleep(exam.history.scrape_interval)

    def _seconds(self):
        return round(time.time() - self.began) + 1


def _says_working(answer):
    return answer.writes is True and answer.failed_for is None


def _says_blocked(answer):
    return answer.effect == "writes_blocked"


def _blocked_in(report):
    """Return the seconds for which a report calls blocked writes proven."""
    found = re.findall(
        r"Writes were blocked for ([\d.hms]+)|For ([\d.hms]+) of that time, it is proven", report
    )
    return sum(seconds_in(whole or part) for whole, part in found)


def _doubted_in(report):
    """Return the seconds for which a report says that writes were blocked, or may have been."""
    return sum(map(seconds_in, re.findall(r"Writes (?:were|may have been) blocked for ([\d.hms]+)", report)))


def _refuse_restarts(exam, asked, working, until):
    """Until a time, ask the sidecars in turn about each working server. None may allow a restart."""
    pairs = list(product(asked, working))
    for host, server in cycle(exam.random.sample(pairs, len(pairs))):
        if exam.command(host, "safe-to-restart", server.host).returncode == 0:
            exam.complain(f"the sidecar of {host.name} allows the restart of {server.name}")
        if time.time() > until:
            return
        time.sleep(5)


def _expect_lasting_page(exam, began, asked, working):
    """Expect a page, and no yes for a restart. At the end, the first page must still fire."""
    time.sleep(2 * _LATE)
    _refuse_restarts(exam, asked, working, began + _PAGE_WITHIN)
    expect_page(exam, began, _PAGE_WITHIN + exam.history.longer_scrape)
    _refuse_restarts(exam, asked, working, began + _LASTS)
    for page in pages_since(exam, began):
        if page.ended < inf:
            exam.complain(f"{page.name} ends after {page.ended - began:.0f} s, while writes fail")


def _expect_yes(exam):
    if not exam.is_safe(exam.follower(), judge.CATCH_UP + judge.KEEPS_UP + judge.YES_WITHIN):
        exam.complain("writes work, but no restart is safe")


def majority_of_other_ca(exam):
    """Two servers restart with certificates of another CA. Only the third one's probe can tell."""
    cluster, watch = exam.cluster, Watch(exam)
    spoiled = faults.a_majority(exam)[::-1]
    (third,) = (each for each in cluster.servers if each not in spoiled)
    exam.say(f"restart {names(spoiled)} with certificates of another CA")
    with exam.away(*spoiled):
        for server in spoiled:
            server.stop(patience=30)
            cluster.certificates.issue_untrusted(server.host)
            server.start()
        began = time.time()
        _expect_lasting_page(exam, began, cluster.servers, [third])
        watch.expect("writes fail", _says_blocked, began + _PAGE_WITHIN)
        exam.command(third, "health")
        for server in spoiled:
            cluster.certificates.issue(server.host, server.tls_name)
            server.reload()
        exam.until_healthy()
    watch.until_resolved()
    watch.expect_pages("RaftNoLeader")
    watch.expect_durations()


def two_outages(exam):
    """A majority dies. One of its servers returns, and dies again after writes have worked for 30 s."""
    watch, dead = Watch(exam), faults.a_majority(exam)
    exam.say(f"kill {names(dead)}")
    with exam.away(*dead):
        for server in dead:
            server.kill()
        time.sleep(45)
        with exam.away(dead[0]):
            exam.start(dead[0])
            require("a write", lambda: exam.history.wait_for_write(time.time() - 1)[0])
        time.sleep(30)
        exam.say(f"kill {dead[0].name} again")
        with exam.away(dead[0]):
            dead[0].kill()
            time.sleep(75)
            exam.start(*dead)
            exam.until_healthy()
    watch.until_resolved()
    if len(watch.outages(_LATE)) != 2:
        raise DemoError(f"expected two outages, got {watch.outages(_LATE)}")
    watch.expect_status()
    watch.expect_durations()
    heard = (each for each in exam.history.heard if each.at > watch.began and not each.firing)
    texts = [each.resolution for each in heard if "Writes work again, after" in each.resolution]
    if len(texts) < 2 and "That was the last of 2 outages." not in "".join(texts):
        exam.complain(f"the last messages do not tell of two outages: {texts}")


@contextmanager
def _slow_disks(exam, seconds):
    """Let each write take about so many seconds. Yield the start. DemoError if writes took another time."""
    cluster, leader = exam.cluster, exam.cluster.leader()
    exam.say(f"all disks are slow, so that a write takes about {seconds:g} s")
    exam.writer.timeout = CLIENT_TIMEOUT
    try:
        with exam.away(*cluster.servers):
            with together(*(slow_disk(each, seconds / _FSYNCS) for each in cluster.servers)):
                began = time.time()
                yield began
                writes = exam.history.writes_since(began + _LATE)
                took = median(_timed_write(leader) for _ in range(3 if seconds > CLIENT_TIMEOUT else 7))
            worked = sum(each.acknowledged for each in writes)
            exam.say(f"a write took {took:.1f} s, and {worked} of {len(writes)} were in time")
            exam.until_healthy()
    finally:
        exam.writer.timeout = WRITE_TIMEOUT
    # Writes that their clients have abandoned still queue up, so late writes have no upper limit.
    if not seconds / 1.5 < took < (seconds * 1.5 if seconds < CLIENT_TIMEOUT else inf):
        raise DemoError(f"expected writes of about {seconds:g} s, got {took:.1f} s")


def _timed_write(server):
    began = time.time()
    server.put("timed", "1", timeout=60)
    return time.time() - began


def _working_slowly(exam, seconds, *, leaders_doubts=0):
    """Expect a ticket and working writes. The leader's sidecar may say "unknown" ``leaders_doubts`` times."""
    watch, leader = Watch(exam), exam.cluster.leader()
    with _slow_disks(exam, seconds):
        time.sleep(_LASTS)
        exam.command(exam.follower(), "health")
        exam.command(exam.follower(), "safe-to-restart", exam.follower().host)
    watch.until_resolved()
    watch.expect_pages()
    sent = [each.name for each in judge.new_notifications(exam.history, watch.began)]
    if sent != ["RaftCommitSlow"]:
        exam.complain(f"expected only RaftCommitSlow, got {sent}")
    doubts = [each for each in watch.answers(watch.began) if (each.name, each.writes) == (leader.name, None)]
    excused = doubts[:leaders_doubts]
    watch.expect(
        "writes work", lambda each: (each.writes or each in excused) and not _says_blocked(each), watch.began
    )
    return watch


def slow_writes(exam):
    """Each write takes 1.6 s. That is no blocked time."""
    _working_slowly(exam, 1.6).expect_durations(true=0.0)


def slower_writes(exam):
    """Each write takes 3 s. The counter counts from 2 s, but the report must not call that an outage."""
    # A known wrong report: on such a disk, the leader's API can pause for 2 s, as it does before a hang.
    watch = _working_slowly(exam, 3.0, leaders_doubts=3)
    compare_seconds(exam, "the report", _blocked_in(watch.report()), 0.0)


def _too_late(exam, pages, is_true):
    """Let each write take 10 s, and expect one of these pages. ``is_true`` judges the answers after it."""
    watch, servers = Watch(exam), exam.cluster.servers
    with _slow_disks(exam, 10.0) as began:
        _expect_lasting_page(exam, began, servers, servers)
        exam.command(exam.follower(), "health")
        watch.expect("no sidecar is healthy", _has_doubts, began + 2 * _LATE)
        watch.expect("the page is true", is_true, began + _PAGE_WITHIN)
    watch.until_resolved()
    watch.expect_pages(*pages)
    return watch


def _has_doubts(answer):
    return answer.status != "ok" and answer.effect != "healthy" and answer.writes is not True


def late_writes(exam):
    """Each write succeeds, but only after its client has given up."""
    _too_late(exam, OUTAGES, _says_blocked).expect_durations()


def late_writes_without_reports(exam):
    """Each sidecar knows only its own probe, so it can only suspect an outage."""
    with together(*(each.without_reports() for each in exam.cluster.sidecars.values())):
        time.sleep(judge.CATCH_UP)
        _too_late(exam, {_UNKNOWN, *OUTAGES}, _has_doubts).expect_durations(is_proven=False)


def late_writes_two_probes(exam):
    """Only the sidecars of two followers have the write probe."""
    cluster, probed = exam.cluster, exam.random.sample(exam.cluster.followers(), 2)
    others = (cluster.sidecars[each.id] for each in cluster.servers if each not in probed)
    with together(*(each.without_write_probe() for each in others)):
        time.sleep(judge.CATCH_UP)
        _too_late(exam, OUTAGES, _says_blocked).expect_durations()


def successor_takes_over(exam):
    """The leader's audit disk is full. After a minute, the operator kills the leader."""
    cluster, watch, leader = exam.cluster, Watch(exam), exam.cluster.leader()
    exam.say(f"the audit log of {leader.name} is full")
    with exam.away(leader):
        with leader.audit_disk.full():
            expect_page(exam, watch.began, _PAGE_WITHIN + exam.history.longer_scrape)
            time.sleep(max(watch.began + 60 - time.time(), 0))
            exam.say(f"kill {leader.name}")
            leader.kill()
            exam.expect_writes(Rule.ADVICE_WORKS, "the operator killed the leader", faults.ADVICE_WITHIN)
            resumed, successor = time.time(), cluster.leader()
            time.sleep(2 * _LATE)
        exam.start(leader)
        exam.until_healthy()
    watch.until_resolved()
    watch.expect_pages("RaftLeaderUnresponsive")
    watch.expect("writes work", lambda each: each.writes and not _says_blocked(each), resumed + _LATE)
    watch.expect_durations()
    blame = rf"(?:although|leader) (?:{successor.name}|{re.escape(successor.host)}) is"
    texts = [watch.report(), *(str(each) for each in exam.history.heard if each.at > watch.began)]
    if found := re.search(f".*{blame}.*", "\n".join(texts)):
        exam.complain(f"a text blames the new leader: {found[0]}")


def only_sidecar_on_follower(exam):
    """The cluster has one sidecar, which has never had a report. The leader's disk hangs."""
    cluster, leader, server = exam.cluster, exam.cluster.leader(), exam.follower()
    others = [each for each in cluster.servers if each is not server]
    exam.say(f"only {server.name} has a sidecar")
    exam.monitor.scrape_only([cluster.sidecars[server.id].address])
    with recorded(exam.history.stopped_sidecars, others), recorded(exam.history.lone_sidecars, [server]):
        for other in others:
            cluster.sidecars[other.id].stop()
        cluster.replace_sidecar(server)
        time.sleep(judge.ALERT_DELAY)
        watch = Watch(exam, [server])
        exam.say(f"the disk of {leader.name} hangs")
        with exam.away(leader):
            with leader.disk.hanging():
                _expect_lasting_page(exam, watch.began, [server], cluster.followers())
                exam.command(server, "health")
                watch.expect("the sidecar is not healthy", _has_doubts, watch.began + _LATE)
            exam.until_healthy()
        watch.until_resolved()
        watch.expect_pages(_UNKNOWN)
        watch.expect_durations(is_proven=False)
        cluster.repair()
    exam.monitor.scrape_all()
    exam.monitor.until_scraped()


def sealed_beside_refused_token(exam):
    """All servers return sealed, and refuse the token. The quorum returns, but one server stays sealed."""
    cluster, watch, last = exam.cluster, Watch(exam), exam.follower()
    others = [each for each in cluster.servers if each is not last]
    members = *cluster.servers, *cluster.bystanders
    exam.say("revoke the token of the sidecars, and restart all servers")
    with exam.away(last):
        with token_revoked(cluster), recorded(exam.history.revoked_tokens, members):
            with exam.away(*others):
                for server in cluster.servers:
                    server.kill()
                for server in cluster.servers:
                    server.start()
                time.sleep(40)
                exam.say(f"unseal {names(others)}")
                cluster.unseal(others)
                require("a write", lambda: exam.history.wait_for_write(time.time() - 1)[0])
            resumed = time.time()
            # A known wrong report: without a token, no probe can tell, and ``no_leader`` ends late.
            exam.history.unnoticed_repairs.append(Span("", resumed - 1, resumed + _LATE))
            time.sleep(90)
            watch.expect("writes work", lambda each: each.writes is not False, resumed + _LATE)
        exam.say(f"give the sidecars a new token, and unseal {last.name}")
        cluster.unseal([last])
        exam.until_healthy()
    watch.until_resolved()
    watch.expect_durations()


def rate_limit(exam):
    """A quota refuses the probes, while all other writes work."""
    watch, server = Watch(exam), exam.follower()
    refusals = 'raft_write_probes_total{result="cant_tell"}'
    before = watch.metric(server, re.escape(refusals)) or 0.0
    exam.say("a rate limit refuses the write probes")
    with probes_rate_limited(exam.cluster):
        time.sleep(90)
        exam.command(server, "doctor")
        _expect_yes(exam)
    if (watch.metric(server, re.escape(refusals)) or 0.0) < before + 5:
        exam.complain(f"{refusals} does not count the refused probes")
    # The counter has no series while no probe can tell, and the pauses between refused probes double.
    within(PATIENCE, lambda: all(watch.metric(each, _COUNTER) is not None for each in exam.cluster.servers))
    watch.until_resolved()
    watch.expect_pages()
    watch.expect("writes work", _says_working, watch.began)
    watch.expect_durations(true=0.0)


def follower_probe_fails(exam):
    """One follower can't forward. That is a ticket, and no blocked time."""
    watch = Watch(exam)
    clients.follower_cannot_forward(exam)
    watch.until_resolved()
    watch.expect("writes work", _says_working, watch.began)
    watch.expect_durations(true=0.0)


def standby_probes_fail(exam):
    """The standbys only redirect, and the leader's probe works. Writes count as blocked."""
    watch = Watch(exam)
    clients.standbys_cannot_forward(exam)
    watch.until_resolved()
    start, end = max(watch.outages(), key=lambda span: span[1] - span[0])
    watch.expect("writes fail", lambda each: each.writes is False, start + _LATE, end - BLOCKED)
    watch.expect_durations()
