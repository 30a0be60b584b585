"""Checks the set-up of a running sidecar: its sources, its connections to the members, and its database.

The sidecar runs these checks for ``/api/v1/checkup``, and ``raft-exporter doctor`` prints each one as a line
with a hint. They are not health checks, and raise no alert.
"""

from collections.abc import Iterator, Mapping, Sequence
from urllib.parse import urlsplit

from msgspec import Struct

from raft_exporter.cluster.addresses import host_of, is_loopback
from raft_exporter.cluster.evidence import Role, Sign
from raft_exporter.cluster.facts import probe_unanswered
from raft_exporter.cluster.leadership import leadership
from raft_exporter.cluster.member import Member, age
from raft_exporter.cluster.state import ClusterState
from raft_exporter.cluster.states import NEVER, REASONS, State
from raft_exporter.cluster.thresholds import Thresholds
from raft_exporter.config.durations import format_duration
from raft_exporter.config.profiles import profile_of
from raft_exporter.config.programs import PROGRAMS
from raft_exporter.health.checks.causes import of_failure
from raft_exporter.health.checks.check import HealthCheck, Need, Severity, Subject
from raft_exporter.health.checks.leader import LEADER_STALLED
from raft_exporter.health.checks.needs import (
    ADD_TELEMETRY,
    FIX_API,
    MAIN_LOOPS,
    NO_RAFT_METRICS,
    WORKING_CODE,
    add_statsd,
    unheard_main_loops,
)
from raft_exporter.health.checks.node import KNOWS_REMOVAL, in_regions
from raft_exporter.health.inputs.certificates import CertificateFile, Purpose
from raft_exporter.health.inputs.durations import expiry
from raft_exporter.health.inputs.limits import DEFAULT_LIMITS, Limits
from raft_exporter.health.inputs.sidecar_status import CLOCK_DIFFERENCE
from raft_exporter.health.inputs.signs import MEANINGS, Failure
from raft_exporter.health.moment.link_diagnosis import LinkDiagnosis
from raft_exporter.health.problems.problem import Problem
from raft_exporter.health.texts.remote import MOVE_SIDECAR, ONLY_API, reaches_only_api
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.node_api.adapter import NO_SETTING, OptionalHint
from raft_exporter.sources.node_api.registry import NAMES, SYSTEMS, class_of
from raft_exporter.sources.node_api.write_probe import WriteProbe
from raft_exporter.views.api_responses import NOT_USED, PLAIN_PORT, Check, Checkup, TroubledServer, WriteLoad
from raft_exporter.views.cluster_view import setting_for
from raft_exporter.views.network import network_checks, network_warning
from raft_exporter.views.served_name import lacks_name
from raft_exporter.views.timers import timer_checks
from raft_exporter.views.times import duration
from raft_exporter.views.unlimited_ca import unlimited_ca_checks
from raft_exporter.views.write_probe import write_probe_checks

_MAX_LAG = 0.5
"""Seconds by which the event loop can be late without a warning."""
_PROBE_SIGNS = {sign: row.at_raft_port for sign, row in MEANINGS.items() if row.at_raft_port}
_MAX_PROBE_AGE = 5.0
"""Seconds for which the last answer of a Raft port still counts as proof that the port works."""


