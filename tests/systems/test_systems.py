"""Tests of the sidecars with faults of real servers of each system.

``python -m tests.systems`` also measures the delays, and compares them with ``bounds.py``.
"""

import shutil

import pytest

from raft_exporter.demo.cluster import until
from tests.harness.answers import member_states
from tests.systems.bounds import PATIENCE
from tests.systems.cluster import SYSTEMS, SystemCluster
from tests.systems.faults import FAULTS, why_impossible
from tests.systems.outages import Outages
from tests.systems.recorder import Recorder
from tests.systems.variants import EXAMPLE
from tests.systems.watch import Watch

pytestmark = pytest.mark.slow

CASES = [
    pytest.param((system, variant), id=f"{system}, {variant.name}")
    for system, server in SYSTEMS.items()
    for variant in server.variants
]


def test_all_checks_pass_with_the_example_for_openbao(openbao, home):
    cluster = home.run(SystemCluster("openbao", EXAMPLE, home.path))
    leader = cluster.leader()
    sidecar = cluster.sidecars[leader.id]

    def all_pass():
        """Return whether the checks pass, except those of the observer and of the blind spots."""
        checks, optional = sidecar.client.checkup().checks, {"observer", "can't see", "not supported"}
        return {each.ok for each in checks if each.name not in optional} == {True}

    until("all checks pass", lambda: sidecar.view() and all_pass())
    view = sidecar.cluster()
    assert (view.node.id, view.node.role, view.node.leader) == (leader.id, "leader", leader.id)
    assert [member.id for member in view.members] == ["n1", "n2", "n3"]


@pytest.fixture(scope="module", params=CASES)
def running(request, tmp_path_factory):
    """Run a cluster with its sidecars for all events."""
    system, variant = request.param
    if shutil.which(SYSTEMS[system].program) is None:
        pytest.skip(f"{SYSTEMS[system].program} is not on PATH")
    with SystemCluster(system, variant, tmp_path_factory.mktemp(system)) as cluster:
        with Recorder(cluster.sidecars.values()) as recorder:
            # The first event is not "healthy" if only some tests are selected.
            sidecars = cluster.sidecars.values()
            until(
                "the sidecars know the members",
                lambda: all(member_states(each) for each in sidecars),
                PATIENCE,
            )
            yield cluster, recorder, Outages()


@pytest.mark.parametrize("event", FAULTS)
def test_sidecars_report_each_event_and_nothing_else(running, event):
    cluster = running[0]
    if reason := why_impossible(event, type(cluster.servers[0]), cluster.variant):
        pytest.skip(reason)
    watch = Watch(event, *running)
    FAULTS[event](watch)
    missing = [str(finding) for finding in watch.findings if finding.missing]
    assert missing + [str(report) for report in watch.false_reports()] == []
