"""A Go program that compiles and works with the observer of a release does so with this version."""

import pytest

from lab.programs import find
from lab.releases import RELEASES
from tests.observer.go_module import SERVICE, TAG, heartbeats, service_with

pytestmark = pytest.mark.parametrize("tags", ["", TAG])


@pytest.fixture(autouse=True)
def go():
    find("go")


@pytest.mark.lab
def test_the_program_works_with_this_version(tags):
    assert heartbeats(SERVICE, tags) > 0


@pytest.mark.part("other")
@pytest.mark.parametrize("release", RELEASES)
def test_the_program_works_with_each_release(tags, release, released, tmp_path):
    assert heartbeats(service_with(released(release), tmp_path), tags) > 0