class DiagnosticsInput(Struct, frozen=True):
    """What the checks of ``doctor`` need to know about the sidecar, in addition to the cluster state."""

    kind: str | None
    """The system that the node belongs to, such as ``consul``. None if it is unknown."""
    hints: Mapping[str, str]
    """For each endpoint of the node's API that is not available: advice on how to fix that."""
    node_error: str
    """The last error of the node's API. Empty if there was none."""
    sources: tuple[str, ...]
    """The configured sources."""
    probes: bool
    sidecars: Mapping[str, bool]
    """The members whose sidecar has a known address, each with whether this sidecar fetches its reports."""
    clocks: Mapping[str, float]
    """By how many seconds the clock of each member's sidecar is ahead."""
    silent_sidecars: Mapping[str, str]
    """For each sidecar whose last answer was not a valid report: advice on how to fix that."""
    missing_sources: Mapping[Need, Sequence[HealthCheck]]
    """Each kind of evidence that the sidecar lacks, with the health checks that depend on it."""
    store: str | None
    store_errors: int
    """The recent errors of the database, as the health checks count them."""
    lag: float
    node_failure: str = ""
    """The kind of ``node_error``, such as ``sealed``."""
    backing_off: str = ""
    """Why the sidecar sends fewer requests to the node than usual."""
    readings: Mapping[str, str] = {}
    """The value that the sidecar has read for each field of a custom status endpoint.

    Such an endpoint belongs to a program without built-in support, and the configuration describes it.
    """
    advice: Mapping[str, str] = {}
    """Advice on how to give the sidecar missing evidence, specific to the node's system, such as Vault.

    It replaces the default advice. Each key is the name of a kind of evidence (a ``Need`` in
    ``health/checks/needs.py``).
    """
    certificate_files: Sequence[CertificateFile] = ()
    has_unusable_file: bool = False
    """Whether a reload has failed at a file, so that the served certificate may not be the one on disk."""
    served_name: str = ""
    """The name for which the sidecar's own certificate must be valid. Empty if that is unknown."""
    unreadable_files: Mapping[str, str] = {}
    """The path and the error of each configured file that the sidecar can't open, by its key."""
    unix_time: float = 0.0
    limits: Limits = DEFAULT_LIMITS
    is_in_pod: bool = False
    server: TroubledServer | None = None
    """Where the server's log is. None if it runs on another host."""
    problems: Sequence[Problem] = ()
    links: LinkDiagnosis = LinkDiagnosis()
    observer_trouble: str = ""
    """Why an observer can't connect, with the remedy."""
    restart_time: float = 0.0
    foreign_telemetry: Sequence[str] = ()
    """The other systems that send their telemetry to this sidecar."""
    write_probe: WriteProbe | None = None
    """The write probe of this sidecar. None if it is off."""
    load: WriteLoad | None = None
    product: str | None = None
    """The name to show in place of ``kind``, such as ``openbao``."""
    is_emptied: bool = False
    """Whether the server had data, and now runs without any."""
    is_server_secured: bool = False
    """Whether the sidecar uses TLS or a token for the server's API."""
    urls: Sequence[str] = ()
    """The URLs at which the sidecar listens."""


_ADD_OBSERVER = "if it is your own Go service, embed the observer (observer/README.md)"
NO_ANSWER = "no answer"
REFUSES = "refuses connections"
_TITLES = ", ".join(program.title for program in PROGRAMS.values())
_ADD_API = (
    f"add --node URL for {NAMES}, or --system NAME for {_TITLES}; for any other program, describe its status "
    "endpoint (docs/systems.md)"
)
_SILENT = {
    "observer": "check that the service runs, and that its observer uses the address in observer.listen",
    "telemetry": "check the server's telemetry settings, and that it was restarted after they changed",
}
_RESTORE_FILE = (
    "the sidecar needs this file at its next start: restore it, and let the sidecar's user read it. "
    "raft-exporter setup does that for the files that it has written"
)
_FIX_RELOAD = (
    'search the sidecar\'s log for "reload failed", and fix the file that it names. Until then, do not '
    "restart the sidecar, because it may not start"
)
_REPLACE_CERTIFICATE = (
    "the server's certificate is not trusted: give it one that the other servers accept, and reload it"
)
_RENEWALS = {
    Purpose.CLIENT: "renew the file, on each host with a copy; the sidecar picks it up by itself",
    Purpose.SERVED: "renew it and its key, because Prometheus and the other sidecars need a valid one; the "
    "sidecar picks them up by itself",
    Purpose.CA: "add a new CA to this file on all hosts, and only then issue certificates from it",
}
_RENEW_CHAIN = "issue new certificates from a new CA, once all hosts trust that CA or its root"
_UNTIL_FIXED = "unknown until the checks of the API pass"
_EMPTIED = Check(
    "API",
    False,
    "the server has no data, but had data before",
    "check that its data volume is mounted, and that its data directory is the right one. Only if the data "
    "is gone, let it join the cluster again. Do not initialize it",
)


