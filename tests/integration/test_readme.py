"""The commands and examples in the code blocks of PAGES work."""

import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import requests

from lab.programs import find
from raft_exporter import config
from raft_exporter.demo.cluster import TOKEN, Process, until
from raft_exporter.demo.ports import free_ports
from raft_exporter.runtime.errors import ClientError
from raft_exporter.views.metrics import METRICS
from raft_exporter.web.client import SidecarClient
from tests.integration.running_demo import Demo, timeline
from tests.integration.scrape import PATIENCE, until_healthy

ROOT = Path(__file__).resolve().parents[2]
PAGES = ("README.md", "docs/troubleshooting.md", "docs/configuration.md")
OVERRIDES = (ROOT / "docs/operations.md").read_text().split("\n## Overrides")[1].split("\n## ")[0]
TEXT = "\n".join([OVERRIDES, *((ROOT / page).read_text() for page in PAGES)])

BLOCKS = re.findall(r"^```(\w*)\n(.*?)^```$", TEXT, re.MULTILINE | re.DOTALL)
CONSOLE = [text for language, text in BLOCKS if language == "console"]
YAML = [text for language, text in BLOCKS if language == "yaml"]
CONFIGS = {text.splitlines()[0].removeprefix("# "): text for text in YAML}
"""Configurations of raft-exporter by file name. The first line of each contains the name."""


def steps(block):
    """Split a console block into its commands without comments, each with the output that is shown."""
    parts = re.split(r"^\$ (.*?)(?: +# .*)?\n", block, flags=re.MULTILINE)
    assert parts[0] == "", f"expected a command first, got {parts[0]!r}"
    return [(command, output.splitlines()) for command, output in zip(parts[1::2], parts[2::2], strict=True)]


STEPS = [step for block in CONSOLE for step in steps(block)]
INSTALL = [
    ("sudo apt update && sudo apt install make pipx", []),
    ("pipx run uv venv --seed --python 3.15 venv && . venv/bin/activate", []),
    ("pip install .", []),
]
"""``tests/test_wheel.py`` installs the package."""
MAKE = [step for step in STEPS if step[0].startswith("make ")]
SAMPLES = [step for step in MAKE if step[1]]
RUN = [step for step in STEPS if re.match(r"raft-exporter run\b", step[0])]
CLIENT_COMMANDS = (*("check-config", "status", "probe", "events", "override", "rehearse"),)
FIRST_LOOK = [step for step in STEPS if step[0].startswith("raft-exporter status --node")]
"""``tests/cli/test_first_look.py`` runs it."""
CLIENT_STEPS = [
    step
    for step in STEPS
    if step not in FIRST_LOOK and re.match(rf"raft-exporter ({'|'.join(CLIENT_COMMANDS)})\b", step[0])
]

PROBLEMS = [step for step in STEPS if step[0] == "raft-exporter health"]
"""``tests/cli/test_health.py`` checks this output. Here, the cluster has no problem."""

SETUP = [step for step in STEPS if step[0].startswith("raft-exporter setup ")]
"""``tests/systems/test_getting_started.py`` runs the same commands from the guide."""

LOGS = [step for step in STEPS if "doctor --log-file" in step[0]]
"""``tests/cli/test_diagnosis.py`` gives it files and a pipe."""

UNUSED = ("127.0.0.1:8500", "127.0.0.1:8125", "127.0.0.1:8126")
"""Addresses in the examples that no process uses in the tests."""

URL_VARIABLES = (
    "STATUS",
    "EVENTS",
    "REHEARSE",
    "OVERRIDE_SET",
    "OVERRIDE_LIST",
    "OVERRIDE_CLEAR",
)
"""The commands that connect to a running sidecar, as in their environment variables."""
ANY_LINES = ("raft-exporter events", "raft-exporter rehearse")
"""For these commands, the pages show only a part of the output."""


def commands(found):
    return [command for command, _ in found]


def test_every_code_block_is_tested():
    assert TEXT.count("```") == 2 * len(BLOCKS)
    assert {language for language, _ in BLOCKS} == {"console", "yaml", "text"}  # "text" is recorded output
    tested = [*INSTALL, *MAKE, *SETUP, *RUN, *CLIENT_STEPS, *PROBLEMS, *LOGS, *FIRST_LOOK]
    assert sorted(commands(tested)) == sorted(commands(STEPS))
    assert list(CONFIGS) == ["raft-exporter.yml"]


@pytest.mark.parametrize("command", commands(SETUP))
def test_a_command_of_setup_is_in_the_guide(command):
    assert command in (ROOT / "docs/getting-started.md").read_text()


def test_every_metric_exists():
    exported = {metric.name for metric in METRICS}
    commands = set(re.findall(r"[`(](raft_[a-z_]+)[`)]", TEXT))
    assert commands
    assert commands <= exported


@pytest.mark.parametrize("name", CONFIGS)
def test_a_configuration_is_valid(name):
    assert config.parse(CONFIGS[name], name) != config.Config()


