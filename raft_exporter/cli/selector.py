"""Reads the label matchers of PromQL."""

import json
import re
import warnings
from typing import Final

from raft_exporter.runtime.errors import ConfigError
from raft_exporter.runtime.text import shown

_ESCAPE: Final = r"""\\(?:[abfnrtv\\"']|x[0-7][0-9a-fA-F]|[01][0-7]{2}|u[0-9a-fA-F]{4}|U000[0-9a-fA-F]{5})"""
_STRING: Final = rf""""(?:[^"\\\n]|{_ESCAPE})*"|'(?:[^'\\\n]|{_ESCAPE})*'|`[^`]*`"""
_MATCHER: Final = re.compile(
    rf'\s*([a-zA-Z_]\w*|"[^"\\\n]+")\s*(=~|!~|!=|=)\s*({_STRING})\s*(?:,|$)', re.ASCII
)
_ONLY_IN_GO: Final = re.compile(r"\\Q.*?(?:\\E|$)|\\[pPx]\{\^?\w+\}|\\[pP]\w|\\z|\\\\|\(\?[imsU-]+\)")
_NOT_IN_GO: Final = re.compile(r"(?<!\\)\(\?<?[=!]|\\[1-9](?!\d)")


def parse_selector(text: str) -> str:
    """Check label matchers, which can be in braces. Return them without braces, and with double quotes."""
    inner = text.strip().removeprefix("{").removesuffix("}").strip()
    found = _MATCHER.findall(inner)
    if not found or _MATCHER.sub("", inner):
        hint = ": inside quotes, write a backslash twice" if "\\" in inner else ""
        raise ConfigError([f'expected label matchers such as job="raft", got {shown(text)}{hint}'])
    matchers = []
    for name, operator, string in found:
        if name.strip('"') == "__name__":
            raise ConfigError(["expected target labels, got __name__: the rules name their metrics"])
        value = string[1:-1] if string[0] == "`" else re.sub(_ESCAPE, _unescaped, string[1:-1])
        if "~" in operator:
            _check_pattern(value)
        matchers.append(f"{name}{operator}{json.dumps(value, ensure_ascii=False)}")
    return ", ".join(matchers)


def _unescaped(escape: re.Match[str]) -> str:
    return escape[0].encode().decode("unicode_escape")


def _check_pattern(pattern: str) -> None:
    common = _ONLY_IN_GO.sub("x", pattern)
    if _NOT_IN_GO.search(common):
        why = "Prometheus does not support lookarounds or backreferences"
        raise ConfigError([f"expected a regular expression, got {shown(pattern)}: {why}"])
    try:
        # Python warns about [[:alpha:]], which is valid in Prometheus.
        with warnings.catch_warnings(action="ignore"):
            re.compile(common)
    except re.error as error:
        raise ConfigError([f"expected a regular expression, got {shown(pattern)}: {error}"]) from error
