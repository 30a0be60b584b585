"""Writes the table of rules into docs/development/failure-detector.md."""

import re
from pathlib import Path
from typing import Final

from raft_exporter.cluster.rules import RULES, Rule

PAGE: Final = Path(__file__).resolve().parents[2] / "docs" / "development" / "failure-detector.md"
TABLE: Final = re.compile(r"^\| state \| reason \| condition \|\n(?:\|.*\n)+", re.MULTILINE)

_KEPT: Final = "as before"


def _reason(rule: Rule) -> str:
    return f"`{rule.reason}`" if rule.reason else _KEPT


def table() -> str:
    """Return the table in Markdown."""
    rows = "".join(f"| {rule.state or _KEPT} | {_reason(rule)} | {rule.text} |\n" for rule in RULES)
    return "| state | reason | condition |\n|---|---|---|\n" + rows


if __name__ == "__main__":
    PAGE.write_text(TABLE.sub(lambda _: table(), PAGE.read_text()))
