"""Looks for the signs that this host's server could not come back after a restart.

The sidecar opens a ticket for these signs. But its user often can't enter the server's folders. So ``doctor``
and the commands that allow a restart look too, with the operator's rights.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress

from msgspec.structs import replace

from raft_exporter.cli.diagnosis import programs
from raft_exporter.cli.diagnosis.context import ClusterContext
from raft_exporter.cli.diagnosis.disk_use import leftovers
from raft_exporter.cluster.addresses import host_of
from raft_exporter.health.advice.restart import UNREAD_SNAPSHOTS, RestartAdvice
from raft_exporter.health.checks.check import Cause
from raft_exporter.health.checks.node import DISK_FULL_SOON, LOG_GROWING
from raft_exporter.health.checks.snapshots import NO_ROOM, SNAPSHOTS_DELETED, shortage
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.this_host import is_local_url, is_this_host
from raft_exporter.sources.disk import data_sizes, free_bytes, snapshot_files
from raft_exporter.views.api_responses import Check
from raft_exporter.views.api_types import HealthView, MemberView
from raft_exporter.web.client import SidecarClient


def snapshot_checks(context: ClusterContext) -> list[Check]:
    """Return a line for each sign, unless the sidecar already has a problem of that kind."""
    own = next((member for member in context.members if member.own), None)
    if own is None:
        return []
    return _look(own, context.data_dir, _problems_of(own, context.health))[1]


def checked_advice(client: SidecarClient, peer: str) -> RestartAdvice:
    """Return the sidecar's advice about a restart. For this host's server, a sign turns a yes into a no.

    As in the sidecar, no sign prevents a repair.
    """
    advice = client.restart_advice(peer)
    if not advice.safe or advice.repair or not is_local_url(client.url):
        return advice
    try:
        view = client.cluster()
    except ClientError:
        return advice
    own = next((each for each in view.members if each.own and each.id == advice.id), None)
    # A port of this host can be a tunnel to the sidecar of another one.
    if own is None or not (client.url.startswith("unix:") or is_this_host(host_of(own.address))):
        return advice
    assumption = UNREAD_SNAPSHOTS.format(member=advice.name)
    # A sidecar that reads the snapshots has weighed its problems, and knows whether their check is off.
    weighed = () if assumption in advice.unchecked else _problems_of(own, view.health)
    is_read, checks = _look(own, view.node.server_dir or view.node.data_dir or "", weighed)
    if reasons := tuple(f"{each.text} {each.hint}" for each in checks if each.ok is False):
        return replace(advice, safe=False, reasons=reasons, evidence="", unchecked="")
    if is_read and own.term:
        return replace(advice, unchecked=" ".join(advice.unchecked.replace(assumption, "").split()))
    return advice


def _problems_of(member: MemberView, health: HealthView) -> set[str]:
    return {problem.check for problem in health.checks if problem.peer == member.id}


def _look(own: MemberView, data_dir: str, known: Collection[str]) -> tuple[bool, list[Check]]:
    """Return whether the snapshots can be read, and the signs whose health check is not in ``known``."""
    if data_dir:
        with suppress(TimeoutError):
            return programs.within(
                programs.TIMEOUT,
                lambda: (snapshot_files(data_dir) is not None, [*_signs(own, data_dir, known)]),
            )
    return False, []


def _signs(own: MemberView, data_dir: str, known: Collection[str]) -> Iterator[Check]:
    def failed(cause: Cause, detail: str, more: str = "") -> Check:
        text, hint = (each.format(member=own.name) for each in (cause.summary, cause.step))
        return Check("snapshots", ok=False, text=f"{text} {detail}", hint=hint + more)

    files = snapshot_files(data_dir)
    if files and files.outranks(own.term or 0) and LOG_GROWING.name not in known:
        yield failed(SNAPSHOTS_DELETED, f"Its term is {own.term}, and a snapshot has the term {files.term}.")
    if DISK_FULL_SOON.name in known:
        return
    with suppress(OSError):
        free, database = free_bytes(data_dir), data_sizes(data_dir).get("state", 0)
        if files and files.size:
            if free < files.needs:
                yield failed(NO_ROOM, shortage(files.needs, free), leftovers(data_dir))
        elif free < database:
            # Only the server knows how much of its database is free pages, so this is a hint, and no failure.
            text = f"the database has {database // 2**20} MiB, and only {free // 2**20} MiB are free"
            hint = "a snapshot needs as much room as the database without its free pages: enlarge the disk"
            yield Check("snapshots", ok=None, text=text, hint=hint)
