import pytest

from lab.programs import find
from tests.e2e.browser import browser, visit  # noqa: F401 - fixtures


@pytest.fixture(scope="session")
def alerting_parts(raftnodes):
    """Require raftnode, Prometheus and Alertmanager; see ``need``."""
    find("prometheus")
    find("alertmanager")
