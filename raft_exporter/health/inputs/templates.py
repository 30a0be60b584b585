"""Fills the placeholders in the texts of checks and causes, with member names and the system's wording.

For example, ``{member} {is} sealed. {unseal}`` becomes "n2 is sealed. Unseal n2.".
"""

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
"""The condition that an alert's advice adds whenever it tells the operator to stop a running voter."""
_ONE: Final = {"it": "it", "they": "it", "its": "its", "is": "is", "has": "has", "keeps": "keeps"}
_SEVERAL: Final = {"it": "them", "they": "they", "its": "their", "is": "are", "has": "have", "keeps": "keep"}
_ANY_OTHER: Final = "any other voter"
_ANY_SERVER: Final = Server("ID", "")
_MOST_OTHERS: Final = 2
"""The most voters that ``{others}`` names. With more, it says "any other voter"."""
_COMMAND: Final = re.compile(
    r"raft-exporter (doctor|health|status|safe-to-restart|recovery-plan|accept-loss|setup(?= --replace))"
)


class TemplateContext(Struct, frozen=True):
    """Fills member names and system commands into alert texts.

    ``{member}`` stands for the members that a text is about, ``{others}`` for the other voters.
    Those are joined with "or", so ``{others}`` fits only a prohibition, such as "Do not restart {others}".
    """

    names: Sequence[str]
    located: Sequence[str] = ()
    """The ``names`` with their hosts, such as ``n2 (10.0.0.2)``."""
    others: str = _ANY_OTHER
    profile: Profile = GO_SERVICE
    is_name: bool = True
    """Whether ``names`` has real names, and not only a description such as "a voter".

    A description is capitalized at the start of a text, and a name is not.
    """
    server: Server = _ANY_SERVER
    """The first of the members, for a command that takes only one. ``{one}`` is its name, ``{id}`` its id."""
    other_voters: Sequence[Server] = ()
    """The voters that the text is not about. ``{other_hosts}`` lists their hosts, for a command."""
    says_still: bool = False
    """Whether ``{is}`` becomes "is still", for a fault that an earlier message has named."""

    @classmethod
    def of(
        cls,
        members: Mapping[str, Member],
        name_of: Callable[[str], str],
        sidecar: SidecarStatus,
        peers: Collection[str],
    ) -> TemplateContext:
        """Return the context for a text about the members ``peers``.

        ``peers`` can have this node's id even if the node is not a member, or an empty id if that is unknown.
        """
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
        """Return a summary or a title with its placeholders filled."""
        found = self._filled(template, self.names)
        return found if self.is_name else found[:1].upper() + found[1:]

    def step(self, template: str) -> str:
        """Return an alert's advice with its placeholders filled.

        The first ``{member}`` also names the hosts.
        """
        return self._filled(template, self.located or self.names)

    def _filled(self, template: str, first: Sequence[str]) -> str:
        for usual, replacement in self.profile.instead.items():
            template = template.replace(usual, replacement)
        if self.server.id == self.server.address and self.profile.remove_address:
            template = template.replace("{remove_peer}", "{remove_address}")
        for key, words in asdict(self.profile).items():
            template = template.replace(f"{{{key}}}", str(words))
        grammar = _SEVERAL if len(self.names) > 1 else _ONE
        if self.says_still:
            grammar = grammar | {"is": f"{grammar['is']} still"}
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
    """Return ``text`` with ``--system`` added to its raft-exporter commands, unless ``system`` is empty."""
    return _COMMAND.sub(lambda found: f"{found[0]} --system {shlex.quote(system)}", text) if system else text


def _located(members: Mapping[str, Member], peer: str, name: str, hosts: Sequence[str]) -> str:
    """Return a member's name with its host, such as ``n2 (10.0.0.2)``.

    The host is left out if the name already shows it. Members that share a host get their port too.
    """
    address = members[peer].server.address if peer in members else ""
    where = address if hosts.count(host_of(address)) > 1 else host_of(address)
    return name if not where or name in {address, where, where.partition(".")[0]} else f"{name} ({where})"
