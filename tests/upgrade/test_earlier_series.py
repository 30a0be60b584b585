"""The optional rules record the same values as the rules of the first release."""

import re
import shutil
import subprocess

import pytest
import yaml

from bench.fleet.cluster import NODES, SyntheticCluster
from lab.programs import find
from raft_exporter.runtime.packaged_files import EARLIER_RULE_FILE, RULE_FILES, rule_texts
from tests.cli.commands import printed

RECORD = re.compile(r"(?<=record: )\S+")
ONLY_IN_OTHER_FAULTS = {
    "cluster:raft_blind:bool",
    "cluster_peer:raft_leader_stalled_votes:sum",
    "cluster_peer_reporter:raft_asymmetric:bool",
}


def input_series(small):
    """Yield the series of a healthy cluster, and of one with a dead member."""
    for name in ("healthy", "faulty"):
        cluster = SyntheticCluster(faulty=name == "faulty", small=small)
        for node in NODES:
            for line in ["up 1", *cluster.text(node).splitlines()]:
                if found := re.fullmatch(r"(up|raft_\w+)(?:\{(.*)\})? (\S+)", line):
                    metric, labels, value = found.groups("")
                    if value != "NaN" and "duration" not in metric and "health" not in metric:
                        step = 50 if metric.endswith("last_log_index") else 0
                        target = f'cluster="{name}",job="raft",instance="{node}"'
                        yield {"series": f"{metric}{{{target},{labels}}}", "values": f"{value}+{step}x20"}


@pytest.mark.parametrize("small", [False, True])
@pytest.mark.slow
def test_each_series_has_the_released_values(released, tmp_path, small):
    promtool = find("promtool")
    first = (released("0.1.0-1") / "rules/raft.rules.yml").read_text()
    renamed = re.sub(r"\b(?=(?:cluster|instance)\w*:raft_)", "old_", first).replace(
        "name: raft.", "name: old."
    )
    texts = rule_texts(earlier=True) | {"old.yml": renamed}
    for name, text in texts.items():
        (tmp_path / name).write_text(text)
    queries = []
    for name in RECORD.findall(first):
        old = f"old_{name}"
        queries.append(f"({name} unless {old}) or ({old} unless {name}) or abs({name} - {old}) > 1e-9")
        if name not in ONLY_IN_OTHER_FAULTS:
            queries.append(f"absent({name})")
    test = {
        "interval": "5s",
        "input_series": list(input_series(small)),
        "promql_expr_test": [{"expr": each, "eval_time": "90s", "exp_samples": []} for each in queries],
    }
    document = {"rule_files": list(texts), "evaluation_interval": "5s", "tests": [test]}
    (tmp_path / "test.yml").write_text(yaml.safe_dump(document))
    command = [promtool, "test", "rules", "test.yml"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_no_series_is_recorded_twice():
    texts = rule_texts(earlier=True)
    optional = set(RECORD.findall(texts.pop(EARLIER_RULE_FILE)))
    assert optional.isdisjoint(RECORD.findall("".join(texts.values())))


def test_the_file_is_written_on_request_and_then_kept_up_to_date(tmp_path):
    printed("rules", "--to", tmp_path)
    assert {each.name for each in tmp_path.iterdir()} == set(RULE_FILES)
    printed("rules", "--to", tmp_path, "--earlier-series")
    assert EARLIER_RULE_FILE in printed("rules", "--to", tmp_path)
    groups = yaml.safe_load(printed("rules", "--earlier-series", "--format", "kubernetes"))["spec"]["groups"]
    assert "raft.earlier" in [each["name"] for each in groups]


def test_the_rules_of_the_first_release_are_not_replaced_without_their_series(released, tmp_path):
    shutil.copy(released("0.1.0-1") / "rules/raft.rules.yml", tmp_path)
    assert EARLIER_RULE_FILE in printed("rules", "--to", tmp_path)
