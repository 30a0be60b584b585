"""Reads and extends the configuration of Vault or OpenBao in a chart's values.

That text is HCL or JSON with Helm's templates in it, so no parser of these formats accepts it.
"""

import re
from collections.abc import Iterator
from typing import Final, NamedTuple

_TOKEN: Final = re.compile(
    r"""(?P<skipped> (?:\#|//)[^\n]* | /\*(?:.*?\*/|.*) )
      | (?P<word> "(?:\{\{[^{}\n]*\}\}|\\.|[^"\\\n])*"? | \{\{[^{}]*\}\} | [\w.-]+ )
      | [{}=:]""",
    re.VERBOSE | re.DOTALL,
)


class ServerSetting(NamedTuple):
    """A key with its value, and the names of the blocks around it, such as ``listener``."""

    blocks: tuple[str, ...]
    key: str
    value: str
    """Empty if the key opens a block."""
    end: int
    """The position after the value, or after the block's brace."""


class ServerConfig:
    """The text of a configuration, and its settings."""

    def __init__(self, text: str) -> None:
        self.text = text
        self.settings = list(_settings(text))

    def values(self, block: str, key: str) -> list[str]:
        """Return each value of a key, anywhere in the top-level blocks with this name."""
        return [each.value for each in self.settings if each.blocks[:1] == (block,) and each.key == key]

    def is_on(self, block: str, key: str) -> bool:
        """Return whether a boolean is true in any of these blocks."""
        return any(each.lower() in {"1", "true"} for each in self.values(block, key))

    def with_statsd(self, address: str) -> str:
        """Return the text with ``statsd_address``. A ``telemetry`` block keeps its other keys."""
        block = next((each for each in self.settings if each[:3] == ((), "telemetry", "")), None)
        is_json = self.text.lstrip().startswith("{") and not self.text.lstrip().startswith("{{")
        if block is None and not is_json:
            keys = f'  statsd_address   = "{address}"\n  disable_hostname = true\n'
            return f"{self.text.rstrip()}\n\ntelemetry {{\n{keys}}}\n"
        if block is None:
            at, added = self.text.index("{") + 1, f'"telemetry": {{"statsd_address": "{address}"}}'
        else:
            at, added = block.end, f'"statsd_address": "{address}"'
        before, after = self.text[:at], self.text[at:]
        if is_json:
            return f"{before}{added}{'' if after.lstrip().startswith('}') else ','}{after}"
        return f'{before}\n  statsd_address = "{address}"\n{after.removeprefix("\n")}'


def _settings(text: str) -> Iterator[ServerSetting]:
    blocks: list[str] = []
    """The open braces. That of a whole JSON document, or of an item in a list, has no name."""
    words: list[str] = []
    is_value, last_end = False, 0
    for token in _TOKEN.finditer(text):
        _, line_break, indent = text[last_end : token.start()].rpartition("\n")
        is_first_of_line = bool(line_break or last_end == 0) and not indent.strip()
        last_end = token.end()
        around = tuple(filter(None, blocks[:3]))
        if token[0] == "{":
            blocks.append(words[0] if words else "")
            yield ServerSetting(around, blocks[-1], "", token.end())
            words, is_value = [], False
        elif token[0] == "}":
            del blocks[-1:]
            words, is_value = [], False
        elif token[0] in {"=", ":"}:
            words, is_value = words[-1:], bool(words)
        elif token["word"] and is_value:
            yield ServerSetting(around, words[0], token[0].strip('"'), token.end())
            words, is_value = [], False
        elif token["word"] and not token[0].startswith("{{"):
            words = [*([] if is_first_of_line else words[:1]), token[0].strip('"')]
