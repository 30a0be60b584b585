"""What one sidecar concludes from its input: the cluster state, the health checks, overrides and events.

It reads no source, and has no clock of its own. So ``sidecar.py`` and the replay of recordings can both
drive it.
"""

import logging
from collections.abc import Callable
from typing import Final

from raft_exporter.cluster.evidence import Evidence, NodeIdentity, Sign
from raft_exporter.cluster.observation_log import WINDOW, StoredLog
from raft_exporter.cluster.roster import Roster
from raft_exporter.cluster.state import ClusterState
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.pipeline import HealthChecks
from raft_exporter.runtime.internal_errors import INTERNAL_ERRORS
from raft_exporter.runtime.logs import event
from raft_exporter.sources.sidecars.without_report import SEALED_WITHOUT_ID, WITHOUT_ID, UnnamedNode
from raft_exporter.storage.acceptances import AcceptanceService
from raft_exporter.storage.database import Stored
from raft_exporter.storage.event_recorder import EventRecorder
from raft_exporter.storage.events import EntryKind, LastRun
from raft_exporter.storage.overrides import OverrideService

_log = logging.getLogger("raft_exporter.sidecar")

_FOREIGN: Final = "the stored state belongs to another node"
_OTHER_NAME: Final = "the database has another cluster name, ignoring its members and its record of the data"


class Conclusions:
    """Connects a cluster state with the health checks, the overrides and the event log.

    ``now`` returns the observed time, ``wall`` the Unix time, and ``monotonic`` a time that never jumps.
    """

    def __init__(
        self,
        state: ClusterState,
        events: EventRecorder,
        *,
        now: Callable[[], float],
        wall: Callable[[], float],
        monotonic: Callable[[], float],
    ) -> None:
        self.state, self.events = state, events
        self.health = HealthChecks()
        self.overrides = OverrideService(state, events, wall, monotonic)
        self.acceptances = AcceptanceService(state, events, wall, now)
        self.stored_node: str | None = None
        """The id of the node whose state was in the database. None once this node has reported its own id."""
        self.last_run: LastRun | None = None
        self._now, self._wall = now, wall

    def take(self, evidence: Evidence, now: float) -> None:
        """Add one piece of evidence, such as a probe's result."""
        if isinstance(evidence, NodeIdentity) and evidence.id:
            self._check_stored_node(evidence.id)
        self.state.take(evidence, now)

    def detect(self, now: float, status: Callable[[], SidecarStatus]) -> None:
        """Run the failure detector, and the health checks with ``status`` if they are due. Record events."""
        state, isolated = self.state, self.state.isolated
        transitions = state.detect(now)
        self.events.record_states(transitions, now)
        self.events.record_leader(state, now)
        self.events.record_seals(state, now)
        self.events.record_addresses(state, now)
        self.acceptances.update()
        if transitions or self.health.is_due(state, now):
            self._check_health(now, status())
        if state.isolated is not isolated:
            self.events.record(EntryKind.REJOINED if isolated else EntryKind.ISOLATED)
        has_configuration = state.configuration is not None
        self.overrides.update(members_known=has_configuration, finished=self.health.maintenance.finished)

    def unnamed_node(self) -> UnnamedNode:
        """Return what other sidecars get in place of a report, while the id of this node is unknown."""
        now = self._now()
        opinion = self.state.recent_opinion(now)
        return UnnamedNode(
            error=SEALED_WITHOUT_ID if self.state.is_own_node_sealed(now) else WITHOUT_ID,
            not_joined=self.health.sidecar.has_not_joined,
            address=opinion.address,
            cluster_id=opinion.cluster_id,
            removed=self.health.sidecar.api_sign is Sign.REMOVED,
            lacks_volume=self.state.volume.missing is not None,
            has_ticket=any(not each.has_ended for each in self.health.series.values()),
        )

    def restore(self, stored: Stored, cluster: str, now: float) -> float | None:
        """Restore what the database had at the start, unless it belongs to another node or ``cluster``.

        Return the age of the stored members, if the cluster state has got them. The stored state is not
        evidence. A member keeps its stored state only until real evidence arrives.
        """
        state, wall = self.state, self._wall()
        self.events.log.restore(stored.events)
        self.health.writes.restore(stored.writes, stored.measured_writes)
        is_ours = stored.history is None or stored.history.is_for(cluster)
        if stored.history is not None and is_ours:
            state.history.restore(stored.history, wall, now)
            self.acceptances.update(is_restored=True)
        if stored.volume is not None:  # a server that has lost its volume often has a new id
            state.volume.restore(stored.volume)
        stored_node = stored.memory.node if stored.memory is not None else None
        if None not in {stored_node, state.node.id} and stored_node != state.node.id:
            event(_log, logging.WARNING, _FOREIGN, stored=stored_node, node=state.node.id)
            return None
        self.overrides.restore(stored.overrides)
        if stored.roster is not None:
            state.roster.restore(stored.roster, now)
        self.stored_node = stored_node
        if not is_ours:
            event(_log, logging.WARNING, _OTHER_NAME, cluster=cluster)
            return None
        self.last_run = stored.last_run
        if stored.observations is not None and 0 <= (ago := wall - stored.observations.at) < WINDOW:
            state.observations.merge("", stored.observations.log, now + state.paused_for - ago)
        if stored.memory is None:
            return None
        age = wall - stored.memory_at
        used = state.restore(stored.memory, age, now)
        event(_log, logging.INFO, "stored state", used=used, age=f"{age:.0f}s", node=stored.memory.node)
        return age

    def to_store(self, cluster: str, *, has_secret: bool) -> Stored:
        """Return the state to save. While no members are known, the database keeps its stored members."""
        state, now, wall = self.state, self._now(), self._wall()
        # If the roster (the voters that the cluster should have) came from another sidecar's report, store it
        # only if the sidecars share a secret. Without a secret, any program at a member's address could have
        # sent it.
        is_trusted = not state.roster.is_adopted or has_secret
        return Stored(
            state.remember(now) if state.members else None,
            wall,
            self.overrides.entries(),
            writes=tuple(self.health.writes.inferred),
            measured_writes=tuple(self.health.writes.measured),
            roster=state.roster.remember() if is_trusted else None,
            history=state.history.remember(wall, now, cluster),
            observations=StoredLog(wall, self.health.excerpt(state, now, is_whole=True)),
            volume=state.volume.known,
        )

    def _check_health(self, now: float, status: SidecarStatus) -> None:
        """Update the health checks, log their new internal errors, and record the events."""
        failed = self.health.errors.keys()
        began, ended = self.health.update(self.state, now, status)
        for check in sorted(self.health.errors.keys() - failed):
            error = repr(self.health.errors[check])
            event(_log, logging.ERROR, "internal error in a health check", check=check, error=error)
        if self.health.errors.keys() - self.health.sidecar.disabled:
            INTERNAL_ERRORS.total += 1
        self.events.raised(began)
        self.events.cleared(ended)

    def _check_stored_node(self, node: str) -> None:
        """Forget the restored overrides and expected voters if they were not stored for ``node``.

        The cluster state drops the restored members by itself.
        """
        stored, self.stored_node = self.stored_node, None
        if stored is not None and stored != node:
            event(_log, logging.WARNING, _FOREIGN, stored=stored, node=node)
            self.overrides.forget()
            self.state.roster = Roster(self.state.roster.configured)