def checkup(state: ClusterState, around: DiagnosticsInput, now: float) -> Checkup:
    """Run all checks of the sidecar's set-up for ``doctor``, at the time ``now``.

    If the API fails, the checks that depend on it give no advice of their own, so that one fault gets one
    piece of advice.
    """
    api = [_EMPTIED] if around.is_emptied else list(_api(state, around))
    api_fails = any(check.ok is False for check in api)
    return Checkup(
        (
            *_node(state, around, api_fails=api_fails),
            *_lone_loopback_voter(state),
            _source("observer", state, around),
            *api,
            *write_probe_checks(around.write_probe, around.kind, state, now, api_fails=api_fails),
            *(Check(key, False, why, _RESTORE_FILE) for key, why in around.unreadable_files.items()),
            *_certificates(around),
            *unlimited_ca_checks(around.certificate_files),
            _foreign_telemetry(around)
            or _without_raft_metrics(around)
            or _source("telemetry", state, around),
            *timer_checks(state, now),
            *_members(state, around, now),
            *_different_settings(state, around, now),
            *network_checks(state, now),
            *_missing_sources(state, around, now, api_fails=api_fails),
            *_plain_port(around),
            *_sidecar(around),
        ),
        around.server if _needs_log(state, around, now) else None,
        network_warning(state, now),
        around.server,
        around.load,
    )


def _needs_log(state: ClusterState, around: DiagnosticsInput, now: float) -> bool:
    """Return whether the log of this server can help, so that ``doctor`` should show it.

    That is so in these cases:

    - The server is not online, has no leader, or fails requests.
    - There is a critical problem, or a problem of this member.
    - A follower has a problem while this node leads.
    """
    own = state.own
    if own is None or own.detected.state is not State.ONLINE or leadership(state, now).exists is False:
        return True
    if around.node_error or state.recent_opinion(now).cannot_forward:
        return True
    # A follower's problem counts while this node leads, because the leader's log says why it can't reach or
    # update that follower.
    leads = state.role(now) is Role.LEADER
    return any(
        problem.check.severity is Severity.CRITICAL
        or own.server.id in problem.members
        or (leads and problem.check.meaning.lowers_tolerance)
        for problem in around.problems
        if not problem.check.detection.ends_with_sidecar
    )


def _certificates(around: DiagnosticsInput) -> Iterator[Check]:
    for file in around.certificate_files:
        if file.purpose is Purpose.SERVED and around.has_unusable_file:
            ends = expiry(file.certificate.unix_end - around.unix_time)
            text = f"a reload has failed. The sidecar still serves {file.path} as loaded before, which {ends}"
            yield Check("certificate", False, text, _FIX_RELOAD)
            continue
        if file.purpose is Purpose.SERVED and lacks_name(file.names, around.served_name):
            has = one_line(", ".join(file.names)) or "no name"
            text = f"{file.path} is not valid for {around.served_name}. It has {has}"
            yield Check(
                "certificate", False, text, "issue one with that name, to which the other sidecars connect"
            )
            continue
        is_due = file.is_due(around.unix_time, around.limits)
        if file.in_chain and not is_due:
            continue  # one line for each file is enough
        renewal = _RENEW_CHAIN if file.in_chain else _RENEWALS[file.purpose]
        hint = renewal if is_due else ""
        yield Check("certificate", not is_due, file.when(around.unix_time).removesuffix("."), hint)


