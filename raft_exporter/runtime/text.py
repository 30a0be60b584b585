"""Texts that users or other programs have written: how to check them, and how to show them."""

from __future__ import annotations

import re
import unicodedata
from typing import Any

from raft_exporter.runtime.errors import ConfigError

# The user and password of a URL. Messages must not contain them.
_USER = re.compile(r":.*@", re.DOTALL)


def shown(value: str | list[Any] | dict[str, Any] | None, limit: int = 60) -> str:
    """Format a value for a message: on one line, escaped, shortened to ``limit`` characters.

    The text between a ':' and an '@' is hidden, because it may be the password in a URL.
    """
    if isinstance(value, str):
        value = _USER.sub(":***@", value)
    match value:
        case None:
            return "nothing"
        case dict():
            return "a mapping"
        case list():
            return "a list"
        case str() if len(value) > limit:
            return f"{value[:limit]!r}... ({len(value)} characters)"
        case _:
            return repr(value)


def one_line(text: str) -> str:
    """Escape all characters that are not printable."""
    return "".join(
        char if char.isprintable() else char.encode("unicode_escape").decode("ascii") for char in text
    )


def is_text(text: str, limit: int) -> bool:
    """Return whether a text has 1 to ``limit`` characters, and no control characters."""
    return 1 <= len(text) <= limit and (
        text.isprintable()  # isprintable() decides the usual case, and is much faster
        or not any(unicodedata.category(char) in {"Cc", "Cs", "Zl", "Zp"} for char in text)
    )


def unexpected(expected: str, text: str, hint: str = "") -> ConfigError:
    """Return the error for an invalid text. The caller adds the file and the key, or the flag."""
    return ConfigError([f"expected {expected}, got {shown(text)}{hint}"])


def version_or_empty(text: str) -> str:
    """Return the version of a program, or an empty text if it does not look like one."""
    return text if re.fullmatch(r"[0-9A-Za-z][0-9A-Za-z.+_-]{0,63}", text) else ""
