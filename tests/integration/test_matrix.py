"""Every place that shows a problem gives the same cause and the same first step.

The incidents share one cluster. The last two leave a problem behind.
"""

import http.server
import json
import os
import re
import signal
import tempfile
import threading
from contextlib import contextmanager, suppress

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from lab.faults import seal
from lab.raftnodes.cluster import Settings
from raft_exporter.cli import main
from raft_exporter.cli.diagnosis.context import from_sidecar
from raft_exporter.cli.diagnosis.own_steps import reworded
from raft_exporter.demo.cluster import TOKEN, SidecarProcess, until
from raft_exporter.demo.openbao import OpenBaoWithSidecars
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import ClientError, DemoError
from tests.integration.scrape import PATIENCE, until_state

pytestmark = pytest.mark.lab

COMMANDS = ("health", "status", "doctor", "recovery-plan", "report")
ESCAPED = re.compile(r"\\([\\`*~\[\]<&|_])")


class Alerts(http.server.ThreadingHTTPServer):
    """An Alertmanager that only records the alerts."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.received = []
        self.url = f"http://127.0.0.1:{self.server_port}"

    def start(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()

    def texts(self, check):
        """Return the texts of all alerts about this problem. A sidecar that only agrees has no details."""
        key = check.check, check.peer
        return [
            f"{each['annotations']['summary']} {each['annotations']['description']}"
            for each in list(self.received)
            if (each["labels"]["check"], each["labels"].get("peer")) == key
        ]


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Alerts

    def do_POST(self):
        self.server.received += json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def alerts(module_home):
    return module_home.run(Alerts())


@pytest.fixture(scope="module")
def cluster(alerts, module_home, raftnodes):
    settings = Settings("300ms", "300ms", "150ms", alertmanager=alerts.url, name="matrix")
    cluster = module_home.cluster(settings)
    until("no problem", lambda: no_problem(cluster), PATIENCE)
    return cluster


@pytest.fixture(scope="module", autouse=True)
def blind(module_home):
    """A sidecar without any source. It starts first, because it reports that only after a minute."""
    config = module_home.path / "blind.yml"
    config.write_text('web: {socket: ""}\nobserver: {listen: []}\n')
    return module_home.run(
        SidecarProcess("blind", free_ports(1)[0], ["--config", str(config)], config.parent)
    )


def no_problem(cluster):
    """Return whether no sidecar has a problem, except that a busy machine can change the leader often."""
    try:
        health = [each.client.health() for each in cluster.sidecars.values()]
    except ClientError:  # it is starting
        return False
    found = {check.check for each in health for check in (*each.checks, *each.confirming)}
    return found <= {"leader_unstable"} and not any(each.unknown for each in health)


def output(command, sidecar):
    def run(*arguments):
        return (
            CliRunner().invoke(main, arguments, env={"RAFT_EXPORTER_TOKEN": TOKEN, "COLUMNS": "1000"}).output
        )

    if command == "report":
        with tempfile.TemporaryDirectory() as folder:
            run("bundle", "--to", f"{folder}/bundle.tar.gz", "--url", sidecar.url)
            return ESCAPED.sub(r"\1", run("report", f"{folder}/bundle.tar.gz"))
    return run(command, "--url", sidecar.url)


def missing(text, problems):
    """Return the sentences of the titles and first steps that are not in the text."""
    sentences = (part for each in problems for part in f"{each.title} {each.action}".split(". "))
    return [each for each in sentences if each not in text]


def as_in_doctor(problem, context):
    """Return the problem as ``doctor`` prints it: a step about its own host says "read the output below"."""
    others = {each.name for each in context.members if not each.own}
    own = context.own_names - others
    return replace(problem, action=reworded(problem.action, own=own, others=others, about=problem.summary))


def check_all_places(sidecar, expected, alerts=None):
    """Wait for a health check. Each command, the API and the alerts must then have all active incidents.

    Ask again if it has changed meanwhile, or if a place differs: some texts contain changing numbers.
    """
    different = {"all": f"{expected} is not active, or has no alert"}

    def problems():
        return {(each.check, each.peer, each.summary): each for each in sidecar.client.health().checks}

    def agree():
        before = problems()
        if expected not in {name for name, *_ in before}:
            return False
        texts = {"API": " ".join(f"{each.title} {each.action}" for each in sidecar.cluster().health.checks)}
        texts |= {command: output(command, sidecar) for command in COMMANDS}
        lasting = [before[key] for key in before.keys() & problems().keys()]
        sent = [each for each in lasting if alerts.texts(each)] if alerts else []
        # A problem that a page covers has no alert of its own.
        has_alert = any(each.check == expected or each.severity == "critical" for each in sent)
        if expected not in {each.check for each in lasting} or (alerts and not has_alert):
            return False
        shown = [each for each in lasting if not each.fold]
        related = [replace(each, title=each.summary, action="") for each in lasting if each.fold == "related"]
        wanted = {command: [*shown, *related] for command in COMMANDS}
        if suspected := sidecar.client.health().suspected:  # the live views show it in place of the isolation
            live = [suspected, *(each for each in (*shown, *related) if each.check != "node_isolated")]
            wanted |= {command: live for command in COMMANDS if command != "report"}
        if sidecar.cluster().node.removed:  # this command then only refers to a member
            wanted["recovery-plan"] = [replace(shown[0], title="Only a member", action="can tell")]
        context = from_sidecar(sidecar.client, is_beside_server=True)
        wanted["doctor"] = [as_in_doctor(each, context) for each in wanted["doctor"]]
        places = {command: missing(texts[command], wanted[command]) for command in COMMANDS}
        places["API"] = missing(texts["API"], lasting)
        places["alert"] = missing(" ".join(text for each in sent for text in alerts.texts(each)), sent)
        different.clear()
        different.update({place: parts for place, parts in places.items() if parts})
        return not different

    with suppress(DemoError):
        until("all places agree", agree, 2 * PATIENCE)
    assert different == {}


@contextmanager
def killed(cluster):
    victim = cluster.followers()[0]
    victim.kill()
    yield cluster.leader()
    victim.start()


@contextmanager
def frozen(cluster):
    victim = cluster.followers()[0]
    victim.freeze()
    yield cluster.leader()
    victim.thaw()


@contextmanager
def hung_disk_of_the_leader(cluster):
    leader, other = cluster.leader(), cluster.followers()[0]
    leader.fault("log", "stall")
    leader.put("key", "value", timeout=0.5)
    yield other
    leader.fault("log", "release")


@contextmanager
def cut_link(cluster):
    first, second = cluster.followers()
    for node, other in ((first, second), (second, first)):
        cluster.cut_file(node.id).write_text(f"{other.address}\n{cluster.sidecars[other.id].address}")
        os.kill(cluster.sidecars[node.id].pid, signal.SIGUSR1)
    yield first
    cluster.cut_off([])


@contextmanager
def isolated(cluster):
    victim = cluster.followers()[0]
    cluster.cut_off([victim])
    yield victim
    cluster.cut_off([])


@contextmanager
def quorum_lost(cluster):
    leader, victims = cluster.leader(), cluster.followers()
    for victim in victims:
        victim.kill()
    yield leader
    for victim in victims:
        victim.start()


@contextmanager
def flapping(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    others = dict(cluster.others(victim))

    def has_ticket(sidecar):
        """Crashes open no ticket while the page about the previous incident's outage is still open."""
        return any(each.check == "peer_flapping" for each in sidecar.client.health().checks)

    while not all(map(has_ticket, others.values())):
        victim.kill()
        until_state(others, victim.id, "offline")
        victim.start()
        until_state(others, victim.id, "online")  # before that, another crash would be the same failure
    yield leader


