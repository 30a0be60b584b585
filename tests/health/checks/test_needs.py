"""The advice for what a sidecar can't see."""

from raft_exporter.health.checks import needs
from raft_exporter.health.inputs.profile import GO_SERVICE


def test_a_sidecar_with_access_to_the_api_is_told_to_add_only_the_telemetry():
    advice = needs.with_access(GO_SERVICE, has_telemetry=False)
    assert "--telemetry" in advice[needs.MAIN_LOOPS.name]
    assert advice[needs.LOGS.name] == needs.CHECK_OTHERS
    assert "token" not in " ".join(advice.values())


def test_a_sidecar_with_access_and_telemetry_has_nothing_to_change():
    assert set(needs.with_access(GO_SERVICE, has_telemetry=True).values()) == {needs.CHECK_OTHERS}
