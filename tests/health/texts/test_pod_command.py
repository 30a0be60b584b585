"""In Kubernetes, each step works for a pod, and has one command that can be pasted."""

import re
from functools import cache

import pytest
from msgspec.structs import replace

from raft_exporter.cluster.evidence import Outcome, Server, Sign, StatusLost
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.checks import quorum
from raft_exporter.health.checks.leader import LEADER_STALLED
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.health.checks.slow_writes import COMMIT_SLOW
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.problems.problem import Phase, Problem
from raft_exporter.health.texts import explanations, volume_first, voter_texts
from raft_exporter.health.texts.isolation import NETWORK_OR_POWER
from raft_exporter.health.texts.pod_command import with_pod_command
from raft_exporter.views.verdict_metrics import _in_two_labels
from tests.cluster.story import Story, examples, probe, unanswered, unreachable
from tests.health.sidecars import Sidecars
from tests.health.texts.notifications import all_causes, worded, writer_of

FOR_HOSTS = re.compile(
    r"kill -9|systemctl|setup --|Ping |console|Keep \S+ stopped|\bStart |and start it\b|--force"
)
FURTHER_STEPS = [
    *(NETWORK_OR_POWER.step, explanations.FREE_LEADERS_DISK, voter_texts.ONLY_SERVER_HANGS),
    *(volume_first.IN_OUTAGE, *voter_texts.SHORT_STEPS.values()),
]


def in_pod(pod="vault-0", namespace="secrets", auto_unseal=False):
    profile = profile_of("vault", "2.0.1", auto_unseal=auto_unseal, in_pod=True)
    return SidecarStatus(profile=profile, host=pod, namespace=namespace)


class Pods(Sidecars):
    servers = tuple(Server(f"n{number}", f"vault-{number - 1}.vault-internal:8201") for number in range(1, 6))

    def __init__(self, size=3, **options):
        super().__init__(size)
        for number, story in enumerate(self.stories.values()):
            story.sidecar = in_pod(f"vault-{number}", **options)

    def page(self, seconds=24):
        (page,) = (
            each for each in self.run(seconds)["n2"].verdict().problems if each.notifies and each.pages
        )
        return page


@cache
def all_steps(name, namespace):
    """Return each step with the number of the pod that its command is about."""
    servers = tuple(Server(f"n{number}", f"{name}-{number}.internal:8201") for number in (1, 2, 3))
    writer = writer_of(in_pod(f"{name}-1", namespace), servers)
    problems = (worded(writer, check, cause) for check, cause in all_causes() if check is not TEST_ALERT)
    return [(each.step, (next(iter(each.members), "") or "n1")[1:]) for each in problems]


def command_for(problem, sidecar=None, leader=""):
    return with_pod_command(
        "Wait.", problem, Story(*Pods.servers[:3], node=Pods.servers[0]).table, sidecar or in_pod(), leader
    )


def test_no_step_asks_for_what_only_works_on_a_host():
    about = TemplateContext(["vault-2"], profile=in_pod().profile)
    steps = [*(step for step, _ in all_steps("vault", "secrets")), *map(about.step, FURTHER_STEPS)]
    assert [step for step in steps if FOR_HOSTS.search(step)] == []


def test_each_replaced_phrase_is_still_in_a_step():
    steps = [each.step for pair in all_causes() for each in pair if hasattr(each, "step")] + FURTHER_STEPS
    assert [phrase for phrase in in_pod().profile.instead if not any(phrase in step for step in steps)] == []


@pytest.mark.parametrize(
    ("name", "namespace"), [("vault", "secrets"), ("v" * 61, "n" * 63)], ids=["usual", "longest"]
)
def test_each_notification_has_one_whole_command(name, namespace):
    for step, number in all_steps(name, namespace):
        (command,) = re.findall(r"kubectl .*?(?= first\. |$)", step)
        assert f" {name}-{number} -n {namespace}" in command
        assert command in " ".join(_in_two_labels(step))


def crashes(pods):
    pods.dead = {"n3"}


