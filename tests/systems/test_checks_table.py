"""The table of health checks and systems in docs/systems.md."""

import pytest

from generators.reference.checks_table import PAGE, PROVED, TABLE, table
from raft_exporter.health.checks import CHECKS
from raft_exporter.sources.node_api.registry import SYSTEMS
from tests.systems.check_faults import CHECK_FAULTS


def test_the_page_has_the_table():
    assert TABLE.findall(PAGE.read_text()) == [table()]


def test_the_table_marks_the_checks_that_a_fault_raises():
    of_disk_faults_and_examination = {"leader_stalled", "leader_deposed", "peer_stalled", "disk_full"}
    assert PROVED == {check.name for check, _ in CHECK_FAULTS.values()} | of_disk_faults_and_examination


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_adapter_declares_everything_that_a_health_check_needs(system):
    adapter, names = SYSTEMS[system], {check.name for check in CHECKS}
    assert adapter.delivers.keys() == {need for check in CHECKS for need in check.needs}
    assert adapter.exceptions.keys() | PROVED <= names
