"""Lets promtool evaluate a rule file, and reads when each page fires."""

import hashlib
import json
import re
import subprocess
import tempfile
from collections import defaultdict
from pathlib import Path
from typing import Any, Final

import yaml

from bench.shared.simulator.spans import Span, Spans
from bench.simulation.rule_files.cases import STEP, Case
from lab.programs import find
from raft_exporter.config.durations import parse_duration
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.runtime.errors import DemoError

type Pages = dict[str, list[Span]]
"""When each page fires, in seconds. The key is its alert, with the labels that distinguish its pages."""

_DISTINGUISHING: Final = ("peer", "missing", "worsened", "term")
_PAGES: Final = (
    f"time() * group by (alertname, {', '.join(_DISTINGUISHING)}) "
    '(ALERTS{severity="critical", alertstate="firing"})'
)
_SAMPLE: Final = re.compile(r'\{(alertname=(?:"(?:[^"\\]|\\.)*"|[^"}])*)\} ([\d.E+]+)')
_LABEL: Final = re.compile(r'(\w+)="([^{"][^"]*)"')
"""Matches a label with a value. In ``ALERTS``, a template that had no result stays as the label's value."""


class RuleFile:
    """A rule file. ``digest`` identifies its content."""

    def __init__(self, text: str) -> None:
        self.digest = hashlib.sha256(text.encode()).hexdigest()[:12]
        self._groups = yaml.safe_load(text)["groups"]
        self._rules = [rule for group in self._groups for rule in group["rules"]]
        self._intervals = {
            rule.get("alert"): parse_duration(group["interval"])
            for group in self._groups
            for rule in group["rules"]
        }

    def pages(self, case: Case) -> Pages:
        """Return the pages of a case. DemoError if a rule fails.

        promtool evaluates all groups at each step. So the wait for a slower group is added to its pages.
        """
        found = defaultdict(list)
        for text, seconds in _SAMPLE.findall(self._output(case)):
            labels = dict(_LABEL.findall(text))
            alert = labels.pop("alertname")
            at = round(float(seconds)) + max(self._intervals[alert] - STEP, 0)
            found[" ".join([alert, *map("=".join, labels.items())])].append((at, at + STEP))
        return {name: list(Spans(spans)) for name, spans in found.items()}

    def _needed(self, case: Case) -> list[dict[str, Any]]:
        """Return the groups with only the pages that can fire, the alerts that they read, and the records."""
        exported = {"", DATA_LOST.name, *re.findall(r'raft_check="(\w+)"', "".join(case.series))}
        possible = [rule for rule in self._rules if rule.get("labels", {}).get("check", "") in exported]
        needed = [rule for rule in possible if "record" in rule or rule["labels"]["severity"] == "critical"]
        for reader in needed:  # this also visits the rules that it adds
            read = re.findall(r"\w+", " ".join(re.findall(r"ALERTS\{.*?\}", reader["expr"])))
            needed += [rule for rule in possible if rule.get("alert") in read and rule not in needed]
        return [
            {"name": group["name"], "rules": rules}
            for group in self._groups
            if (rules := [_without_texts(rule) for rule in group["rules"] if rule in needed])
        ]

    def _output(self, case: Case) -> str:
        """Run a test that expects no page. Its failures list the pages, with the time as their value."""
        groups = self._needed(case)
        test = {
            "interval": f"{STEP}s",
            "input_series": [{"series": name, "values": values} for name, values in case.series.items()],
            "promql_expr_test": [{"eval_time": f"{at * STEP}s", "expr": _PAGES} for at in range(case.steps)],
        }
        document = {
            "rule_files": ["rules.yml"],
            "evaluation_interval": f"{STEP}s",
            "group_eval_order": [group["name"] for group in groups],
            "tests": [test],
        }
        with tempfile.TemporaryDirectory(prefix="raft-rule-files-") as home:
            for name, content in (("rules.yml", {"groups": groups}), ("test.yml", document)):
                Path(home, name).write_text(json.dumps(content, ensure_ascii=False), encoding="utf-8")
            command = [find("promtool"), "test", "rules", "test.yml"]
            done = subprocess.run(command, cwd=home, capture_output=True, text=True, check=False)
        output = done.stdout + done.stderr
        if " err: " in output or (done.returncode and not _SAMPLE.search(output)):
            raise DemoError(f"promtool failed: {' '.join(output.split())[:500]}")
        return output


def _without_texts(rule: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in rule.items() if key != "annotations"}