def _node(state: ClusterState, around: DiagnosticsInput, *, api_fails: bool) -> Iterator[Check]:
    node, members = state.node, state.members
    kind = f", {around.product or around.kind}" if around.kind else ""
    if regions := node.opinion.regions:
        yield Check("node", False, in_regions(regions), "a join does not help: run raft-exporter health")
    elif node.id is None and api_fails and "id" not in around.hints:
        yield Check("node", None, f"{_UNTIL_FIXED}{kind}")
    elif node.id is None:
        hint = str(around.hints.get("id", "set node.id, or configure a source that reports it"))
        yield Check("node", False, f"unknown server id{kind}", hint)
    elif state.is_member is False and around.is_emptied:
        yield Check("node", False, f"{node.id} is not a member of the cluster{kind}", _EMPTIED.hint)
    elif state.is_member is False:
        step = _how_to_rejoin(around, api_fails=api_fails)
        hint = f"{step}; if it was removed on purpose, uninstall it and this sidecar"
        yield Check("node", False, f"{node.id} is not a member of the cluster{kind}", hint)
    else:
        name = state.names().get(node.id, node.id)
        yield Check("node", True, f"{name} at {node.address or 'an unknown address'}{kind}")
    if not state.knows_members and api_fails:
        yield Check("members", None, _UNTIL_FIXED)
    elif not state.knows_members:
        hint = "configure a source that reports them, or add --peer ID=HOST:PORT"
        if node.opinion.has_no_members:
            hint = "the server has not formed or joined a cluster yet"
        yield Check("members", False, "no known members", hint)
    elif state.configuration is None:
        hint = "a source that reports the members would also report changes"
        yield Check("members", True, f"{len(members)}, from the sidecar's configuration", hint)
    else:
        yield Check("members", True, f"{len(members)}, from the Raft configuration")


def _how_to_rejoin(around: DiagnosticsInput, *, api_fails: bool) -> str:
    if around.node_failure == KNOWS_REMOVAL.name:
        return "it has marked itself as removed, and can't join with this data: run raft-exporter health"
    if not profile_of(around.kind).rejoins_with_data:
        return "it can join again only with an empty data directory: run raft-exporter health"
    return "start it if it is stopped, and let it join again" if api_fails else "let it join again"


def _lone_loopback_voter(state: ClusterState) -> Iterator[Check]:
    """Yield a note if the only voter has an address that no other host can reach.

    The note is not a failed check, because such an address is normal for a single server on a laptop.
    """
    voters = [member.server.address for member in state.members.voters]
    if len(voters) == 1 and is_loopback(voters[0]):
        hint = (
            "servers on other hosts can't join it. If they should, set the Raft address that the server "
            "advertises to an address that they can reach"
        )
        yield Check("Raft address", None, f"the only voter has the loopback address {voters[0]}", hint)


def _api(state: ClusterState, around: DiagnosticsInput) -> Iterator[Check]:
    """Yield one check for the API, and then those of its fields and endpoints."""
    hints = dict(around.hints)
    not_found = hints.pop("API", "")
    if state.node.id is None or state.is_member is False:
        # The check "node" already shows the advice about an unknown id, or about a node that is not a member.
        hints.pop("id", None)
    has_source = state.knows_members or state.node.id is not None or "observer" in around.sources
    if state.inputs.up.get("node"):
        yield Check("API", True, "connected")
    elif "node" in around.sources:
        hint = _REPLACE_CERTIFICATE if _is_rejected_by_servers(state, around) else around.node_error
        yield Check("API", False, "no valid data", hint or _rejected(state, "node"))
        # While the API is down, omit the advice about its fields and endpoints. That advice comes from the
        # API's last answer, and may be outdated.
        return
    elif state.inputs.up.get("observer") or (_had_observer(state) and not not_found):
        yield Check("API", None, NOT_USED)
    elif has_source and (state.knows_members or not not_found):
        yield Check("API", None, NOT_USED, not_found or _ADD_API)
    else:
        yield Check("API", False, "found no usable server on this host", not_found or _ADD_API)
    for field, reading in around.readings.items():
        if f"node.api.fields.{field}" not in hints:
            yield Check(f"field {field}", True, reading)
    if around.backing_off:
        hint = "the sidecar sends fewer requests until this ends, so it may report a fault later"
        yield Check("load", None, around.backing_off, hint)
    metrics = class_of(around.kind).metrics_path
    if isinstance(hints.get(metrics), OptionalHint) and "telemetry" not in around.sources:
        # Drop the advice about the server's metrics endpoint: the check "telemetry" already says how to add
        # that source.
        del hints[metrics]
    for endpoint, hint in sorted(hints.items()):
        result = None if isinstance(hint, OptionalHint) else False
        # ``OptionalHint`` is a subclass of ``str``, which the JSON encoder accepts only as a plain ``str``.
        yield Check(endpoint, result, "not available", str(hint))


