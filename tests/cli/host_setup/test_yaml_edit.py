"""Setting keys in a configuration as people have written it."""

from pathlib import Path

import pytest
import yaml

from raft_exporter.cli.host_setup.yaml_edit import with_keys
from raft_exporter.runtime.errors import SetupError

KEYS = {"web.config_file": "a b.yml", "reports.tls.ca_file": "/ca", "reports.url": "https://{host}:1"}


@pytest.mark.parametrize(
    "text",
    [
        "node: {id: n1} # mine",
        "---\n# mine\nweb:\n    listen: [':1']\nreports:\n    url: 'http://{host}:1'\n",
        "web:\r\n  socket: a # mine\r\nreports:\r\n  tls:\r\n    ca_file: old\r\n",
        "web: {} # mine\nreports: {tls: {server_name: a}}\n",
        "web: # mine\nreports:\n  tls: null\n",
        '{"node": {"id": "n1"}, "web": {"socket": "a"}} # mine',
    ],
)
def test_the_keys_are_set_and_comments_stay(text):
    edited = with_keys(text, KEYS, Path("file"))
    found = yaml.safe_load(edited)
    values = found["web"]["config_file"], found["reports"]["tls"]["ca_file"], found["reports"]["url"]
    assert values == tuple(KEYS.values())
    assert "# mine" in edited
    assert edited.count("\r") in {0, edited.count("\n")}


@pytest.mark.parametrize("text", ["probe: {tls: &a {ca_file: b}}\nreports: {tls: *a}", "[", "", "web: 3"])
def test_an_edit_that_would_change_something_else_is_refused(text):
    with pytest.raises(SetupError, match=r"can't set web\.config_file, .* in file"):
        with_keys(text, KEYS, Path("file"))
