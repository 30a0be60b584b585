"""Servers that restart or return as new pods, and what their sidecars send meanwhile."""

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from tests.cluster.story import Story
from tests.health.sidecars import Sidecars

PAGE = {"quorum_at_risk", "peer_offline n3"}


def waiting(seconds=40.0, size=3):
    return Sidecars(size).configure(restart_time=seconds)


def sent(sidecars, seconds):
    """Return all problems that any sidecar sends, to Prometheus or directly, within some seconds."""
    found = set()
    for _ in range(seconds):
        for node in sidecars.run(1).stories.keys() - sidecars.stopped:
            found |= {key for key, series in sidecars[node].series.items() if series.weight.value >= 2}
            found |= {each.key for each in sidecars[node].verdict().problems if each.notifies}
    return {" ".join(key).strip() for key in found}


def problem(story, check, peer=""):
    return next(each for each in story.active if each.key == (check, peer))


def lose_quorum(sidecars):
    sidecars.dead, sidecars.leader = {"n2", "n3"}, ""


SEALED = {"node_failure": "sealed", "node_error": "the node is sealed", "host": "vault-2"}


def new_pod(seconds, **status):
    story = Story.without_node()
    story.table.inputs.up["node"] = False
    story.sidecar = SidecarStatus(**SEALED | status)
    story.run(seconds, StatusLost(sealed=True), every=1)
    return story


def alerts(story):
    problems = (series.problem for series in story.series.values())
    return {(each.check.name, each.peer, each.name) for each in problems if not each.pages}
