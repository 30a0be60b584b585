"""The check of slow writes, and the search for the place that slows them.

Two measurements can raise the check: the latency of the write probes, and the leader's commit times.
"""

from collections.abc import Mapping
from typing import Final

from raft_exporter.cluster.evidence import StepTimes
from raft_exporter.cluster.quorum import majority
from raft_exporter.health.checks.check import (
    Cause,
    CheckDetection,
    CheckInput,
    Finding,
    HealthCheck,
    Restart,
    Severity,
)
from raft_exporter.health.checks.needs import COMMIT_TIMES
from raft_exporter.health.inputs.durations import briefly
from raft_exporter.health.write_sentences import WriteEffect, joined

_OF_DISK: Final = 0.1
"""The share of a write's latency from which a disk explains it.

The share is small, because a write stores several entries, and also waits for the writes before it.
"""
_OF_NETWORK: Final = 0.2
"""The same share for one round trip. A write through a follower needs at least two."""
_ROUND_TRIPS: Final = 2
"""The round trips that the slowest request to a follower can need, because it waits for the one before it."""
_BUSY: Final = 0.5
"""The share of time from which one of Raft's threads counts as busy."""

COMMITS_SLOW_FOR: Final = 150.0
"""Seconds for which the commit times must be slow. A burst of one minute can look slow for 140 s."""

_FIND_USER: Final = "Look for another program that uses the disk, or for a throttled volume."

LEADERS_DISK: Final = Cause(
    "leaders_disk",
    f"Run iostat -x 1 on {{member}}. {_FIND_USER} If you can't repair that soon, and the followers' disks "
    "are quick, transfer leadership.",
    "The leader {member} has a slow disk.",
)
FOLLOWERS_DISKS: Final = Cause(
    "followers_disks",
    f"Run iostat -x 1 on the followers. {_FIND_USER} If that shows nothing, check their bandwidth to the "
    "leader {member}.",
    "The followers are slow to store entries.",
)
ALL_DISKS: Final = Cause(
    "all_disks",
    "Run iostat -x 1 on the leader and on a follower. Then check the storage that they share, and whether "
    "clients write more than usual. A restart or a new leader will not help.",
    "The disks of the leader and its followers are slow.",
)
_LOOK_AT_ALL: Final = (
    "Run raft-exporter doctor on {member} and on the followers: it shows overload, a CPU limit or a slow "
    "disk. If it shows nothing, check the bandwidth between them."
)
WAITS: Final = Cause("waits_for_followers", _LOOK_AT_ALL, "The leader {member} waits long for its followers.")
"""The cause if only the leader has metrics. A leader that lacks CPU time measures the same wait."""
STORES_AND_WAITS: Final = Cause(
    "stores_and_waits",
    _LOOK_AT_ALL,
    "The leader {member} stores entries slowly, and waits for its followers.",
)
BUSY_LEADER: Final = Cause(
    "busy_leader",
    "Run raft-exporter doctor on {member}: it shows a CPU limit, a wait for the disk, and the most frequent "
    "request. If clients write more than usual, limit them.",
    "Raft is busy on the leader {member}.",
)
"""The cause if one of Raft's threads is busy. That need not be overload: it may wait for a throttled disk."""
NETWORK: Final = Cause(
    "network",
    "Check the network between {member} and the followers for delay, loss or a saturated link. If only the "
    "leader's link is slow, transfer leadership.",
    "The network between the leader {member} and its followers is slow.",
)
_BY_PLACE: Final = {
    (True, False, False): LEADERS_DISK,
    (False, True, False): FOLLOWERS_DISKS,
    (True, True, False): ALL_DISKS,
    (False, False, True): WAITS,
    (True, False, True): STORES_AND_WAITS,
}
"""The cause, by whether the leader stores slowly, the followers do, and the leader waits long for them."""
UNSTEADY: Final = Cause(
    "unsteady",
    "Run raft-exporter doctor on the leader while writes are slow. Look for a periodic job, a throttled "
    "volume, or a burst of requests. A restart rarely helps.",
    effect=WriteEffect.UNSTEADY,
)


def probed_latency(inputs: CheckInput) -> str:
    """Return a sentence with the present and the usual latency. Empty while no write works."""
    probed = inputs.trends.slow_writes
    if (latency := probed.latency) is None:
        return ""
    usually = "" if (usual := probed.usual) is None else f", usually {briefly(usual)}"
    if probed.has_eased:
        return f"A write took {briefly(latency)}{usually}. Writes are quick at the moment."
    return f"A write takes {briefly(latency)}{usually}."


def too_slow(inputs: CheckInput, latency: float) -> str:
    """Return sentences for a page: how long a write takes, and the slow place if that is known."""
    usual, place = inputs.trends.slow_writes.usual, _slow_place(inputs, latency)
    usually = "" if usual is None else f", usually {briefly(usual)}"
    where = inputs.about(*place.members).text(place.cause.summary) if place.cause else ""
    return joined(f"A write takes {briefly(latency)}{usually}.", where)


