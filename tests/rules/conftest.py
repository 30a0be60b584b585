import shutil
from pathlib import Path

import pytest

from tests.rules.scenario import OLDER, Scenario

PROMETHEUS_3 = Path(__file__).parents[2] / "build"
SITES = {
    "5 s": {"step": 5},
    "60 s": {"step": 60},
    "older sidecars, added label": {"step": 30, "version": OLDER, "adds_label": True},
}


@pytest.fixture(scope="session", params=["installed", pytest.param("Prometheus 3", marks=pytest.mark.slow)])
def promtool(request, need):
    """Return promtool: the installed version, and the one that ``make build/promtool`` builds."""
    place = None if request.param == "installed" else str(PROMETHEUS_3)
    return need(f"promtool ({request.param})", lambda: shutil.which("promtool", path=place))


@pytest.fixture
def run(promtool, tmp_path):
    """Return a function that runs a scenario."""
    return lambda scenario: scenario.run(promtool, tmp_path)


@pytest.fixture(params=SITES)
def scenario(request):
    """Return a scenario whose result must not depend on the intervals, the engine, or the version."""
    return Scenario(**SITES[request.param])
