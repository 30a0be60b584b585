"""Which links between the servers fail, and whether the voters could still elect a leader."""

from collections.abc import Collection, Mapping, Set

from raft_exporter.cluster.observation import Sight
from raft_exporter.cluster.quorum import majority
from raft_exporter.health.moment.link_diagnosis import DirectedLink, LinkDiagnosis, diagnosis_of
from raft_exporter.health.moment.witnesses import Witnesses


def failed_links(witnesses: Witnesses, sights: Mapping[str, Sight]) -> LinkDiagnosis:
    """Return the links that fail between running servers, and the fewest hosts that explain them."""
    running = {peer for peer, sight in sights.items() if sight is Sight.WELL}
    failing = {
        DirectedLink(source, target)
        for source, seen in witnesses.seen.items()
        for target, view in seen.members.items()
        if view.refuses_probes and target in running
    }
    failed = {link for link in failing if link.source in running}
    # The sidecar of a stopped server still shows at which end of a link the fault is, if it has a link left.
    witnessed = {
        target
        for source, target in failing - failed
        if any((source, peer) not in failing for peer in running)
    }
    return diagnosis_of(running, failed, witnessed) if failed else LinkDiagnosis(running)


def unusable_links(links: LinkDiagnosis, witnesses: Witnesses) -> set[DirectedLink]:
    """Return the failed links, and their opposite directions unless something shows that those work.

    That is the sidecar at the other end, or the heartbeats of a leader there.
    """
    unobserved = (
        DirectedLink(target, source)
        for source, target in links.failed
        if target not in witnesses.seen and witnesses.seen[source].leader != target
    )
    return {*links.failed, *unobserved}


def can_elect(voters: Collection[str], out: Set[str], broken: Set[DirectedLink] = frozenset()) -> bool:
    """Return whether any voter reaches a majority without those that are ``out``."""
    able = [voter for voter in voters if voter not in out]
    if not broken:
        return len(able) >= majority(len(voters))
    return any(sum((one, other) not in broken for other in able) >= majority(len(voters)) for one in able)


def is_at_risk(voters: Collection[str], out: Set[str], broken: Set[DirectedLink]) -> bool:
    """Return whether the failure of one more voter can stop writes."""
    return not all(can_elect(voters, {*out, voter}, broken) for voter in voters)