def _is_rejected_by_servers(state: ClusterState, around: DiagnosticsInput) -> bool:
    """Return whether a problem of the cluster blames this node's certificate.

    The error of the API then misleads, because it advises a change of the sidecar's settings.
    """
    rejected = {cause.name for cause in of_failure(Failure.UNTRUSTED_CERTIFICATE)}
    return any(
        each.cause is not None and each.cause.name in rejected and state.node.id in each.members
        for each in around.problems
        if each.check.subject is not Subject.NODE
    )


def _had_observer(state: ClusterState) -> bool:
    """Return whether the node's last status came from the Go observer, even if that has disconnected since.

    A status from the observer usually has the flag ``heartbeats``. But the flag is missing if the process has
    several Raft groups. So a status without the flag also counts if the observer has disconnected and the
    sidecar does not use the node's API.
    """
    status, up = state.node.status, state.inputs.up
    return status is not None and (status.heartbeats or (up.get("observer") is False and "node" not in up))


def _source(source: str, state: ClusterState, around: DiagnosticsInput) -> Check:
    """Return the line of ``doctor`` about one source: the Go observer, or the telemetry."""
    up = state.inputs.up
    if source == "observer" and around.observer_trouble and "node" not in around.sources:
        text = "connected, but another node wants to connect too" if up.get(source) else "can't connect"
        return Check(source, False if up.get(source) else None, text, around.observer_trouble)
    if up.get(source):
        return Check(source, True, "connected")
    if source == "telemetry" and source in around.sources and up.get("node") is False:
        return Check(source, None, _UNTIL_FIXED)
    if source in around.sources:
        return Check(source, False, "no valid data", _rejected(state, source) or _SILENT[source])
    if source == "observer" and _had_observer(state):
        hint = "the node has exited, or has stopped its observer: call Stop only when Raft shuts down"
        return Check(source, False, "was connected, but is gone", hint)
    is_useless = up.get("observer") or "API" in around.hints
    return Check(source, None, NOT_USED, "" if is_useless else _how_to_add(source, around))


def _foreign_telemetry(around: DiagnosticsInput) -> Check | None:
    if not around.foreign_telemetry:
        return None
    hint = (
        "give each system its own port, in its statsd_address and in its sidecar's telemetry.listen. If this "
        "server uses that name as its metrics_prefix, change the prefix"
    )
    return Check(
        "telemetry", False, f"ignores Raft metrics of {' and '.join(around.foreign_telemetry)}", hint
    )


def _without_raft_metrics(around: DiagnosticsInput) -> Check | None:
    """Return the line about a server whose metrics lack Raft's. Its telemetry would lack them too."""
    if NO_RAFT_METRICS not in around.advice.values():
        return None
    result = False if "telemetry" in around.sources else None
    return Check("telemetry", result, "the server's metrics have none of Raft's", NO_RAFT_METRICS)


def _how_to_add(source: str, around: DiagnosticsInput) -> str:
    """Return how to add a source, or an empty text if this program does not have it."""
    if source == "observer":
        return "" if "node" in around.sources else _ADD_OBSERVER
    if around.kind in PROGRAMS:
        return PROGRAMS[around.kind].telemetry
    if around.kind in SYSTEMS:
        return add_statsd(profile_of(around.kind)) if class_of(around.kind).metrics_path else ""
    return "" if around.kind is None and "node" in around.sources else ADD_TELEMETRY


