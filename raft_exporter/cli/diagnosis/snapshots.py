"""Looks for the signs that this host's server could not come back after a restart, for ``doctor``.

The sidecar opens a ticket for these signs. But its user often can't enter the server's folders, so the
command looks too, with the operator's rights.
"""

from __future__ import annotations

import threading
from collections.abc import Iterator
from concurrent.futures import Future
from contextlib import suppress

from raft_exporter.cli.diagnosis import programs
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.health.checks.check import Cause
from raft_exporter.health.checks.node import DISK_FULL_SOON, LOG_GROWING
from raft_exporter.health.checks.snapshots import NO_ROOM, SNAPSHOTS_DELETED, shortage
from raft_exporter.sources.disk import data_sizes, free_bytes, snapshot_files
from raft_exporter.views.api_responses import Check


def snapshot_checks(context: ClusterContext) -> list[Check]:
    """Return a line for each sign, unless the sidecar already has a problem of that kind.

    The folders are read in a thread with a timeout, because a system call blocks on a hung disk.
    """
    result: Future[list[Check]] = Future()
    threading.Thread(target=lambda: result.set_result([*_signs(context)]), daemon=True).start()
    try:
        return result.result(programs.TIMEOUT)
    except TimeoutError:
        return []


def _signs(context: ClusterContext) -> Iterator[Check]:
    own = next((member for member in context.members if member.own), None)
    if own is None or not context.data_dir:
        return
    known = {problem.check for problem in context.health.checks if problem.peer == own.id}

    def failed(cause: Cause, detail: str) -> Check:
        text, hint = (each.format(member=own.name) for each in (cause.summary, cause.step))
        return Check("snapshots", ok=False, text=f"{text} {detail}", hint=hint)

    files = snapshot_files(context.data_dir)
    if files and files.outranks(own.term or 0) and LOG_GROWING.name not in known:
        yield failed(SNAPSHOTS_DELETED, f"Its term is {own.term}, and a snapshot has the term {files.term}.")
    if DISK_FULL_SOON.name in known:
        return
    with suppress(OSError):
        free, database = free_bytes(context.data_dir), data_sizes(context.data_dir).get("state", 0)
        if files and files.size:
            if free < files.needs:
                yield failed(NO_ROOM, shortage(files.needs, free))
        elif free < database:
            # Only the server knows how much of its database is free pages, so this is a hint, and no failure.
            text = f"the database has {database // 2**20} MiB, and only {free // 2**20} MiB are free"
            hint = "a snapshot needs as much room as the database without its free pages: enlarge the disk"
            yield Check("snapshots", ok=None, text=text, hint=hint)