def is_sealed(pods):
    pods.dead, pods.evidence["n3"] = {"n3"}, [StatusLost(sealed=True)]


def node_is_off(pods):
    pods.dead = pods.stopped = {"n3"}


def is_pending(pods):
    node_is_off(pods)
    pods.run(8).blocked = {(node, "n3"): unresolved for node in ("n1", "n2")}


def leader_hangs(pods):
    pods.blocked = {(node, "n1"): unanswered for node in pods.stories}


def unresolved(peer):
    return probe(peer, Outcome.LOCAL_ERROR, sign=Sign.UNRESOLVED)


@examples(
    "fault, words, command",
    {
        "crash loop": (crashes, "is down", "kubectl logs vault-2 -n secrets --tail=30"),
        "sealed": (is_sealed, "is sealed", "kubectl exec -it vault-2 -n secrets -- vault operator unseal"),
        "dead node": (node_is_off, "is unreachable", "kubectl describe pod vault-2 -n secrets"),
        "pending": (is_pending, "is probably not running", "kubectl describe pod vault-2 -n secrets"),
        "hung disk": (leader_hangs, "is stalled", "kubectl delete pod vault-0 -n secrets --now"),
    },
)
def test_the_command_fits_the_cause(fault, words, command):
    pods = Pods()
    fault(pods)
    page = pods.page()
    assert words in page.title
    assert page.step.endswith(f" Run: {command}")


@pytest.mark.parametrize(
    ("missing", "is_scaled"), [(("n4", "n5"), True), (("n3", "n5"), False), (("n3", "n4", "n5"), False)]
)
def test_the_voters_of_the_last_pods_are_to_be_removed_while_a_quorum_can_do_that(missing, is_scaled):
    pods = Pods(5)
    pods.dead = set(missing)
    pods.run(8).blocked = {(node, peer): unresolved for node in pods.stories for peer in missing}
    page = pods.page()
    assert "probably not running" in page.title
    assert ("vault operator raft remove-peer n4" in page.step) is is_scaled


def test_with_auto_unseal_the_log_shows_why_a_server_is_sealed():
    pods = Pods(auto_unseal=True)
    is_sealed(pods)
    assert pods.page().step.endswith(" Run: kubectl logs vault-2 -n secrets --tail=30")


def test_names_that_all_fail_are_a_fault_of_the_dns():
    pods = Pods()
    pods.blocked = {(node, peer): unresolved for node in pods.stories for peer in pods.stories}
    pods.dead = {"n3"}
    pods.blocked["n1", "n3"] = pods.blocked["n2", "n3"] = unreachable
    pods.run(8).blocked |= {("n1", "n3"): unresolved, ("n2", "n3"): unresolved}
    summaries = " ".join(pods.run(20)["n2"].summaries())
    assert "The DNS name of n3 does not resolve" in summaries
    assert "probably not running" not in summaries


def test_a_stall_that_is_unverified_gets_no_command_that_deletes_the_pod():
    problem = Problem(check=LEADER_STALLED, peer="n3", members=["n3"], phase=Phase.UNVERIFIED)
    assert command_for(problem).endswith("-- raft-exporter doctor")


def test_a_voter_that_has_left_is_named_by_its_seat():
    problem = Problem(check=quorum.QUORUM_AT_RISK, members=["vault-9"])
    assert command_for(problem).endswith("kubectl describe pod vault-9 -n secrets")


@pytest.mark.parametrize(
    "status", [in_pod("x; rm"), in_pod(namespace="$(id)"), replace(in_pod(), namespace="")]
)
def test_only_valid_names_enter_a_command(status):
    problem = Problem(check=quorum.QUORUM_AT_RISK, members=["n1"])
    assert "kubectl" not in command_for(problem, status)


def test_slow_writes_without_a_cause_lead_to_the_leaders_pod():
    step = command_for(Problem(check=COMMIT_SLOW), leader="n3")
    assert step.endswith("kubectl exec vault-2 -n secrets -c raft-exporter -- raft-exporter doctor")
