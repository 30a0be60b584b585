"""The configuration file that ``setup`` writes."""

import json
import re
from collections.abc import Collection
from contextlib import suppress
from pathlib import Path, PurePath
from typing import Any, Final

import yaml
from msgspec.structs import replace

from raft_exporter import config as configuration
from raft_exporter.cli.host_setup.files import CA, CERT, KEY, NODE_TOKEN
from raft_exporter.cli.host_sidecars import USUAL_PORTS
from raft_exporter.config.durations import format_duration
from raft_exporter.config.secret_dir import SECRET, WEB_TOKEN
from raft_exporter.runtime.errors import ConfigError

RESTART_TIME: Final = 300.0
"""The ``cluster.restart_time`` that ``setup`` writes, unless an option or the join file has another one."""
_PLAIN: Final = re.compile(r"(/|https?://|[a-z]+[-./])[\w./:-]*\w", re.ASCII)
"""Matches the texts that need no quotes, because YAML reads them as strings."""
WRITE_PROBE_LINE: Final = "write_probe: true # a write that changes no data, about every 5 s"
_READ_ONLY: Final = re.compile(rf"(?m)(?<={re.escape(NODE_TOKEN)}) # read-only(?=\r?$)")
"""Matches the comment "# read-only" that ``setup`` writes after the token's file name in a configuration.

``setup`` removes that comment when it turns on the write probe, because the token must then allow a write.
"""


def configuration_text(
    *,
    cluster: str,
    url: str,
    server_name: str | None,
    data_dir: str,
    port: int,
    database: Path,
    files: Collection[str],
    folder: str = "",
    restart_time: float = RESTART_TIME,
    expected_voters: int | None = None,
    write_probe: bool = False,
    token_may_write: bool = False,
    web_file: str | None = None,
    sidecars_ca: str | None = None,
) -> str:
    """Return the text of a new configuration file.

    ``files`` are the names of the token and TLS files. They are in ``folder``, which is relative to the
    configuration file. With a ``web_file`` and the ``sidecars_ca``, the sidecars use TLS.
    """

    def file(name: str) -> str | None:
        return str(PurePath(folder, name)) if name in (*files, SECRET, WEB_TOKEN) else None

    wait = format_duration(restart_time)
    others = f"{'https' if web_file else 'http'}://{{host}}:{port}"
    tls = [
        *_key("      server_name", server_name, "a name in the server's certificate"),
        *_key("      ca_file", file(CA)),
        *_key("      cert_file", file(CERT)),
        *_key("      key_file", file(KEY)),
    ]
    lines = [
        "# Written by raft-exporter setup. A later run only turns on the write probe or TLS here.",
        "# Relative paths start at the folder of this file.",
        "cluster:",
        *_key("  name", cluster),
        f"  restart_time: {wait} # a server that is back within this time does not notify",
        *([f"  expected_voters: {expected_voters}"] if expected_voters else []),
        "node:",
        *_key("  data_dir", data_dir, "to report a full disk"),
        "  api:",
        *_key("    url", url),
        *([f"    {WRITE_PROBE_LINE}"] if write_probe else []),
        *_key("    token_file", file(NODE_TOKEN), "" if write_probe or token_may_write else "read-only"),
        *(["    tls:", *tls] if tls else []),
        "web:",
        f'  listen: [":{port}"] # for Prometheus and the other sidecars',
        *_key("  token_file", file(WEB_TOKEN), "the operators' token, which allows all changes"),
        *_key("  config_file", web_file, "TLS and the password"),
        "reports:",
        *_key("  url", others if web_file or port != USUAL_PORTS[0] else None, "the other sidecars"),
        *_key("  token_file", file(SECRET), "the same on all hosts"),
        *(["  tls:", *_key("    ca_file", sidecars_ca)] if sidecars_ca else []),
        "store:",
        *_key("  path", str(database)),
    ]
    return "".join(f"{line}\n" for line in lines)


def with_write_probe(text: str) -> str | None:
    """Return the configuration ``text`` with ``node.api.write_probe: true``, or None if that fails.

    The function edits the text, so that the user's comments and layout stay. Then it verifies that no other
    setting has changed.
    """
    with suppress(KeyError, yaml.YAMLError, ConfigError):
        old, edited = configuration.parse(text, ""), _READ_ONLY.sub("", _with_key(text))
        wanted = replace(old, node=replace(old.node, api=replace(old.node.api, write_probe=True)))
        if configuration.parse(edited, "") == wanted:
            return edited
    return None


def _with_key(text: str) -> str:
    """Return the text with ``write_probe: true``. If that key is missing, it is added after ``url``.

    KeyError if ``node.api.url`` is missing too.
    """
    api: Any = yaml.compose(text, yaml.SafeLoader)
    for name in ("node", "api"):
        _, api = _entries(api)[name]
    entries = _entries(api)
    if "write_probe" in entries:
        _, value = entries["write_probe"]
        return f"{text[: value.start_mark.index]}true{text[value.end_mark.index :]}"
    key, value = entries["url"]
    before, after = text[: value.end_mark.index], text[value.end_mark.index :]
    if api.flow_style:
        return f'{before}, "write_probe": true{after}' if key.style else f"{before}, write_probe: true{after}"
    newline = "\r\n" if "\r\n" in text else "\n"
    comment, _, rest = after.partition(newline)
    return f"{before}{comment}{newline}{' ' * key.start_mark.column}{WRITE_PROBE_LINE}{newline}{rest}"


def _entries(mapping: yaml.Node) -> dict[str, tuple[Any, Any]]:
    """Return the YAML nodes of each key and its value."""
    return {key.value: (key, value) for key, value in mapping.value}


def yaml_text(text: str) -> str:
    """Return a text as a value of YAML."""
    return text if _PLAIN.fullmatch(text) else json.dumps(text, ensure_ascii=False)


def _key(key: str, value: str | None, comment: str = "") -> list[str]:
    return [f"{key}: {yaml_text(value)}{comment and f' # {comment}'}"] if value else []
