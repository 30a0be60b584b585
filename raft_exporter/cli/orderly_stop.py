"""Decides whether a stop by systemd must wait for its turn, for deploy/systemd/raft-stop-in-turn@.service.

That unit can't refuse a stop. So a delay is useful only while a working server helps a working cluster. In
any other situation, the stop may be a part of the repair.
"""

import re
import time
from collections.abc import Collection, Mapping
from typing import Final, NamedTuple

from raft_exporter.cli.diagnosis.programs import ProgramOutput
from raft_exporter.cli.restarted_servers import THIS_NODE
from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.states import State
from raft_exporter.health.checks import ABOUT_WRITES
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.checks.quorum import TWO_CLUSTERS
from raft_exporter.runtime.errors import ClientError, NoTurnNeededError
from raft_exporter.web.client import SidecarClient

_LASTING: Final = 10.0
"""Seconds for which a reason to end the wait must last. One late answer must not release a server."""
_LEADER_QUEUES_AFTER: Final = 5.0
"""Seconds by which the leader asks later. If all servers stop at once, it is last, with only one election."""
_SETTLED: Final = 20.0
"""Seconds for which a server must stay online after a restart that its sidecar has not seen."""
_FEWEST_VOTERS: Final = 3
_ABOUT_DATA: Final = {DATA_LOST.name, TWO_CLUSTERS.name}


class StopJobs(NamedTuple):
    """The jobs with which systemd stops servers that still wait for their turn."""

    ids: Mapping[str, str]
    """The id of each job, by the server's unit."""
    is_shutdown: bool = False
    is_complete: bool = True
    """Whether systemd has answered. It does not while it re-executes itself, as in an upgrade."""

    @property
    def to_cancel(self) -> str:
        """The arguments for ``systemctl cancel``. Empty in a shutdown, which has already ended the logins."""
        return "" if self.is_shutdown else " ".join(self.ids.values())


def stop_jobs() -> StopJobs:
    """Ask systemd which servers it is about to stop."""
    jobs = ProgramOutput("systemctl", "list-jobs", "--full", timeout=30.0).text()
    stops = re.findall(r"(?m)^\s*(\d+)\s+(\S+)\.service\s+(?:stop|restart|try-restart)\s", jobs)
    return StopJobs(
        {unit: job for job, unit in stops if f" raft-stop-in-turn@{unit}.service " in jobs},
        is_shutdown=bool(re.search(r"\sshutdown\.target\s+start\s", jobs)),
        is_complete=bool(re.search(r"jobs (?:listed|running)\.", jobs)),
    )


def guard_next_stop(unit: str) -> None:
    """Start the delaying unit again after a cancelled stop. Its own stop goes on, and would turn it off."""
    ProgramOutput(
        "systemctl", "start", "--no-block", f"raft-stop-in-turn@{unit}.service", timeout=30.0
    ).text()


def sidecars_of(units: Collection[str], clients: Mapping[str, SidecarClient]) -> dict[str, SidecarClient]:
    """Return the sidecars whose system is in the name of one of the ``units``. If none is, return all."""
    named = {system: each for system, each in clients.items() if any(system in unit for unit in units)}
    return named or dict(clients)


def why_no_turn(client: SidecarClient) -> str:
    """Return why the stop of this sidecar's server need not wait. Empty if it must wait.

    An election is no reason, because it follows each stop of a leader. Only a confirmed outage is.
    """
    try:
        view, advice = client.cluster(), client.restart_advice(THIS_NODE)
    except ClientError as error:
        return str(error)
    health, own = view.health, next((each for each in view.members if each.own), None)
    active = {each.check for each in health.checks}
    if own is None or own.suffrage is not Suffrage.VOTER or own.removed or view.node.removed:
        return "the server does not vote"
    if (advice.repair and not advice.only_lacks_volume) or own.sealed or own.starting:
        return "the server does not work"
    if view.quorum.lost or health.alone:
        return "the cluster has no quorum"
    if active & _ABOUT_DATA or (health.writes is False and active & ABOUT_WRITES):
        return "the cluster needs a repair"
    # Consul's autopilot removes a voter whose host reboots. That voter returns, so it still counts here.
    if max(view.quorum.voters or 0, view.quorum.expected_voters or 0) < _FEWEST_VOTERS:
        return "the cluster has too few voters to spare one"
    return ""


def reasons_for_no_turn(clients: Mapping[str, SidecarClient]) -> dict[str, str]:
    """Return :func:`why_no_turn` for each system.

    A sidecar that has just started can't judge yet, as when one upgrade restarts the sidecar and the server.
    It gets its first seconds.
    """
    reasons = {}
    for system, client in clients.items():
        end = time.monotonic() + client.first_seconds_left()
        while (reason := why_no_turn(client)) and time.monotonic() < end:
            time.sleep(1.0)
        reasons[system] = reason
    return reasons


def let_followers_go_first(client: SidecarClient) -> None:
    """Pause for a moment if the sidecar's server is the leader. The oldest request gets the next turn."""
    if client.restart_advice(THIS_NODE).leader:
        time.sleep(_LEADER_QUEUES_AFTER)


def stays_online(client: SidecarClient, since: float) -> bool:
    """Return whether the sidecar's server has been online for ``since`` seconds, and then stays online."""
    began = time.monotonic()
    while True:
        waited = time.monotonic() - began
        own = next((each for each in client.cluster().members if each.own), None)
        if own is None or own.judged_state is not State.ONLINE or own.since_seconds < since + waited:
            return False
        if waited >= _SETTLED:
            return True
        time.sleep(1.0)


class JobChangedError(NoTurnNeededError):
    """The job of a stop was cancelled, or another one has replaced it, as in a reboot after a restart."""

    def __init__(self, unit: str, jobs: StopJobs) -> None:
        super().__init__(f"the stop was {'replaced' if unit in jobs.ids else 'cancelled'}")
        self.jobs = jobs


class TurnWatch:
    """Watches whether the servers of ``clients`` still need a turn, while the stop of ``unit`` waits."""

    def __init__(self, clients: Collection[SidecarClient], unit: str, jobs: StopJobs) -> None:
        self._clients, self._unit = clients, unit
        self._job = jobs.ids[unit], jobs.is_shutdown
        self._needed_at = time.monotonic()

    def check(self) -> None:
        """Raise NoTurnNeededError if none of the servers has needed a turn for ``_LASTING`` seconds.

        Raise JobChangedError at once if the unit's job has changed.
        """
        jobs = stop_jobs()
        if jobs.is_complete and (jobs.ids.get(self._unit), jobs.is_shutdown) != self._job:
            raise JobChangedError(self._unit, jobs)
        reasons = [*map(why_no_turn, self._clients)]
        if not all(reasons):
            self._needed_at = time.monotonic()
        elif time.monotonic() - self._needed_at >= _LASTING:
            raise NoTurnNeededError(reasons[0])
