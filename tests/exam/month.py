"""A month in an hour, or a day: routine work sends nothing, and each incident sends one notification."""

from lab.judges.needed import PAUSE, is_of_several_steps
from tests.exam.examination import Examination

_ROUTINE = (
    "unannounced-restarts",
    "rolling-restart",
    "follower-crashes-once",
    "leader-crashes-once",
    "host-migrates",
    "sidecars-restart",
    "instance-refresh",
    "replace-hosts",
    "grow-and-shrink",
    "wipe-and-rejoin",
    "new-certificates",
    "new-token",
    "snapshot-restore",
)
_INCIDENTS = (
    ("follower-killed", "leader-killed", "power-off", "leader-sealed", "follower-isolated"),
    ("follower-frozen", "leader-frozen", "follower-disk-hangs", "follower-disk-full"),
    ("majority-killed", "majority-sealed", "raft-ports-cut"),
    ("leader-disk-hangs", "audit-log-full", "audit-log-hangs"),
    ("sidecar-killed", "sidecar-frozen", "token-revoked"),
)
"""A month has one of each kind: a missing member, a hung one, no quorum, a hung leader, broken monitoring."""


class Month(Examination):
    """Only one thing happens at a time."""

    has_disturbances = False


def events(possible, random):
    """Return the steps of a month in a random order."""
    incidents = [random.choice(kind) for kind in _incidents(possible)]
    names = [*(name for name in _ROUTINE if name in possible), *incidents]
    return random.sample(names, len(names))


def day(possible, random):
    """Return routine work, and two incidents of different kinds. The work can be beside an open ticket."""
    work = [*_ROUTINE, *(name for name in possible if "-beside-" in name for _ in range(4))]
    kinds = work, *random.sample(_incidents(possible), 2)
    return random.sample([random.choice([name for name in kind if name in possible]) for kind in kinds], 3)


def _incidents(possible):
    """Return the possible steps of each kind. Consul 1.7 has none for a hung leader."""
    kinds = ([name for name in kind if name in possible] for kind in _INCIDENTS)
    return [kind for kind in kinds if kind]


def miscounted(history):
    """Return the names of the steps that have sent too many notifications, or too few."""
    return [step.name for step in history.steps if _count(history, step) not in _allowed(history, step)]


def _count(history, step):
    """Alerts that need the events of several steps are left out: a real month has days between them."""
    added_up = {
        each.name
        for each in history.alerts
        if history.step_at(each.notified) is step and is_of_several_steps(history, each)
    }
    return sum(message.alert not in added_up for message in history.messages_of(step))


def _allowed(history, step):
    """Routine work can cause a real outage. A returning Consul server without pre-vote deposes the leader."""
    pauses = (each.ended - each.began for each in history.blocked() if each.overlaps(step.began, step.ended))
    if not step.routine:
        return {1}
    return {0, 1} if max(pauses, default=0.0) > PAUSE else {0}
