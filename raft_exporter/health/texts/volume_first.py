"""Puts a missing data volume before the usual advice for a server that is sealed or down.

That advice is to unseal or start the server, which then joins the cluster without its volume. The ticket
about the volume comes too late for that, and a page covers it. So ``wording.py`` changes the page.
"""

from typing import Final

from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.checks import causes
from raft_exporter.health.checks.quorum import NO_RESTART, QUORUM_AT_RISK
from raft_exporter.health.checks.volume import MOUNT_VOLUME, VOLUME_MISSING, without_volume
from raft_exporter.health.checks.writes_unknown import ALL_SEALED
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.texts.member_causes import OFFLINE

_WAITS_FOR_START: Final = {
    cause.name
    for cause in (OFFLINE, causes.SEALED, causes.REFUSED, causes.API_CLOSED, causes.CRASHES, causes.EMPTIED)
}
"""The names of the causes whose advice is to start, restart or unseal the server."""
REPAIR_VOLUME: Final = (
    "First repair the volume on {member}: stop the server, and copy its data directory to a safe place. "
    f"{MOUNT_VOLUME}"
)
IN_OUTAGE: Final = f"{REPAIR_VOLUME} Start any voter that is down. {{unseal_too}} {causes.KEEP_DATA}"


def volume_first(problem: Problem, state: ClusterState, sidecar: SidecarStatus) -> tuple[str, str] | None:
    """Return a further sentence for the title of a problem, and its new step. None if the usual ones fit."""
    if not (lacking := _lacking_volume(problem, state, sidecar)):
        return None
    about = TemplateContext.of(state.members, state.name_of, sidecar, lacking)
    return about.text(VOLUME_MISSING.summary), about.step(_step(problem))


def _lacking_volume(problem: Problem, state: ClusterState, sidecar: SidecarStatus) -> set[str]:
    """Return the members without their data volume that the advice for a problem would start or unseal."""
    has_several_causes = problem.cause is None and problem.check.meaning.about_voters
    if problem.abandoned or not (
        has_several_causes or (problem.cause and problem.cause.name in _WAITS_FOR_START)
    ):
        return set()
    lacking = {
        *without_volume(state.reports.latest().values()),
        *(state.unnamed_without_volume & state.members.keys()),
        *([state.node.id or ""] if sidecar.missing_volume else ()),
    }
    return lacking if problem.cause is ALL_SEALED else lacking.intersection(problem.members)


def _step(problem: Problem) -> str:
    """Return the template of the step that replaces the usual one of a problem."""
    if problem.check is QUORUM_AT_RISK:
        return f"{REPAIR_VOLUME} {{start_if_down}} {NO_RESTART}"
    if problem.check.is_about_writes:
        return IN_OUTAGE
    return f"{REPAIR_VOLUME} {{start_if_down}}"
