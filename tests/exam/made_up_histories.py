"""Histories of an examination that are written by hand, for the tests of its judges."""

from math import inf

from lab.judges.history import Alert, History, Replication, Rule, Step
from lab.judges.judge import violations
from lab.writer import Write

SERVERS = ("n1", "n2", "n3")
END = 1500


def history(*failures, routine=False, tolerance=1, **records):
    """Return two writes per second through each server. ``failures`` are (servers, began, ended)."""

    def works(server, time):
        return not any(server in servers and began <= time < ended for servers, began, ended in failures)

    writes = [
        Write(server, tick / 2, tick / 2 + 0.1, acknowledged=works(server, tick / 2))
        for tick in range(2 * END)
        for server in SERVERS
    ]
    step = Step("step", 50, 200, routine=routine, tolerance=tolerance)
    return History(writes=writes, steps=[step], **records)


def page(name, began, ended=inf, summary=""):
    return Alert(name, began, ended, severity="critical", summary=summary, notified=began + 1)


def ticket(name, began, ended=inf, summary=""):
    return Alert(name, began, ended, summary=summary, notified=began + 1)


def broken(history, now=END):
    """Return the broken rules, except those of test_needed.py."""
    counting = {Rule.NEEDS_A_PERSON, Rule.ONLY_ONCE, Rule.NOT_AFTER_THE_REPAIR}
    return [each.rule for each in violations(history, now) if each.rule not in counting]


def outage(ended=300, **records):
    return history((SERVERS, 100, ended), **records)


def readings(ended=300, missing=("n2",), members=SERVERS, starts=()):
    """The ``missing`` members store nothing from the time 100 on, and start at the times ``starts``."""
    return [
        Replication(
            time,
            set(members),
            missing=set(missing if 100 <= time <= ended else ()),
            catching_up=set(missing if time in starts else ()),
        )
        for time in range(0, END, 2)
    ]