@contextmanager
def removed(cluster):
    leader, victim = cluster.leader(), cluster.followers()[0]
    leader.call("POST", "/remove", {"id": victim.id})
    # Both problems begin together. The sidecar of the victim knows this one only from the reports.
    check_all_places(cluster.sidecars[leader.id], "voters_missing")
    yield victim


INCIDENTS = {
    killed: "peer_offline",
    frozen: "peer_offline",
    hung_disk_of_the_leader: "leader_stalled",
    cut_link: "peer_unreachable",
    isolated: "node_isolated",
    quorum_lost: "quorum_lost",
    flapping: "peer_flapping",
    removed: "node_removed",
}
"""Each incident yields the node whose sidecar reports this health check."""


@pytest.mark.parametrize("incident", INCIDENTS)
def test_an_incident(incident, cluster, alerts):
    if incident not in {flapping, removed}:  # a member that is flapping stays a problem
        until("no problem", lambda: no_problem(cluster), PATIENCE)
    alerts.received.clear()
    with incident(cluster) as asked:
        check_all_places(cluster.sidecars[asked.id], INCIDENTS[incident], alerts)


def test_a_sealed_openbao_server(home, openbao, alerts):
    notify = {"alertmanager": {"urls": [alerts.url]}, "cluster": {"name": "openbao"}}
    cluster = home.run(OpenBaoWithSidecars(home.path, notify))
    until("no problem", lambda: no_problem(cluster), PATIENCE)
    leader, followers = cluster.leader(), cluster.followers()
    asked = cluster.sidecars[leader.id]
    seal(followers[0])
    check_all_places(asked, "peer_offline", alerts)

    # The sidecar of a new pod has never seen its server unsealed, so it does not know the id.
    new_pods = [cluster.sidecars[each.id] for each in followers]
    for server, sidecar in zip(followers, new_pods, strict=True):
        sidecar.stop()
        for path in home.path.glob(f"{server.id}.db*"):
            path.unlink()
    seal(followers[1])
    for sidecar in new_pods:
        sidecar.start()
        assert until("the sidecar serves", sidecar.view, PATIENCE).node.id is None
    check_all_places(asked, "quorum_lost", alerts)
    plan = output("recovery-plan", asked)
    assert "The cluster then recovers by itself" in plan
    assert "peers.json" not in plan


def test_a_sidecar_without_evidence(blind):
    until("the sidecar serves", blind.view, PATIENCE)
    check_all_places(blind, "state_unknown")
