"""Evaluates a query with promtool."""

import json
import subprocess
from typing import NamedTuple


class Answer(NamedTuple):
    """One series of a result."""

    labels: dict[str, str]
    value: float


def evaluate(tool, place, expression, *databases, interval, at):
    """Return the results of a query in all databases.

    A database has the values of each series in the notation of promtool. A query may load 10,000 samples.
    """
    # promtool prints the result only if a test fails.
    unexpected = {"labels": '{__name__="unexpected"}', "value": -1}
    tests = [
        {
            "interval": interval,
            "input_series": [{"series": name, "values": values} for name, values in database.items()],
            "promql_expr_test": [{"expr": expression, "eval_time": at, "exp_samples": [unexpected]}],
        }
        for database in databases
    ]
    path = place / "test.yml"
    path.write_text(json.dumps({"evaluation_interval": "5s", "tests": tests}))
    result = subprocess.run(
        [tool, "test", "rules", str(path)], capture_output=True, text=True, check=False, timeout=60
    )
    output = (result.stdout + result.stderr).split("got:")
    assert len(output) == len(databases) + 1, output
    answers = (answer for each in output[1:] for answer in _answers(each.strip().splitlines()[0]))
    return sorted(answers, key=lambda answer: sorted(answer.labels.items()))


def _answers(text):
    """Parse samples in Go's format: ``{a="b"} 1E+00, {...} 2E+00``, or ``nil``."""
    decoder = json.JSONDecoder()
    found = []
    while text.startswith("{"):
        labels = {}
        text = text[1:]
        while not text.startswith("}"):
            name, _, text = text.partition("=")
            value, end = decoder.raw_decode(text)
            labels[name.strip(", ")] = value
            text = text[end:]
        value, _, text = text[1:].partition(",")
        found.append(Answer(labels, float(value)))
        text = text.strip()
    return found
