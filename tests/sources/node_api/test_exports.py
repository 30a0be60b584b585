"""docs/metrics.md names only the systems that are declared to have a metric."""

import pytest

from generators.reference.metrics import systems_of
from raft_exporter.sources.node_api.adapter import Condition
from raft_exporter.sources.node_api.vault import VaultAdapter


def test_a_new_metric_must_be_declared():
    with pytest.raises(LookupError, match="exports"):
        systems_of("raft_node_echo_seconds")


def test_a_metric_of_one_system_needs_one_declaration(monkeypatch):
    monkeypatch.setitem(VaultAdapter.exports, "raft_node_echo_seconds", Condition.ALWAYS)
    assert systems_of("raft_node_echo_seconds") == "Vault, OpenBao"
