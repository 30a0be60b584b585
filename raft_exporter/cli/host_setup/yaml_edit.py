"""Sets keys in the text of a YAML file, and keeps the user's comments and layout."""

import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

import yaml

from raft_exporter.runtime.errors import SetupError


def with_keys(text: str, keys: Mapping[str, str], path: Path) -> str:
    """Return the ``text`` of the file ``path`` with new values for some ``keys``, such as ``reports.url``.

    Missing sections are added. SetupError if the edit would change anything else, as with YAML's aliases.
    """
    with suppress(yaml.YAMLError, AttributeError, TypeError, ValueError):
        wanted = json.loads(json.dumps(yaml.safe_load(text)))
        for key, value in keys.items():
            *sections, name = key.split(".")
            section = wanted
            for each in sections:
                section[each] = section.get(each) or {}
                section = section[each]
            section[name] = value
            text = _with_key(text, yaml.compose(text, yaml.SafeLoader), [*sections, name], value)
        if yaml.safe_load(text) == wanted:
            return text
    raise SetupError(f"can't set {', '.join(keys)} in {path}: write that file as plain YAML, without aliases")


def _with_key(text: str, mapping: Any, names: Sequence[str], value: str) -> str:
    name, *below = names
    found = next((node for key, node in mapping.value if key.value == name), None)
    if below and isinstance(found, yaml.MappingNode):
        return _with_key(text, found, below, value)
    if found is not None:
        start, end = found.start_mark.index, found.end_mark.index
        return f"{text[:start]}{' ' * (start == end)}{_nested(below, value)}{text[end:]}"
    if mapping.flow_style:
        at = mapping.start_mark.index + 1
        comma = ", " * bool(mapping.value)
        return f"{text[:at]}{json.dumps(name)}: {_nested(below, value)}{comma}{text[at:]}"
    # Insert the key above the line of the mapping's first key, whose indentation it gets.
    first = mapping.value[0][0].start_mark
    newline, at = "\r\n" if "\r\n" in text else "\n", first.index - first.column
    lines = [f"{' ' * (first.column + 2 * depth)}{each}:" for depth, each in enumerate(names)]
    return f"{text[:at]}{newline.join(lines)} {_nested((), value)}{newline}{text[at:]}"


def _nested(names: Sequence[str], value: str) -> str:
    """Return a value inside the sections ``names``, as JSON. That is valid YAML too."""
    inner: object = value
    for name in reversed(names):
        inner = {name: inner}
    return json.dumps(inner, ensure_ascii=False)
