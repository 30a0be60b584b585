"""Functions that create observations and logs."""

from raft_exporter.cluster.observation import SeenMember, SidecarObservation
from raft_exporter.cluster.observation_log import Author, Log

N1, N2, N3 = Author("n1", 7), Author("n2", 8), Author("n3", 9)


def seen(nodes=("n1", "n2", "n3"), **fields):
    """Return an observation of a healthy cluster that n1 leads, except for what the ``fields`` say."""
    usual = {"members": frozendict.fromkeys(nodes, SeenMember()), "hears": frozenset(nodes), "leader": "n1"}
    return SidecarObservation(**usual | fields)


LED, LEADERLESS = seen(), seen(leader="")


def log_of(process, *observations):
    """Return the log of one process. Each of the ``observations`` has some seconds, and what it saw then."""
    log = Log()
    for seconds, each in observations:
        for now in seconds:
            log.add(process, each, now)
    return log


def busy_log(nodes, changes):
    """Return a log in which the sidecar of each node has seen a new term in each second."""
    log = Log()
    for now in range(changes):
        observation = seen(nodes, leader=nodes[0], term=now)
        for node in nodes:
            log.add(Author(node, 1), observation, now)
    return log
