"""The commands of this version read the answers of released sidecars."""

import json

import pytest
from click.testing import CliRunner
from requests_mock import ANY

from lab.releases import RELEASES
from raft_exporter.cli import main
from tests.upgrade.releases import RECORDED

URL = "http://sidecar.example:19641"
COMMANDS = {
    "checkup": ("doctor", "Raft port of n3"),
    "cluster": ("status", "n3"),
    "events": ("events", "n3"),
    "health": ("health", "ok"),
    "overrides": ("override list", "n4"),
}
"""For each answer the command that shows it, and a part of its output."""


@pytest.mark.parametrize("release", RELEASES)
def test_commands_show_the_answers_of_a_released_sidecar(release, requests_mock):
    answers = json.loads((RECORDED / release / "answers.json").read_text())
    requests_mock.get(ANY, status_code=404, text="404: Not Found")
    for path, answer in answers.items():
        requests_mock.get(f"{URL}/api/v1/{path}", json=answer)
    for path in answers:
        command, expected = COMMANDS[path]
        result = CliRunner().invoke(main, [*command.split(), "--url", URL])
        if path == "health" and answers[path].get("confirming"):
            expected = "confirming"
        assert (result.stderr, expected in result.stdout) == ("", True)
