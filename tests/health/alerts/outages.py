"""Sidecars that have lost their peers, and what they export."""

from tests.health.sidecars import Sidecars


def survivor():
    """n3 loses power, and then the leader n1."""
    sidecars = Sidecars()
    sidecars.dead = sidecars.stopped = {"n3"}
    sidecars.run(25).dead = sidecars.stopped = {"n1", "n3"}
    sidecars.leader = ""
    return sidecars.run(15)


def without(sidecars, *dead, seconds):
    sidecars.dead = set(dead)
    sidecars.leader = "n1" if 2 * len(dead) < len(sidecars.stories) else ""
    return sidecars.run(seconds)


def resolutions(sidecars, check, peer=""):
    running = (story for node, story in sidecars.stories.items() if node not in sidecars.stopped)
    return {story.series[check, peer].resolution for story in running}
