"""Sidecars and commands of several versions beside the same real nodes, and what a program sees of them."""

import json
import re
import socket
import socketserver
import subprocess
import sys
import threading
from contextlib import ExitStack, suppress
from pathlib import Path

import requests
from prometheus_client.parser import text_string_to_metric_families

from lab.raftnodes.answers import metrics_text
from lab.raftnodes.cluster import Settings
from raft_exporter.demo.cluster import TOKEN, SidecarProcess, until
from raft_exporter.demo.ports import free_ports
from tests.integration.scrape import PATIENCE

WATCHED = ("n1", "n2")
"""The nodes that have sidecars."""

RUN_PACKAGE = "import sys; sys.path.insert(0, sys.argv.pop(1)); from raft_exporter.cli import main; main()"
"""Runs the raft-exporter of the directory in the first argument."""

_ROUTES = (
    *("/-/healthy", "/-/ready", "/sd", "/api/v1/cluster", "/api/v1/health", "/api/v1/checkup"),
    *("/api/v1/configuration", "/api/v1/events", "/api/v1/overrides"),
    *("/api/v1/safe-to-restart/n9", "/api/v1/safe-to-restart/n2"),
)
_COMMANDS = (
    *("status", "status --json", "health", "health --json", "doctor --json", "healthcheck"),
    *("events", "events --json --limit 1000", "override list --json", "rehearse --json"),
)
_STATES = {"raft_up", "raft_peer_state", "raft_peer_judged_state", "raft_peer_override"}
_CHECKS = {"peer_offline", "quorum_lost", "node_isolated"}
"""The series whose values are compared too."""
_OF_PROBLEMS = {"raft_cluster_alert", "raft_health_check_since_timestamp_seconds"}
_CAUSED = {"peer_offline", "quorum_at_risk", "quorum_lost"}
"""The problems that the tests cause. A busy machine adds others, which only one version may have seen."""
_SERIES = re.compile(r"(\S+) (\w+)\{(.*)\}")
_SUBJECT = re.compile(r"(?:^|,)(?:raft_)?(check|peer)=([^,]*)")
_OF_MOMENT = re.compile(r",(raft_text|raft_more)")
"""The labels that depend on the cause and the phase of a problem."""
_SENTENCES = {"raft_title", "raft_text", "raft_step", "raft_more"}
"""The labels that must stay, but whose wording can change."""
_OF_PHASE = {"raft_missing", "raft_part_of", "raft_worsened", "raft_resolution"}
"""The labels that a series has only in some phases of a problem, so two scrapes can differ."""
_ADDED = {"raft_subject", "raft_repair"}
"""The labels that the changelog lists as added. They follow from the check, so they split no series."""


