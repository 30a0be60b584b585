import shutil
from pathlib import Path

import pytest

from tests.rules.scenario import ORDER, OTHER_ORDER, Scenario

PROMETHEUS_3 = Path(__file__).parents[2] / "build"


@pytest.fixture(scope="session", params=["installed", pytest.param("Prometheus 3", marks=pytest.mark.slow)])
def promtool(request, need):
    """Return promtool: the installed version, and the one that ``make build/promtool`` builds."""
    place = None if request.param == "installed" else str(PROMETHEUS_3)
    return need(f"promtool ({request.param})", lambda: shutil.which("promtool", path=place))


@pytest.fixture
def run(promtool, tmp_path):
    """Return a function that runs a scenario."""
    return lambda scenario: scenario.run(promtool, tmp_path)


@pytest.fixture(params=[ORDER, OTHER_ORDER], ids=lambda order: f"{order[2]} first")
def run_in_any_order(request, promtool, tmp_path):
    """Return a function that runs a scenario whose result must not depend on the order of the groups."""
    return lambda scenario: scenario.run(promtool, tmp_path, request.param)


@pytest.fixture
def scenario():
    return Scenario()


@pytest.fixture
def cluster(scenario):
    """Return a healthy cluster of three in the scenario."""
    return scenario.cluster()
