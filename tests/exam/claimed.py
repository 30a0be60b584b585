"""The faults that the README and the table in docs/systems.md claim for each system, and their steps."""

from generators.reference.checks_table import condition_of
from raft_exporter.health.checks import BY_NAME
from raft_exporter.sources.node_api.adapter import Condition
from raft_exporter.sources.node_api.registry import class_of

IN_README = {
    "a dead process": ("follower-killed",),
    "a dead host": ("power-off",),
    "a broken network link": ("link-cut",),
    "a sealed server": ("leader-sealed",),
    "a hung process": ("follower-frozen",),
    "a hung disk": ("leader-disk-hangs",),
    "can't forward requests": ("followers-cannot-forward", "standbys-cannot-forward", "leader-port-closed"),
    "does not follow the leader": ("raft-port-dropped",),
    "a lost quorum": ("majority-killed",),
    "safe to restart": ("rolling-restart",),
    "how to recover": ("hosts-destroyed",),
}
"""The words of each claim, and its steps. A system runs the first one that it allows."""
IN_TABLE = {
    "no_leader": ("raft-ports-cut",),
    "leader_stalled": ("leader-disk-hangs",),
    "leader_unresponsive": ("api-hangs",),
    "apply_stalled": (),
    "leader_deposed": ("leader-stays-active",),
    "peer_stalled": ("follower-disk-hangs",),
    "replication_stalled": ("large-packets-lost",),
    "commit_stalled": ("all-entries-lost",),
    "commit_slow": ("commits-slow",),
    "voters_missing": ("never-promoted", "voters-leave"),
    "follower_lagging": ("follower-lags",),
    "term_too_high": ("term-runs-away",),
    "log_growing": ("log-grows",),
    "disk_full": ("follower-disk-full",),
    "disk_full_soon": ("disk-nearly-full",),
    "seal_failing": ("seal-fails",),
}
"""The same for each health check. These steps fail if no sidecar reports it."""


def adapter_of(system):
    """Return the class with which the sidecar reads a system."""
    return class_of(system.replace("openbao", "vault"))


def condition(check, system):
    """Return the cell of the table."""
    return condition_of(BY_NAME[check], adapter_of(system))


def is_met(cell, variant):
    """Return whether the sidecars of a variant have what a cell of the docs asks for."""
    return {
        Condition.TOKEN: variant.reads_api,
        Condition.TELEMETRY: variant.telemetry,
        Condition.BOTH: variant.reads_api and variant.telemetry,
        Condition.PROBE_TLS: variant.probe_tls,
        Condition.WRITE_PROBE: variant.write_probe,
        Condition.IDENTITY: False,  # depends on the server, and not on the variant
        Condition.NEVER: False,
    }.get(cell, True)


def checks_of(step, system, variant):
    """Return the checks that the table promises for the fault of a step."""
    checks = (check for check, steps in IN_TABLE.items() if step in steps)
    return [check for check in checks if variant.reads_api and is_met(condition(check, system), variant)]


def with_substitutes(check, system, variant):
    """Return a check, and the one that docs/systems.md allows in its place.

    Each hung write blocks the reads of some other keys. By chance, that hits the sidecar's token.
    """
    needs_api = check == "leader_stalled" and system in {"vault", "openbao"} and not variant.telemetry
    return [check, "leader_unresponsive"] if needs_api else [check]