def explained(inputs: CheckInput, latency: float | None, measured: str) -> Finding:
    """Return a finding with the sentence ``measured``, and with the place that explains the ``latency``."""
    place = _slow_place(inputs, latency) if latency else Finding()
    return place._replace(detail=f"{measured} {place.detail}".strip())


def _slow_place(inputs: CheckInput, latency: float) -> Finding:
    """Return a finding with the place where writes lose their time. It has no cause if nothing shows that.

    The member of each cause is the leader, because a sidecar that only relays the problem knows no other.

    The disks come first, because Raft's threads also count as busy while they wait for a disk.
    """
    times, leader = _reported_times(inputs), inputs.voter_input.any_leader or ""
    if leader not in inputs.state.members:
        return Finding()
    of_leader = times.pop(leader, StepTimes())
    round_trip, _ = _deciding_time(inputs, {peer: each.to_leader for peer, each in times.items()})
    found = (
        _slow_disks(inputs, latency, of_leader, times, round_trip)
        or _slow_network(latency, round_trip)
        or _busy_leader(of_leader)
    )
    return found._replace(members=(leader,)) if found else Finding()


def _slow_disks(
    inputs: CheckInput,
    latency: float,
    of_leader: StepTimes,
    of_followers: Mapping[str, StepTimes],
    round_trip: float | None,
) -> Finding | None:
    """Return a finding if the time for storing entries explains the ``latency``, and otherwise None."""
    store, slow_followers = _deciding_time(inputs, {peer: each.store for peer, each in of_followers.items()})
    wait = None
    if store is None and of_leader.append is not None and round_trip is not None:
        # In some systems, only the leader offers metrics. It measures how long it waits for the followers.
        wait = max(of_leader.append - _ROUND_TRIPS * round_trip, 0.0)
    at_leader, at_followers, waits = (
        (each or 0.0) >= _OF_DISK * latency for each in (of_leader.store, store, wait)
    )
    cause = _BY_PLACE.get((at_leader, at_followers, waits and (at_leader or not _busy_leader(of_leader))))
    if cause is None:
        return None
    places = {"the leader": of_leader.store, inputs.state.names_of(slow_followers): store}
    known = ", and ".join(f"{briefly(time)} on {name}" for name, time in places.items() if time is not None)
    waited = "" if wait is None else f"The leader waits {briefly(wait)} for its followers."
    return Finding(cause=cause, detail=joined(known and f"Storing an entry takes {known}.", waited))


def _slow_network(latency: float, round_trip: float | None) -> Finding | None:
    """Return a finding if the round trip to the leader explains the ``latency``, and otherwise None."""
    if round_trip is None or round_trip < _OF_NETWORK * latency:
        return None
    return Finding(cause=NETWORK, detail=f"A round trip takes {briefly(round_trip)}.")


def _busy_leader(times: StepTimes) -> Finding | None:
    """Return a finding if the leader's threads are busy. None if not, or if its disk's time is unknown."""
    if times.store is None or times.busy is None or times.busy < _BUSY:
        return None
    return Finding(cause=BUSY_LEADER, detail=f"Raft is busy for {times.busy * 100:.0f} % of the time.")


def _reported_times(inputs: CheckInput) -> dict[str, StepTimes]:
    """Return the step times of each voter whose sidecar reports them."""
    state = inputs.state
    recent = inputs.voter_input.reports_within(state.thresholds.gone_after)
    times = {peer: received.assessment.step_times for peer, received in recent.items()}
    times[state.node.id or ""] = inputs.trends.steps.times
    voters = (member.server.id for member in state.members.voters)
    return {peer: found for peer in voters if (found := times.get(peer))}


def _deciding_time(inputs: CheckInput, times: Mapping[str, float | None]) -> tuple[float | None, list[str]]:
    """Return the time of the slowest follower that a commit needs, and all followers that are that slow.

    ``times`` has the seconds of one step at each follower. A commit needs only a majority. For example, with
    five voters, it waits for the second fastest follower. The time is None if too few followers have one.
    """
    known = sorted((time, peer) for peer, time in times.items() if time is not None)
    waited_for = known[max(majority(len(inputs.state.members.voters)) - 2, 0) :]
    return (waited_for[0][0], [peer for _, peer in waited_for]) if waited_for else (None, [])


COMMIT_SLOW: Final = HealthCheck(
    name="commit_slow",
    alert="RaftCommitSlow",
    severity=Severity.WARNING,
    restart=Restart.ANY,
    summary="",
    stated_effect=WriteEffect.SLOW,
    solved="Writes were slow.",
    step="Run raft-exporter doctor on the leader: it shows overload, limits and the server log. Then "
    "compare the disks of the leader and its followers with iostat -x 1.",
    detection=CheckDetection(
        of_leader=True,
        needs=(COMMIT_TIMES,),
    ),
)
