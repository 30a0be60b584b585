"""A YAML text gets other values, and keeps its comments."""

import pytest
import yaml

from raft_exporter.cli.yaml_rewrite import rewritten

TEXT = """\
# head
rules:
# of the first
- name: first
  expr: |
    # inside
    a

# of the second
- name: second  # beside
  labels:
    old: "x"
# end
"""


def test_only_the_changed_lines_differ():
    first = {"name": "first", "expr": "# inside\nb\n  c\n", "labels": {"set": "one"}}
    second = {"name": "renamed", "labels": {"new": "a b"}, "for": "1m"}
    assert rewritten(TEXT, {"rules": [first, second]}) == (
        TEXT.replace("    a\n", "    b\n      c\n  labels:\n    set: one\n")
        .replace("name: second", "name: renamed")
        .replace('old: "x"\n', 'new: "a b"\n  for: 1m\n')
    )


def test_a_removed_item_takes_only_its_own_comment_with_it():
    _, second = yaml.safe_load(TEXT)["rules"]
    assert rewritten(TEXT, {"rules": [None, second]}) == "# head\nrules:\n" + TEXT.partition("\n\n")[2]


@pytest.mark.parametrize(
    "value", ["", "y", "Off", "12", "1e3", "a: #b", '"\\', "é\ufffe", "a\x85b\n", "a\nb"]
)
def test_a_text_that_yaml_could_misread_gets_quotes(value):
    text = rewritten("a: b\n", {"a": value, value: "c"})
    assert yaml.safe_load(text) == {"a": value, value: "c"}
    assert text.startswith('a: "')
