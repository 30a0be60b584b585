"""The manual's commands for the backup job, adapted to a cluster as the manual describes."""

from tests.systems.recipes import BACKUP, recipe

SERVICE = "raft-backup@prod.service"


def _commands(words):
    """Return the manual's only block of commands with these words."""
    (found,) = (each for each in recipe("Back up the cluster", BACKUP) if words in each)
    return found


def steps_of_backup(cluster, system):
    """Return the commands that install the job, that create its token, and that start it."""
    server = cluster.servers[0]
    token = _commands(f"policy-{system.replace('openbao', 'vault')}.hcl")
    prefix = server.program.upper()
    settings = (
        _commands("prod.env").replace("SYSTEM=vault", f"SYSTEM={system}").replace("VAULT_", f"{prefix}_")
    )
    for each in ("ADDR", "TOKEN"):
        settings = settings.replace(f"CONSUL_{each}", f"CONSUL_HTTP_{each}")
    for number, each in enumerate(cluster.servers, 1):
        settings = settings.replace(f"https://10.0.0.{number}:8200", each.url)
    if server.requires_client_certificate:
        names = (f"{prefix}_CLIENT_CERT", f"{prefix}_CLIENT_KEY")
        settings = settings.replace("\nEOF", "".join(f"\n{name}=${name}" for name in names) + "\nEOF")
    return (
        f"mkdir -p /var/lib/prometheus/node-exporter\n{_commands('install -D')}",
        f"cd /opt/raft-exporter/backup\n{token.replace('vault ', f'{server.program} ')}",
        settings,
    )
