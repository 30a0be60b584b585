"""What differs between systems in the advice of the sidecar."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final

from msgspec import Struct


class Profile(Struct, frozen=True, forbid_unknown_fields=True):
    """The words for one system. A first step includes one as ``{start}``, and omits an empty one.

    The defaults fit any service with hashicorp/raft. ``config/profiles.yml`` has the others.
    """

    command: str = ""
    """How the command line of a server begins. It identifies the server's unit in the journal."""
    container: str = ""
    """The server's container in the official Helm chart."""
    has_seal: bool = False
    """A server is sealed when it starts, and the leader serves clients only after it has become active."""
    needs_keys: bool = False
    """A sealed server waits for the unseal keys."""
    raft_uses_api_certificate: bool = True
    """The Raft port usually has the same certificate as the API."""
    start: str = "Start {member}. If that fails, run raft-exporter doctor there to see the log."
    start_if_down: str = "Start {it} if necessary."
    """The end of a repair that the server may have survived."""
    boot: str = "start it"
    """How to get the server of a host back that is off."""
    unseal: str = "Unseal {member}."
    """How to get a sealed server back."""
    unseal_too: str = ""
    """What to do about sealed servers, if others are down."""
    with_keys: str = ""
    """What the operator needs before a restart."""
    after_start: str = ""
    """What a server needs after each start."""
    trailing_logs: str = "Raise TrailingLogs on the leader (raft.ReloadConfig)."
    """How to keep more log entries after a snapshot."""
    remove_peer: str = "remove the id {id} from the Raft configuration"
    """How to remove a dead member."""
    remove_address: str = ""
    """The same if the sidecar knows only its address, and the command needs other words then."""
    join: str = "Let {member} join the cluster."
    """How a server that runs without data becomes a member."""
    rejoin: str = "start it, and let it rejoin"
    """How a server with an empty data directory becomes a member."""
    check_forwarding: str = "Then run raft-exporter doctor on a server whose requests fail to see the log."
    """How to find out why a follower can't forward requests to the leader."""
    statsd_port: int = 8125
    """The advised port for telemetry. Systems that can share a host need different ones."""
    gossip_port: str = "the gossip port"
    list_gossip: str = "List the gossip members on each server."
    join_gossip: str = "join the gossip of {other_hosts}"
    retry_join: str = "retry_join"
    old_data: str = ""
    """What can keep a server from starting with data that it has not used for long."""
    peers_file: str = (
        "peers.json, and let your service pass it to raft.ReadConfigJSON and raft.RecoverCluster"
    )
    """The file from which a server reads the new members after a lost quorum. Empty if it reads none."""
    other_recovery: str = ""
    """How to recover without that file."""
    restore: str = "Set up a new cluster with empty data directories, and restore your latest backup into it."
    """How to get the data back if no member has it."""
    id_file: str = ""
    """The file with the id of a server, if its API names servers by their addresses without a token."""
    non_voter_setting: str = "the setting that lets it join without a vote"
    instead: Mapping[str, str] = {}
    """Parts of the steps that do not work where the server runs, each with the words that replace it."""
    released_steps: Mapping[str, str] = {}
    """The name by which the alert rules of version 0.2.0 know a cause on this system, if it differs."""

    @property
    def unseal_command(self) -> str:
        """The command that takes an unseal key. Empty if the server needs none, or if that is unknown."""
        return f"{self.command.partition(' ')[0]} operator unseal" if self.needs_keys else ""


GO_SERVICE: Final = Profile()
