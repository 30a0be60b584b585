"""The words for a diagnosis of failed links: which hosts can't connect, and where to look for the fault."""

from collections.abc import Iterator, Set
from typing import Final

from raft_exporter.cluster.evidence import Sign
from raft_exporter.cluster.names import listed
from raft_exporter.health.checks.check import CheckInput
from raft_exporter.health.moment.link_diagnosis import DirectedLink, LinkDiagnosis
from raft_exporter.health.moment.moment import ClusterMoment
from raft_exporter.health.texts.names import names_of

_SOME_FAIL: Final = "Some servers can't connect to the Raft port of others."
_FIND_LINKS: Final = (
    "Find the failed links with raft-exporter status --details. Then check the firewalls for the Raft port."
)
"""The texts for links with an end that this sidecar does not know."""


def what_fails(inputs: CheckInput, found: LinkDiagnosis) -> str:
    """Return the sentences that name the hosts at fault, and then the failed links that no host explains."""
    if not _has_known_ends(inputs, found):
        return _SOME_FAIL
    if not found.hosts and len(found.failed) == len(found.running) * (len(found.running) - 1) > 2:
        return "No server can connect to the Raft port of another one."
    of_hosts = (
        (found.outgoing & found.incoming, "{member} {is} cut off on the Raft port, in both directions."),
        (found.outgoing - found.incoming, "{member} can't connect to the Raft port of any other server."),
        (found.incoming - found.outgoing, "No other server can connect to the Raft port of {member}."),
    )
    sentences = (inputs.about(*hosts).text(text) for hosts, text in of_hosts if hosts)
    return " ".join([*sentences, *_links(inputs, found.unexplained)])


def _links(inputs: CheckInput, links: Set[DirectedLink]) -> Iterator[str]:
    """Yield few sentences that together name all ``links``."""
    mutual = {link for link in links if link[::-1] in links}
    for sources, targets in _groups(inputs, mutual):
        if len(sources) == len(targets) == 1:
            yield f"{names_of(inputs, sources | targets)} can't connect to each other's Raft port."
        else:
            side = inputs.about(*targets).text("{member} {is}")
            yield f"{side} cut off from {names_of(inputs, sources)} on the Raft port."
    for sources, targets in _groups(inputs, links - mutual):
        yield f"{names_of(inputs, sources)} can't connect to the Raft port of {names_of(inputs, targets)}."


def _groups(inputs: CheckInput, links: Set[DirectedLink]) -> Iterator[tuple[set[str], set[str]]]:
    """Yield sources and targets, so that the link from each of these sources to each of the targets fails.

    For example, a wrong route between two zones breaks four links in each direction, which is one group. A
    link is left out if an earlier group has its opposite direction.
    """
    while links:
        ends = {link.target: {each.source for each in links if each.target == link.target} for link in links}
        sources = ends[min(ends, key=inputs.name)]
        targets = {target for target, others in ends.items() if others == sources}
        yield sources, targets
        links = {link for link in links if sources.isdisjoint(link) or targets.isdisjoint(link)}


def where_to_look(inputs: CheckInput, found: LinkDiagnosis) -> str:
    """Return the first step for failed links, with the hosts, the direction and the port."""
    if not _has_known_ends(inputs, found):
        return _FIND_LINKS
    ports = {inputs.state.members[link.target].server.address.rpartition(":")[2] for link in found.failed}
    port = f"port {min(ports)}" if len(ports) == 1 and min(ports).isdigit() else "the Raft port"
    suspects = found.suspects
    about = inputs.about(*suspects)
    if any(suspects >= set(link) for link in found.unexplained):
        return about.step(f"Check the firewalls and routes between {{member}}, for connections to {port}.")
    ways = {
        "outgoing" if link.source in suspects else "incoming"
        for link in found.failed
        if not suspects >= set(link)
    }
    where = "the firewall and the routes" if ways == {"outgoing"} else "the firewall"
    return about.step(f"On {{member}}, check {where} for {listed(sorted(ways))} connections to {port}.")


def failing_requests(inputs: CheckInput, moment: ClusterMoment) -> str:
    """Return a sentence about the servers that can't connect to the leader. Empty if all can."""
    sources = {link.source for link in moment.links.failed if link.target == moment.leader}
    effect = "fail" if sources.issubset(moment.witnesses.showing(Sign.REQUESTS_FAIL)) else "may fail"
    return f"Requests through {names_of(inputs, sources)} {effect}." if sources else ""


def _has_known_ends(inputs: CheckInput, found: LinkDiagnosis) -> bool:
    return all(end in inputs.state.members for link in found.failed for end in link)
