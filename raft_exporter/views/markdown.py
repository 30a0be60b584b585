"""Keeps the texts of users from being read as Markdown."""

import re
from typing import Final

from raft_exporter.runtime.text import one_line

_MARKUP: Final = re.compile(r"[\\`*~\[\]<&|]|(?<![^\W_])_|_(?![^\W_])")
"""The characters that Markdown would treat as markup. An underscore inside a word is not markup."""


def escaped(text: str) -> str:
    """Return Markdown that shows this text, without HTML, images and links."""
    return _MARKUP.sub(r"\\\g<0>", one_line(text))
