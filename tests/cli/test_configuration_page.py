"""docs/configuration.md matches the configuration schema, and is complete."""

import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
import yaml

from generators.reference import configuration as configuration_reference
from raft_exporter import config
from raft_exporter.cli.flags import with_flags
from raft_exporter.config import Config
from raft_exporter.config.schema import TlsConfig

DOCS = Path(__file__).parents[2] / "docs"
EXAMPLE = (DOCS / "every-key.yml").read_text()
PAGE = (DOCS / "configuration.md").read_text()

FLAGS: dict[str, str | bool | tuple[str, ...]] = {
    "id": "n7",
    "raft": "10.0.0.7:7000",
    "peer": ("n8=10.0.0.8:7000",),
    "listen": (":9999",),
    "observer": ("tcp:127.0.0.1:9999",),
    "node": "http://127.0.0.1:1",
    "node_token_file": "/token",
    "write_probe": True,
    "telemetry": ("udp:127.0.0.1:9999",),
    "heartbeat_timeout": "3s",
    "restart_time": "7m",
    "expected_voters": "5",
    "sidecars": ("http://{host}:1", "n8=http://10.0.0.8:1"),
    "web_config": "/web.yml",
    "store": "/a.db",
    "log_level": "debug",
    "log_format": "json",
}


def leaves(tree: Any, path: str = "") -> Iterator[tuple[str, object]]:
    """Yield every value of a tree with its path. The path of a list ends in []."""
    if isinstance(tree, dict) and tree:
        for key, value in tree.items():
            yield from leaves(value, f"{path}.{key}" if path else key)
    elif isinstance(tree, list) and any(isinstance(item, dict) for item in tree):
        for item in tree:
            yield from leaves(item, f"{path}[]")
    else:
        yield path, tree


def keys() -> set[str]:
    """Return every key of the schema. Those of shared groups have no path."""
    groups: list[tuple[str, type[msgspec.Struct]]] = [("", Config), *configuration_reference.sections()]
    found = set()
    for name, cls in groups:
        for field in msgspec.structs.fields(cls):
            shared = cls in configuration_reference.SHARED or not name
            found.add(field.encode_name if shared else f"{name}.{field.encode_name}")
    return found


def test_the_page_is_up_to_date() -> None:
    assert configuration_reference.markdown() == PAGE, "run `make generate`"


def test_every_key_is_on_the_page() -> None:
    shown = set(re.findall(r"^\| `([^`]+)` \|", PAGE, re.MULTILINE))
    shown |= set(re.findall(r"^## `([^`]+)`$", PAGE, re.MULTILINE))
    assert {key for key in keys() if key not in shown and f"{key}[]" not in shown} == set()
    assert {"node.api.url", "policy.rise_span", "peers[].suffrage", "server_name"} <= shown


def test_every_key_has_a_description_and_a_value() -> None:
    rows = re.findall(r"^\| (`[^`]+`) \| (.*)$", PAGE, re.MULTILINE)
    settings = [cells for key, rest in rows if not key.startswith("`--") for cells in [rest.split(" | ")]]
    assert len(settings) > 70
    assert [cells for cells in settings if not cells[0] or not cells[1]] == []


def test_the_example_is_valid_and_has_every_key() -> None:
    assert config.parse(EXAMPLE, "raft-exporter.yml") != Config()
    tree = yaml.safe_load(EXAMPLE)
    shown = {path for path, _ in leaves(tree)}
    # The other telemetry source excludes this one, so it is in a comment.
    (other,) = re.findall(r"prometheus: (\{.*\})$", EXAMPLE, re.MULTILINE)
    del tree["telemetry"]["listen"]
    tree["telemetry"]["prometheus"] = yaml.safe_load(other)
    assert config.parse(yaml.safe_dump(tree), "raft-exporter.yml") != Config()
    shown |= {path for path, _ in leaves(tree)}
    shown |= {path.rpartition(".")[2] for path in shown if ".tls." in path}

    def is_group(key: str) -> bool:
        return any(each.startswith((f"{key}.", f"{key}[]")) for each in shown)

    missing = {key for key in keys() if key not in shown and not is_group(key)}
    assert missing == {"probe.tls"}
    assert set(TlsConfig.__struct_fields__) <= shown


def test_the_thresholds_of_the_example_are_the_defaults() -> None:
    assert config.parse(EXAMPLE, "raft-exporter.yml").policy == Config().policy


@pytest.mark.parametrize("name", FLAGS)
def test_each_flag_sets_its_keys(name: str) -> None:
    before = dict(leaves(msgspec.to_builtins(Config())))
    after = dict(leaves(msgspec.to_builtins(with_flags(Config(), {name: FLAGS[name]}))))
    changed = {path for path in before.keys() | after.keys() if before.get(path) != after.get(path)}
    assert {path.partition("[]")[0] for path in changed} == set(configuration_reference.KEYS[name])
