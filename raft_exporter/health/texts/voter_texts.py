"""The texts about several members at once: a lost quorum, a risk, a missing leader, and failed links."""

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from raft_exporter.cluster.observation import Position, Symptom
from raft_exporter.cluster.quorum import majority
from raft_exporter.health.checks import causes, leader, quorum
from raft_exporter.health.checks.check import Cause, CheckInput, Finding
from raft_exporter.health.moment.elections import can_elect
from raft_exporter.health.moment.faults import STOPPED
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.observing.cause_signs import without_name_server
from raft_exporter.health.observing.observer import NOTICED_AFTER
from raft_exporter.health.texts import link_texts
from raft_exporter.health.texts.isolation import HALF_LOST, NETWORK_OR_POWER, is_half_lost, who_is_lost
from raft_exporter.health.texts.member_causes import LEFT, STALLED, ByCause, by_cause, explained_targets
from raft_exporter.health.texts.names import about_known, known, names_of
from raft_exporter.health.write_sentences import joined

ONLY_SERVER_HANGS: Final = (
    "Run raft-exporter doctor on {member}, and look for a hung or full disk, overload or low memory. Then "
    f"repair the cause, copy the data directory, and restart the server. {causes.KEEP_DATA}"
)
"""The step for a cluster of one, in which no other server can take over or send a snapshot."""
ONLY_VOTER: Final = "It is the only voter."
SHORT_STEPS: Final[Mapping[Cause | None, str]] = {
    **quorum.SHORT_STEPS,
    NETWORK_OR_POWER: quorum.SHORT_STEPS[causes.HOST_SILENT],
    causes.MOVED: causes.OLD_ADDRESS,
    **dict.fromkeys((STALLED, causes.FROZEN), "Check {member} for overload or a hung disk."),
}
"""The steps for members with different causes, in the order in which a text gives them."""
_HUNG: Final = {STALLED, causes.FROZEN, causes.MAY_LEAD}
_DELAY_ELECTIONS: Final = {causes.FULL_DISK, causes.CRASHES, causes.MOVED, *_HUNG}
_SILENT_HOSTS: Final = (
    "Check power and network of {member}. The other voters are enough for an election. If writes still fail "
    "after a minute, run raft-exporter doctor on them to see their logs."
)


class Advice(NamedTuple):
    """The templates from which the step of one kind of problem is made."""

    steps: Mapping[Cause | None, str] = frozendict()
    """The whole step for members that share a cause, if it is not that cause's own step, and ``last``."""
    last: str = ""
    """The warning after the steps for the members."""
    after_links: str = ""
    """The sentence after the step for failed links."""
    usual: str = ""
    """The step for a cause that is not in ``steps``, if that cause's own step could be impossible."""


_AT_RISK: Final = Advice(
    {
        **{cause: variant.step for cause, variant in quorum.WHILE_AT_RISK.items()},
        **{cause: cause.step for cause in (LEFT, quorum.RETURNED)},
    },
    quorum.NO_RESTART,
    "Do not restart any voter until that is fixed.",
)
_IN_OUTAGE: Final = Advice(
    {
        **{cause: variant.step for cause, variant in quorum.WITHOUT_QUORUM.items()},
        NETWORK_OR_POWER: NETWORK_OR_POWER.step,
        STALLED: joined(STALLED.step, quorum.LAST_RESORT),
    },
    quorum.LAST_RESORT,
    causes.KEEP_DATA,
    quorum.QUORUM_LOST.step,
)
"""A cluster without a leader can't add or remove members, which some causes ask for."""
_WITHOUT_LEADER: Final = _IN_OUTAGE._replace(last=causes.KEEP_DATA)


