"""What all steps use: the cluster, its clients and its monitoring, and the actions of an operator."""

import shlex
import subprocess
import time
from contextlib import contextmanager
from math import inf

from lab.alertmanager_example import GROUP_INTERVAL
from lab.faults import slow_entries
from lab.judges import emergencies, judge
from lab.judges.history import Promise, Readback, Rule
from lab.programs import find
from lab.servers.cluster import require_hosts
from lab.timeline import Span
from lab.waiting import PATIENCE, require, within
from tests.exam.claimed import checks_of, with_substitutes
from tests.exam.comparison import Comparison
from tests.exam.plan import read_plan

_LAST_WRITES = 40
_ALERT_LATENCY = 12.0
"""Seconds from a report of a sidecar to its alert: a scrape, and the evaluation of the rules."""


def require_examination(system, *, oldest=False):
    """Raise MissingError if this machine can't examine a system."""
    require_hosts(system, oldest=oldest)
    find("prometheus")
    find("alertmanager")


class Examination:
    """Records each action in the history, so that the judge knows what was promised."""

    has_disturbances = True
    """During a fault, sidecars and hosts also fail, and the operator takes the risks that are allowed."""
    recurring_fault_lasts = 240.0
    """Seconds for which a step repeats a short fault, such as the pause of a leader."""

    def __init__(self, cluster, writer, monitor, history, timeline):
        self.cluster, self.writer, self.monitor = cluster, writer, monitor
        self.history, self.timeline = history, timeline
        self.random = None
        """Set for each step."""
        self.election_limit = 6 * cluster.kind.election_timeout + 15
        """Seconds: two timeouts to notice the loss, four for split votes, and the start of the new leader."""
        self.longest_wait = 60.0 if cluster.variant.reads_api else judge.YES_WITHIN
        """Seconds after which routine work continues without a yes, so that its step is completed."""
        self.alert_latency = _ALERT_LATENCY + history.longer_scrape
        self.numbers = Comparison(cluster, history)
        self._endless = []

    def say(self, text):
        self.timeline.say(f"  {text}")

    def follower(self):
        """Return a random follower."""
        return self.random.choice(self.cluster.followers())

    def working(self):
        """Return the members that run, and that no step impairs."""
        impaired = {each.name for each in self.history.absences if each.ended > time.time()}
        return [each for each in self.cluster.servers if each.running and each.name not in impaired]

    def command(self, server, *arguments):
        """Run a command of raft-exporter on the host of a server."""
        words = [*server.on_host, *self.cluster.exporter, *arguments]
        result = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False)
        self.say(f"{server.name}$ raft-exporter {shlex.join(arguments)}: exit code {result.returncode}")
        self.timeline.note(f"{result.stderr}{result.stdout}")
        return result

    def accept_loss(self, server, *options):
        """Accept or announce a loss of data, on the host of a server."""
        if self.command(server, "accept-loss", *options).returncode:
            self.complain(f"accept-loss fails on {server.name}")

    def complain(self, text):
        """Record an answer or an advice that is wrong."""
        self.history.bad_advice.append(Span(text, time.time()))

    def expect_check(self, checks, server, seconds):
        """Wait until most sidecars report one of these health checks, with ``server`` as its member."""
        began, about = time.time(), f" about {server.name}" if server else ""
        if found := within(seconds, lambda: self.monitor.most_report(checks, server)):
            self.say(f"most sidecars report {found[0]}{about}")
        else:
            text = f"most sidecars do not report {' or '.join(checks)}{about} within {seconds:g} s"
            self.history.unnamed.append(Span(text, began))

    def expect_claimed_checks(self, step):
        """Record each check that the manual promises for the fault of a step, and that no sidecar had."""
        system, variant = self.cluster.kind.system, self.cluster.variant
        for check in checks_of(step.name, system, variant):
            allowed = with_substitutes(check, system, variant)
            if all(self.monitor.reported_at.get(each, -inf) < step.began for each in allowed):
                text = f"no sidecar reports {check} in {step.name}, although docs/systems.md promises it"
                self.history.unnamed.append(Span(text, step.began))

    def health(self, server):
        """Return the verdict of the sidecar of a server. It is empty if the sidecar does not answer."""
        return (self.cluster.sidecars[server.id].view() or {}).get("health", {})

    def ask_the_wrong_side(self, impaired):
        """While writes work, no sidecar may find the quorum lost, not even that of an impaired server."""
        for server in (each for each in impaired if self.health(each)):
            began, plan = time.time(), self.command(server, "recovery-plan").stdout
            is_lost = read_plan(plan).has_file or "has lost its quorum" in plan
            if is_lost and not any(
                each.overlaps(began - judge.GRACE, time.time()) for each in self.history.blocked()
            ):
                self.complain(f"the sidecar of {server.name} finds the quorum lost, but writes work")

    def expect_clean_doctor(self):
        """With the documented files, ``doctor`` finds nothing on any server of a healthy cluster."""
        variant = self.cluster.variant
        is_as_documented = variant.getting_started or (variant.token and variant.telemetry)
        for server in self.cluster.servers if is_as_documented else ():
            if not within(
                30, lambda server=server: self.command(server, "doctor").returncode == 0, interval=5
            ):
                self.complain(f"doctor fails on the healthy {server.name}")

    def away(self, *servers):
        """Return a context which records that the examination stops or impairs these servers."""
        return recorded(self.history.absences, servers)

    def expect_writes(self, rule, what, limit=None, meanwhile=lambda: None):
        """Wait until writes resume, by default for one election. Return whether they do."""
        limit = limit or self.election_limit
        promise = Promise(what, time.time(), rule=rule, limit=limit)
        self.history.promises.append(promise)

        def decided():
            meanwhile()
            resumed, failing = self.history.wait_for_write(promise.began)
            return resumed or failing > limit

        require("the writer continues", decided, interval=0.2)
        return self.history.wait_for_write(promise.began)[0]

    @contextmanager
    def slow_followers(self, *, kilobits_per_second):
        """Limit the rate of entries to all followers. They keep up, because the commits wait for them."""
        slow = slow_entries(self.cluster, *self.cluster.followers(), kilobits_per_second=kilobits_per_second)
        with self.monitor.logs.in_batches(), slow:
            yield

    def prolong_emergency(self):
        """While writes fail or the failure tolerance is used up, wait until the rules about pages apply."""

        def can_be_judged(emergency):
            due = emergencies.page_needed_from(self.history, emergency) + emergencies.DELIVERY
            decided = min(due, judge.paged_at(self.history, emergency))
            return time.time() > max(decided, emergency.serious) + 2 * emergencies.RESOLUTION

        def all_can_be_judged():
            return all(map(can_be_judged, emergencies.ongoing(self.history, time.time())))

        within(
            PATIENCE + self.history.longer_wait + self.history.longer_scrape, all_can_be_judged, interval=2
        )

    def is_safe(self, server, seconds=judge.YES_WITHIN, asked=None):
        """Ask ``safe-to-restart`` on a host, by default on a random one that works."""
        asked = asked or self.random.choice(
            [each for each in self.working() if self.cluster.sidecars[each.id].running]
        )
        return self.asks(asked, "safe-to-restart", server.host, "--wait", f"{seconds:g}s", seconds=seconds)

    def asks(self, server, *arguments, seconds):
        """Run a command that waits so many seconds for a safe restart, and record a refusal."""
        result = self.command(server, *arguments)
        reasons = " ".join((result.stdout or result.stderr).split())
        # Without a token, no source reports the logs. Then "no" is right, if it gives this reason.
        if result.returncode and (self.cluster.variant.reads_api or "can't see the log" not in reasons):
            self.history.refusals.append(Span(reasons, time.time() - seconds, time.time()))
        return result.returncode == 0

    def stop(self, server, *, allowed):
        """Stop a server. If ``safe-to-restart`` has allowed it, wait for writes without the server."""
        self.say(f"stop {server.name}")
        server.stop(patience=30)
        if allowed:
            self.expect_writes(Rule.SAFE_IS_SAFE, f"safe-to-restart allowed to stop {server.name}")

    def restart_as_allowed(self, server):
        with self.away(server):
            self.stop(server, allowed=True)
            self.start(server)

    def start(self, *servers):
        """Start servers, and unseal them."""
        self.say(f"start {names(servers)}")
        for server in servers:
            server.start()
        self.cluster.unseal(servers)

    def use_tolerance(self):
        """Kill as many voters as any sidecar allows: those that work, the leader first. Then start them."""
        working = self.working()
        views = [self.cluster.sidecars[each.id].view() for each in self.cluster.servers]
        tolerance = max((each["quorum"]["failure_tolerance"] or 0 for each in views if each), default=0)
        self.say(f"the failure tolerance is {tolerance}")
        if tolerance <= 0:
            return
        victims = sorted(working, key=lambda each: (not each.leads(), self.random.random()))[:tolerance]
        with self.away(*victims):
            self.say(f"kill {names(victims)}")
            for server in victims:
                server.kill()
            what = f"the failure tolerance was {tolerance}, the examination killed {names(victims)}"
            self.expect_writes(Rule.TOLERANCE_IS_TRUE, what)
            self.start(*victims)

    def expect_data(self, before, announced=0):
        """Read the last writes that were acknowledged before that time."""
        acknowledged = [each for each in self.history.writes if each.acknowledged and each.ended < before]
        writes = acknowledged[-_LAST_WRITES:]
        leader = self.cluster.leader()
        values = {}
        for write in writes:
            (found,) = require(f"a read of {write.key}", lambda key=write.key: [leader.read(key)])
            values[write.key] = int(found or 0)
        self.history.readbacks.append(Readback(time.time(), writes, values, announced))
        self.say(
            f"{sum(values[each.key] >= each.value for each in writes)} of the last {len(writes)} writes exist"
        )

    def add_servers(self, count, *, impatient=False):
        """Add servers on new hosts, and wait until they are voters."""
        added = [self.cluster.add(impatient=impatient) for _ in range(count)]
        self.say(f"add {names(added)}")
        self.cluster.until_healthy()
        for server in added:
            self.writer.add(server)
        return added

    def drop(self, server):
        """Stop to expect a server as a member, and to write through it."""
        self.writer.remove(server)
        self.cluster.drop(server)

    def repair(self):
        """After an error, start what has ended, and restart the servers that alone refuse writes."""
        recent = self.history.writes_since(time.time() - judge.GRACE)
        working = {each.name for each in recent if each.acknowledged}
        stuck = [each for each in self.cluster.servers if working and each.name not in working]
        with self.away(*stuck):
            for server in stuck:
                server.stop()
            self.say(f"start {', '.join(self.cluster.repair()) or 'nothing'}")

    def until_healthy(self):
        """Wait until all members are voters, have caught up, and accept writes."""
        self.cluster.until_healthy()
        since, wanted = time.time(), {each.name for each in self.cluster.servers}

        def accepting():
            return {each.name for each in self.history.writes_since(since) if each.acknowledged}

        require("writes through every server", lambda: accepting() >= wanted, interval=0.5)

    def until_reported(self):
        """Wait until the sidecars have seen the end of a step, and their last reports have become alerts.

        Meanwhile, compare their numbers with the servers.
        """
        within(30, lambda: self.monitor.problems() <= {"leader_unstable", "peer_flapping"})
        time.sleep(self.alert_latency - 3)  # a comparison takes three seconds at least
        self.numbers.compare(is_calm=True)

    def rest(self, *, pages_only=False):
        """Wait until the alerts end, or until they violate the rule. Those of earlier violations may stay."""
        rest = Span("rest", time.time())
        self.history.rests.append(rest)

        def over():
            now = time.time()
            self._endless += judge.endless_alerts(self.history, rest, now)
            waiting = [each for each in self.monitor.active() if each not in self._endless]
            if pages_only:
                waiting = [each for each in waiting if each.severity == "critical"]
            elif now - rest.began < judge.ENDED_WITHIN and self.monitor.pending():
                return False
            return all(judge.is_about_the_past(self.history, each, now) for each in waiting)

        if not over():
            self.say("wait for the end of the alerts")
            within(3 * judge.ENDED_WITHIN, over, interval=3)
        rest.ended = time.time()
        # Otherwise, the same page of the next step would join the open one, and send nothing.
        within(GROUP_INTERVAL + _ALERT_LATENCY, lambda: not self.monitor.awaits_resolved_page())


@contextmanager
def recorded(record, servers):
    """Add the time of the context to a list of the history, for each server."""
    spans = [Span(each.name, time.time()) for each in servers]
    record += spans
    try:
        yield
    finally:
        for span in spans:
            span.ended = time.time()


def names(servers):
    return ", ".join(each.name for each in servers)
