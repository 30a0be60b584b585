"""Converts YAML text to frozen structs, and reports all errors of the text at once.

Anchors, aliases, tags, duplicate keys, more than one document and deep nesting are errors. This module uses
PyYAML's parse events instead of its constructors, because these ignore duplicate keys and expand aliases,
which can fill the memory.

The type hints of a struct define its keys, and how their values are read. For example, ``007`` stays a text
in a field for an id, but becomes a number in a numeric field. A Notation reads a text, and a ``msgspec.Meta``
contains the description and the limits.
"""

import difflib
import functools
import re
import types
import typing
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, Literal, TypeAlias

import msgspec
import yaml

from raft_exporter.config.durations import format_duration
from raft_exporter.config.names import INVISIBLE
from raft_exporter.runtime.errors import ConfigError, system_reason
from raft_exporter.runtime.text import one_line, read_utf8, shown

MAX_BYTES = 1024 * 1024
MAX_DEPTH = 16
MAX_VALUES = 20_000
MAX_FAULTS = 100

_TOO_LARGE = "expected at most 1 MiB of YAML, got more"
_LONGEST_WORD = 20
"""The length up to which an error message quotes an invalid value. A longer value may be a secret."""

Tree: TypeAlias = "str | list[Tree] | dict[str, Tree] | None"

# The parser of libyaml is about twenty times as fast.
LOADER: Any = yaml.CSafeLoader if yaml.__with_libyaml__ else yaml.SafeLoader

_KINDS = {bool: "true or false", int: "a whole number", float: "a number"}
_PLAIN_KEY = re.compile(r"[A-Za-z0-9_-]{1,64}")
_NULL = frozenset({"", "~", "null", "Null", "NULL"})
_BOOL = {"true": True, "True": True, "TRUE": True, "false": False, "False": False, "FALSE": False}
_NUMBERS = {
    int: re.compile(r"[-+]?[0-9]{1,18}"),
    float: re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?"),
}
_SEPARATOR = re.compile(r"[\s,]")
_CAUSES = (
    (re.compile(r"^ *\t"), "a tab (indent with spaces)"),
    (
        re.compile(r"^[^\"']*(?:\[[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*\]|\{host\})"),
        "a string with brackets (put it in quotes, as in '[::1]:7000')",
    ),
    (re.compile(r"^\s*```"), "a line of a Markdown document"),
)
"""The usual causes of syntax errors, which the messages of YAML parsers do not name."""


class Notation(msgspec.Struct, frozen=True):
    """Defines how the text of a field is read. It is part of the field's ``Annotated`` type.

    ``expected`` describes a valid text in messages. ``read`` returns the value or raises ConfigError.
    """

    expected: str
    read: Callable[[str], object]


class Faults:
    """Collects the errors of one source. After MAX_FAULTS errors, it only counts them."""

    def __init__(self, source: str) -> None:
        self._source = one_line(source)
        self._lines: list[str] = []
        self._more = 0
        self._paths: set[str] = set()

    def add(self, path: str, text: str) -> None:
        """Add an error of the key ``path``. An empty path stands for the whole source."""
        if self.full:
            self._more += 1
        else:
            self._paths.add(path)
            self._lines.append(": ".join(part for part in (self._source, path, text) if part))

    def has(self, path: str) -> bool:
        """Return whether the key ``path`` has an error already."""
        return path in self._paths

    @property
    def full(self) -> bool:
        """Whether further errors are only counted."""
        return len(self._lines) >= MAX_FAULTS

    def fatal(self, path: str, text: str) -> ConfigError:
        """Add an error that ends the reading. Return a ConfigError with all errors so far, to be raised."""
        self.add(path, text)
        return self._error()

    def raise_any(self) -> None:
        """Raise ConfigError if there is an error."""
        if self._lines:
            raise self._error()

    def _error(self) -> ConfigError:
        more = [f"{self._source}: {self._more} more errors, not listed"] if self._more else []
        return ConfigError(self._lines + more)