def _rejected(state: ClusterState, source: str) -> str:
    counts = sorted(
        f"{reason} {count}" for (of, reason), count in state.inputs.rejected.items() if of == source and count
    )
    return f"errors so far: {', '.join(counts)}" if counts else ""


def _members(state: ClusterState, around: DiagnosticsInput, now: float) -> Iterator[Check]:
    """Yield the lines of ``doctor`` about each member: Raft port, sidecar, list of members, and clock."""
    if reaches_only_api(state, now, is_remote=around.server is None):
        yield Check("Raft ports", False, ONLY_API, MOVE_SIDECAR)
        return
    names = state.names()
    for peer, member in sorted(state.members.items(), key=lambda item: names[item[0]]):
        name = names[peer]
        if peer in state.identities.at_loopback:
            hint = "the other hosts can't connect to it: raft-exporter health shows the fix"
            yield Check(f"Raft port of {name}", False, f"{member.server.address} is a loopback address", hint)
            continue
        if other_id := state.identities.other_id(peer):
            text = "belongs to another cluster" if other_id == peer else f"answers as {other_id}"
            yield Check(f"Raft port of {name}", False, text, "another node has the address of this member")
            continue
        if (state.node.id, peer) in around.links.failed and not member.probe_sign:
            port = _blocked_port(state, peer, around.links)
        else:
            port = _starting(state, peer, now) or _raft_port(name, member, around, state.thresholds, now)
        yield _lost_address(port, member) if member is state.own and port.text == NO_ANSWER else port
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
                    "if this persists, one of the two nodes no longer follows the leader",
                )
        elif peer not in around.sidecars:
            yield Check(f"sidecar of {name}", None, "unknown address", _how_to_find_sidecar(member))
        elif around.sidecars[peer]:
            hint = around.silent_sidecars.get(
                peer, "check that it runs and that its port is reachable from here"
            )
            yield Check(f"sidecar of {name}", False, "no report", hint)
        skew = around.clocks.get(peer, 0.0)
        if abs(skew) >= CLOCK_DIFFERENCE:
            text = f"{duration(abs(skew))} {'ahead of' if skew > 0 else 'behind'} this host"
            yield Check(
                f"clock of {name}",
                False,
                text,
                "synchronize the clocks: the expiry of overrides depends on them",
            )


def _different_settings(state: ClusterState, around: DiagnosticsInput, now: float) -> Iterator[Check]:
    """Yield a note for each sidecar whose ``cluster.restart_time`` or expected voters differ from ours.

    These checks do not fail, because settings differ while a change is rolled out.
    """
    voters = state.roster.configured or 0
    for peer, received in sorted(state.reports.credible(state.thresholds, now).items()):
        name, other = state.name_of(peer), received.assessment
        if other.restart_time is not None and other.restart_time != around.restart_time:
            text = f"{format_duration(other.restart_time)}, but {format_duration(around.restart_time)} here"
            hint = "the shortest one applies: set the same cluster.restart_time on all hosts, and reload"
            yield Check(f"restart time of {name}", None, text, hint)
        if other.expected_voters not in {None, voters}:
            text = f"{other.expected_voters or 'not set'}, but {voters or 'not set'} here"
            hint = "set the same cluster.expected_voters on all hosts, and reload"
            yield Check(f"expected voters of {name}", None, text, hint)


def _how_to_find_sidecar(member: Member) -> str:
    if member.evidence.portless:
        return f"its Raft address has no host: add --sidecars {member.server.id}=http://HOST:19641"
    return "add --sidecars 'http://{host}:19641'"


def _different_members(state: ClusterState, reporter: str, now: float) -> set[str]:
    """Return the members that are only in our Raft configuration, or only in the reporter's.

    That leaves out this node if the cluster has removed it, because the line "node" says so.
    """
    received = state.reports.credible(state.thresholds, now).get(reporter)
    if received is None or received.report.configuration is None or state.configuration is None:
        return set()
    names = state.names()
    ours = {server.id for server in state.configuration.servers}
    theirs = {server.id for server in received.report.configuration.servers}
    return {
        names.get(peer, peer) for peer in ours ^ theirs if not (state.was_removed and peer == state.node.id)
    }


