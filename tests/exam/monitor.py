"""Prometheus and Alertmanager with the shipped files, and the record of what they and the sidecars report."""

import os
import signal
import subprocess
import threading
import time
from collections import Counter
from contextlib import ExitStack, suppress
from datetime import datetime
from math import inf
from typing import NamedTuple

import requests
import yaml

from lab.alertmanager_example import SETTINGS
from lab.company import RECEIVERS, AlertingPair, pasted
from lab.judges.history import Alert, Message
from lab.judges.received import heard_in
from lab.judges.views import note_views
from lab.monitoring import Alerting
from lab.programs import ENDS_WITH_PARENT
from lab.recordings.traces import save_traces
from lab.servers.variants import EXAMPLES
from lab.timeline import Span
from lab.waiting import require
from raft_exporter.cluster.quorum import majority
from raft_exporter.runtime.errors import DemoError
from tests.exam.raft_logs import RaftLogs
from tests.grafana.queries import load, queries

_INTERVAL = 2.0


class Answer(NamedTuple):
    """What the sidecar of the server ``name`` reported about writes. ``failed_for`` is in seconds."""

    at: float
    name: str
    status: str
    effect: str | None
    writes: bool | None
    failed_for: float | None


class Monitor:
    """Adds alerts, opinions and the readings of the Raft logs to the history while the context is open."""

    def __init__(self, cluster, history, timeline, *, without_inhibition=False):
        self._without_inhibition = without_inhibition
        self._cluster, self._history, self._timeline = cluster, history, timeline
        self._stack, self._stopped = ExitStack(), threading.Event()
        self._active, self._checks, self._seeds = {}, {}, []
        self._open, self._read = {}, 0
        """When the receiver last heard of each alert that it knows as firing, after so many notifications."""
        self.logs = RaftLogs()
        self.reported_at = {}
        """When a sidecar last had each check in its verdict."""
        self.answers = []
        self._about_writes = {}
        self.names = {}
        """The server for each id of a member."""

    def __enter__(self):
        home = self._cluster.home
        with ExitStack() as stack:
            rules = [*self._cluster.exporter, "rules", "--to", str(home / "rules")]
            subprocess.run(rules, check=True, stdout=subprocess.DEVNULL)
            self._programs = self._new_programs()
            self._write_job(self._cluster.servers)
            # Otherwise, Prometheus gets its targets only at the next refresh.
            require("a sidecar knows the members", self._has_targets)
            stack.enter_context(self._programs)
            self._session = stack.enter_context(requests.Session())
            self._session.trust_env = False
            for read in (self._read_alerts, self._read_sidecars, self._read_logs):
                thread = threading.Thread(target=self._repeat, args=(read,), daemon=True)
                thread.start()
                stack.callback(thread.join)
            stack.callback(self._stopped.set)
            self.until_scraped()
            replicas = self._programs.replicas
            require("one mesh", lambda: all(each.mesh_size() == len(replicas) for each in replicas))
            require("the Raft log of each server grows", lambda: self.logs.has_seen(self._cluster.servers))
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()

    def _new_programs(self):
        home, is_shared = self._cluster.home, self._cluster.variant.shared_monitoring
        settings = SETTINGS | {"inhibit_rules": []} if self._without_inhibition else SETTINGS
        routes = home / "routes.yml"
        routes.write_text(yaml.safe_dump(pasted(settings) if is_shared else settings))
        options = {"routes": routes, "wrap": lambda command: [*ENDS_WITH_PARENT, *command]}
        return AlertingPair(home, **options) if is_shared else Alerting(home, {}, **options)

    def until_scraped(self):
        """Wait until each Prometheus scrapes the sidecars of all members."""
        wanted = {self._cluster.sidecars[each.id].url for each in self._cluster.servers}

        def scraped(replica):
            urls = (each["scrapeUrl"] for each in replica.targets() if each["health"] == "up")
            return {url.partition("/metrics")[0] for url in urls}

        for replica in self._programs.replicas:
            require("Prometheus scrapes all sidecars", lambda replica=replica: wanted <= scraped(replica))

    def keep_a_seed(self, members):
        """Edit the /sd job only if it names none of these servers. Seeds that are gone stay until then."""
        if not set(members) & set(self._seeds):
            self._timeline.say(f"  the seeds of Prometheus become {', '.join(each.name for each in members)}")
            self._reload(members)

    def scrape_only(self, addresses):
        """Replace the /sd job with these targets, as Kubernetes lists only the pods that have an address."""
        self._reload((), addresses)

    def scrape_all(self):
        """Return to the /sd job."""
        self._reload(self._cluster.servers)

    def active(self):
        """Return the alerts that fire now."""
        return list(self._active.values())

    def awaits_resolved_page(self):
        """Return whether a page has ended, and its resolved message still waits in Alertmanager."""
        return any(("severity", "critical") in key for key in self._open.copy().keys() - self._active.keys())

    def problems(self):
        """Return the checks that the sidecars of the members report now, also those not yet confirmed."""
        return {key[0] for each in self._cluster.servers for key in self._checks.get(each.name, ())}

    def most_report(self, checks, server=None):
        """Return those of the checks that most sidecars report as active, with ``server`` as their member."""
        found = Counter(
            check
            for each in self._cluster.servers
            for check in {
                check
                for check, peer, phase in self._checks.get(each.name, ())
                if phase == "reports" and server in {None, self.names.get(peer)}
            }
        )
        return [check for check in checks if found[check] >= majority(len(self._cluster.servers))]

    def pending(self):
        """Return whether an alert with a receiver waits for its ``for``, unless that takes a day."""
        selector = 'alertstate="pending", severity!="info", alertname!="RaftOverrideTooOld"'
        with suppress(requests.RequestException):
            return bool(self._programs.query(f"ALERTS{{{selector}}}"))
        return True

    def save_traces(self):
        """Leave what a recording needs in the cluster's folder."""
        hosts = {each.name: each.host for each in self._cluster.nodes.values()}
        save_traces(self._cluster.home, self._history, hosts, self._programs.replicas[0])

    def blocked_seconds(self, seconds):
        """Return the "Time blocked" of the Cluster dashboard for the last seconds."""
        rate_interval = f"{4 * max(self._history.scrape_interval, 15):.0f}s"  # as Grafana sets it
        found = queries(load("raft-cluster"), range=f"{seconds}s", rate_interval=rate_interval)
        (query,) = (each.expr for each in found if each.panel == "Time blocked")
        return sum(each.value for each in self._programs.query(query))

    def next_decisive_scrape(self, server, alert):
        """Return the time of the last scrape of a sidecar before the next evaluation of ``alert``."""
        groups = self._session.get(f"{self._programs.url}/api/v1/rules", timeout=30).json()["data"]["groups"]
        group = next(each for each in groups if any(rule["name"] == alert for rule in each["rules"]))
        for target in self._programs.targets():
            if target["scrapeUrl"].startswith(self._cluster.sidecars[server.id].url):
                interval = self._history.scrape_interval
                evaluated = _time(group["lastEvaluation"])
                scraped = evaluated - (evaluated - _time(target["lastScrape"])) % interval
                return time.time() + 1 + (scraped - time.time() - 1) % group["interval"]
        raise DemoError(f"Prometheus does not scrape the sidecar of {server.name}")

    def _has_targets(self):
        views = (self._cluster.sidecars[each.id].view() for each in self._seeds)
        return any(view and view["node"]["id"] and len(view["members"]) >= len(self._seeds) for view in views)

    def _reload(self, seeds, targets=()):
        self._write_job(seeds, targets)
        for replica in self._programs.replicas:
            os.kill(replica.prometheus.pid, signal.SIGHUP)

    def _write_job(self, seeds, targets=()):
        self._seeds = list(seeds)
        home, config = self._cluster.home, yaml.safe_load((EXAMPLES / "prometheus.yml").read_text())
        (job,) = config["scrape_configs"]
        seed = job["http_sd_configs"][0]
        job["http_sd_configs"] = [
            seed | {"url": f"{self._cluster.sidecars[each.id].url}/sd"} for each in seeds
        ]
        job["scrape_interval"] = f"{self._history.scrape_interval}s"
        job["static_configs"] = [{"targets": list(targets)}]
        config["rule_files"] = [f"{home}/rules/*.yml"]
        replicas = self._programs.replicas
        alertmanagers = [each.alertmanager_url.removeprefix("http://") for each in replicas]
        config["alerting"] = {"alertmanagers": [{"static_configs": [{"targets": alertmanagers}]}]}
        for number, replica in enumerate(replicas):
            if len(replicas) > 1:  # the label also gives each Prometheus its own moments for the scrapes
                config.setdefault("global", {})["external_labels"] = {"replica": str(number)}
                config["alerting"]["alert_relabel_configs"] = [{"action": "labeldrop", "regex": "replica"}]
            (replica.home / "prometheus.yml").write_text(yaml.safe_dump(config))

    def _repeat(self, read):
        while not self._stopped.wait(_INTERVAL):
            with suppress(requests.RequestException):
                read()

    def _read_alerts(self):
        found = self._session.get(f"{self._programs.alertmanager_url}/api/v2/alerts", timeout=10).json()
        found = {frozenset(each["labels"].items()): each for each in found}
        self._read_notifications()
        now = time.time()  # one time, so that a page does not overlap the alert whose end releases it
        active = {key: self._active.get(key) or self._begin(each) for key, each in found.items()}
        for key, alert in active.items():
            texts = found[key]["annotations"]
            alert.latest_text = f"{texts.get('summary', '')} {texts.get('description', '')}"
            receivers = {each["name"] for each in found[key]["receivers"]}
            alert.is_resumed = self._open.get(key, inf) < alert.began
            if alert.notified == inf and key in self._open:
                alert.description = found[key]["annotations"].get("description", "")
                alert.notified = now
                kind = "TICKET" if "ticket" in receivers else "PAGE"
                self._timeline.say(f"  {kind} {alert.name}: {alert.summary}")
                self._timeline.note(f"  {alert.description}")
        for key in self._active.keys() - active.keys():
            self._active[key].ended = now
            self._timeline.say(f"  alert ends: {self._active[key].name}")
        self._active = active

    def _read_notifications(self):
        for notification in self._programs.notifications[self._read :]:
            self._read += 1
            self._history.notifications.append(notification)
            if notification.receiver in RECEIVERS:
                self._timeline.say(f"  {notification.receiver} receives {notification.alerts[0].name}")
                continue
            if notification.status == "firing":
                name = notification.alerts[0].name
                self._history.messages.append(Message(notification.at, notification.receiver, name))
            for alert in notification.alerts:
                key = frozenset(alert.labels.items())
                self._open.pop(key, None)
                if alert.status == "firing":
                    self._open[key] = notification.at
            for message in heard_in(notification):
                self._history.heard.append(message)
                self._timeline.note(f"{notification.receiver} receives: {message}")

    def _begin(self, found):
        labels = found["labels"]
        alert = Alert(labels["alertname"], _time(found["startsAt"]), severity=labels["severity"])
        alert.peer, alert.summary = labels.get("peer", ""), found["annotations"].get("summary", "")
        alert.member = self.names[alert.peer].name if alert.peer in self.names else ""
        self._history.alerts.append(alert)
        self._timeline.note(f"alert begins: {alert.name} {alert.peer}")
        return alert

    def _read_logs(self):
        readings, reading = self._history.replication, self.logs.read(self._cluster.servers)
        if reading.missing and self._cluster.variant.cleanup:
            reading.removed = self._removed(reading) | (
                readings[-1].removed & reading.missing if readings else set()
            )
        if readings and reading.missing != readings[-1].missing:
            missing = ", ".join(sorted(reading.missing)) or "none"
            self._timeline.note(f"members that store no entries: {missing}")
        readings.append(reading)

    def _removed(self, reading):
        """Return the missing members that a working server does not have in its configuration."""
        servers = list(self._cluster.servers)
        members = next(
            (each.members() for each in servers if each.name in reading.members - reading.missing), {}
        )
        return {each.name for each in servers if members and each.host not in members} & reading.missing

    def _read_sidecars(self):
        began, views, servers = time.time(), {}, self._cluster.servers
        for server in servers:
            sidecar = self._cluster.sidecars.get(server.id)
            view = sidecar and sidecar.view()
            if not view or "members" not in view:
                continue
            views[server.name] = view
            for member in view["members"]:
                with suppress(DemoError):
                    self.names[member["id"]] = self._cluster.by_address(member["address"])
            self._note_checks(server.name, view["health"])
            self._note_writes(server.name, view["health"])
        leaders = Counter(view["node"]["leader"] for view in views.values())
        known = {None, *(each.name for each in self._history.leaders[-1:])}
        self._history.leaders += [
            Span(each, began, began)
            for each in leaders.keys() - known
            if leaders[each] >= majority(len(servers))
        ]
        names = {each.host: each.name for each in list(self._cluster.nodes.values())}
        note_views(self._history, views, len(servers), names.get, Span("", began, time.time()))
        *before, latest = (each.statuses for each in self._history.polls[-2:])
        if before != [latest]:
            self._timeline.note(f"health: {latest}")

    def _note_writes(self, name, health):
        effect, writes, failed = health.get("effect"), health.get("writes"), health.get("failed_writes") or {}
        seconds = failed.get("since_seconds")
        self.answers.append(Answer(time.time(), name, health["status"], effect, writes, seconds))
        text = f"sidecar of {name} has the effect {effect}, and writes is {writes}"
        text += f". They fail through {failed['through']}" if failed else ""
        if text != self._about_writes.get(name):
            self._timeline.note(f"{text} for {seconds:.0f} s" if failed else text)
        self._about_writes[name] = text

    def _note_checks(self, name, health):
        checks = {(each["check"], each["peer"], "reports"): each for each in health["checks"]}
        checks |= {(each["check"], each["peer"], "confirms"): each for each in health["confirming"]}
        self.reported_at |= {each["check"]: time.time() for each in health["checks"]}
        before, self._checks[name] = self._checks.get(name, {}), checks
        for key in checks.keys() - before.keys():
            self._timeline.note(f"sidecar of {name} {key[2]} {key[0]}: {checks[key]['summary']}")
        for check, _ in {key[:2] for key in before} - {key[:2] for key in checks}:
            self._timeline.note(f"sidecar of {name} ends {check}")


def _time(text):
    return datetime.fromisoformat(text).timestamp()