def read_text(path: Path, faults: Faults) -> str:
    """Return the text of a file. Raise ConfigError if it can't be read, is too large or is not UTF-8."""
    try:
        with path.open("rb") as file:
            return read_utf8(file, MAX_BYTES)
    except OSError as error:
        raise faults.fatal("", f"expected a readable file: {system_reason(error)}") from None
    except ValueError as error:
        raise faults.fatal("", str(error)) from None


def read_tree(text: str, faults: Faults, unquoted: type[str] = str) -> Tree:
    """Parse one YAML document. Raise ConfigError if it has no valid structure.

    The values without quotes get the type ``unquoted``.
    """
    if len(text) > MAX_BYTES or len(text.encode("utf-8", "surrogatepass")) > MAX_BYTES:
        raise faults.fatal("", _TOO_LARGE)
    try:
        return _Builder(text, faults, unquoted).document()
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        path = f"line {mark.line + 1}, column {mark.column + 1}" if mark else ""
        line = "".join(text.splitlines()[mark.line : mark.line + 1] if mark else ()).partition(" #")[0]
        causes = [cause for pattern, cause in _CAUSES if pattern.search(line)]
        problem = causes[0] if causes else f"an error: {_problem(error.problem or error.context)}"
        raise faults.fatal(path, f"expected well-formed YAML, got {problem}") from None
    except (yaml.YAMLError, ValueError, OverflowError) as error:
        # A forbidden character, or an invalid escape sequence on which PyYAML's chr() or int() fails.
        raise faults.fatal("", f"expected well-formed YAML, got an error: {_problem(str(error))}") from None


def to_struct[S: msgspec.Struct](tree: Tree, cls: type[S], path: str, faults: Faults) -> S:
    """Create a struct from a mapping.

    A key without a value counts as missing. An invalid value is replaced by the key's default, so that
    further checks can still run. A required key has no default, and gets ``""``.
    """
    given = tree if isinstance(tree, dict) else {}
    whole = tree is None or isinstance(tree, dict)
    if not whole:
        faults.add(path, f"expected a mapping of keys, got {_kind(tree)}")
    fields = fields_of(cls)
    names = [field.encode_name for field in fields]
    for key in given:
        if key not in names:
            faults.add(join_path(path, key), "" if faults.full else _unknown_key(key, names))
    values: dict[str, object] = {}
    for field in fields:
        value, key_path = given.get(field.encode_name), join_path(path, field.encode_name)
        if value is not None:
            read = _value(value, field.type, key_path, faults)
            if read is not None:
                values[field.name] = read
        elif field.required and whole:
            faults.add(key_path, f"expected {_expected(field.type)}, got nothing")
        if field.required:
            values.setdefault(field.name, "")
    return cls(**values)


fields_of = functools.cache(msgspec.structs.fields)
"""The fields of a struct. They are cached, because msgspec needs a millisecond to find them."""


def unwrap(hint: Any) -> tuple[Any, list[object]]:
    """Return a type hint without ``Annotated`` and ``| None``, and its annotations."""
    extras: list[object] = []
    while True:
        origin, args = typing.get_origin(hint), typing.get_args(hint)
        if origin is typing.Annotated:
            hint, extras = args[0], [*extras, *args[1:]]
        elif origin in {types.UnionType, typing.Union} and len(args) == 2 and types.NoneType in args:
            hint = args[0] if args[1] is types.NoneType else args[1]
        else:
            return hint, extras


