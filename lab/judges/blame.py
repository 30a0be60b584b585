"""The rule about blame: while a firewall breaks links, each notification names its host, and no other one.

A person who is sent to a healthy server loses time, and may restart it.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from lab.judges.belief import Heard, first_messages
from lab.timeline import Span

_WARNING: Final = re.compile(r"Do not restart .*?\.(?= |$)")
"""The sentence that protects the healthy servers, and so may name them."""


@dataclass
class Blockade(Span):
    """A time in which firewalls broke links. Servers have the names that the notifications use.

    ``at_fault`` are the hosts of the firewalls. If only one link fails, they are both of its ends, because no
    sidecar can tell which end has the rule. A server is in neither set if the links allow both answers.
    """

    at_fault: frozenset[str] = frozenset()
    healthy: frozenset[str] = frozenset()


def wrong_blame(heard: Sequence[Heard], blockades: Iterable[Blockade]) -> Iterator[tuple[Heard, str]]:
    """Yield each first message during a blockade that sends the person to the wrong server, and why."""
    for blockade in blockades:
        for message in (each for each in first_messages(heard) if blockade.began < each.at < blockade.ended):
            text = f"{message.summary} {_WARNING.sub('', message.description)}"
            if blamed := _named(blockade.healthy, text):
                yield message, f"it blames {', '.join(sorted(blamed))}"
            elif omitted := blockade.at_fault - _named(blockade.at_fault, message.summary):
                yield message, f"its title does not name {', '.join(sorted(omitted))}"


def _named(servers: Iterable[str], text: str) -> set[str]:
    return {name for name in servers if re.search(rf"\b{re.escape(name)}\b", text)}
