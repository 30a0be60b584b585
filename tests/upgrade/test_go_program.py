"""A Go program that compiles and works with the observer of the last release does so with this version."""

import pytest

from lab.programs import find
from lab.releases import LAST_RELEASE
from tests.observer.go_module import SERVICE, TAG, heartbeats, service_with

pytestmark = pytest.mark.parametrize("tags", ["", TAG])


@pytest.fixture(autouse=True)
def go():
    find("go")


@pytest.mark.lab
def test_the_program_works_with_this_version(tags):
    assert heartbeats(SERVICE, tags) > 0


@pytest.mark.part("other")
def test_the_program_works_with_the_last_release(tags, released, tmp_path):
    assert heartbeats(service_with(released(LAST_RELEASE), tmp_path), tags) > 0