def check_bounds(struct: msgspec.Struct, path: str, faults: Faults) -> None:
    """Check numbers, durations and the length of lists against the limits in their ``Meta``."""
    for field in fields_of(type(struct)):
        value, key_path = getattr(struct, field.name), join_path(path, field.encode_name)
        extras = unwrap(field.type)[1]
        duration = any(isinstance(extra, Notation) for extra in extras)
        for meta in extras:
            if not isinstance(meta, msgspec.Meta):
                continue
            if isinstance(value, int | float):
                _check_number(value, meta, key_path, faults, duration=duration)
            elif isinstance(value, tuple) and meta.min_length is not None and len(value) < meta.min_length:
                faults.add(key_path, f"expected at least {meta.min_length} in the list, got {len(value)}")
        for index, item in enumerate(value if isinstance(value, tuple) else ()):
            if isinstance(item, msgspec.Struct):
                check_bounds(item, f"{key_path}[{index}]", faults)
        if isinstance(value, msgspec.Struct):
            check_bounds(value, key_path, faults)


class _Builder:
    """Converts parse events to a tree."""

    def __init__(self, text: str, faults: Faults, unquoted: type[str]) -> None:
        self._unquoted = unquoted
        self._events: Iterator[yaml.Event] = yaml.parse(text, Loader=LOADER)
        self._faults = faults
        self._values = 0

    def document(self) -> Tree:
        tree: Tree = None
        documents = 0
        for event in self._events:
            if isinstance(event, yaml.DocumentStartEvent):
                documents += 1
                value = self._value(next(self._events), "", 0)
                tree = value if documents == 1 else tree
        if documents > 1:
            self._faults.add("", f"expected one YAML document, got {documents}")
        return tree

    def _value(self, event: yaml.Event, path: str, depth: int) -> Tree:
        if depth > MAX_DEPTH:
            raise self._faults.fatal("", f"expected at most {MAX_DEPTH} levels of nesting, got more")
        self._values += 1
        if self._values > MAX_VALUES:
            raise self._faults.fatal("", f"expected at most {MAX_VALUES} values, got more")
        if isinstance(event, yaml.NodeEvent) and event.anchor is not None:
            kind = "an alias" if isinstance(event, yaml.AliasEvent) else "an anchor"
            self._faults.add(path, f"expected the value itself, got {kind} {_word(event.anchor)}")
        tag = getattr(event, "tag", None)
        if tag is not None:
            self._faults.add(path, f"expected a value without a tag, got the tag {_word(tag)}")
        if isinstance(event, yaml.MappingStartEvent):
            return self._mapping(path, depth)
        if isinstance(event, yaml.SequenceStartEvent):
            return self._sequence(path, depth)
        if isinstance(event, yaml.ScalarEvent):
            text = self._text(event, path)
            return text if event.style else None if text in _NULL else self._unquoted(text)
        return None

    def _text(self, event: yaml.ScalarEvent, path: str) -> str:
        """Return the text of a scalar. Raise ConfigError if it is unquoted, and has an invisible character.

        Such a character looks like a space of YAML's syntax, so the rest of the file would be misread.
        """
        text: str = event.value
        if not event.style and (found := INVISIBLE.search(text)):
            where = f" in line {event.start_mark.line + 1}" if event.start_mark else ""
            character = f"the invisible character U+{ord(found[0]):04X}"
            raise self._faults.fatal(path, f"expected an ordinary space instead of {character}{where}")
        return text

    def _sequence(self, path: str, depth: int) -> list[Tree]:
        items: list[Tree] = []
        while not isinstance(event := next(self._events), yaml.SequenceEndEvent):
            items.append(self._value(event, f"{path}[{len(items)}]", depth + 1))
        return items

    def _mapping(self, path: str, depth: int) -> dict[str, Tree]:
        items: dict[str, Tree] = {}
        while not isinstance(event := next(self._events), yaml.MappingEndEvent):
            if not isinstance(event, yaml.ScalarEvent):
                wrong = self._value(event, path, depth + 1)
                self._faults.add(path, f"expected a string as key, got {shown(wrong)}")
                self._value(next(self._events), path, depth + 1)
                continue
            key, mark = self._text(event, path), event.start_mark
            again = f" in line {mark.line + 1}" if mark else ""
            value = self._value(next(self._events), join_path(path, key), depth + 1)
            if key in items:
                self._faults.add(join_path(path, key), f"expected each key once, got it again{again}")
            else:
                items[key] = value
        return items


