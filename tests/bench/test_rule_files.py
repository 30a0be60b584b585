"""The comparison of two rule files."""

import msgspec
import pytest

from bench.simulation.rule_files import command
from bench.simulation.rule_files.cases import case_of, name_of
from bench.simulation.rule_files.differences import Kind, differences
from bench.simulation.rule_files.promtool import RuleFile
from bench.simulation.scenarios import FAMILIES
from lab.delivery.exports import Scrape
from raft_exporter.runtime.errors import DemoError
from raft_exporter.runtime.packaged_files import rules_text
from tests.bench.commands import last_line

RULES = """
groups:
- name: pages
  interval: {interval}
  rules:
  - alert: Ticket
    expr: raft_cluster_witness == 1
    labels: {{severity: warning}}
  - alert: Page
    expr: |
      # 1: the sidecar is alone.
      {expression}
    labels: {{severity: critical, peer: "{{{{$labels.raft_peer}}}}", missing: "{{{{or $labels.none ``}}}}"}}
"""
ALONE = 'raft_cluster_witness and on () ALERTS{alertname="Ticket"}'


def rules(expression=ALONE, interval="5s"):
    return RULES.format(expression=expression, interval=interval)


def scrape(witness):
    return Scrape(witness, {}, samples={"raft_cluster_witness": [(("n1", "", ""), witness)]})


CASE = case_of({"n1": {100: scrape(4), 109: scrape(1), 120: scrape(1), 130: None, 140: scrape(4)}}, [])


def test_a_failed_scrape_and_a_removed_target_end_the_series():
    target = 'cluster="c",job="raft",instance="n1"'
    assert CASE.series == {
        f"up{{{target}}}": "1 _ 1 _ 1 _ 0 _ 1 _ _ _ stale",
        f'raft_cluster_witness{{{target},raft_peer="n1",raft_url="http://n1"}}': (
            "4 _ 1 _ 1 _ stale _ 4 _ _ _ stale"
        ),
    }


def test_the_seeds_take_turns_among_all_families():
    assert {name_of(seed).rpartition("-")[0] for seed in range(len(FAMILIES) + 1)} == {"usual", *FAMILIES}


@pytest.mark.parametrize(
    ("spans", "expected"),
    [
        ([(10, 50)], []),
        ([], [(Kind.MISSING, 10, 50)]),
        ([(15, 45)], [(Kind.LATER, 10, 15), (Kind.ENDS_EARLIER, 45, 50)]),
        ([(10, 20), (30, 50)], [(Kind.INTERRUPTED, 20, 30)]),
        ([(5, 55)], [(Kind.EARLIER, 5, 10), (Kind.ENDS_LATER, 50, 55)]),
        ([(60, 70)], [(Kind.MISSING, 10, 50), (Kind.ADDED, 60, 70)]),
    ],
)
def test_each_difference_has_its_kind(spans, expected):
    found = differences({"Page": [(10, 50)]}, {"Page": spans})
    assert [(each.kind, each.start, each.end) for each in found] == expected


def test_the_size_leaves_out_comments():
    size = command.size_of(rules("a\n        or b"))
    assert (size["characters of PromQL"], size["in the longest rule"]) == (31, 25)


@pytest.mark.lab
def test_a_slower_group_makes_a_page_later_and_the_result_is_kept(tmp_path, monkeypatch):
    (tmp_path / "case.json").write_bytes(msgspec.json.encode(command.Result(CASE)))
    for _ in ("computed", "kept"):
        found, totals = command.compare(["case"], [rules(), rules(interval="15s")], tmp_path)
        assert list(map(str, found)) == [
            "Page peer=n1 begins later: 10 to 20 s",
            "Page peer=n1 ends later: 30 to 40 s",
        ]
        assert totals["pages of the other file"] == 1
        monkeypatch.setattr(RuleFile, "pages", None)


@pytest.mark.lab
def test_a_rule_that_fails_is_an_error_even_after_a_page():
    twice = "raft_cluster_witness == 4 or up * on () (up or label_replace(up == 0, 'a', 'b', '', ''))"
    with pytest.raises(DemoError, match="promtool failed"):
        RuleFile(rules(twice)).pages(CASE)


@pytest.mark.lab
def test_a_recorded_outage_pages_as_soon_as_with_the_last_release():
    result = last_line("simulation.rule_files", "--recordings=go-majority-killed", "--runs=0")
    assert result["pages of the other file"] == 1
    assert result["sizes"]["current"]["lines"] == rules_text().count("\n")
