"""Secrets that must not appear in logs and messages."""

import logging
import re
from pathlib import Path
from typing import Final

from raft_exporter.runtime.errors import StartError, system_reason
from raft_exporter.runtime.text import one_line, read_utf8

_log = logging.getLogger(__name__)

_MAX_BYTES: Final = 16 * 1024
_IN_QUOTES: Final = re.compile(r"""["'\u201c\u2018].*["'\u201d\u2019]""")


def place(path: str) -> str:
    """Return the path of a secret's file for a message.

    A relative path is hidden, because the user may have entered the secret itself in its place.
    """
    return path if path.startswith("/") else f"a relative path of {len(path)} characters"


def secret_lines(path: str) -> list[str]:
    """Return the lines of a secret's file, without blank lines and without spaces around a line.

    A byte order mark and CRLF line breaks are accepted, because editors add them. Raise StartError if the
    file can't be read, has more than 16 KiB, or is not UTF-8.

    Quotes around a line cause a warning. They are not removed, because a password can really have them, and
    because two sidecars with the same file must use the same secret.
    """
    try:
        with Path(path).open("rb") as file:
            text = read_utf8(file, _MAX_BYTES)
    except OSError as error:
        raise StartError(f"{place(path)}: {system_reason(error)}") from error
    except ValueError as error:
        raise StartError(f"{place(path)}: {error}") from None
    lines = [line for line in map(str.strip, text.splitlines()) if line]
    if any(map(_IN_QUOTES.fullmatch, lines)):
        # The message has the path, because a command prints no fields.
        _log.warning(
            "%s: the secret is in quotes, which count as a part of it. If it is rejected, remove the quotes",
            one_line(place(path)),
        )
    return lines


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