def _value(value: Tree, hint: Any, path: str, faults: Faults) -> object:
    """Convert a value to the type of its hint. Return None if it is invalid."""
    base, extras = unwrap(hint)
    notation = next((extra for extra in extras if isinstance(extra, Notation)), None)
    if notation is not None and isinstance(value, str):
        try:
            return notation.read(value)
        except ConfigError as error:
            faults.add(path, error.faults[0])
            return None
    if isinstance(base, type) and issubclass(base, msgspec.Struct):
        return to_struct(value, base, path, faults)
    if typing.get_origin(base) is tuple:
        item = typing.get_args(base)[0]
        if isinstance(value, str) and not _SEPARATOR.search(value):
            value = [value]  # a list of one value needs no brackets
        if isinstance(value, list):
            return tuple(_item(each, item, f"{path}[{index}]", faults) for index, each in enumerate(value))
    read = _scalar(value, base) if isinstance(value, str) else None
    if read is None:
        faults.add(path, f"expected {_expected(hint)}, got {_word(value)}")
    return read


def _scalar(text: str, base: Any) -> object:
    """Convert a text to a boolean, a number or a ``Literal`` value. Return None if it is invalid."""
    if base is bool:
        return _BOOL.get(text)
    if base in _NUMBERS:
        return base(text) if _NUMBERS[base].fullmatch(text) else None
    return text if typing.get_origin(base) is Literal and text in typing.get_args(base) else None


def _item(value: Tree, hint: Any, path: str, faults: Faults) -> object:
    read = None
    if value is None and not isinstance(hint, type):
        faults.add(path, f"expected {_expected(hint)}, got nothing")
    else:
        read = _value(value, hint, path, faults)
    return "" if read is None else read


def _expected(hint: Any) -> str:
    base, extras = unwrap(hint)
    for extra in extras:
        if isinstance(extra, Notation):
            return extra.expected
    if typing.get_origin(base) is Literal:
        return "one of " + ", ".join(filter(None, typing.get_args(base)))
    unit = next(
        (extra.extra["unit"] for extra in extras if isinstance(extra, msgspec.Meta) and extra.extra), ""
    )
    return f"{_KINDS.get(base, 'a list')} {unit}".strip()


def _unknown_key(key: str, names: list[str]) -> str:
    close = difflib.get_close_matches(key[:64], names, n=1)
    hint = f"did you mean {close[0]!r}?" if close else "known here: " + ", ".join(names)
    return f"expected a known key, got {shown(key)} ({hint})"


def join_path(path: str, key: str) -> str:
    """Return the path of a key below ``path``."""
    name = key if _PLAIN_KEY.fullmatch(key) else shown(key)
    return f"{path}.{name}" if path else name


def _word(value: Tree) -> str:
    long = isinstance(value, str) and len(value) > _LONGEST_WORD
    return _kind(value) if long else shown(value)


def _kind(value: Tree) -> str:
    return f"a string of {len(value)} characters" if isinstance(value, str) else shown(value)


def _problem(text: str | None) -> str:
    folded = one_line(" ".join((text or "unknown").split()))
    return folded if len(folded) <= 200 else folded[:200] + "..."


def _check_number(value: float, meta: msgspec.Meta, path: str, faults: Faults, *, duration: bool) -> None:
    least, above, most = meta.ge, meta.gt, meta.le
    enough = (least is None or value >= least) and (above is None or value > above)
    if most is None or (enough and value <= most):
        return
    low = f"above {_limit(above, duration=duration)}, up" if above is not None else ""
    low = low or f"from {_limit(least or 0, duration=duration)}"
    kind = "a duration" if duration else "a number"
    bounds = f"{low} to {_limit(most, duration=duration)}"
    faults.add(path, f"expected {kind} {bounds}, got {_limit(value, duration=duration)}")


def _limit(value: float, *, duration: bool) -> str:
    return format_duration(value) if duration else f"{value:.15g}"