def of_lost_quorum(moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return which voters are lost and why, and how many of them must return."""
    witnesses, voters = moment.witnesses, moment.witnesses.voters
    lost = [peer for peer in voters if peer in moment.faults and moment.faults[peer].is_lost]
    found = by_cause(lost, moment)
    if len(voters) == 1:
        advice = _IN_OUTAGE._replace(steps={**_IN_OUTAGE.steps, **dict.fromkeys(_HUNG, ONLY_SERVER_HANGS)})
        return _of_members(found, moment, inputs, advice)._replace(detail=ONLY_VOTER)
    finding = of_members_and_links(found, moment, inputs, _IN_OUTAGE)
    needed, left = majority(len(voters)), len(voters) - len(lost)
    vacant = [peer for peer, view in witnesses.members.items() if view.seat is Position.VACANT]
    detail = joined(
        HALF_LOST if is_half_lost(moment) else "",
        "" if NETWORK_OR_POWER in found else quorum.count_of(needed, len(voters), left),
        "" if moment.links.failed else quorum.enough_of(len(lost), needed - left),
        finding.detail,
        f"Before that, {names_of(inputs, vacant)} left the cluster." if vacant else "",
    )
    return finding._replace(members=tuple(lost), detail=detail)


def of_risk(missing: Sequence[str], moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return why the cluster can't tolerate a failure."""
    finding = of_members_and_links(by_cause(missing, moment), moment, inputs, _AT_RISK)
    if abandoned := tuple(peer for peer in missing if moment.witnesses.members[peer].abandoned):
        return finding._replace(abandoned=True, members=abandoned, specific_step="")
    requests = link_texts.failing_requests(inputs, moment)
    return finding._replace(members=missing or finding.members, detail=joined(requests, finding.detail))


def of_missing_leader(moment: ClusterMoment, inputs: CheckInput) -> Finding:
    """Return the first cause that can prevent an election."""
    witnesses, node = moment.witnesses, inputs.state.node
    voters, has_seal = known(inputs, witnesses.voters), witnesses.settings.has_seal
    for sign, cause in (*leader.OF_STORAGE.items(), (Symptom.AT_LOOPBACK, leader.AT_LOOPBACK)):
        if members := tuple(peer for peer in voters if (peer, sign) in witnesses.signs):
            return Finding(cause=cause, members=members)
    # Entries are committed only under a Raft leader, so that one does not become active. A late packet of the
    # old leader can cause one commit, so the proof needs two.
    if has_seal and node.previous_commit_at > node.leader_since + NOTICED_AFTER and not inputs.leader.exists:
        return Finding(cause=leader.NOT_ACTIVE)
    for cause in leader.PREVENT_ELECTIONS:
        if members := tuple(peer for peer in voters if causes.observed(inputs, peer) is cause):
            return Finding(cause=cause, members=members, detail=causes.details(inputs, members))
    if hosts := without_name_server(inputs.signs):
        return Finding(cause=leader.NAME_SERVER, detail=f"Lookups fail on {names_of(inputs, hosts)}.")
    found = by_cause((peer for peer in witnesses.voters if peer in moment.faults), moment)
    if moment.links.failed or not _DELAY_ELECTIONS.isdisjoint(found):
        return of_members_and_links(found, moment, inputs, _WITHOUT_LEADER)
    if causes.HOST_SILENT in found:
        step = about_known(inputs, found[causes.HOST_SILENT]).step(_SILENT_HOSTS)
        return _of_members(found, moment, inputs, _WITHOUT_LEADER)._replace(specific_step=step)
    return Finding(cause=leader.NO_ELECTION_OR_AUDIT if has_seal else None)


def of_members_and_links(
    found: ByCause, moment: ClusterMoment, inputs: CheckInput, advice: Advice
) -> Finding:
    """Return the texts about the members that were ``found``, and about the links that fail."""
    links, explained = moment.links, explained_targets(moment)
    found = {cause: [peer for peer in peers if peer not in explained] for cause, peers in found.items()}
    for peer, cause in explained.items():
        found = {**found, cause: [*found.get(cause, ()), peer]}
    found = {cause: peers for cause, peers in found.items() if peers}
    finding = _of_members(found, moment, inputs, advice)
    if all(not explained.keys().isdisjoint(link) for link in links.failed):
        return finding
    steps = [link_texts.where_to_look(inputs, links), _short_steps(found, inputs)]
    if down := _would_end_outage(moment):
        steps = [about_known(inputs, down).text("Writes resume when {member} {is} back."), *reversed(steps)]
    return finding._replace(
        specific_summary=joined(finding.specific_summary, link_texts.what_fails(inputs, links)),
        specific_step=joined(*steps, advice.after_links),
    )


def _would_end_outage(moment: ClusterMoment) -> list[str]:
    """Return the stopped voters, if they would complete a quorum without the hosts whose links fail."""
    voters, suspects = moment.witnesses.voters, moment.links.suspects
    down = [peer for peer in voters if peer in moment.faults and moment.faults[peer].kind in STOPPED]
    others = {*suspects, *moment.faults}
    is_enough = can_elect(voters, others.difference(down)) and not can_elect(voters, others)
    return down if is_enough and not moment.leader else []


def _of_members(found: ByCause, moment: ClusterMoment, inputs: CheckInput, advice: Advice) -> Finding:
    """Return a sentence for each cause, and the steps. A cause that all members share has a longer step."""
    members = tuple(peer for peers in found.values() for peer in peers)
    sentences = (
        who_is_lost(moment, inputs)
        if cause is NETWORK_OR_POWER
        else about_known(inputs, peers).text(cause.summary)
        for cause, peers in found.items()
    )
    about, shared = about_known(inputs, members), next(iter(found)) if len(found) == 1 else None
    if shared:
        step = about.step(advice.steps.get(shared) or advice.usual or joined(shared.step, advice.last))
    else:
        step = joined(_short_steps(found, inputs), about.text(advice.last))
    return Finding(
        cause=shared,
        members=members,
        specific_summary=joined(*sentences),
        specific_step=step,
        detail=causes.details(inputs, members),
    )


def _short_steps(found: ByCause, inputs: CheckInput) -> str:
    by_step: dict[str, list[str]] = {step: [] for step in (*SHORT_STEPS.values(), causes.SEE_LOG)}
    for cause, peers in found.items():
        by_step[SHORT_STEPS.get(cause, causes.SEE_LOG)] += peers
    return joined(*(about_known(inputs, peers).step(step) for step, peers in by_step.items() if peers))
