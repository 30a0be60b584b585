"""Which hosts are at fault if some servers run, but can't connect to each other's Raft port.

A failed link has two ends, and the fault can be at either of them. The diagnosis is the explanation with the
fewest faulty hosts. If n1 can connect to neither n2 nor n3, then n1 is at fault, and n2 and n3 are well. If
only the link from n1 to n2 fails, both ends explain it, so the diagnosis has that link, and no host.

``texts/link_texts.py`` puts the diagnosis into words.
"""

from collections import Counter
from collections.abc import Set
from typing import NamedTuple

from msgspec import Struct


class DirectedLink(NamedTuple):
    """The connections that the member ``source`` opens to the Raft port of the member ``target``."""

    source: str
    target: str


class LinkDiagnosis(Struct, frozen=True):
    """The links that fail between the members that are ``running``, and the hosts that explain them."""

    running: Set[str] = frozenset()
    failed: Set[DirectedLink] = frozenset()
    outgoing: Set[str] = frozenset()
    """The hosts at fault that can connect to no other running member."""
    incoming: Set[str] = frozenset()
    """The hosts at fault to which no other running member can connect."""
    unexplained: Set[DirectedLink] = frozenset()
    """The failed links that ``outgoing`` and ``incoming`` do not describe."""

    @property
    def hosts(self) -> Set[str]:
        """The hosts that are at fault."""
        return self.outgoing | self.incoming

    @property
    def suspects(self) -> Set[str]:
        """The hosts on which to look for the fault.

        Besides ``hosts``, these are the ends that all remaining links share, or else all of their ends. For
        example, only n2 and n3 of five voters can't connect to n1. The suspect is then n1.
        """
        ends = [set(link) for link in self.unexplained if self.hosts.isdisjoint(link)]
        all_ends = {end for link in ends for end in link}
        return self.hosts | (all_ends.intersection(*ends) or all_ends)


def diagnosis_of(
    running: Set[str], failed: Set[DirectedLink], witnessed: Set[str] = frozenset()
) -> LinkDiagnosis:
    """Return the explanation with the fewest faulty hosts for the ``failed`` links.

    A host can explain its links if all of them fail in one direction, and there are at least two. It is at
    fault if no other host can explain one of these links. For example, n1 and n2 accept no connections. Then
    n3 can connect to no other member either, but n1 and n2 already explain that.

    One link is enough for a target that is ``witnessed``: the sidecar of a stopped member can't connect to it
    either. For example, n3 is down, and neither n1 nor n3's sidecar can connect to n2. Then n1 is well.
    """

    def with_all_links(end: str, also: Set[str]) -> set[str]:
        ends = Counter(getattr(link, end) for link in failed)
        return {
            peer for peer, count in ends.items() if count == len(running) - 1 and (count > 1 or peer in also)
        }

    sources, targets = with_all_links("source", frozenset()), with_all_links("target", witnessed)
    explanations = {link: ({link.source} & sources) | ({link.target} & targets) for link in failed}
    hosts = {peer for peers in explanations.values() if len(peers) == 1 for peer in peers}
    unexplained = {link for link, peers in explanations.items() if hosts.isdisjoint(peers)}
    return LinkDiagnosis(running, failed, sources & hosts, targets & hosts, unexplained)