def dry_run(command):
    """Return the commands that ``make`` would run."""
    make = find("make")
    result = subprocess.run(
        [make, "--no-print-directory", "--dry-run", *shlex.split(command)[1:]],
        cwd=ROOT,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stderr
    return result.stdout


@pytest.mark.lab
@pytest.mark.parametrize("command", commands(MAKE))
def test_make_has_the_target(command):
    target = shlex.split(command)[1]
    assert {"demo": "-m raft_exporter demo", "test": "-m pytest"}[target] in dry_run(command)


@pytest.mark.parametrize(("command", "shown"), SAMPLES, ids=commands(SAMPLES))
@pytest.mark.slow
def test_the_demo_prints_the_documented_output(command, shown, tmp_path_factory, raftnodes):
    for part in ("prometheus", "prometheus-alertmanager"):
        find(part)
    flags = shlex.split(dry_run(command).splitlines()[-1])[4:]
    demo = Demo(tmp_path_factory.mktemp("demo"), *flags)  # a short path, for the Unix sockets
    demo.until("FAULT:")
    demo.until_all_report("stalled")
    demo.until("Alertmanager: pager: RaftLeaderStalled")
    assert demo.ended(signal.SIGINT) == 0, demo.output

    def without_numbers(lines):
        return {re.sub(r"\d+", "0", line) for line in lines}

    assert without_numbers(timeline("\n".join(shown))) <= without_numbers(timeline(demo.output))
    summary = [line for line in shown if line.startswith(("hashicorp/raft ", "After "))]
    assert summary
    assert without_numbers(summary) <= without_numbers(demo.output.splitlines())


@pytest.fixture(scope="module")
def cluster(module_home, raftnodes):
    cluster = module_home.cluster()
    until_healthy(cluster)
    return cluster


class Environment:
    """The directory and the environment variables for the documented commands."""

    def __init__(self, cluster, directory):
        self.directory = directory
        own, second, third = cluster.nodes.values()
        self.listen = f"127.0.0.1:{free_ports(1)[0]}"
        self._real = {
            "127.0.0.1:7000": own.address,
            "10.0.0.2:7000": second.address,
            "10.0.0.3:7000": third.address,
            "127.0.0.1:19641": self.listen,
            **{
                example: f"127.0.0.1:{port}"
                for example, port in zip(UNUSED, free_ports(len(UNUSED)), strict=True)
            },
            "http://10.0.1.3:19641": cluster.sidecars[third.id].url,
            "/etc/raft-exporter": str(directory),
            "/var/lib/raft-exporter": str(directory),
        }
        (directory / "token").write_text("a-token\n")
        self.env = {
            **os.environ,
            "RAFT_EXPORTER_RUN_LISTEN": self.listen,
            "RAFT_EXPORTER_RUN_OBSERVER": f"unix:{directory / 'observer.sock'}",
            **{f"RAFT_EXPORTER_{command}_URL": cluster.sidecars[second.id].url for command in URL_VARIABLES},
            "RAFT_EXPORTER_TOKEN": TOKEN,
            "COLUMNS": "80",
        }
        for name, text in CONFIGS.items():
            (directory / name).write_text(self.real(text))

    def real(self, text):
        """Replace the example addresses in a text by real ones."""
        for example, address in self._real.items():
            text = text.replace(example, address)
        return text

    def command(self, text):
        """Return the arguments of a documented command with real addresses."""
        return [sys.executable, "-m", "raft_exporter", *shlex.split(self.real(text))[1:]]


@pytest.fixture
def environment(cluster, tmp_path):
    return Environment(cluster, tmp_path)


@pytest.mark.parametrize(("command", "shown"), CLIENT_STEPS, ids=commands(CLIENT_STEPS))
def test_a_client_command_prints_the_documented_lines(command, shown, environment):
    result = subprocess.run(
        environment.command(command),
        cwd=environment.directory,
        env=environment.env,
        capture_output=True,
        text=True,
        check=False,
    )
    assert result.returncode == 0, result.stderr

    def first_words(lines):
        return [line.split(maxsplit=1)[0] for line in lines if line]

    def kinds(lines):
        return {
            re.sub(r"\d", "0", each) for each in first_words(lines) if not re.fullmatch(r"\d\.\d+s", each)
        }

    lines = result.stdout.splitlines()
    assert shown
    if command.startswith(ANY_LINES):
        assert kinds(shown) <= kinds(lines)
        return
    assert first_words(lines) == first_words(shown)
    header = [line.split() for line in lines if line.startswith("member")]
    assert header == [line.split() for line in shown if line.startswith("member")]


@pytest.fixture
def current_environment(environment, monkeypatch):
    """Use the directory and the environment variables of the documented commands."""
    monkeypatch.chdir(environment.directory)
    for key, value in environment.env.items():
        monkeypatch.setenv(key, value)
    return environment


FINDS_ITS_SERVER = "raft-exporter run"
"""``tests/sources/node_api/test_finder.py`` tests how the sidecar finds a server."""


def test_a_sidecar_serves_before_its_node_runs(current_environment, home):
    command = f"{FINDS_ITS_SERVER} --node http://127.0.0.1:8500"
    home.run(Process("sidecar", current_environment.command(command), home.path / "sidecar.log"))
    client = SidecarClient(f"http://{current_environment.listen}")

    def api_refused():
        try:
            (check,) = [check for check in client.checkup().checks if check.name == "API"]
        except ClientError:
            return None
        return check.ok is False and "refused" in check.hint

    until("the diagnostics report that the API refuses connections", api_refused, PATIENCE)


@pytest.mark.parametrize("command", sorted({*commands(RUN)} - {FINDS_ITS_SERVER}))
def test_the_documented_sidecar_reports_all_members_as_online(command, current_environment, home):
    home.run(Process("sidecar", current_environment.command(command), home.path / "sidecar.log"))
    client = SidecarClient(f"http://{current_environment.listen}")

    def states():
        try:
            return {member.id: str(member.state) for member in client.cluster().members}
        except ClientError:
            return {}

    expected = dict.fromkeys(("n1", "n2", "n3"), "online")
    until("all members are online", lambda: states() == expected, PATIENCE)
    page = requests.get(f"http://{current_environment.listen}/", timeout=5)
    assert page.status_code == 200
