"""The value of a series of ``raft_cluster_alert``, which is called its weight.

All sidecars of a cluster export the same problem. The rules need two facts about each series, and a sample
has only one value. So the weight is the sum of a whole part and a fraction:

- The *level* is a :class:`Witness` level: how much the sidecar knows. 2 or more raises the alert. A lower
  level is only a suspicion, which the higher ``raft_cluster_witness`` of another sidecar overrules. So a
  sidecar that is cut off raises nothing while the others answer, and reports a lost quorum if they don't.
- The *text rank* says how good the sidecar's text is. The rules take the text of the highest weight.

For example, 4.4 comes from a sidecar that can judge the cluster, and sees the problem at present. 4.06
comes from such a sidecar after the problem has ended, and writes work again.
"""

from enum import Enum
from typing import NamedTuple

from raft_exporter.health.alerts.witness import Witness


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
    OUTDATED = 0.1
    """The problem is hidden at present, or only another sidecar has seen it."""
    PRESENT = 0.4


class Weight(NamedTuple):
    """The two parts of an alert series' value: how much the sidecar knows, and how good its text is."""

    level: Witness | None
    """None if a suspicion has ended, which raises nothing by itself."""
    text_rank: TextRank

    @property
    def value(self) -> float:
        """The number that Prometheus gets."""
        return (self.level or 0) + self.text_rank.value
