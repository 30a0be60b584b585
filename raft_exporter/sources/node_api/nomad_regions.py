"""Finds out whether a Nomad server without a leader runs in a different region from its cluster.

All regions share one gossip, but each has its own Raft cluster. So such a server joins without an error, and
never becomes a member. The requests need no token, because such a server rejects every token.
"""

import asyncio
from collections.abc import Set
from typing import Annotated, Final

from msgspec import Meta
from msgspec.json import Decoder

from raft_exporter.runtime.errors import NodeError
from raft_exporter.sources.node_api.adapter import FULL_POLL_EVERY, OPTIONAL_SHARE, read
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.hashicorp_agent import PEERS
from raft_exporter.sources.raft_stats import RaftAddress

REGIONS: Final = "/v1/regions"

_Region = Annotated[str, Meta(pattern=r"\A[A-Za-z0-9_.-]{1,64}\Z")]
_REGIONS: Final[Decoder[list[str]]] = Decoder(Annotated[list[_Region], Meta(max_length=32)])
_PEERS: Final[Decoder[list[str] | None]] = Decoder(list[RaftAddress] | None)


class RegionTest:
    """Compares the regions in every tenth poll without a leader, so that an election causes no request."""

    def __init__(self) -> None:
        self._wait = FULL_POLL_EVERY
        self._regions: tuple[str, str] | None = None

    async def update(self, api: Api, members: Set[str]) -> tuple[str, str] | None:
        """Return the server's region and that of its cluster, if they differ. Raise no error.

        ``members`` are the Raft addresses of the cluster that the server has been in. A failed request keeps
        the last result.
        """
        self._wait -= 1
        if self._wait <= 0:
            self._wait = FULL_POLL_EVERY
            try:
                async with asyncio.timeout(OPTIONAL_SHARE * api.timeout):
                    self._regions = await _ask(api, members)
            except TimeoutError, NodeError:
                pass
        return self._regions


async def _ask(api: Api, members: Set[str]) -> tuple[str, str] | None:
    """Return the server's region and that of its cluster, if they differ and both are certain.

    The server's region is the only one that has the same peers as the server itself reports. Its cluster is
    the other region that has some of the ``members``. For a server that has never been a member, it is the
    only other region with peers.
    """
    regions = await read(api, REGIONS, _REGIONS)
    if len(regions) < 2:
        return None
    paths = PEERS, *(f"{PEERS}&region={region}" for region in regions)
    own_peers, *answers = await asyncio.gather(*(_peers(api, path) for path in paths))
    peers = dict(zip(regions, answers, strict=True))
    own = [region for region in regions if peers[region] == own_peers]
    others = [region for region in regions if peers[region] and region not in own]
    clusters = [region for region in others if peers[region] & members] if members else others
    return (own[0], clusters[0]) if len(own) == len(clusters) == 1 else None


async def _peers(api: Api, path: str) -> set[str]:
    return set(await read(api, path, _PEERS) or ())
