"""Puts the members that a text is about, and the words of their system, into that text."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Final

from msgspec import Struct
from msgspec.structs import asdict

from raft_exporter.cluster.addresses import host_of
from raft_exporter.cluster.evidence import Server
from raft_exporter.cluster.member import Member
from raft_exporter.cluster.names import listed
from raft_exporter.health.inputs.profile import GO_SERVICE, Profile
from raft_exporter.health.inputs.sidecar_status import SidecarStatus

IF_SAFE: Final = "if raft-exporter safe-to-restart allows it"
"""A first step stops a voter that still runs only with this condition."""
_ONE: Final = {"it": "it", "they": "it", "its": "its", "is": "is", "has": "has", "keeps": "keeps"}
_SEVERAL: Final = {"it": "them", "they": "they", "its": "their", "is": "are", "has": "have", "keeps": "keep"}
_ANY_OTHER: Final = "any other voter"
_ANY_SERVER: Final = Server("ID", "")
_MOST_OTHERS: Final = 2
"""More other voters than these are not listed."""
_COMMAND: Final = re.compile(
    r"raft-exporter (doctor|health|status|safe-to-restart|recovery-plan|setup(?= --replace))"
)


class TemplateContext(Struct, frozen=True):
    """Fills member names and system commands into alert texts.

    ``{member}`` stands for the members that a text is about, ``{others}`` for the other voters.
    """

    names: Sequence[str]
    located: Sequence[str] = ()
    """The names with their hosts."""
    others: str = _ANY_OTHER
    profile: Profile = GO_SERVICE
    is_name: bool = True
    """Otherwise, it is a description such as "a voter", which gets a capital letter in a title."""
    server: Server = _ANY_SERVER
    """The first member, for a command. ``{one}`` is its name, and ``{id}`` its id."""
    other_voters: Sequence[Server] = ()
    """``{other_hosts}`` are their hosts, for a command."""

    @classmethod
    def of(
        cls,
        members: Mapping[str, Member],
        name_of: Callable[[str], str],
        sidecar: SidecarStatus,
        peers: Collection[str],
    ) -> TemplateContext:
        """Return the words for some members. This node need not be a member, and its id can be empty."""
        if not peers:
            return cls(["a voter"], profile=sidecar.profile, is_name=False)
        names = {peer: name_of(peer) for peer in sorted(peers, key=name_of)}
        if not all(names.values()):
            return cls([sidecar.host or "this node"], profile=sidecar.profile, is_name=bool(sidecar.host))
        others = [peer for peer, member in members.items() if member.is_voter and peer not in peers]
        hosts = [host_of(member.server.address) for member in members.values()]
        return cls(
            [*names.values()],
            [_located(members, peer, name, hosts) for peer, name in names.items()],
            " or ".join(sorted(map(name_of, others))) if 0 < len(others) <= _MOST_OTHERS else _ANY_OTHER,
            sidecar.profile,
            server=first.server if (first := members.get(next(iter(names)))) else _ANY_SERVER,
            other_voters=[members[peer].server for peer in others],
        )

    def text(self, template: str) -> str:
        """Return a text with the names."""
        found = self._filled(template, self.names)
        return found if self.is_name else found[:1].upper() + found[1:]

    def step(self, template: str) -> str:
        """Return a first step. Where it first names the members, it also says where they are."""
        return self._filled(template, self.located or self.names)

    def _filled(self, template: str, first: Sequence[str]) -> str:
        for usual, replacement in self.profile.instead.items():
            template = template.replace(usual, replacement)
        if self.server.id == self.server.address and self.profile.remove_address:
            template = template.replace("{remove_peer}", "{remove_address}")
        for key, words in asdict(self.profile).items():
            template = template.replace(f"{{{key}}}", str(words))
        grammar = _SEVERAL if len(self.names) > 1 else _ONE
        template = " ".join(template.replace("{member}", "{first}", 1).split())
        voters = self.other_voters if "{other_hosts}" in template else ()
        return template.format(
            first=listed(first),
            member=listed(self.names),
            others=self.others,
            one=first[0],
            other_hosts=shlex.join(sorted(host_of(server.address) for server in voters)),
            id=shlex.quote(self.server.id),
            **grammar,
        )


def for_system(text: str, system: str) -> str:
    """Return a text whose commands select a system, unless that is empty."""
    return _COMMAND.sub(lambda found: f"{found[0]} --system {shlex.quote(system)}", text) if system else text


def _located(members: Mapping[str, Member], peer: str, name: str, hosts: Sequence[str]) -> str:
    """Return a name with its host, unless it shows the host already. Members on one host get their port."""
    address = members[peer].server.address if peer in members else ""
    where = address if hosts.count(host_of(address)) > 1 else host_of(address)
    return name if not where or name in {address, where, where.partition(".")[0]} else f"{name} ({where})"
