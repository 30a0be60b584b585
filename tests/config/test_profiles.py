"""The words of each system, and the recovery plan that uses them."""

import re
from pathlib import Path

import pytest
from msgspec.structs import replace

from raft_exporter.config.profiles import profile_of
from raft_exporter.config.programs import PROGRAMS, SYSTEM_NAMES
from raft_exporter.health.inputs.profile import GO_SERVICE
from tests.views.recovery_plans import lost, steps, view
from tests.web.fake_sidecar import member

HEALTH = Path(__file__).parents[2] / "raft_exporter" / "health"


@pytest.mark.parametrize("system", SYSTEM_NAMES)
def test_each_system_has_a_profile(system):
    assert profile_of(system) != GO_SERVICE == profile_of("json") == profile_of(None)


def test_the_health_checks_name_no_system():
    names = re.compile("|".join(SYSTEM_NAMES), re.IGNORECASE)
    assert [path.name for path in HEALTH.rglob("*.py") if names.search(path.read_text())] == []


@pytest.mark.parametrize(
    ("system", "version", "reloads"),
    [
        ("vault", "1.19.0", True),
        ("vault", "1.20.1+ent", True),
        ("vault", "2.0.1", True),
        ("vault", "1.18.5", False),
        ("vault", "1.9.0", False),
        ("vault", "", False),
        ("openbao", "2.7.2", False),
    ],
)
def test_only_a_server_that_reloads_its_trailing_logs_gets_a_signal(system, version, reloads):
    assert ("SIGHUP" in profile_of(system, version).trailing_logs) is reloads


@pytest.mark.parametrize("system", PROGRAMS)
def test_no_program_is_stopped_for_a_file_that_it_does_not_read(system):
    text = " ".join(steps(view(member("n1"), lost("n2"), lost("n3"), system=system)))
    assert ("Stop the service" in text, "raft/peers.json" in text) == (system == "dkron",) * 2
    assert "RecoverCluster" not in text
    assert ("RAFT_ENABLE_ONE_NODE_RECOVERY" in text) is (system == "weaviate")


@pytest.mark.parametrize(("auto_unseal", "word"), [(True, "restart"), (False, "Unseal n2")])
def test_the_plan_for_sealed_servers_fits_their_seal(auto_unseal, word):
    found = view(member("n1"), replace(lost("n2"), sealed=True), lost("n3"), system="vault")
    (step,) = steps(replace(found, node=replace(found.node, auto_unseal=auto_unseal)))
    assert word in step


@pytest.mark.parametrize("reports_members", [True, False])
def test_the_plan_doubts_voters_that_the_server_has_not_reported(reports_members):
    found = view(member("n1"), member("n2"), lost("n3"), system="vault")
    found = replace(
        found,
        node=replace(found.node, reports_members=reports_members),
        health=replace(found.health, alone=True, writes=None),
    )
    assert ("redundancy zones" in steps(found)[0]) is not reports_members
