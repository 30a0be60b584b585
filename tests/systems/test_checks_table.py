"""The table of health checks and systems in docs/systems.md."""

import pytest

from generators.reference.checks_table import PAGE, TABLE, table
from raft_exporter.health.checks import CHECKS
from raft_exporter.sources.node_api.registry import SYSTEMS


def test_the_page_has_the_table():
    assert TABLE.findall(PAGE.read_text()) == [table()]


@pytest.mark.parametrize("system", SYSTEMS)
def test_each_adapter_declares_everything_that_a_health_check_needs(system):
    adapter, names = SYSTEMS[system], {check.name for check in CHECKS}
    assert adapter.delivers.keys() == {need for check in CHECKS for need in check.detection.needs}
    assert adapter.check_conditions.keys() <= names
