"""The core: evidence, cluster state and failure detector.

The sources deliver evidence (``evidence.py``) to the cluster state (``state.py``), which keeps it for each
member (``member.py``). The failure detector derives facts from that evidence (``facts.py``), and a member's
state from the facts (``rules.py``). ``health``, ``views`` and ``storage`` read the result.

The core does no I/O and reads no clock, so ``rehearse`` can replay it. The time is an argument, ``now``, in
seconds of the observed clock (``runtime/observed_clock.py``). "This node" is the Raft process beside this
sidecar. T is the node's HeartbeatTimeout, limited to between 0.3 and 1 s.
"""
