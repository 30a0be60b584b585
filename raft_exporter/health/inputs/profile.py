"""The wording that differs between systems in the sidecar's advice, such as how to start or unseal a server.

The health checks name no system. Their texts have placeholders instead, which ``templates.py`` fills from the
:class:`Profile` of the node's system.
"""

from collections.abc import Mapping
from typing import Final

from msgspec import Struct


class Profile(Struct, frozen=True, forbid_unknown_fields=True):
    """The wording of the advice for one kind of server, and the traits of that kind of server.

    The template of an alert's advice includes a text by its field name, such as ``{start}``. An empty text is
    left out. The defaults fit any service with hashicorp/raft, and ``config/profiles.yml`` has the values for
    the other systems.
    """

    command: str = ""
    """The first words of a server's command line, by which its systemd unit is found in the journal."""
    container: str = ""
    """The server's container in the official Helm chart."""
    has_seal: bool = False
    """A server is sealed when it starts, and the leader serves clients only after it has become active."""
    needs_keys: bool = False
    """A sealed server waits for the unseal keys."""
    takes_any_write: bool = False
    """An operator can always cause a harmless write, so an idle cluster must prove that it stores one."""
    rejoins_with_data: bool = True
    """A removed server can become a member again without an empty data directory."""
    raft_uses_api_certificate: bool = True
    """The Raft port usually has the same certificate as the API."""
    start: str = "Start {member}. If that fails, run raft-exporter doctor there to see the log."
    start_if_down: str = "Then start {it} if necessary."
    """The advice to start a server after a repair, such as freeing disk space, in case it has stopped."""
    boot: str = "start it"
    """How to bring a server back if its host is off. It completes the sentence "If a host is off, ..."."""
    unseal: str = "Unseal {member}."
    """How to get a sealed server back."""
    unseal_too: str = ""
    """What to do about the sealed servers, if other servers are down at the same time."""
    with_keys: str = ""
    """A clause that is added to the advice to restart a server, such as ", with the unseal keys ready"."""
    after_start: str = ""
    """What a server needs after each start."""
    trailing_logs: str = "Raise TrailingLogs on the leader (raft.ReloadConfig)."
    """How to keep more log entries after a snapshot."""
    remove_peer: str = "remove the id {id} from the Raft configuration"
    """How to remove a dead member."""
    remove_address: str = ""
    """Replaces ``remove_peer`` if the sidecar knows only the member's address.

    If it is empty, ``remove_peer`` also works with an address.
    """
    join: str = "Let {member} join the cluster."
    """How a server that runs without data becomes a member."""
    rejoin: str = "start it, and let it rejoin"
    """How a server with an empty data directory becomes a member."""
    check_forwarding: str = "Then run raft-exporter doctor on a server whose requests fail to see the log."
    """How to find out why a follower can't forward requests to the leader."""
    statsd_port: int = 8125
    """The advised port for telemetry. Systems that can share a host need different ones."""
    gossip_port: str = "the gossip port"
    list_gossip: str = "Then list the gossip members on each server."
    join_gossip: str = "join the gossip of {other_hosts}"
    retry_join: str = "retry_join"
    old_data: str = ""
    """A warning for the operator that a server may refuse to start after it has been offline for long."""
    peers_file: str = (
        "peers.json, and let your service pass it to raft.ReadConfigJSON and raft.RecoverCluster"
    )
    """The file from which a server reads the new members after a lost quorum. Empty if it reads none."""
    other_recovery: str = ""
    """How to recover from a lost quorum if the system reads no ``peers_file``."""
    restore: str = "Set up a new cluster with empty data directories, and restore your latest backup into it."
    """How to get the data back if no member has it."""
    after_restore: str = ""
    """What the server with the restored data needs before others can join it. ``restore`` includes it."""
    save_data: str = "copy the data directory"
    """How to save the old data after a loss. It completes the sentence "On each such server, ..."."""
    stale_snapshot: str = ""
    """The command that saves a server's own data without a leader. Empty if only a copy of its files does.

    The server then deletes an older snapshot, and the command can fail. So advice names it only after the
    copy of the data directory, and no later step needs its file.
    """
    rescue: tuple[str, ...] = (
        "Restart no server, and wipe nothing. Copy the data directory of each server to a safe place.",
        "Check on each server that the data volume is mounted, and that the data directory is the right one. "
        "Stop any server that does not belong to this cluster. Then check whether your data is back.",
        "Otherwise, use the copy that has your data, or a backup. {restore}",
    )
    """The steps that save the old data and bring it back, after the cluster has lost committed writes.

    The lines after an empty line are commands, which are shown unchanged.
    """
    id_file: str = ""
    """The file in which a server stores its id.

    The recovery plan names this file if the sidecar knows only the addresses of the servers, because it has
    no token.
    """
    non_voter_setting: str = "the setting that lets it join without a vote"
    instead: Mapping[str, str] = {}
    """Phrases of the usual advice that do not work where the server runs, with their replacements.

    For example, a server in a pod needs other commands than one on a host.
    """

    @property
    def unseal_command(self) -> str:
        """The command that takes an unseal key. Empty if the server needs none, or if that is unknown."""
        return f"{self.command.partition(' ')[0]} operator unseal" if self.needs_keys else ""


GO_SERVICE: Final = Profile()
