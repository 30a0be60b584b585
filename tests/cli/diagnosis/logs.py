"""Lines of a real Vault, and a way to read lines as ``doctor --log-file`` does."""

import io
from pathlib import Path

from raft_exporter.cli.diagnosis.log_file import LogFile
from raft_exporter.cli.diagnosis.log_lines import ProblemTimes
from raft_exporter.cli.diagnosis.service import HostService


def _dated(*lines):
    return [f"2020-01-01T10:00:00.000Z {line}" for line in lines]


SEALED = _dated(
    "[INFO]  storage.raft: restored user snapshot: index=61",
    "[INFO]  core: running post snapshot restore invalidations",
    '[INFO]  core: failed to perform key upgrades, sealing: error="cipher: message authentication failed"',
    "[INFO]  core: marked as sealed",
    "[INFO]  core: pre-seal teardown starting",
    "[INFO]  core: stopping raft active node",
    "[INFO]  core: pre-seal teardown complete",
    '[ERROR] core: clearing leader advertisement failed: error="node is not the leader"',
    '[ERROR] core: unlocking HA lock failed: error="node is not the leader"',
    '[ERROR] storage.raft.raft-net: failed to accept connection: error="Raft RPC layer closed"',
    "[INFO]  core: stopping cluster listeners",
    "[INFO]  core.cluster-listener: forwarding rpc listeners stopped",
    "[INFO]  core: cluster listeners successfully shut down",
    "[INFO]  core: vault is sealed",
)
"""The leader seals itself after a snapshot of another cluster was restored."""
RECOVERY = _dated(
    "[INFO]  storage.raft: raft recovery initiated: recovery_file=peers.json",
    '[INFO]  storage.raft: raft recovery found new config: config="{[{Voter wrong 10.0.0.1:8201}]}"',
    "[INFO]  storage.raft: snapshot restore progress: id=bolt-snapshot last-index=55 last-term=3",
    "[INFO]  storage.raft: raft recovery deleted peers.json",
    "[INFO]  core: vault is unsealed",
)


def server_log(lines, program="vault", units=(), **times):
    file = io.BytesIO("".join(f"{line}\n" for line in lines).encode())
    service, period = HostService(program, [{"Id": each} for each in units]), ProblemTimes(**times)
    return LogFile(file, "log", [service], period.began).log_of(service, period)


def excerpt(lines, **options):
    return server_log(lines, **options).excerpt


def texts(lines):
    return [line.text for line in lines]


def real_log(name):
    """Return what Vault 2.0.1 or Nomad 1.11.3 printed with a fault. Its seal, or its peer, was a mock."""
    return Path(__file__).with_name("server_logs").joinpath(f"{name}.txt").read_text().splitlines()
