"""The value of a series of ``raft_cluster_alert``, which is called its weight.

All sidecars of a cluster export the same problem. The rules need two facts about each series, and a sample
has only one value. So the weight is the sum of a whole part and a fraction:

- The *level* is a :class:`Witness` level: how much the sidecar knows. 2 or more raises the alert. A lower
  level is only a suspicion, which the higher ``raft_cluster_witness`` of another sidecar overrules. So a
  sidecar that is cut off raises nothing while the others answer, and reports a lost quorum if they don't.
- The *text rank* says how good the sidecar's text is. The rules take the text of the highest weight.

For example, 4.4 comes from a sidecar that has the reports of most voters, has found the problem itself, and
knows its cause. 4.06 comes from such a sidecar after the problem has ended, and writes work again.
"""

from enum import Enum
from typing import Final, NamedTuple

from raft_exporter.health.alerts.witness import Witness
from raft_exporter.health.checks.connections import BLOCKED
from raft_exporter.health.problems.problem import Problem

OUTVOTED: Final = 0.5
"""The value of an alert series for a problem that the other sidecars do not confirm.

A series with this value does not raise the alert of its check, but only RaftReportersDisagree. The value is a
fixed marker, and is not made of the two parts of a :class:`Weight`.
"""


class TextRank(Enum):
    """How good a sidecar's text about a problem is: the fraction in the value of its alert series.

    Among the sidecars that know equally much, the rules take the text with the highest rank.
    """

    ENDED = 0.05
    """The problem has ended. The text of any sidecar that still has the problem ranks higher."""
    REPAIRED = 0.06
    """The problem has ended, and this sidecar has since seen that writes work.

    This ranks above ``ENDED``, because it is the more recent information.
    """
    REPORTED = 0.1
    """The sidecar knows the problem only from the reports of the other sidecars."""
    REPORTED_WITH_CAUSE = 0.2
    FOUND = 0.3
    """The sidecar has found the problem itself, so it has the details that a report lacks."""
    FOUND_WITH_CAUSE = 0.4

    @classmethod
    def of(cls, problem: Problem) -> TextRank:
        """Return the rank of this sidecar's text about a problem that has not ended."""
        # All sidecars name the same failed links, but those behind the links may not know that writes work.
        if problem.cause is BLOCKED and not problem.effect:
            return cls.REPORTED_WITH_CAUSE
        if problem.own:
            return cls.FOUND if problem.cause is None else cls.FOUND_WITH_CAUSE
        return cls.REPORTED if problem.cause is None else cls.REPORTED_WITH_CAUSE


class Weight(NamedTuple):
    """The two parts of an alert series' value: how much the sidecar knows, and how good its text is."""

    level: Witness
    text_rank: TextRank

    @property
    def value(self) -> float:
        """The number that Prometheus gets."""
        return self.level + self.text_rank.value
