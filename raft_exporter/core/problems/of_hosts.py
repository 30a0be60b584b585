"""The problems that single sidecars see, such as a full disk or lost data. One witness is enough for them."""

from collections.abc import Iterator

from raft_exporter.core.moment import ClusterMoment
from raft_exporter.core.past import Past, Topic, local_condition
from raft_exporter.core.problems.problem import TICKET_WAIT, PresentProblem, cause_named, is_muted
from raft_exporter.health.alerts.gravity import Gravity, gravity_of
from raft_exporter.health.checks import BY_NAME


def find(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    """Yield the problems. If several sidecars see one, the first that has seen it for long enough counts."""
    found: dict[str, PresentProblem] = {}
    for problem in _all(moment, past):
        if problem.subject not in found or problem.is_due > found[problem.subject].is_due:
            found[problem.subject] = problem
    return iter(found.values())


def _all(moment: ClusterMoment, past: Past) -> Iterator[PresentProblem]:
    fresh = ((node, entry.seen) for node, entry in moment.witnesses.row.items() if entry.is_fresh)
    for node, fault in ((node, fault) for node, seen in fresh for fault in sorted(seen.faults)):
        check = BY_NAME[fault.check]
        if is_muted(fault.peer, check, moment, past):
            continue
        gravity, seen = gravity_of(check), past.of(*local_condition(node, fault)).episode()
        # An outage can cause such a fault, as a server without a leader can't check a token.
        since_page = seen.since(past.of(Topic.PAGED).end) if gravity is Gravity.WORK else seen
        wait = fault.wait + (TICKET_WAIT if gravity is Gravity.WORK else 0)
        yield PresentProblem(
            # The hosts share some repairs, such as a new token, so one alert is enough.
            check.name if check.delivery.is_shared else f"{check.name} of {fault.peer}",
            check,
            gravity,
            since_page.total >= wait,
            fault.peer,
            cause=cause_named(check, fault.cause),
            local=(node, fault),
        )
