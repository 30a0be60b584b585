import pytest

from tests.cli.pod_setup.pods import Setup


@pytest.fixture
def setup(tmp_path):
    return Setup(tmp_path)
