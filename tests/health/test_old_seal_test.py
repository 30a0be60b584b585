"""Vault tests its auto-unseal only every ten minutes, so the seal can be down without a sign."""

import pytest

from tests.health.sidecars import Sidecars


@pytest.mark.parametrize("auto_unseal", [True, False, None])
def test_a_yes_states_the_age_of_the_last_test_of_auto_unseal(auto_unseal):
    advice = Sidecars(writes=True).configure(auto_unseal=auto_unseal).run(5).advice("n1", "n2")
    assert advice.safe
    assert ("auto-unseal can be ten minutes old" in advice.unchecked) is bool(auto_unseal)
