"""A healthy leader's sidecar, and the causes and the advice that it gives after a fault."""

from raft_exporter.cluster.evidence import Role
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.advice.restart import restart_advice
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import N1, N2, N3, Story, probe, status

TWO = (probe("n1"), probe("n2"))
ALL = (*TWO, probe("n3"))


def leading(**more):
    return status(Role.LEADER, "n1", None, commit_index=10, **more)


def healthy(system="", servers=(), node=None):
    story = Story(*servers)
    story.sidecar = SidecarStatus(profile=profile_of(system))
    story.run(10.0, node or leading(), *(probe(each.id) for each in servers or (N1, N2, N3)))
    return story


def causes(story):
    """Return the name of the cause of each active check."""
    return {f"{each.check.name} {each.peer}".strip(): each.cause and each.cause.name for each in story.active}


def advice(story, peer):
    return restart_advice(story.table, story.health, peer, story.now)
