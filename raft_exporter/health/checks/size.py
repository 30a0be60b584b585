"""Checks whether the cluster has as many voters as it should: the condition of ``voters_missing``.

The roster (``cluster/roster.py``) says how many voters there should be. The check itself is in
``members.py``.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.roster import FAULT_TOLERANT, Roster
from raft_exporter.health.checks.causes import ACCEPT_SIZE
from raft_exporter.health.checks.check import Cause, CheckInput, Finding

_PROMOTION: Final = 60.0
"""Seconds within which an autopilot promotes a new server."""

_NOT_PROMOTED: Final = Cause(
    "not_promoted",
    "Check the autopilot state for the reason. A promotion needs recent contact (last_contact_threshold) and "
    "little lag (max_trailing_logs) for the whole server_stabilization_time.",
    "Autopilot is not promoting a server to voter.",
)
_SHRUNK: Final = Cause(
    "shrunk",
    f"Add the missing voters. {ACCEPT_SIZE}",
)
CAUSES: Final = (_NOT_PROMOTED, _SHRUNK)

_SHRINKING: Final = 600.0
"""Seconds until the ticket if voters have left in an orderly way, and at least three remain.

Such a cluster can still tolerate a failure, so the ticket waits longer than usual.
"""


def too_small(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if the cluster has fewer voters than it should.

    If the voters that are known to have left explain the whole difference, the finding names them.
    """
    roster, voters = inputs.state.roster, len(inputs.state.members.voters)
    vacant = tuple(roster.vacancies) if voters + len(roster.vacancies) >= roster.size else ()
    return (finding._replace(members=vacant) for finding in _too_small(inputs))


def _too_small(inputs: CheckInput) -> Iterator[Finding]:
    """Yield a finding if the cluster has too few voters. :func:`too_small` adds the voters that have left.

    If ``cluster.expected_voters`` is set, only that number counts. Otherwise, there are two cases:

    - A server is waiting for its promotion to voter.
    - The cluster has fewer voters than it had before, or than ``bootstrap_expect`` suggests.
    """
    state, configured = inputs.state, inputs.state.roster.configured
    opinion, voters = state.node.opinion, len(state.members.voters)
    non_voters = [peer for peer, member in state.members.items() if not member.is_voter]
    # ``waiting`` are the non-voters that are ready for a promotion, but have not got it. That excludes a
    # server that is not online (it has an alert of its own), is still catching up, or has an override.
    arriving = {*inputs.failing, *inputs.trends.log.returning, *state.overrides}
    waiting = [peer for peer in non_voters if peer in opinion.future_voters and peer not in arriving]
    # A server that regards itself as removed never becomes a voter, so the finding does not wait for it.
    may_vote = [peer for peer in non_voters if (peer, Sign.REMOVED) not in inputs.signs]
    if configured is not None:
        if 0 < voters < configured:
            detail = _with_names(inputs, f"The sidecar expects {configured}.", non_voters)
            yield _after_promotion(inputs, waiting, detail)
    elif waiting:
        yield _after_promotion(inputs, waiting, inputs.about(*waiting).text("{member} {is} still waiting."))
    elif state.is_member and inputs.leader.exists and arriving.isdisjoint(may_vote):
        failed = [peer for peer, seat in state.roster.vacancies.items() if seat.failed]
        wait = _SHRINKING if voters >= FAULT_TOLERANT and not failed else None
        if reason := _why_more(voters, state.roster):
            yield Finding(raise_after=wait, cause=_SHRUNK, detail=_with_names(inputs, reason, non_voters))


def _after_promotion(inputs: CheckInput, waiting: Sequence[str], detail: str) -> Finding:
    """Return a finding that stays pending until autopilot has had time to promote the waiting servers."""
    is_new = any(inputs.now - inputs.state.members[peer].returned_at < _PROMOTION for peer in waiting)
    return Finding(
        cause=_NOT_PROMOTED if waiting else None, extra_wait=_PROMOTION if is_new else 0.0, detail=detail
    )


def _with_names(inputs: CheckInput, expectation: str, non_voters: Sequence[str]) -> str:
    """Return the ``expectation``, then the non-voters, and the failed voters that were removed.

    ``texts/wording.py`` puts the number of voters in front, because a finding outlasts its moment.
    """
    vacancies = inputs.state.roster.vacancies
    failed = [peer for peer, seat in vacancies.items() if seat.failed and peer not in non_voters]
    lists = {"Not a voter": non_voters, "Removed after a failure": failed}
    names = "".join(f" {label}: {inputs.state.names_of(peers)}." for label, peers in lists.items() if peers)
    return f"{expectation}{names}"


def _why_more(voters: int, roster: Roster) -> str:
    """Return why the cluster should have more voters, or an empty text."""
    if voters < roster.size:
        is_of_servers = roster.size == roster.bootstrap_expect
        return f"{'bootstrap_expect' if is_of_servers else 'The usual number'} is {roster.size}."
    if voters == 2 and roster.bootstrap_expect != 2:
        return f"It takes {FAULT_TOLERANT} to tolerate a failure."
    return ""
