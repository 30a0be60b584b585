"""The parts of the benchmark of the commands."""

import click
import pytest

from bench.commands.many_events import write_bundle
from bench.commands.usage import raft_exporter, used_by
from bench.shared.checkout import ROOT
from tests.cli.commands import printed


def test_the_bundle_has_the_same_crashes_from_three_sidecars(tmp_path):
    write_bundle(tmp_path / "bundle", 60)
    text = printed("report", tmp_path / "bundle", "--last", "31d")
    assert "sidecars of n1, n2, n3." in text
    assert text.count("| n3 is online again |") == 10


def test_only_a_command_that_works_is_measured(tmp_path):
    write_bundle(tmp_path / "bundle", 60)
    report = [*raft_exporter(ROOT, tmp_path), "report"]
    assert min(used_by([*report, str(tmp_path / "bundle")])) > 0
    with pytest.raises(click.ClickException, match="No such file"):
        used_by([*report, str(tmp_path / "missing")])
