"""Set-ups of sidecars with the write probe, and the alerts that they export."""

from tests.health.sidecars import ProbingSidecars


def running(sidecars):
    return [story for node, story in sidecars.stories.items() if node not in sidecars.stopped]


def alerts(sidecars):
    return {key for story in running(sidecars) for key in story.series}


def raised(sidecars):
    """Return the alerts, and the problems that have none yet because they wait or are covered."""
    problems = (each for story in running(sidecars) for each in story.verdict().problems)
    return alerts(sidecars) | {each.key for each in problems if each.notifies}


def raised_names(sidecars):
    return {" ".join(key).strip() for key in raised(sidecars)}


def with_writes_of(seconds, sidecars=None):
    sidecars = sidecars or ProbingSidecars()
    sidecars.write_takes = seconds
    return sidecars


def only_sidecar(node):
    sidecars = ProbingSidecars(probing=[node])
    sidecars.stopped = sidecars.stories.keys() - {node}
    return sidecars.restart(node).run(10)