class Tee(socketserver.ThreadingUnixStreamServer):
    """Copies the stream of an observer to the sockets of several sidecars."""

    daemon_threads = True

    def __init__(self, path, copies):
        super().__init__(str(path), socketserver.BaseRequestHandler)
        self._copies = copies

    def finish_request(self, request, _):
        with ExitStack() as stack, suppress(OSError):
            copies = [stack.enter_context(socket.socket(socket.AF_UNIX)) for _ in self._copies]
            for copy, path in zip(copies, self._copies, strict=True):
                copy.connect(str(path))
            while data := request.recv(1 << 16):
                for copy in copies:
                    copy.sendall(data)

    def start(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def stop(self):
        self.shutdown()
        self.server_close()


class Version:
    """The sidecars and the commands of the version in the directory ``package``."""

    def __init__(self, package, home, *, reports=True):
        home.mkdir()
        self.package, self.home = package, home
        ports = dict(zip(WATCHED, free_ports(len(WATCHED)), strict=True))
        others = [f"--sidecars={node}=http://127.0.0.1:{port}" for node, port in ports.items()]
        others.append(f"--sidecars=n3=http://127.0.0.1:{free_ports(1)[0]}")
        (home / "c.yml").write_text(json.dumps({"web": {"socket": ""}, "reports": {"enabled": reports}}))
        self.sidecars = {}
        for node, port in ports.items():
            flags = [f"--config={home}/c.yml", f"--observer=unix:{home / node}", f"--store={home / node}.db"]
            program = ("-c", RUN_PACKAGE, str(package))
            self.sidecars[node] = SidecarProcess(node, port, [*flags, *others], home, program)
        self.url = self.sidecars["n1"].url

    def start(self):
        for sidecar in self.sidecars.values():
            sidecar.start()
        self._commands = subprocess.Popen(
            [sys.executable, Path(__file__).with_name("run_commands.py"), self.package],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            env={"RAFT_EXPORTER_TOKEN": TOKEN},
        )

    def stop(self):
        self._commands.communicate()
        for sidecar in self.sidecars.values():
            sidecar.stop()

    def run(self, *words):
        """Return the exit code and the output of a command."""
        self._commands.stdin.write(f"{json.dumps(words)}\n")
        self._commands.stdin.flush()
        return json.loads(self._commands.stdout.readline())

    def series(self):
        """Return each series of all sidecars with its labels, and some also with their values."""
        found, urls = set(), {sidecar.url for sidecar in self.sidecars.values()}
        for node, sidecar in self.sidecars.items():
            for family in text_string_to_metric_families(metrics_text(sidecar)):
                for name, labels, value, *_ in family.samples:
                    if name == "raft_cluster_leader_term" and not value:
                        continue  # it can remain from a moment that only one version has seen
                    if name == "raft_cluster_repair":
                        continue  # each version has its own rule for how long it remains
                    # The link of a notification may lead to any sidecar of the cluster.
                    is_link = name == "raft_cluster_alert" and labels.get("raft_url") in urls
                    shown = _comparable(labels, labels["raft_url"] if is_link else sidecar.url)
                    found.add(f"{node} {name}{{{shown}}}")
                    if name in _STATES or (name == "raft_health_check" and labels["check"] in _CHECKS):
                        found.add(f"{node} {name}{{{shown}}} {value:g}")
        return found

    def routes(self):
        """Return the status and the fields of each route."""
        found = set()
        for path in _ROUTES:
            answer = requests.get(self.url + path, timeout=10)
            found |= {f"{path} status {answer.status_code}", *_fields_of_lines(path, answer.text)}
        return found

    def commands(self, sidecars):
        """Return the exit code and the fields of each command, if it asks the sidecar of another version."""
        found = set()
        for command in _COMMANDS:
            words = [*command.split(), "--url", sidecars.url]
            code, output = self.run(*words)
            found |= {f"{command} exits with {code}", *_fields_of_lines(command, output)}
        return found


def beside_nodes(versions, home):
    """Start the sidecars of some versions, and then three nodes. Return the nodes when all are online."""
    for version in versions:
        home.run(version)
    until_all(versions, *(f"{node} raft_up{{}}" for node in WATCHED))
    for node in WATCHED:
        home.run(Tee(home.path / f"{node}.sock", [version.home / node for version in versions]))
    cluster = home.nodes(Settings())
    until_all(versions, *all_online(cluster))
    return cluster


def until_all(versions, *series):
    """Wait until each version exports these series."""

    def exported(version):
        with suppress(requests.RequestException):
            return version.series() >= set(series)
        return False

    for version in versions:
        until(f"{version.package.name} exports {series}", lambda v=version: exported(v), PATIENCE)


def all_online(cluster):
    return [f"{at} raft_peer_state{{peer={peer},state=online}} 1" for at in WATCHED for peer in cluster.nodes]


def missing_series(released, present):
    """Return the released series that have changed or gone. A problem counts if both versions have it."""
    shared = {None, *map(_problem_by_chance, present)}
    # Each version can have been scraped at another moment. A problem that has ended has no text.
    present = present | {series.replace(",raft_text", "") for series in present}
    # A long step continues in raft_more. Only one version may have been scraped during such a step.
    released = {series.replace(",raft_more", "") for series in released}
    present = {series.replace(",raft_more", "") for series in present}
    by_chance = {_OF_MOMENT.sub("", series) for series in present if _problem_by_chance(series)}
    return {
        series
        for series in released - present
        if _problem_by_chance(series) in shared and _OF_MOMENT.sub("", series) not in by_chance
    }


def _problem_by_chance(series):
    """Return the sidecar, metric, check and member of a problem that no test causes, or None."""
    node, name, labels = _SERIES.match(series).groups()
    subject = dict(_SUBJECT.findall(labels))
    if name not in _OF_PROBLEMS or subject.get("check") in _CAUSED:
        return None
    return node, name, subject.get("check"), subject.get("peer")


def _comparable(labels, own_url):
    """Return the labels as a text, without wording and without the port, which differs for each version."""
    pairs = (
        key if key in _SENTENCES else f"{key}={text.replace(own_url, 'URL')}"
        for key, text in labels.items()
        if text and key not in {"version", *_OF_PHASE, *_ADDED}
    )
    return ",".join(sorted(pairs))


def _fields_of_lines(source, text):
    for line in text.splitlines():
        with suppress(json.JSONDecodeError):
            yield from fields(f"{source} ", json.loads(line))


def fields(path, value):
    """Yield the path of each field. The times in evidence exist only if something happened."""
    if path.endswith((".confirming", ".ending")):
        return  # their entries exist only for moments, and have the fields of the active checks
    if isinstance(value, list):
        for each in value:
            yield from fields(f"{path}[]", each)
    elif isinstance(value, dict):
        for key, each in value.items():
            if not (path.endswith(".evidence") and key.endswith(("_at", "_since", "_until"))):
                yield f"{path}.{key}"
                yield from fields(f"{path}.{key}", each)
            if key == "kind" and path.endswith(".entries[]"):
                yield f"{path}.kind = {each}"
