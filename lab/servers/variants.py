"""The ways to set up servers and their sidecars."""

from pathlib import Path

import click
from msgspec import Struct
from msgspec.structs import replace

EXAMPLES = Path(__file__).parents[2] / "deploy" / "examples"


class Variant(Struct, frozen=True):
    """One way to run a cluster and its sidecars. The defaults are those of ``deploy/examples``.

    * ``tls``: the servers require TLS. They also keep a short log.
    * ``acl``: the servers require a token.
    * ``token``: the sidecars have a token with the permissions of the system's example.
    * ``telemetry``: the servers send their telemetry to the sidecars.
    * ``probe_tls``: the sidecars have the key of their server, for a Raft port with TLS.
    * ``prometheus``: with ``telemetry``, the servers also export their metrics for Prometheus.
    * ``scraped``: without ``telemetry``, Prometheus can scrape each secured server, even a standby.
    * ``auto_unseal``: the servers have a transit seal, if their system has a seal.
    * ``getting_started``: the sidecars use the files of docs/getting-started.md instead of the example, and
      the servers choose their own ids.
    * ``restart_time``: the seconds that replace the five minutes in these files. 0 removes the key.
    * ``oldest``: the servers have the oldest version that ``make build/oldest`` installs.
    * ``non_voters``: so many further servers never vote.
    * ``cleanup``: the autopilot removes dead servers. None keeps the default of the system.
    * ``wal``: Vault keeps its log in raft-wal, as a current Consul does.
    * ``write_probe``: the sidecars have the write probe, and their token has its permission.
    * ``key_files``: the servers are Nomad 1.6, which keeps its encryption keys in files beside Raft.
    * ``shared_monitoring``: two Prometheus servers send to two Alertmanagers, which other teams also use.
    * ``clients_reconnect``: the writer opens a new connection for each write, as a command or a job does.
    * ``recorded``: the sidecars copy their evidence to files, for a recording.
    """

    tls: bool = True
    acl: bool = True
    token: bool = True
    telemetry: bool = True
    probe_tls: bool = False
    voters: int = 3
    prometheus: bool = False
    scraped: bool = False
    auto_unseal: bool = False
    getting_started: bool = False
    restart_time: float = 0.0
    oldest: bool = False
    non_voters: int = 0
    cleanup: bool | None = None
    wal: bool = False
    write_probe: bool = False
    key_files: bool = False
    shared_monitoring: bool = False
    clients_reconnect: bool = False
    recorded: bool = False

    @property
    def keeps_dead_servers(self):
        return self.cleanup is False

    @property
    def three_voters(self):
        return self.voters == 3

    @property
    def four_or_more(self):
        return self.voters >= 4

    @property
    def five_or_more(self):
        return self.voters >= 5

    @property
    def stays_at_risk(self):
        """Whether dead voters use up the failure tolerance for good. A cleanup lowers the quorum."""
        return self.three_voters or self.keeps_dead_servers

    @property
    def newest(self):
        return not self.oldest

    @property
    def bolt_log(self):
        return not self.wal

    @property
    def unseal_keys(self):
        """Whether a server with a seal needs its key after each start."""
        return not self.auto_unseal

    @property
    def reads_api(self):
        """Whether the sidecars may read all that they need from the API."""
        return self.token or not self.acl

    @property
    def one_line(self):
        """Whether each sidecar has only flags, as in the quick look of the README."""
        return not self.tls


EXAMPLE = Variant()
ONE_LINE = Variant(tls=False, acl=False, token=False, telemetry=False)
VARIANTS = {
    "getting-started": Variant(telemetry=False, getting_started=True),
    "example": EXAMPLE,
    "no-token": Variant(token=False),
    "no-telemetry": Variant(telemetry=False),
    "probe.tls": Variant(probe_tls=True),
    "transit": Variant(auto_unseal=True),
    "one-line": ONE_LINE,
    "one-line-token": replace(ONE_LINE, acl=True, token=True),
    "key-files": Variant(telemetry=False, getting_started=True, key_files=True),
    "company": Variant(
        telemetry=False,
        getting_started=True,
        voters=5,
        auto_unseal=True,
        shared_monitoring=True,
        clients_reconnect=True,
    ),
}
_UNSUPPORTED = {
    "vault": {"no-token", "probe.tls", "one-line", "key-files"},
    "openbao": {"no-token", "probe.tls", "one-line", "key-files"},
    "rqlite": {
        "getting-started",
        "no-token",
        "no-telemetry",
        "transit",
        "one-line-token",
        "key-files",
        "company",
    },
    "consul": {"transit", "key-files"},
    "nomad": {"transit"},
    "go": VARIANTS.keys() - {"one-line"},
}
"""Without a token, some systems do not report their members. See docs/systems.md."""


def variants_of(system):
    """Return the names of the variants that a system supports. The first one is its default."""
    return [name for name in VARIANTS if name not in _UNSUPPORTED[system]]


def chosen_variant(system, name):
    """Return the value of --variant, or the default of the system. UsageError if the system lacks it."""
    variants = variants_of(system)
    if name not in {None, *variants}:
        raise click.UsageError(f"--variant: expected one of {', '.join(variants)} for {system}, got {name}")
    return name or variants[0]
