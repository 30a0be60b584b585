"""The diagnostics of a running sidecar, which ``raft-exporter doctor`` shows."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from msgspec import Struct

from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.cluster.member import Member, age
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config.programs import PROGRAMS
from raft_exporter.health.checks.check import HealthCheck, Need
from raft_exporter.health.checks.needs import ADD_TELEMETRY
from raft_exporter.sources.node_api.adapter import OptionalHint
from raft_exporter.sources.node_api.registry import NAMES, SYSTEMS, class_of
from raft_exporter.views.api_responses import Check, Checkup
from raft_exporter.views.cluster_view import setting_for
from raft_exporter.views.wording import duration

_MAX_LAG = 0.5
"""Seconds by which the event loop can be late without a warning."""
_MAX_SKEW = 5.0
"""Seconds. A Date header contains whole seconds, and overrides last for minutes."""
_MAX_PROBE_AGE = 5.0
"""Seconds."""


class DiagnosticsInput(Struct, frozen=True):
    """What the checks need in addition to the cluster state."""

    kind: str | None
    """The system that the node belongs to."""
    hints: Mapping[str, str]
    """A hint for each API endpoint that is not available."""
    node_error: str
    """The last error of the node's API. Empty if there was none."""
    sources: tuple[str, ...]
    """The configured sources."""
    probes: bool
    sidecars: Mapping[str, bool]
    """The members whose sidecar has a known address, and whether this sidecar uses its reports."""
    clocks: Mapping[str, float]
    """By how many seconds the clock of each member's sidecar is ahead."""
    silent_sidecars: Mapping[str, str]
    """A hint for each sidecar whose last answer was not a valid report."""
    blind: Mapping[Need, Sequence[HealthCheck]]
    """What the sidecar can't see, and the health checks that need it."""
    store: str | None
    store_errors: int
    lag: float
    backing_off: str = ""
    """Why the sidecar sends fewer requests to the node than usual."""
    readings: Mapping[str, str] = {}
    """What each field of a description has read."""
    advice: Mapping[str, str] = {}
    """How to meet a need on this system, by its name, if that is not the usual way."""


_SOURCES = {"observer": "observer", "node": "API", "telemetry": "telemetry"}
"""The name of each source in the output."""
_ADD_OBSERVER = "if it is your own Go service, embed the observer (observer/README.md)"
_TITLES = ", ".join(each.title for each in PROGRAMS.values())
_ADD_API = (
    f"add --node URL for {NAMES}, or --system NAME for {_TITLES}; for any other program, describe its status "
    "endpoint (docs/systems.md)"
)
_ADD_STATSD = (
    'add --telemetry udp:127.0.0.1:8125, and statsd_address = "127.0.0.1:8125" to the node\'s telemetry '
    "configuration, for the heartbeats of each member"
)


def checkup(state: ClusterState, around: DiagnosticsInput, now: float) -> Checkup:
    """Run all checks at the observed time ``now``."""
    return Checkup(
        (
            *_node(state, around),
            *_sources(state, around),
            *_members(state, around, now),
            *_blind(state, around),
            *_sidecar(around),
        )
    )


def _node(state: ClusterState, around: DiagnosticsInput) -> Iterator[Check]:
    node, members = state.node, state.members
    kind = f", {around.kind}" if around.kind else ""
    if node.id is None:
        hint = "set node.id, or configure a source that reports it"
        yield Check("node", False, f"unknown server id{kind}", hint)
    elif state.is_member is False:
        hint = "the cluster removed it: join it again, or stop it and this sidecar"
        yield Check("node", False, f"{node.id} is not a member of the cluster{kind}", hint)
    else:
        name = state.names().get(node.id, node.id)
        yield Check("node", True, f"{name} at {node.address or 'an unknown address'}{kind}")
    if not state.knows_members:
        hint = "configure a source that reports them, or add --peer ID=HOST:PORT"
        if node.opinion.has_no_members:
            hint = "the server has not formed or joined a cluster yet"
        yield Check("members", False, "no known members", hint)
    elif state.configuration is None:
        hint = "a source that reports the members would also report changes"
        yield Check("members", True, f"{len(members)}, from the configuration of the sidecar", hint)
    else:
        yield Check("members", True, f"{len(members)}, from the Raft configuration")


def _sources(state: ClusterState, around: DiagnosticsInput) -> Iterator[Check]:
    up = {source for source in _SOURCES if state.inputs.up.get(source)}
    for source, name in _SOURCES.items():
        if source in up:
            yield Check(name, True, "connected")
        elif source in around.sources:
            error = around.node_error if source == "node" else ""
            yield Check(name, False, "no valid data", error or _rejected(state, source))
        elif source == "observer" and state.node.status is not None and state.node.status.heartbeats:
            hint = "the node has ended, or has stopped its observer: call Stop only when Raft shuts down"
            yield Check(name, False, "was connected, but is gone", hint)
        else:
            yield Check(name, None, "not used", "" if "observer" in up else _how_to_add(source, around))
    for field, reading in around.readings.items():
        yield Check(f"field {field}", True, reading)
    if around.backing_off:
        hint = "the sidecar sends fewer requests until this ends, so it can report a fault later"
        yield Check("load", None, around.backing_off, hint)
    for endpoint, hint in sorted(around.hints.items()):
        result = None if isinstance(hint, OptionalHint) else False
        yield Check(endpoint, result, "not available", str(hint))  # the API encodes no subclass of str


