"""The thresholds of the failure detector that a user can set, and those that follow from them.

The configuration section ``policy``, its documentation and the metric ``raft_exporter_threshold_seconds`` are
derived from this module.

The time to detect a fault depends on how often the sidecar probes a member, not on Raft's own timeouts.
Therefore, times are multiples of T: HeartbeatTimeout, but from 0.3 to 1 s. Only the thresholds that depend
on a Raft election are multiples of HeartbeatTimeout (H) itself, which is 5 s on Consul and Vault.
"""

from typing import Annotated, Final, TypeAlias

import msgspec
from msgspec import Meta, Struct

_UNIT: Final = {"unit": "(a multiple of T, not a duration: for restarts, set cluster.restart_time)"}
_Time: TypeAlias = Annotated[float, Meta(ge=0, le=1000, extra=_UNIT)]
_PositiveTime: TypeAlias = Annotated[float, Meta(gt=0, le=1000, extra=_UNIT)]


class Policy(Struct, frozen=True):
    """The thresholds as configured: multiples of T. The defaults are measured."""

    suspect_after: Annotated[
        _PositiveTime,
        Meta(
            description="Time without contact after which a member is suspect. Older evidence is stale. "
            "Members are probed every T/2, so this is four lost answers in a row."
        ),
    ] = 2.0
    refusal_span: Annotated[
        _Time,
        Meta(
            description="Time between two refused connections that proves that a port is closed. One restart "
            "can cause several refusals within a moment."
        ),
    ] = 0.5
    gone_after: Annotated[
        _PositiveTime,
        Meta(
            description="If no sidecar has reached a member for this time, the member is offline. If only "
            "this sidecar can't reach the member's host, the member is asymmetric. The minimum "
            "is suspect_after + T, or 2.5 s + T if that is longer."
        ),
    ] = 5.5
    alone_after: Annotated[
        _PositiveTime,
        Meta(
            description="Time without contact after which a member is offline, if too few other sidecars "
            "confirm it. It is longer because a broken network link looks the same as a dead "
            "member."
        ),
    ] = 15.0
    stall_after: Annotated[
        _PositiveTime,
        Meta(
            description="Time after which a member is offline if its host answers, but its process does "
            "not. Until then it is stalled."
        ),
    ] = 10.0
    join_grace: Annotated[
        _Time,
        Meta(
            description="Time that a new member has to start. Until then its state is unknown. Alerts for "
            "offline members wait for the same time, or for 'cluster.restart_time' if that is longer."
        ),
    ] = 15.0
    rise_span: Annotated[
        _Time,
        Meta(
            description="Time for which a member that was offline has to answer before it is online again. A "
            "process that crashes after every start stays offline."
        ),
    ] = 3.0


DEFAULTS: Final = Policy()

_DEFAULT_HEARTBEAT_TIMEOUT: Final = 1.0
"""The default HeartbeatTimeout of hashicorp/raft, in seconds."""

_MIN_UNIT: Final = 0.3
_MAX_UNIT: Final = 1.0
"""The lowest and the highest value of T, in seconds.

T is the unit of the thresholds. It equals the node's HeartbeatTimeout, as far as these limits allow. With a T
below the lower limit, a normal pause of a process would count as a fault.
"""

_MIN_HOST_FRESH: Final = 2.5
"""The minimum of ``Thresholds.host_fresh``, in seconds.

While a member's process is frozen, only acknowledged TCP keepalives prove that its host is up. The kernel
sends at most one keepalive per second, so that proof must stay valid for longer.
"""


class Thresholds(Struct, frozen=True, kw_only=True):
    """The failure detector's thresholds in seconds, for one HeartbeatTimeout. Create them with :meth:`of`."""

    suspect_after: float
    refusal_span: float
    gone_after: float
    alone_after: float
    stall_after: float
    join_grace: float
    rise_span: float
    host_fresh: float
    """How long an answer of a host proves that the host is up: ``suspect_after``, at least 2.5 s."""
    no_leader_after: float
    """Seconds without a leader that are too long for a normal election: 5.5 HeartbeatTimeouts."""
    leader_stalled_after: float
    """Seconds for which a leader must be stalled before an alert fires.

    The wait gives the followers time to elect a new leader. That may take ``no_leader_after`` from the start
    of the stall. Detecting the stall already takes ``suspect_after``, so the wait is the difference.
    """
    heartbeat_timeout: float
    unit: float
    """T, the unit of most thresholds: ``heartbeat_timeout``, limited to between 0.3 and 1 s."""
    policy: Policy = msgspec.field(name="multiples")
    """The thresholds as configured, in multiples of ``unit``. The seconds are calculated from them."""

    @classmethod
    def of(cls, heartbeat_timeout: float | None, policy: Policy = DEFAULTS) -> Thresholds:
        """Return the thresholds for a HeartbeatTimeout in seconds. None stands for Raft's default."""
        h = _DEFAULT_HEARTBEAT_TIMEOUT if heartbeat_timeout is None else heartbeat_timeout
        t = min(max(h, _MIN_UNIT), _MAX_UNIT)
        seconds = {name: multiple * t for name, multiple in msgspec.structs.asdict(policy).items()}
        host_fresh = max(seconds["suspect_after"], _MIN_HOST_FRESH)
        # If this node is cut off, all members fall silent at once. Its sidecar needs ``host_fresh`` to detect
        # the isolation, and must do so before it reports the members as offline after ``gone_after``. So
        # ``gone_after`` is at least T longer than ``host_fresh``.
        seconds["gone_after"] = max(seconds["gone_after"], host_fresh + t)
        seconds["alone_after"] = max(seconds["alone_after"], seconds["gone_after"])
        return cls(
            **seconds,
            host_fresh=host_fresh,
            no_leader_after=5.5 * h,
            leader_stalled_after=max(5.5 * h - seconds["suspect_after"], 0.0),
            heartbeat_timeout=h,
            unit=t,
            policy=policy,
        )

    def thresholds(self) -> dict[str, float]:
        """Return all thresholds in seconds, by name."""
        return {
            name: getattr(self, name) for name in self.__struct_fields__ if name not in {"unit", "policy"}
        }
