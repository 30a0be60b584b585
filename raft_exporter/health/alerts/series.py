"""One open alert, as a series of ``raft_cluster_alert``. ``open_alerts.py`` decides which ones exist.

The metrics and the direct alerts to Alertmanager both read these series. ``weight.py`` explains their value.
"""

from typing import Final, NamedTuple

from msgspec.structs import replace

from raft_exporter.cluster.evidence import Told
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER
from raft_exporter.health.alerts.weight import TextRank, Weight
from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.writes_unknown import OWN_PROBE_FAILS, WRITES_UNKNOWN
from raft_exporter.health.problems.problem import OpenedAlert, Phase, Problem
from raft_exporter.health.verdict.vote import is_most

LABEL_LENGTH: Final = 200
"""The maximum length of a label value, in characters.

A value above the limit of a scrape job makes the whole scrape fail.
"""
LAST_STEP: Final = "Run raft-exporter health on a host of the cluster to see the present state."
"""The advice in an alert whose problem has ended. The dashboards recognize such an alert by this text."""


class AlertSeries(NamedTuple):
    """An open alert. It can outlast its problem, and is then "held".

    All times are seconds of the sidecar's monotonic clock.
    """

    told: Told
    """What identifies the alert, and how grave its problem was when it began."""
    problem: Problem
    """The problem whose texts the alert shows at present, with the labels that the alert had at its start."""
    weight: Weight
    """The value of the series: how much this sidecar knows, and how good its text is."""
    since: float
    """When the sidecar began to export the series."""
    fired_at: float
    """When the problem last fired. The time stands still while the series outlasts its problem."""
    held_until: float = NEVER
    """Until when the sidecar surely exports the series, unless an override mutes it."""
    ends_at: float = NEVER
    """When the sidecar stops exporting the series, if nothing else happens."""
    began_in_doubt: bool = False
    """Whether it may be unsent: it began alone, as or beside a suspicion, or beside a lost quorum."""
    outweighed_at: float = NEVER
    """For such an alert: when a graver one was last open, which may have suppressed it."""
    was_found_here: bool = False
    """Whether this sidecar has ever found the problem itself."""
    resolution: str = ""
    """The text for the resolved notification. Empty if there is none yet."""

    @property
    def has_ended(self) -> bool:
        """Whether the problem has ended, although its series is still exported."""
        return self.problem.phase is Phase.RESOLVED

    @property
    def is_of_lone_sidecar(self) -> bool:
        """Whether this sidecar found no working majority, and too few others reported to confirm that."""
        return self.weight.level < Witness.STARTING

    @property
    def opened(self) -> OpenedAlert:
        """What the event log keeps of the alert."""
        return OpenedAlert(self.problem.title, tuple(self.told.missing), self.told.worsened)

    def renewed(self, problem: Problem, level: Witness, now: float) -> AlertSeries:
        """Return the series with the texts of a problem that fires ``now``.

        The labels stay. With different ones, it would be a new alert, and Alertmanager would send it again.
        An alert that was once more than a suspicion has been sent, and does not become one again.
        """
        first = self.problem
        return self._replace(
            told=replace(self.told, is_suspicion=self.told.is_suspicion and is_suspected(problem, level)),
            problem=replace(
                problem, missing_ids=first.missing_ids, peer_label=first.peer_label, name=first.name
            ),
            weight=Weight(level, TextRank.of(problem)),
            fired_at=now,
            was_found_here=self.was_found_here or problem.own,
        )

    def continued(self, problem: Problem, level: Witness, now: float) -> AlertSeries:
        """Return the series with the texts of another check's problem, which has the same diagnosis."""
        first = self.problem
        return self.renewed(
            replace(problem, check=first.check, peer=first.peer, part_of=problem.key), level, now
        )

    def ended(self) -> AlertSeries:
        """Return the series as it is exported after its problem has ended.

        The alert still fires. So the series keeps its title, but its advice becomes ``LAST_STEP``.

        The series also gets a lower value. The alert rule takes its text from the sidecar with the highest
        value, and should prefer a sidecar that still has the problem.
        """
        text = self.problem.text if self.has_ended else _if_it_persists(self.problem)
        problem = replace(self.problem, phase=Phase.RESOLVED, text=text, step=LAST_STEP)
        return self._replace(problem=problem, weight=Weight(self.weight.level, TextRank.ENDED))


def is_suspected(problem: Problem, level: Witness) -> bool:
    """Return whether Prometheus lets a better informed sidecar overrule the alert of a problem."""
    return level < Witness.STARTING or problem.check is WRITES_UNKNOWN


def is_sent_directly(series: AlertSeries, state: ClusterState) -> bool:
    """Return whether this sidecar sends a series directly to Alertmanager, without Prometheus.

    Usually, only the sidecars that have found a problem send it. They know its details, and Alertmanager
    keeps only the text that it got last. There are three special cases:

    - If no sidecar can tell whether a problem has ended (it is "unverified"), each sidecar sends it.
    - A problem that this sidecar only suspects is sent only if no other sidecar has ever answered. Without
      Prometheus, nothing would overrule a wrong suspicion.
    - ``writes_unknown`` is sent only if the sidecars of most voters have that problem. If its cause is this
      sidecar's write probe, it counts as a suspicion.
    """
    problem = series.problem
    is_only_sidecar = all(member.sidecar_at == NEVER for member in state.members.values())
    if problem.cause is OWN_PROBE_FAILS:
        return is_only_sidecar
    if problem.check is WRITES_UNKNOWN:
        return state.knows_members and is_most(len(problem.sidecars), len(state.members.voters))
    if series.is_of_lone_sidecar:
        is_mere_isolation = not problem.sidecars
        return is_only_sidecar and not (is_mere_isolation or series.has_ended)
    # At its very end, each sidecar may have known the problem only from the others' reports.
    if series.has_ended and series.was_found_here:
        return True
    # ``own`` means that this sidecar has found the problem itself, and ``sidecars`` are those that have voted
    # for it. The two can differ, because a vote for ``quorum_lost`` can count as a vote for ``no_leader``. So
    # ``no_leader`` can fire although no sidecar has found it itself. The sidecars that have voted for it must
    # then send it.
    return problem.own or state.node.id in problem.sidecars or problem.phase is Phase.UNVERIFIED


def _if_it_persists(problem: Problem) -> str:
    """Return the text for an outage's alert that is still exported after the outage has ended.

    The text is the beginning of the advice, in case writes still fail. If an outage comes and goes, its only
    page can be sent during a pause, with this text. So the text must still say what to do. The text has as
    many whole sentences as fit into one label. For other problems, the text is empty.
    """
    if not problem.check.is_about_writes:
        return ""
    # The advice for an unverified problem needs no such prefix. It already begins with a condition, such as
    # "Check whether the problem persists. If it does:".
    condition = "" if problem.phase is Phase.UNVERIFIED else "If writes still fail: "
    sentences, end, _ = f"{condition}{problem.step} "[:LABEL_LENGTH].rpartition(". ")
    return f"{sentences}{end}".strip()