def _how_to_add(source: str, around: DiagnosticsInput) -> str:
    """Return how to add a source, or an empty text if this program does not have it."""
    if source == "node":
        return _ADD_API
    if source == "observer":
        return "" if "node" in around.sources else _ADD_OBSERVER
    if around.kind in PROGRAMS:
        return PROGRAMS[around.kind].telemetry
    if around.kind in SYSTEMS:
        return _ADD_STATSD if class_of(around.kind).metrics_path else ""
    return ADD_TELEMETRY


def _rejected(state: ClusterState, source: str) -> str:
    counts = sorted(
        f"{reason} {count}" for (of, reason), count in state.inputs.rejected.items() if of == source and count
    )
    return f"errors so far: {', '.join(counts)}" if counts else ""


def _members(state: ClusterState, around: DiagnosticsInput, now: float) -> Iterator[Check]:
    names = state.names()
    for peer, member in sorted(state.members.items(), key=lambda each: names[each[0]]):
        name = names[peer]
        if peer in state.identities.at_loopback:
            hint = "the other hosts can't connect to it: raft-exporter health has the steps"
            yield Check(f"Raft port of {name}", False, f"{member.server.address} is a loopback address", hint)
            continue
        if other_id := state.identities.other_id(peer):
            text = "belongs to another cluster" if other_id == peer else f"answers as {other_id}"
            yield Check(f"Raft port of {name}", False, text, "another node has the address of this member")
            continue
        yield _raft_port(name, member, around, state.thresholds, now)
        if peer == state.node.id or member.removed:
            continue
        report_age = age(member.sidecar_at, now)
        if report_age is not None and report_age < state.thresholds.suspect_after:
            yield Check(f"sidecar of {name}", True, f"last report {duration(report_age)} ago")
            if different := _different_members(state, peer, now):
                yield Check(
                    f"members for {name}",
                    False,
                    f"only one of its Raft configuration and ours contains {', '.join(sorted(different))}",
                    "if this lasts, one of the two nodes no longer follows the leader",
                )
        elif peer not in around.sidecars:
            yield Check(f"sidecar of {name}", None, "unknown address", "add --sidecars 'http://{host}:19641'")
        elif around.sidecars[peer]:
            hint = around.silent_sidecars.get(
                peer, "check that it runs and that its port is reachable from here"
            )
            yield Check(f"sidecar of {name}", False, "no report", hint)
        skew = around.clocks.get(peer, 0.0)
        if abs(skew) >= _MAX_SKEW:
            text = f"{duration(abs(skew))} {'ahead of' if skew > 0 else 'behind'} this host"
            yield Check(f"clock of {name}", False, text, "synchronize the clocks: overrides expire by them")


def _different_members(state: ClusterState, reporter: str, now: float) -> set[str]:
    """Return the members that are only in our Raft configuration, or only in the reporter's."""
    received = state.reports.credible(state.thresholds, now).get(reporter)
    if received is None or received.report.configuration is None or state.configuration is None:
        return set()
    names = state.names()
    ours = {server.id for server in state.configuration.servers}
    theirs = {server.id for server in received.report.configuration.servers}
    return {names.get(peer, peer) for peer in ours ^ theirs}


def _raft_port(
    name: str, member: Member, around: DiagnosticsInput, thresholds: Thresholds, now: float
) -> Check:
    name = f"Raft port of {name}"
    if member.removed:
        return Check(name, None, "the cluster removed it while it was offline")
    if not around.probes:
        return Check(name, None, "is not probed", "remove probe.enabled: false")
    if not member.is_probed and "node" in around.sources and around.kind is None:
        return Check(name, None, "is not probed until the API of the node answers")
    answer_age = age(member.answered_at, now)
    if answer_age is not None and answer_age < _MAX_PROBE_AGE:
        return Check(name, True, f"last answer {duration(answer_age)} ago")
    if now - member.evidence.vouched_at < _MAX_PROBE_AGE:
        return Check(name, True, "open for members only; its own sidecar reports its state")
    if member.evidence.bad_answers and (member.certificate_end or now) < now:
        return Check(name, False, "its certificate has expired", "renew it before any server restarts")
    return _failed_port(name, member, around, thresholds)


def _failed_port(name: str, member: Member, around: DiagnosticsInput, thresholds: Thresholds) -> Check:
    known = member.evidence
    if member.other_id:
        hint = "correct the id of the member in the configuration of this sidecar"
        return Check(name, False, f"answers as {member.other_id}", hint)
    if known.bad_answers:
        hint = class_of(around.kind).raft_port_hint
        return Check(name, False, "answers with another protocol", hint)
    if known.refusals:
        return Check(name, False, "refuses connections")
    if probe_unanswered(known, thresholds):
        return Check(name, False, "its host answers, but Raft does not")
    return Check(name, False, "no answer", "check that it is reachable from here")


def _blind(state: ClusterState, around: DiagnosticsInput) -> Iterator[Check]:
    for need, checks in around.blind.items():
        affected = ", ".join(check.name for check in checks)
        yield Check(
            "can't see", None, f"{need.text} (for {affected})", setting_for(need, state, around.advice)
        )


def _sidecar(around: DiagnosticsInput) -> Iterator[Check]:
    if around.store is None:
        yield Check("store", None, "not used", "add --store PATH to keep state and events across restarts")
    elif around.store_errors:
        yield Check("store", False, f"{around.store_errors} errors: {around.store}", "see the log")
    else:
        yield Check("store", True, around.store)
    late = around.lag >= _MAX_LAG
    hint = "this host is overloaded, which delays the detection of failures" if late else ""
    yield Check("event loop", not late, f"{duration(around.lag)} late", hint)
