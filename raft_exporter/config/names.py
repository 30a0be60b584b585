"""Parses and checks the server ids, names, file paths, JSON paths and gauges in the configuration."""

import os
import re

from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import is_text, unexpected

SERVER_ID = "a server id of 1 to 256 characters without control characters"
NAME = "a string of 1 to 256 characters without control characters"
FILE_PATH = "the path of a file"
DIRECTORY_PATH = "the path of a directory"
FIELD_PATH = "keys and list positions separated by dots, such as 'raft.peers.0'"
GAUGE = "the name of a gauge, with at most one label as in 'raft_state{state=\"Leader\"}'"
_GAUGE = re.compile(
    r'([A-Za-z_:][A-Za-z0-9_:]{0,255})(?:\{([A-Za-z_][A-Za-z0-9_]{0,63})="([ !#-~]{0,64})"\})?'
)
INVISIBLE = re.compile(r"[\u00a0\u1680\u2000-\u200b\u200e\u200f\u202f\u205f\u2060\u3000\ufeff]")
"""Characters that look like a space or like nothing. Texts copied from web pages and chats contain them."""
_WRAPPING = re.compile(rf"[\s\"'\u2018-\u201f\u00ab\u00bb]|{INVISIBLE.pattern}")


def parse_server_id(text: str) -> str:
    """Check a Raft server id, and return it unchanged."""
    if not is_text(text, 256):
        raise unexpected(SERVER_ID, text)
    if _WRAPPING.match(text[0]) or _WRAPPING.match(text[-1]):
        raise unexpected("a server id without spaces, invisible characters or quotes around it", text)
    return text


def parse_name(text: str) -> str:
    """Check a name, and return it unchanged."""
    if not is_text(text, 256):
        raise unexpected(NAME, text)
    return text


def parse_file_path(text: str) -> str:
    """Check the path of a file, and return it with the home directory in place of ``~``."""
    return _parse_path(text, FILE_PATH)


def parse_directory_path(text: str) -> str:
    """Check the path of a directory, and return it with the home directory in place of ``~``."""
    return _parse_path(text, DIRECTORY_PATH)


def _parse_path(text: str, expected: str) -> str:
    if not is_text(text, 4096) or "-----BEGIN" in text:
        # The message does not show the text, because it may be a secret instead of the path of its file.
        raise ConfigError([f"expected {expected}, got a string of {len(text)} characters"])
    return os.path.expanduser(text)


def parse_field_path(text: str) -> str:
    """Check the path of a JSON value, and return it unchanged."""
    if not is_text(text, 256) or "" in text.split("."):
        raise unexpected(FIELD_PATH, text)
    return text


def parse_gauge(text: str) -> tuple[str, tuple[str, str] | None]:
    """Split a series into the name of its metric and its label."""
    match = _GAUGE.fullmatch(text)
    if match is None:
        raise unexpected(GAUGE, text)
    return match[1], (match[2], match[3]) if match[2] else None
