"""Rates how much this sidecar knows about its cluster.

The level is exported as ``raft_cluster_witness``, and is the whole part of the value of most alert series.
The rules compare the sidecars by it: one that knows more overrules the suspicion of one that knows less.
"""

from enum import IntEnum


class Witness(IntEnum):
    """How much a sidecar knows about its cluster: the value of ``raft_cluster_witness``."""

    NO_MEMBER = 0
    """The node is not a member of the cluster."""
    ALONE = 1
    """The sidecar does not know the members, or finds no working majority while too few others report."""
    STARTING = 2
    """The sidecar hears enough others, but nothing shows whether writes work."""
    MOST_REPORTS = 4
    """The sidecar can judge the cluster."""
