"""The ways to start the sidecars, with and without ACLs."""

from __future__ import annotations

from pathlib import Path
from typing import Final

from msgspec import Struct

EXAMPLES: Final = Path(__file__).parents[2] / "deploy" / "examples"


class Variant(Struct, frozen=True):
    """One way to run a cluster and its sidecars.

    * ``acl``: the servers require a token.
    * ``token``: the sidecars have a token with the permissions of the system's example.
    * ``example``: servers and sidecars use the files in ``deploy/examples``. Other variants start each
      sidecar with one command line.
    * ``telemetry``: with ``example``, the servers send their telemetry to the sidecars.
    * ``probe_tls``: the sidecars have the key of their server, for a Raft port with TLS.
    * ``prometheus``: with ``telemetry``, the servers also export their metrics for Prometheus.
    * ``scraped``: without ``telemetry``, Prometheus can scrape each secured server, even a standby.
    * ``auto_unseal``: the servers have a transit seal.
    * ``getting_started``: the sidecars use the files of docs/getting-started.md instead of the example, and
      the servers choose their own ids. Only the examination supports this.
    """

    name: str
    acl: bool = False
    token: bool = False
    example: bool = False
    telemetry: bool = True
    probe_tls: bool = False
    voters: int = 3
    prometheus: bool = False
    scraped: bool = False
    auto_unseal: bool = False
    getting_started: bool = False

    @property
    def unseal_keys(self) -> bool:
        """Whether a server with a seal needs its key after each start."""
        return not self.auto_unseal


ONE_LINE: Final = Variant("one line")
ACL_WITHOUT_TOKEN: Final = Variant("ACLs, one line without token", acl=True)
ACL_WITH_TOKEN: Final = Variant("ACLs, one line with token", acl=True, token=True)
EXAMPLE: Final = Variant("example configuration", acl=True, token=True, example=True)
VARIANTS: Final = (ONE_LINE, ACL_WITHOUT_TOKEN, ACL_WITH_TOKEN, EXAMPLE)
