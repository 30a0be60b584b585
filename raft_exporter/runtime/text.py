"""Texts that users or other programs have written: how to read, check and show them."""

import re
import unicodedata
from typing import IO, Any

from raft_exporter.runtime.errors import ConfigError

# The user and password of a URL. Messages must not contain them.
_USER = re.compile(r":.*@", re.DOTALL)


def read_utf8(file: IO[bytes], limit: int) -> str:
    """Return the text of a file in UTF-8, without its byte order mark.

    ValueError if the file has another encoding, or more than ``limit`` bytes. The error shows nothing of the
    content, which may be secret.
    """
    content = file.read(limit + 1)
    if len(content) > limit:
        size = f"{limit >> 20} MiB" if limit >> 20 else f"{limit >> 10} KiB"
        raise ValueError(f"expected at most {size}, got more")
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise ValueError(f"expected UTF-8, got another encoding in line {line}: save it as UTF-8") from None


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
