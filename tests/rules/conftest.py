import pytest

from lab.programs import BUILD, find
from tests.rules.scenario import Scenario

SITES = {
    "5 s": {"step": 5},
    "60 s": {"step": 60},
    "added label": {"step": 30, "adds_label": True},
}


def find_promtool(version):
    """Return the installed promtool, or the one that ``make build/promtool`` builds."""
    return find("promtool" if version == "installed" else str(BUILD / "promtool"))


@pytest.fixture(
    scope="session", params=["installed", pytest.param("Prometheus 3", marks=pytest.mark.part("lab"))]
)
def promtool(request):
    """Return each version of promtool."""
    return find_promtool(request.param)


@pytest.fixture
def run(promtool, tmp_path):
    """Return a function that runs a scenario."""
    return lambda scenario: scenario.run(promtool, tmp_path)


@pytest.fixture(params=SITES)
def scenario(request):
    """Return a scenario whose result must not depend on the intervals or the engine."""
    return Scenario(**SITES[request.param])
