"""Reads, changes and writes the values of a Helm release."""

import re
from typing import Any, Final

import yaml

from raft_exporter.cli.kubernetes import BlockDumper
from raft_exporter.config.strict_yaml import Faults, read_tree
from raft_exporter.runtime.errors import ConfigError

_HEADING: Final = re.compile(r"\A(USER-SUPPLIED|COMPUTED) VALUES:")
"""Matches the line that ``helm get values`` prints before the values."""
_TRUE: Final = {"true", "yes", "y", "on"}
_OTHER_TYPE: Final = re.compile(r"[yYnN]$|[-+]?[.0-9]")
"""Matches the texts that Helm could read as a boolean or a number, although PyYAML would not."""
_KINDS: Final[dict[type, str]] = {dict: "a mapping", list: "a list", str: "a text"}


class _Unquoted(str):
    """A value without quotes, such as ``0440``. It is written as it was read, so it keeps its type."""

    __slots__ = ()


class _Dumper(BlockDumper):
    def unquoted(self, text: _Unquoted) -> yaml.ScalarNode:
        return self.represent_scalar(self.resolve(yaml.ScalarNode, text, (True, False)), str(text))

    def text(self, text: str) -> yaml.ScalarNode:
        return self.represent_scalar("tag:yaml.org,2002:str", text, '"' if _OTHER_TYPE.match(text) else None)


_Dumper.add_representer(_Unquoted, _Dumper.unquoted)
_Dumper.add_representer(str, _Dumper.text)


class Values:
    """A mapping in the values. A key has dots, as in ``server.ha.enabled``.

    Each method raises a ConfigError that names the key if a value has the wrong type.
    """

    def __init__(self, tree: dict[str, Any], source: str, prefix: str = "") -> None:
        self.tree, self._source, self._prefix = tree, source, prefix

    @classmethod
    def parse(cls, text: str, source: str) -> Values:
        """Read a values file, or the output of ``helm get values``."""
        faults = Faults(source)
        if not text.strip():
            raise faults.fatal(
                "", "expected the values of a release, got nothing. Has helm printed an error?"
            )
        tree = read_tree(_HEADING.sub("", text), faults, unquoted=_Unquoted)
        if not isinstance(tree, dict | None):
            faults.add("", "expected the values of a release, which are a mapping of keys")
        faults.raise_any()
        return cls(tree if isinstance(tree, dict) else {}, source)

    def dumped(self) -> str:
        """Return the values as YAML."""
        return _Dumper.text_of(self.tree)

    def error(self, key: str, text: str) -> ConfigError:
        """Return the error for a key whose value the command can't handle."""
        return Faults(self._source).fatal(self._prefix + key, text)

    def has(self, key: str) -> bool:
        """Return whether the key is there, even with ``null``, which removes the chart's default."""
        parent, _, name = key.rpartition(".")
        return name in (self._get(parent, dict) or {} if parent else self.tree)

    def text(self, key: str, default: str = "") -> str:
        """Return a text, a number or a boolean as it is written."""
        return str(self._get(key, str) or default)

    def is_on(self, key: str, *, default: bool = False) -> bool:
        """Return a boolean."""
        text = self.text(key).lower()
        return text in _TRUE if text else default

    def texts(self, key: str) -> list[str]:
        """Return a list of texts."""
        items = self._get(key, list) or []
        return [self._checked(f"{key}[{index}]", each, str) or "" for index, each in enumerate(items)]

    def mappings(self, key: str) -> list[Values]:
        """Return a list of mappings. A change of one of them changes these values too."""
        places = ((f"{key}[{index}]", each) for index, each in enumerate(self._get(key, list) or []))
        return [
            Values(self._checked(place, each, dict) or {}, self._source, f"{self._prefix}{place}.")
            for place, each in places
        ]

    def named(self, key: str, name: str) -> Values | None:
        """Return the item with this ``name`` in a list of mappings, such as a container."""
        return next((each for each in self.mappings(key) if each.text("name") == name), None)

    def set(self, key: str, value: object) -> None:
        """Set a value, and create the mappings above it."""
        parent, _, name = key.rpartition(".")
        if parent and self._get(parent, dict) is None:
            self.set(parent, {})
        (self._get(parent, dict) if parent else self.tree)[name] = _as_read(value)

    def append(self, key: str, item: object) -> None:
        """Add an item to a list, and create that list."""
        self.set(key, [*(self._get(key, list) or []), item])

    def put(self, key: str, item: dict[str, Any], by: str = "name") -> None:
        """Add an item to a list of mappings, or replace the item that has the same value at ``by``."""
        items = [each.tree for each in self.mappings(key)]
        place = next((at for at, each in enumerate(items) if each.get(by) == str(item[by])), len(items))
        self.set(key, [*items[:place], item, *items[place + 1 :]])

    def _get(self, key: str, kind: type) -> Any:
        parent, _, name = key.rpartition(".")
        return self._checked(key, (self._get(parent, dict) or {} if parent else self.tree).get(name), kind)

    def _checked(self, key: str, value: object, kind: type) -> Any:
        if value is not None and not isinstance(value, kind):
            found = next(words for each, words in _KINDS.items() if isinstance(value, each))
            raise self.error(key, f"expected {_KINDS[kind]}, got {found}")
        return value


def _as_read(value: object) -> object:
    """Return a value in the form that a second run would read. Mappings and lists are changed in place."""
    if isinstance(value, dict):
        value.update({key: _as_read(each) for key, each in value.items()})
    elif isinstance(value, list):
        value[:] = map(_as_read, value)
    elif isinstance(value, int):
        return _Unquoted(str(value).lower())
    return value
