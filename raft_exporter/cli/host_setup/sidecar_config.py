"""The configuration file that ``setup`` writes."""

from __future__ import annotations

import json
import re
from collections.abc import Collection
from pathlib import Path, PurePath
from typing import Final

from raft_exporter.cli.host_setup.files import CA, CERT, KEY, NODE_TOKEN, SECRET, WEB_TOKEN
from raft_exporter.cli.host_sidecars import USUAL_PORTS
from raft_exporter.config.durations import format_duration

RESTART_TIME: Final = 300.0
"""Seconds, unless an option or the join file has another time."""
_PLAIN: Final = re.compile(r"(/|https?://|[a-z]+[-./])[\w./:-]*\w", re.ASCII)
"""Texts that YAML does not read as a number, a boolean or a structure."""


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
) -> str:
    """Return the YAML. ``files`` are the names of the token and TLS files, in ``folder`` beside it."""

    def file(name: str) -> str | None:
        return str(PurePath(folder, name)) if name in (*files, SECRET, WEB_TOKEN) else None

    wait = format_duration(restart_time)
    tls = [
        *_key("      server_name", server_name, "a name in the server's certificate"),
        *_key("      ca_file", file(CA)),
        *_key("      cert_file", file(CERT)),
        *_key("      key_file", file(KEY)),
    ]
    lines = [
        "# Written by raft-exporter setup, which never changes it again. Relative paths start at this file.",
        "cluster:",
        *_key("  name", cluster),
        f"  restart_time: {wait} # a server that is back within this time does not notify",
        *([f"  expected_voters: {expected_voters}"] if expected_voters else []),
        "node:",
        *_key("  data_dir", data_dir, "to report a full disk"),
        "  api:",
        *_key("    url", url),
        *_key("    token_file", file(NODE_TOKEN), "read-only"),
        *(["    tls:", *tls] if tls else []),
        "web:",
        f'  listen: [":{port}"] # for Prometheus and the other sidecars',
        *_key("  token_file", file(WEB_TOKEN), "with it, each host can end a maintenance"),
        "reports:",
        *_key("  url", f"http://{{host}}:{port}" if port != USUAL_PORTS[0] else None, "the other sidecars"),
        *_key("  token_file", file(SECRET), "the same on all hosts"),
        "store:",
        *_key("  path", str(database)),
    ]
    return "".join(f"{line}\n" for line in lines)


def yaml_text(text: str) -> str:
    """Return a text as a value of YAML."""
    return text if _PLAIN.fullmatch(text) else json.dumps(text, ensure_ascii=False)


def _key(key: str, value: str | None, comment: str = "") -> list[str]:
    return [f"{key}: {yaml_text(value)}{comment and f' # {comment}'}"] if value else []
