"""The HTTP server that the security tests attack."""

from collections.abc import Iterator

import pytest

from tests.security.target import Target, target


@pytest.fixture(scope="session")
def victim() -> Iterator[Target]:
    """Run one server for all tests. It must still run at the end."""
    with target() as running:
        yield running