def _raft_port(
    name: str, member: Member, around: DiagnosticsInput, thresholds: Thresholds, now: float
) -> Check:
    name = f"Raft port of {name}"
    if member.removed:
        return Check(name, None, "the cluster removed it while it was offline")
    if member.evidence.portless:
        return _without_port(name, member)
    if not around.probes:
        return Check(name, None, "is not probed", "remove probe.enabled: false")
    if not member.is_probed and "node" in around.sources and around.kind is None:
        return Check(name, None, "is not probed until the API of the node answers")
    answer_age, has_closed = age(member.answered_at, now), member.evidence.refusals > 0
    if answer_age is not None and answer_age < _MAX_PROBE_AGE and not has_closed:
        return Check(name, True, f"last answer {duration(answer_age)} ago")
    if now - member.evidence.vouched_at < _MAX_PROBE_AGE and not has_closed:
        return Check(name, True, "open for members only; its own sidecar reports its state")
    if member.probe_sign in _PROBE_SIGNS:
        text, hint = _PROBE_SIGNS[member.probe_sign]
        if member.probe_sign is Sign.UNRESOLVED and around.is_in_pod:
            hint = f"its pod is probably not running. If it is, {hint}"
        return Check(name, False, text.format(host=host_of(member.server.address)), hint)
    return _failed_port(name, member, around, thresholds)


def _starting(state: ClusterState, peer: str, now: float) -> Check | None:
    if not state.is_starting(peer, now):
        return None
    return Check(f"Raft port of {state.name_of(peer)}", False, "open, but the server is still starting")


def _blocked_port(state: ClusterState, peer: str, links: LinkDiagnosis) -> Check:
    """Return the line of ``doctor`` for a Raft port that is open, although this host can't connect to it."""
    name = state.name_of(peer)
    if state.node.id in links.outgoing:
        hint = "check this host's firewall and routes for outgoing connections"
    elif peer in links.incoming:
        hint = f"check the firewall on {name} for incoming connections"
    else:
        hint = f"check the firewalls and routes from this host to {name}"
    text = f"{state.members[peer].server.address} is open, but this host can't connect to it"
    return Check(f"Raft port of {name}", False, text, hint)


def _lost_address(port: Check, own: Member) -> Check:
    """Return the line of ``doctor`` for this node's own Raft port if it gives no answer.

    For another member, the advice is to check that its host is up. This host is up, because this sidecar runs
    on it. So the likely cause is that the host has lost the IP address in the node's Raft address.
    """
    hint = (
        f"check that this host still has the address {host_of(own.server.address)}: "
        "if not, restore it, or see RaftAddressChanged in the runbook"
    )
    return Check(port.name, False, port.text, hint)


def _without_port(name: str, member: Member) -> Check:
    """Return the line of ``doctor`` for a member whose Raft address has no port, and so can't be probed."""
    text, detected = f"the address {member.server.address} has no port", member.detected
    if detected.state in {State.OFFLINE, State.STALLED}:
        hint = "check that the service runs, and read its log"
        return Check(name, False, f"{text}; it is {detected.state}: {REASONS[detected.reason]}", hint)
    return Check(name, None, f"{text}; heartbeats and reports show its state")


