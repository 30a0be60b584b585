"""Each step that moves data, removes a member or restarts a voter, with the evidence that it needs.

A judgement can be wrong. So such a step either leaves the decision to a command that has proof, or to the
operator, or it needs first-hand evidence. A new step with one of these words must be added here.
"""

import pkgutil
import re
from importlib import import_module

import pytest

from raft_exporter import health
from raft_exporter.health.advice.recovery import Remedy
from raft_exporter.health.checks import CHECKS
from raft_exporter.health.checks.check import Cause
from raft_exporter.views.recovery import advice
from tests.health.sidecars import Sidecars

RISKY = re.compile(
    r"\b(restart|kill|stop|remove|remove_peer|move|empty|wipe|delete|replace)\b", re.IGNORECASE
)
WARNINGS = re.compile(
    r"(do not|never) [^.:]*|restart no server(, and wipe none)?|\b(a|the next|if you) restart|a normal stop"
    r"|OOM kill|planned restarts|--replace",
    re.IGNORECASE,
)

ALLOWED = "if raft-exporter safe-to-restart allows it"
STEPS = {
    # check or cause: what must be true, and the words that make the step depend on it
    "frozen": ("the verdict proves that the quorum stays", ALLOWED),
    "not_applying": ("the verdict proves that the quorum stays", ALLOWED),
    "votes_without_api": ("the verdict proves that the quorum stays", ALLOWED),
    "cant_forward": ("the verdict proves that the quorum stays", ALLOWED),
    "audit": ("the verdict proves that the quorum stays", ALLOWED),
    "api_down": ("the verdict proves that the quorum stays", ALLOWED),
    "leader_unresponsive": ("the verdict proves that the quorum stays", ALLOWED),
    "apply_stalled": ("the verdict proves that the quorum stays", ALLOWED),
    "leader_deposed": ("the verdict proves that the quorum stays", ALLOWED),
    "leader_stalled": ("most sidecars find its main loop silent, and it stores no entries", "Run kill -9"),
    "may_lead": ("the operator has seen a write hang", "Try a write. If it hangs"),
    "stranger": ("the operator knows the other server", "If it is a replacement"),
    "quorum_at_risk": ("the operator can't start the voter", "back, or"),
    "node_removed": ("the operator has read the members", "should be a member. If so"),
    "wrong_configuration": ("the operator knows of the peers.json, and the quorum stays", ALLOWED),
    "cant_rejoin": ("the leader's Raft configuration lacks it", "to make it a member again"),
    "other_region": ("the operator wants it as a member, and the quorum stays", ALLOWED),
    "id_twice": ("the operator has compared the ids", "the newer of two servers with one id"),
    "bootstrapped": ("the operator knows which side has the data", "the cluster with your data"),
    "recovered": ("the old servers work without it, and a stop deletes nothing", "and copy {its} data"),
    "loopback": ("the Raft configuration has the address", ALLOWED),
    "moved": ("the operator can't restore the address", "As a last resort"),
    "removed": ("the server itself reports its removal, and the quorum stays", ALLOWED),
    "replaced": ("the operator knows that the host is gone", "is gone for good. If so"),
    "scaled_down": ("the operator knows of the scale-down", "was scaled down. If so"),
    "full_disk": ("it confirms no writes", "a server that then stores nothing"),
    "disk_full": ("it confirms no writes", "a server that then stores nothing"),
    "disk_was_full": ("its own sidecar sees that it confirms no writes", "If that continues"),
    "other_ca": ("the operator has checked the certificate", "If the certificate is wrong"),
    "certificate_lacks_name": ("the operator has checked the certificate", "If the certificate is wrong"),
    "not_joined": ("its own sidecar sees no data, and the operator has found it", "After a fix"),
    "volume_missing": ("the verdict proves that the quorum stays", ALLOWED),
    "volume_mounted_late": ("the operator has checked the mount, and the quorum stays", ALLOWED),
    "seal_failing": ("the operator has new credentials, and can lose one standby", "if all voters work"),
    "abandoned": ("a recovery has removed the member", "The cluster was recovered without"),
}


def causes():
    """Yield the causes of the checks, and those that only a text names."""
    for check in CHECKS:
        yield from check.causes
    for found in pkgutil.walk_packages(health.__path__, f"{health.__name__}."):
        yield from (each for each in vars(import_module(found.name)).values() if isinstance(each, Cause))


def risky_steps():
    of_checks = (
        step for each in CHECKS for step in ((each.name, each.step), ("abandoned", each.abandoned_step))
    )
    for name, step in (*of_checks, *((each.name, each.step) for each in causes())):
        if RISKY.search(WARNINGS.sub("", step)):
            yield name, step


def test_each_risky_step_is_listed():
    assert {name for name, _ in risky_steps()} == STEPS.keys()


@pytest.mark.parametrize(("name", "step"), sorted(set(risky_steps())))
def test_a_risky_step_depends_on_its_evidence_and_deletes_no_data(name, step):
    assert STEPS[name][1] in step
    assert not re.search(r"wipe|delete", WARNINGS.sub("", step))
    if name != "abandoned":  # these are new servers
        assert "empty" not in step or "to a safe place" in step


def test_each_step_that_stops_a_member_asks_whether_the_cluster_needs_it():
    stopping = re.compile(r"\b(restart|kill|stop)\b", re.IGNORECASE)
    unasked = {
        name
        for name, step in risky_steps()
        if stopping.search(WARNINGS.sub("", step)) and ALLOWED not in step
    }
    blocking_leaders, non_members = (
        {"leader_stalled", "may_lead"},
        {"node_removed", "cant_rejoin", "bootstrapped", "recovered", "not_joined"},
    )
    full_disks = {"full_disk", "disk_full", "disk_was_full"}
    # No sidecar can test new credentials for the seal, so their restart never gets a yes.
    assert unasked == blocking_leaders | non_members | full_disks | {"seal_failing"}


def test_two_clusters_name_no_side_as_the_one_without_the_data():
    (step,) = {check.step for check in CHECKS if check.name == "two_clusters"}
    assert step.startswith("Keep all data directories")


@pytest.mark.parametrize(
    ("reported_gone", "named", "remedy"),
    [
        ({"n1", "n2"}, (), Remedy.RECOVER),
        ({"n2"}, (), Remedy.START),
        (set(), (), Remedy.CLARIFY),
        ({"n2"}, ("n1",), Remedy.START),
        (set(), ("n1", "n2"), Remedy.RECOVER),
    ],
)
def test_a_recovery_needs_the_sidecar_of_each_lost_voter_or_the_operator(reported_gone, named, remedy):
    sidecars = Sidecars()
    sidecars.dead, sidecars.leader = {"n1", "n2"}, ""
    sidecars.deaf = {("n3", each) for each in sidecars.dead - reported_gone}
    plan = sidecars.run(20).plan("n3", *named)
    steps = advice(plan, sidecars.view("n3").node)[1]
    assert any(RISKY.search(each) and "peers.json" in "".join(steps) for each in steps) is (
        remedy is Remedy.RECOVER
    )
    assert plan.remedy is remedy


def test_not_even_the_operator_gets_a_file_for_a_cluster_that_accepts_writes():
    sidecars = Sidecars(writes=True)
    sidecars.block("n3")
    assert sidecars.run(20).plan("n3", "n1", "n2").remedy is Remedy.NOTHING
