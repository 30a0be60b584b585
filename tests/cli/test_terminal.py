"""Texts of users reach the terminal as text: without markup, control characters and additional lines."""

import io
import json
import time

import click
import pytest
from msgspec.structs import replace

from raft_exporter.cli import main
from raft_exporter.cli.output import show
from raft_exporter.cli.terminal import Terminal
from raft_exporter.cluster.evidence import Configuration, Server
from raft_exporter.cluster.override import Override
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import Reason, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.storage.events import Entry, EntryKind
from raft_exporter.storage.evidence_log import EvidenceLog
from raft_exporter.views.api_responses import Check, Checkup
from raft_exporter.views.api_types import HealthView
from tests.cli.commands import run
from tests.cli.raft_ports import node
from tests.web.fake_sidecar import TOKEN, FakeSidecar, cluster, member, offline_check, overridden

HOSTILE = "[/x][red][fd00::2]:8300:key:\x1b[31m\x9b2J\u202e\nn1"
SHOWN = r"[/x][red][fd00::2]:8300:key:\x1b[31m\x9b2J\u202e\nn1"
MARKDOWN = r"\[/x\]\[red\]\[fd00::2\]:8300:key:\\x1b\[31m\\x9b2J\\u202e\\nn1"

COMMANDS = {
    "accept-loss": ["--announce"],
    "bundle": ["--to", "new.tar.gz"],
    "doctor": [],
    "events": [],
    "health": [],
    "maintenance end": [HOSTILE],
    "maintenance start": [HOSTILE, "--wait", "0s"],
    "override clear": [HOSTILE],
    "override list": [],
    "override set": [HOSTILE, "offline", "--reason", "disk"],
    "probe": [],
    "recovery-plan": [],
    "rehearse": [],
    "report": ["bundle.tar.gz"],
    "safe-to-restart": [HOSTILE],
    "status": [],
}
"""The arguments of each command that shows texts of users."""
OTHERS = {"check-config", "dashboards", "demo", "healthcheck", "rules", "run", "test-alert"}
"""The commands that only show their own texts."""
OF_SYSTEMD = {"maintenance before-stop", "maintenance after-start"}
"""Only a unit runs these. They show the answer with the code of ``maintenance start``."""


class HostileSidecar(FakeSidecar):
    """A sidecar whose texts are all hostile."""

    def __init__(self):
        dead = member(HOSTILE, State.OFFLINE, Reason.REFUSED)
        view = cluster(member(f"{HOSTILE}0"), overridden(dead, HOSTILE, HOSTILE), replace(dead, id="n3"))
        problem = replace(offline_check(HOSTILE), action=HOSTILE)
        super().__init__(replace(view, health=HealthView("warning", (problem,))))
        self.acceptances.lacking = lambda: [HOSTILE]
        self.event_log.add(Entry(0, time.time(), EntryKind.JOINED, peer=HOSTILE))
        now = time.time()
        self.overrides.restore([Override(now, "n1", "offline", now + 60, HOSTILE, HOSTILE, HOSTILE)])

    def evidence(self):
        state = ClusterState(Thresholds.of(1.0), (Server(HOSTILE, "b:1"),), 0.0)
        log = EvidenceLog(state, (Server(HOSTILE, "b:1"),), time.time)
        log.add_evidence(Configuration((Server("n1", "a:1"),)), 1.0)  # the member left
        log.add_detection(2.0)
        return log.export()

    def checkup(self):
        return Checkup((Check(HOSTILE, ok=False, text=HOSTILE, hint=HOSTILE),))

    def restart_advice(self, peer):
        return replace(super().restart_advice(peer), safe=False, reasons=(HOSTILE,))


def hostile(name, *flags):
    """Run a command against a hostile sidecar or a hostile Raft port."""
    words = [*name.split(), *COMMANDS[name], *flags]
    if name == "probe":
        with node(HOSTILE, HOSTILE) as where:
            return run(*words, where)
    if name == "report":
        hostile("bundle", "--to", "bundle.tar.gz")
        return run(*words)
    with HostileSidecar() as sidecar:
        return run(*words, "--url", sidecar.url, COLUMNS="400", RAFT_EXPORTER_TOKEN=TOKEN)


def names(group, prefix=""):
    for name, command in group.commands.items():
        if isinstance(command, click.Group):
            yield from names(command, f"{prefix}{name} ")
        else:
            yield prefix + name


def texts(value):
    if isinstance(value, str):
        yield value
    elif isinstance(value, dict | list):
        for each in value.values() if isinstance(value, dict) else value:
            yield from texts(each)


def test_every_command_is_tested():
    assert set(names(main)) == COMMANDS.keys() | OTHERS | OF_SYSTEMD | {"setup", "setup-pods"}


@pytest.mark.parametrize("name", COMMANDS)
def test_texts_of_users_are_shown_as_text(name, tmp_path, monkeypatch, clock):
    monkeypatch.chdir(tmp_path)
    output = hostile(name).output
    assert (MARKDOWN if name == "report" else SHOWN) in output
    assert all(line.isprintable() for line in output.split("\n"))
    assert not any(line.startswith("n1") for line in output.split("\n"))


@pytest.mark.parametrize("name", ["events", "health", "override list", "probe", "rehearse", "status"])
def test_json_has_no_control_characters_but_the_same_texts(name):
    output = hostile(name, "--json").stdout
    assert output.removesuffix("\n").isprintable()
    assert HOSTILE in texts(json.loads(output))


def test_characters_that_the_terminal_lacks_are_escaped(monkeypatch):
    written = io.TextIOWrapper(io.BytesIO(), "latin-1")
    monkeypatch.setattr("sys.stdout", written)
    show("nœud")
    Terminal().print("nœud")
    written.seek(0)
    assert written.read() == "n\\u0153ud\n" * 2


def test_setup_shows_the_name_of_a_file_as_text(monkeypatch):
    monkeypatch.setattr("os.geteuid", lambda: 0)
    (line,) = run("setup", "--join", HOSTILE).stderr.splitlines()
    assert line.isprintable()
    assert r"[/x][red][fd00::2]:8300:key:\x1b[31m" in line


def test_errors_show_texts_of_users_as_text():
    result = hostile("recovery-plan", "other")
    (line,) = result.stderr.splitlines()
    assert line.isprintable()
    assert SHOWN in line