def _failed_port(name: str, member: Member, around: DiagnosticsInput, thresholds: Thresholds) -> Check:
    """Return the line of ``doctor`` for a Raft port that fails the probes, with the most likely reason."""
    evidence = member.evidence
    if member.other_id:
        hint = "correct the id of the member in the configuration of this sidecar"
        return Check(name, False, f"answers as {member.other_id}", hint)
    if evidence.bad_answers and not member.port_answered:
        hint = "if it speaks Raft, the server hangs: set --probe-port plain; otherwise, embed the observer"
        return Check(name, False, "accepts connections, but has never answered", hint)
    if evidence.bad_answers and evidence.vouched_at > NEVER:
        hint = "check that its server and its sidecar are running, and the network's latency"
        return Check(name, False, "open for members only, and no recent report confirms the server", hint)
    if evidence.bad_answers:
        hint = class_of(around.kind).raft_port_hint
        return Check(name, False, "answers with another protocol", hint)
    # The count of refused connections (``refusals``) is not reset when later probes time out. If there are
    # such timeouts (``unanswered``), the refusals are outdated, and are not reported.
    if evidence.refusals and not evidence.unanswered:
        cause = "starting, stopped or sealed" if profile_of(around.kind).has_seal else "starting or stopped"
        return Check(name, False, REFUSES, f"the server is {cause}, or a firewall rejects it")
    if probe_unanswered(evidence, thresholds):
        return Check(
            name,
            False,
            "its host answers, but Raft does not",
            "read its log: it may be starting, overloaded or hung, or have too many open files",
        )
    return Check(name, False, NO_ANSWER, "check that its host is up, and reachable from here")


def _missing_sources(
    state: ClusterState, around: DiagnosticsInput, now: float, *, api_fails: bool
) -> Iterator[Check]:
    """Yield a note for each kind of evidence that the sidecar lacks, with the setting that adds it.

    In two cases, there is no setting to add, and one note lists all affected health checks instead:

    - The server does not report this evidence at all.
    - The evidence is missing only because the requests to the node's API fail.
    """
    waiting: list[str] = []
    unsupported: list[str] = []
    for need, checks in around.missing_sources.items():
        setting, text = setting_for(need, state, around.advice), need.text
        affected = [check.name for check in checks]
        if need is MAIN_LOOPS and (unheard := unheard_main_loops(state, now)):
            text = f"whether the main loop works on {state.names_of(unheard)}"
            if (leader := leadership(state, now).id) and leader not in unheard:
                affected = [name for name in affected if name != LEADER_STALLED.name] or affected
        if setting == NO_SETTING:
            unsupported += affected
        elif setting == FIX_API or (api_fails and need is not WORKING_CODE):
            waiting += affected
        else:
            yield Check("can't see", None, f"{text} (for {', '.join(affected)})", setting)
    if waiting:
        yield Check("health checks", None, f"{_UNTIL_FIXED}: {', '.join(dict.fromkeys(waiting))}")
    if unsupported:
        listed = ", ".join(dict.fromkeys(unsupported))
        yield Check("not supported", None, f"the server does not report what these checks need: {listed}")


def _plain_port(around: DiagnosticsInput) -> Iterator[Check]:
    """Yield a note if other hosts can read over plain HTTP what the server's API protects.

    The note is not a failed check, because a firewall or a NetworkPolicy may protect the port.
    """
    plain = [urlsplit(url).netloc for url in around.urls if url.startswith("http:")]
    if around.is_server_secured and not all(map(is_loopback, plain)):
        hint = (
            "to add TLS and a password, run raft-exporter setup-pods (docs/kubernetes.md)"
            if around.is_in_pod
            else "to add TLS and a password, run raft-exporter setup --tls (docs/security.md)"
        )
        yield Check(PLAIN_PORT, None, "plain HTTP, although the server's API is secured", hint)


def _sidecar(around: DiagnosticsInput) -> Iterator[Check]:
    if around.store is None:
        hint = "" if around.is_in_pod else "add --store PATH to keep state and events across restarts"
        yield Check("store", None, NOT_USED, hint)
    elif around.store_errors:
        yield Check("store", False, f"{around.store_errors} errors: {around.store}", "see the log")
    else:
        yield Check("store", True, around.store)
    late = around.lag >= _MAX_LAG
    hint = "this host is overloaded, which delays the detection of failures" if late else ""
    yield Check("event loop", not late, f"{duration(around.lag)} late", hint)
