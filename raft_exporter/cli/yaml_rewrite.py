"""Writes changed values back into a YAML text, so that its comments and all other lines stay."""

import re
import textwrap
from collections.abc import Iterator
from typing import Any, Final, NamedTuple

import yaml

_PLAIN: Final = re.compile(r"(?ai)(?!(?:y|n|yes|no|on|off|true|false|null)$)[a-z_]\w*|\d+[smh]")
"""Matches a word or a duration that each YAML parser reads as a text, even without quotes."""
_COMMENTS_AT_END: Final = re.compile(r"(?:^ *#.*\n)*\Z", re.MULTILINE)


class _Edit(NamedTuple):
    start: int
    end: int
    new: str = ""


def rewritten(text: str, document: dict[str, Any]) -> str:
    """Return ``text`` with the content of ``document``.

    ``text`` must have the block style, and only texts as its scalars. ``document`` is its loaded content, in
    which keys may be changed, added or removed. An item of a list is removed if it is None. The comment above
    a removed item goes with it.
    """
    root: Any = yaml.compose(text, yaml.SafeLoader)
    for edit in reversed([*_edits(text, root, document)]):
        text = text[: edit.start] + edit.new + text[edit.end :]
    return text


def _edits(text: str, node: yaml.Node, value: Any) -> Iterator[_Edit]:
    """Yield the changes that give a mapping or a list this ``value``, in the order of the text."""
    if isinstance(node, yaml.SequenceNode):
        for item, new in zip(node.value, value, strict=True):
            yield from [_without_item(text, item)] if new is None else _edits(text, item, new)
        return
    column = node.start_mark.column
    for key, old in node.value:
        if key.value not in value:
            yield _Edit(key.start_mark.index - column, _end_of_line(text, old))
        elif not isinstance(old, yaml.ScalarNode):
            yield from _edits(text, old, value[key.value])
        elif old.value != value[key.value]:
            yield _Edit(old.start_mark.index, _end(text, old), _scalar(value[key.value], column))
    known, end = {key.value for key, _ in node.value}, _end_of_line(text, node)
    yield from (_Edit(end, end, _entry(key, new, column)) for key, new in value.items() if key not in known)


def _without_item(text: str, item: yaml.Node) -> _Edit:
    before, end = text[: item.start_mark.index - item.start_mark.column], _end_of_line(text, item)
    return _Edit(len(_COMMENTS_AT_END.sub("", before)), end + text.startswith("\n", end))


def _end(text: str, node: yaml.Node) -> int:
    """Return the end of a node's last scalar. The parser's own mark is behind the following comments."""
    while not isinstance(node, yaml.ScalarNode):
        node = node.value[-1][1] if isinstance(node, yaml.MappingNode) else node.value[-1]
    return len(text[: node.end_mark.index].rstrip())


def _end_of_line(text: str, node: yaml.Node) -> int:
    return text.index("\n", _end(text, node)) + 1


def _entry(key: str, value: str | dict[str, str], column: int) -> str:
    head = f"{' ' * column}{_scalar(key, column)}:"
    if isinstance(value, str):
        return f"{head} {_scalar(value, column)}\n"
    return f"{head}\n{''.join(_entry(*each, column + 2) for each in value.items())}"


def _scalar(value: str, column: int) -> str:
    """Return the YAML of a text whose key begins in this column."""
    if value.endswith("\n") and value.replace("\n", "").isprintable():
        return f"|\n{textwrap.indent(value.rstrip(), ' ' * (column + 2))}"
    if _PLAIN.fullmatch(value):
        return value
    return yaml.safe_dump(value, default_style='"', allow_unicode=True, width=2**16).rstrip()
