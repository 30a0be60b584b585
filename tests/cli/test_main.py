"""What all commands have in common: help, imports, and wrong usage."""

import json
import re
import shlex
import subprocess
import sys

import pytest

from raft_exporter import __version__
from raft_exporter.cli import main
from tests.cli.commands import printed, run
from tests.upgrade.releases import RECORDED

REHEARSE = ("rehearse", "--file", RECORDED / "0.1.0-2" / "evidence.gz")


def test_version():
    assert printed("--version") == f"raft-exporter, version {__version__}\n"


def test_every_command_has_help():
    for command in main.commands:
        assert printed(command, "--help").startswith("Usage:")


def test_the_list_of_commands_cuts_no_description():
    commands = printed("--help", COLUMNS="80").partition("Set up:")[2]
    assert "status" in commands
    assert "..." not in commands


def test_the_help_lists_each_command_once_under_its_task():
    text = printed("--help")
    listed = re.findall(r"^  ([a-z-]+)  ", text.partition("Set up:")[2], re.MULTILINE)
    assert sorted(listed) == sorted(set(main.commands))
    assert "\nDo planned work:\n  safe-to-restart " in text


def test_the_help_lists_each_command_with_the_first_sentence_of_its_own_help():
    text = re.sub(r"\n {3,}", " ", printed("--help").partition("Set up:")[2])
    listed = dict(re.findall(r"^  ([a-z-]+)  +(.+)", text, re.MULTILINE))
    assert listed == {name: command.get_short_help_str(80) for name, command in main.commands.items()}


def imported_by(*command):
    code = (
        "import sys, raft_exporter.cli\n"
        f"raft_exporter.cli.main({[*command, '--help']!r}, standalone_mode=False)\n"
        "print(*sys.modules)"
    )
    return set(subprocess.check_output([sys.executable, "-c", code], text=True).split())


@pytest.mark.parametrize(
    ("command", "unwanted"),
    [
        ("run", {"requests", "urllib3", "rich", "cryptography"}),
        ("rules", {"requests", "aiohttp", "rich"}),
        ("events", {"aiohttp", "rich", "cryptography"}),
        ("status", {"aiohttp", "raft_exporter.sources.node_api.registry"}),
    ],
)
def test_a_command_imports_only_what_it_needs(command, unwanted):
    assert unwanted & imported_by(command) == set()


def test_the_help_imports_no_command():
    assert {name for name in imported_by() if name.startswith("raft_exporter.cli.")} == {
        "raft_exporter.cli.exit_codes"
    }


def test_healthcheck_imports_almost_nothing():
    loaded = imported_by("healthcheck")
    own = {name.removeprefix("raft_exporter.") for name in loaded if name.startswith("raft_exporter.")}
    assert own == {
        "cli",
        "cli.exit_codes",
        "cli.healthcheck",
        "runtime",
        "runtime.errors",
        "runtime.unix_socket",
    }
    assert not {"aiohttp", "requests", "msgspec", "yaml", "rich"} & loaded


ONLY_KUBERNETES = "--namespace and --label require --format kubernetes"
LABEL, NAMESPACE = "expected a Kubernetes label as KEY=VALUE", "expected the name of a Kubernetes namespace"
WRONG_USAGE = {
    "dashboards": "--format grafana requires --to DIR",
    "dashboards --to x --namespace monitoring": ONLY_KUBERNETES,
    "dashboards --to x --label a=b": ONLY_KUBERNETES,
    "dashboards --format kubernetes --label release": LABEL,
    "dashboards --format kubernetes --namespace Up": NAMESPACE,
    "dashboards --format json": "is not one of 'grafana', 'kubernetes'",
    "events --limit 0": "is not in the range",
    "events --limit 1001": "is not in the range",
    "events --url n1": "expected a URL such as",
    "override clear": "Missing argument",
    "override set n2 broken --reason r": "is not one of",
    "override set n2 offline": "Missing option '--reason'",
    "override set n2 offline --reason r --for soon": "expected a duration",
    "override set n2 offline --reason r --for 0s": "expected at least",
    "override set n2 offline --reason r --for 31d": "expected at most",
    "override set n2 offline --reason r --url n1:1": "expected a URL such as",
    "probe nowhere": "expected",
    "probe n1:1 --timeout 0s": "expected at least",
    "probe n1:1 --timeout soon": "expected a duration",
    "rehearse --set gone=3": "expected THRESHOLD=NUMBER, got 'gone=3'",
    "rehearse --set gone_after": "expected THRESHOLD=NUMBER, got 'gone_after'",
    "rehearse --set gone_after=x": "expected a number for gone_after, got 'x'",
    "rehearse --heartbeat-timeout soon": "expected a duration",
    "rules --namespace monitoring": ONLY_KUBERNETES,
    "rules --label a=b": ONLY_KUBERNETES,
    "rules --format kubernetes --label release": LABEL,
    "rules --format kubernetes --label 'a b=c'": LABEL,
    f"rules --format kubernetes --label a={'b' * 64}": LABEL,
    "rules --format kubernetes --label 'a=b\n'": LABEL,
    "rules --format kubernetes --namespace Up": NAMESPACE,
    "rules --format kubernetes --namespace ''": NAMESPACE,
    "rules --format json": "is not one of 'prometheus', 'kubernetes'",
    "rules --for thanos": "is not one of 'prometheus', 'victoriametrics'",
    "safe-to-restart n1 n2": "expected one MEMBER, or --next",
    "status --interval 0s": "expected at least",
    "status --interval soon": "expected a duration",
    "status --url 127.0.0.1:19641": "expected a URL such as",
    "status --watch --json": "expected either --watch or --json",
}


@pytest.mark.parametrize("line", WRONG_USAGE)
def test_wrong_usage_is_an_error_and_sends_no_request(line, requests_mock):
    result = run(*shlex.split(line))
    assert (result.exit_code, result.stdout, requests_mock.called) == (2, "", False)
    assert WRONG_USAGE[line] in result.stderr.splitlines()[-1]


def test_a_database_without_evidence_is_an_error(tmp_path):
    result = run("rehearse", "--store", tmp_path / "db")
    assert (result.exit_code, result.stdout) == (1, "")
    assert f"{tmp_path}/db: expected a database with evidence" in result.stderr
    assert not (tmp_path / "db").exists()


def test_rehearse_reads_only_one_source(tmp_path):
    result = run(*REHEARSE, "--store", tmp_path / "db")
    assert (result.exit_code, "expected --file or --store, not both" in result.stderr) == (2, True)


def test_the_variable_of_the_json_option_is_named_like_the_option():
    assert json.loads(printed(*REHEARSE, RAFT_EXPORTER_REHEARSE_JSON="1"))["evidence"]["records"] > 20
