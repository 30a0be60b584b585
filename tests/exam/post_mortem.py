"""Compares the output of ``report`` with the history of the writer."""

import re
from datetime import datetime
from math import inf

from lab.judges.emergencies import RESOLUTION
from raft_exporter.health.history.write_periods import union, without
from raft_exporter.health.inputs.write_probe import INTERVAL

_LONG_PAUSE = 10.0
_ROUNDING = 2.0
"""Seconds. The report has whole seconds for the start and for the duration."""
_UNITS = {"h": 3600, "m": 60, "s": 1}


def compare_report(exam):
    """Write a bundle and its report, and complain about each mistake in it."""
    server, file = exam.working()[0], str(exam.cluster.home / "incident.tar.gz")
    exam.command(server, "bundle", "--to", file)
    report = exam.command(server, "report", file).stdout
    for mistake in mistakes(report, exam.history, has_probe=exam.cluster.variant.write_probe):
        exam.complain(mistake)


def mistakes(report, history, *, has_probe=False):
    """Yield each long pause that the report lacks, and each blocked time in which writes worked.

    If the write probes fail at once, only the next probe shows the repair. So with ``has_probe``, an outage
    may end one interval of the probes late. Recovery states that precision. The probes
    follow no redirect, so a write that needs one does not refute them: see docs/development/wrong-reports.md.
    """
    listed, late = _interruptions(report), _ROUNDING + (INTERVAL if has_probe else 0.0)
    # If all hosts were replaced, the report begins later, and claims nothing about the time before.
    start = _unix_time(re.search(r"(?m)^From (.*?) to ", report)[1])
    covered = union(
        [
            (-inf, start),
            *((each.began - RESOLUTION, each.ended) for each in history.idle),
            *((began - RESOLUTION, ended + RESOLUTION) for began, ended, _ in listed),
        ]
    )
    for pause in history.blocked():
        if pause.ended - pause.began > _LONG_PAUSE and (
            missing := without([(pause.began, pause.ended)], covered)
        ):
            seconds = sum(ended - began for began, ended in missing)
            yield f"the report lacks {seconds:.0f} s of the pause at {_clock(pause.began)}"
    for began, ended, state in listed:
        writes = [
            write
            for write in history.writes
            if began + _ROUNDING < write.began and write.ended < ended - late
            if not any(each.overlaps(write.began, write.ended) for each in history.unnoticed_repairs)
        ]
        working = {
            write.name for write in writes if write.acknowledged and not (has_probe and write.is_redirected)
        }
        # Writes count as blocked if they fail through most servers.
        if state == "blocked" and 2 * len(working) > len({write.name for write in writes}):
            yield f"the report lists the time from {_clock(began)} as blocked, but writes worked"


def _interruptions(report):
    """Return the start, the end and the state of each row about writes. Only some rows have the date."""
    found, day = [], None
    for time, text in re.findall(r"(?m)^\| (\d[^|]+) \| ([^|]+) \|$", report):
        day = datetime.fromisoformat(time) if " " in time else day
        clock = re.search(r"\d\d:\d\d:\d\d", time)[0]
        if row := re.match(r"writes (are|may be) blocked for ([\d.hms]+)", text):
            began = _unix_time(f"{day:%F} {clock}{day:%z}")
            found.append((began, began + seconds_in(row[2]), "blocked" if row[1] == "are" else "unknown"))
    return found


def seconds_in(duration):
    """Return the seconds in a text such as 2m33s."""
    return sum(float(number) * _UNITS[unit] for number, unit in re.findall(r"([\d.]+)([hms])", duration))


def _unix_time(text):
    return datetime.fromisoformat(text).timestamp()


def _clock(at):
    return f"{datetime.fromtimestamp(at).astimezone():%H:%M:%S}"
