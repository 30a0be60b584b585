"""The quorum and the failure tolerance, which follow from the voters that the cluster can rely on."""

from collections.abc import Mapping

from msgspec import Struct

from raft_exporter.cluster.override import IGNORE
from raft_exporter.cluster.quorum import majority
from raft_exporter.cluster.states import State
from raft_exporter.health.observing import participation
from raft_exporter.health.observing.voter_input import VoterInput
from raft_exporter.health.verdict.standing import UNKNOWN_LOG, Standing, Voter


class Quorum(Struct, frozen=True):
    """The size of a cluster's quorum, and how many voters it has to spare. Non-voters do not count.

    ``voters_online`` and ``voters_unknown`` count a member with an override by its forced state.

    ``failure_tolerance`` is how many more voters, whichever they are, can fail without stopping writes. It is
    negative only if the quorum is ``lost``, and None while it depends on a voter whose state or log is
    unknown. An override can lower it, but never raises it.
    """

    voters: int
    quorum: int
    voters_online: int
    voters_unknown: int
    failure_tolerance: int | None
    lost: bool = False
    """The cluster has no majority, even if all voters that are unknown or at risk still work."""


def quorum_of(voter_input: VoterInput, voters: Mapping[str, Voter]) -> Quorum | None:
    """Return the quorum of these voters, or None if the members are unknown."""
    if not voter_input.knows_members:
        return None
    present = {peer: voter for peer, voter in voters.items() if not voter_input.members[peer].removed}
    needed = majority(len(present)) if present else 0
    possible = sum(voter.standing is not Standing.LOST for voter in present.values())
    lost = possible < needed and not participation.leads_fewer_members(voter_input)
    online = unknown = counting = without_log = 0
    for peer, voter in present.items():
        forced = voter_input.overrides[peer].state if peer in voter_input.overrides else IGNORE
        is_online = voter_input.members[peer].detected.state is State.ONLINE
        # The texts about a lost quorum count each voter that is left, even one that is suspect or recovering.
        is_left = lost and voter.standing is Standing.AT_RISK
        works = voter.takes_part or is_left or (is_online and voter.standing is not Standing.LOST)
        if forced == IGNORE:
            online += works
            unknown += voter.is_unknown
        else:
            online += forced == State.ONLINE
            unknown += forced == State.UNKNOWN
        # An override can only lower the failure tolerance. A voter that is forced to a state such as
        # ``offline`` does not count. A voter that is forced to ``online`` counts only if it really works.
        if forced in {IGNORE, State.ONLINE}:
            counting += voter.standing is Standing.COUNTS
            without_log += voter == UNKNOWN_LOG
    # A voter at risk is not in ``counting``, although it may still confirm writes. With three voters of which
    # two are at risk, the sum is 1 - 2 = -1. A negative tolerance means a lost quorum, so use 0 as long as
    # the quorum is not lost.
    tolerance = counting + without_log - needed if lost else max(counting + without_log - needed, 0)
    # ``tolerance`` assumes that the voters with an unknown log have caught up. If they are behind, the real
    # tolerance is lower. So with such a voter, a tolerance above 0 is reported as unknown.
    is_known = not unknown and not (without_log and tolerance > 0)
    return Quorum(len(present), needed, online, unknown, tolerance if is_known else None, lost)
