"""Secrets that must not appear in logs and messages."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from raft_exporter.runtime.errors import StartError, system_reason

_MAX_BYTES: Final = 16 * 1024


def place(path: str) -> str:
    """Return the path of a secret's file for a message.

    A relative path is hidden, because the user may have entered the secret itself in its place.
    """
    return path if path.startswith("/") else f"a relative path of {len(path)} characters"


def secret_lines(path: str) -> list[str]:
    """Return the lines of a secret's file, without blank lines and without spaces around a line.

    A byte order mark and CRLF line breaks are accepted, because editors add them. Raise StartError if the
    file can't be read, has more than 16 KiB, or is not UTF-8.
    """
    try:
        with Path(path).open("rb") as file:
            content = file.read(_MAX_BYTES + 1)
        text = content.decode("utf-8-sig")
    except OSError as error:
        raise StartError(f"{place(path)}: {system_reason(error)}") from error
    except UnicodeDecodeError:
        raise StartError(f"{place(path)}: expected UTF-8 of at most 16 KiB") from None
    if len(content) > _MAX_BYTES:
        raise StartError(f"{place(path)}: expected at most 16 KiB, got more")
    return [line for line in map(str.strip, text.splitlines()) if line]


class Secret:
    """A token or password. ``str`` and ``repr`` do not show it."""

    __slots__ = ("_text",)

    def __init__(self, text: str) -> None:
        self._text = text

    def reveal(self) -> str:
        """Return the text."""
        return self._text

    def __repr__(self) -> str:
        return "Secret(***)"
