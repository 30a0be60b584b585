"""Decides whether restarted servers are back, for ``safe-to-restart --back``.

A yes for the same restart does not prove that, because the restart of a dead server is a repair.
"""

from collections.abc import Iterator, Sequence

from raft_exporter.cli.restarted_servers import THIS_NODE, RestartedServer, restarts_of
from raft_exporter.cli.sidecar_options import SidecarChoice
from raft_exporter.cluster.states import State
from raft_exporter.health.advice.restart import RestartAdvice
from raft_exporter.health.verdict.standing import Standing
from raft_exporter.runtime.errors import ClientError, UnknownMemberError
from raft_exporter.views.api_types import ClusterView
from raft_exporter.views.member_lookup import find_members


def return_advice(sidecars: SidecarChoice, names: Sequence[str]) -> dict[str, RestartAdvice]:
    """Return one advice for each system. It is ``safe`` if all the named servers are back.

    A server is back if it works, and could be restarted again. That includes its proofs, and excludes a fault
    that the restart has caused, such as lost data.
    """
    views = {system: client.cluster() for system, client in sidecars.all().items()}
    try:
        restarts = restarts_of(sidecars, names or [THIS_NODE]).values()
        return {
            system: _advice([each[system] for each in restarts if system in each], view)
            for system, view in views.items()
        }
    except UnknownMemberError as error:  # the autopilot removes a server that is away, and it can join again
        raise ClientError(f"a server has left the cluster, or its name is wrong: {error}") from error


def _advice(servers: Sequence[RestartedServer], view: ClusterView) -> RestartAdvice:
    """Return the answer of one system. A missing server also causes refusals, which would only distract."""
    answers = [server.advice() for server in servers]
    peers = [peer or each.id for server, each in zip(servers, answers, strict=True) for peer in server.peers]
    missing = [reason for peer in peers for reason in _why_not_back(view, peer)]
    voters, expected = view.quorum.voters or 0, view.quorum.expected_voters or 0
    if voters < expected:  # a server that has joined again does not vote at first
        missing.append(f"The cluster has {voters} of {expected} expected voters.")
    repairs = [f"{each.name} {_fault(each)}. Run raft-exporter health." for each in answers if each.repair]
    reasons = missing or repairs or [reason for each in answers for reason in each.reasons]
    return RestartAdvice(
        id="",
        name="",
        safe=not reasons and all(each.safe for each in answers),
        reasons=tuple(dict.fromkeys(reasons)),
        leader=False,
        away_seconds=None,
        needs_write=not missing and any(each.needs_write for each in answers),
    )


def _fault(advice: RestartAdvice) -> str:
    return "is missing its data volume" if advice.only_lacks_volume else "needs a repair"


def _why_not_back(view: ClusterView, peer: str) -> Iterator[str]:
    members = find_members(view.members, peer)
    if not members:
        yield f"{peer} is not a member."
    for member in members:
        override = member.override or member.muted_by
        if member.removed:
            yield f"The cluster has removed {member.name}."
        elif member.standing not in {Standing.COUNTS, None} and member.cause:
            yield f"{member.name} {member.cause}."
        elif member.judged_state is not State.ONLINE:
            yield f"{member.name} is {member.judged_state}."
        elif override and override.until_online:  # its host may not have begun to shut down yet
            yield f"The maintenance of {member.name} has not ended. It ends about 20 s after the restart."
