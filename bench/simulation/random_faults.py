"""Random combinations of faults. The seed determines all of them."""

import random
from collections.abc import Iterable, Iterator, Sequence
from enum import StrEnum
from math import ceil
from typing import Final, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from bench.shared.simulator.script import BOOT, NODES, Firewall, Script, Service
from bench.shared.simulator.spans import Span
from lab.judges.bad_time import CALM
from lab.judges.blame import Blockade
from lab.judges.history import RESTART_TIME

_START: Final = 4.0
"""Seconds until the first fault."""
_SHORTEST: Final = 0.5
_LONGEST: Final = 25.0
"""The duration of a fault in seconds. Short ones are as frequent as long ones."""
_AFTER: Final = 4.0
"""Seconds after the first fault in which the others can start, while members recover."""
_MAINTENANCE: Final = 12.0, 20.0
"""The shortest and the longest maintenance, in seconds."""
_REST: Final = 10.0
"""Seconds after the last fault, in which the sidecars have to agree."""
_LONG_REST: Final = 20.0
"""The same if everything is slow."""


class FaultKind(StrEnum):
    """What fails."""

    KILL = "process killed"
    FREEZE = "process frozen"
    HANG = "main loop hangs"
    POWER_OFF = "host powered off"
    PAUSE = "host paused"
    KILL_SIDECAR = "sidecar killed"
    FREEZE_SIDECAR = "sidecar frozen"
    CLOCK_STEP = "clock step of an hour"
    LOSS = "host loses 20 % of its packets"
    JITTER = "packets delayed by 50 ms on average, always, everywhere"
    SLOW_CPU = "requests take 100 ms on average, always, everywhere"
    CUT_ONE_WAY = "link cut in one direction"
    CUT_LINK = "link cut"
    ISOLATE = "cut off from all others"
    FIREWALL = "firewall"
    NO_REPORTS = "fetches no reports"
    MAINTENANCE = "maintenance"
    CLOCK_BEHIND = "clock 8 s behind"
    THREE_VOTERS = "the cluster has three voters"
    WRITES = "a client writes"
    SHARED_OVERRIDES = "the sidecars share their overrides"
    NO_STORE = "the sidecars have no store"
    REQUESTS_FAIL = "serves no requests"
    RESTART_TIME = "the sidecars have a restart time"
    SLOW_LINKS = "packets take 100 to 800 ms"
    LOW_DISK = "disk nearly full"
    WRITE_PROBE = "the sidecars have the write probe"
    NON_VOTERS = "joined as non-voters"
    PLAIN_SIDECAR = "sidecar without the restart time and the write probe"
    SLOW_DISKS = "slow disks"
    API_CLOSED = "API port closed"
    TOKEN_REFUSED = "sidecar's token rejected"
    ONLY_SIDECAR = "the only node with a sidecar"
    LASTING_FIREWALL = "lasting firewall"
    SPARING_FIREWALL = "firewall for new connections"
    SECURED = "the servers show little without a token, and each probe connects anew"
    NAMES_LEADER = "the servers name their leader without a token"
    PENDING_WRITES = "a leader that loses its majority has 60 writes pending"
    RESETS_APPLIED = "a restart resets the applied index"
    DISK_HANGS = "disk hangs, and the main loop with the next entry"
    NOT_APPLYING = "stores entries, but applies none"
    NO_RETURN = "serves no request after a restart"
    STUCK_START = "neither stores an entry nor serves a request after a restart"
    ONE_WRITE = "somebody writes once"
    GIVES_PROOFS = "the sidecars test requests, and demand a write of an idle cluster"
    OPERATOR = "restarted in this order, each after its yes"


_FAILURES: Final = list(FaultKind)[: list(FaultKind).index(FaultKind.FIREWALL)]
_SETTINGS: Final = {
    *(FaultKind.THREE_VOTERS, FaultKind.NON_VOTERS, FaultKind.NO_REPORTS, FaultKind.PLAIN_SIDECAR),
    *(FaultKind.WRITES, FaultKind.WRITE_PROBE, FaultKind.NO_STORE, FaultKind.RESTART_TIME),
    *(FaultKind.SHARED_OVERRIDES, FaultKind.ONLY_SIDECAR, FaultKind.SECURED, FaultKind.NAMES_LEADER),
    *(FaultKind.PENDING_WRITES, FaultKind.RESETS_APPLIED, FaultKind.GIVES_PROOFS),
}
"""What holds for the whole simulation."""
_TWO_NODES: Final = {FaultKind.CUT_ONE_WAY, FaultKind.CUT_LINK}
_REBOOT: Final = 5.0
"""The least seconds that a host without power needs to start again."""

_ALWAYS: Final = {FaultKind.JITTER, FaultKind.SLOW_CPU}

_FIREWALL: Final = (10.0, 40.0)
"""The shortest and the longest duration of a firewall rule in seconds. Some alerts need 15."""
_PORTS: Final = ((Service.RAFT,), (Service.RAFT,), (Service.SIDECAR,), (Service.RAFT, Service.SIDECAR))

_LONG_INCIDENTS: Final = 0.2
"""The share of the simulations with a fault that lasts long enough for a page, and for its end."""
LONG_INCIDENT: Final = (110.0, 140.0)
"""The shortest and the longest duration of that fault in seconds."""
_LASTING: Final = (
    *(FaultKind.KILL, FaultKind.FREEZE, FaultKind.HANG, FaultKind.POWER_OFF, FaultKind.ISOLATE),
    *(FaultKind.CUT_LINK, FaultKind.FIREWALL, FaultKind.FIREWALL, FaultKind.REQUESTS_FAIL),
)
INTERRUPTIONS: Final = (FaultKind.KILL_SIDECAR, FaultKind.FREEZE_SIDECAR, FaultKind.POWER_OFF)

_ROUTINE: Final = 0.1
"""The share of the simulations with unannounced restarts."""
_AWAY: Final = (5.0, 28.0)
_BETWEEN: Final = (6.0, 30.0)
"""The seconds that such a restart takes, and those until the next one."""

_UNSTEADY: Final = 0.15
"""The share of the remaining simulations with outages that come and go."""
_BURST: Final = (4.0, 20.0)
_CALM: Final = (5.0, 90.0)
"""The seconds that a short outage takes, and those until the next one."""

_FIELDS: Final = {
    FaultKind.KILL: "process_down",
    FaultKind.FREEZE: "process_frozen",
    FaultKind.HANG: "main_loop_hung",
    FaultKind.PAUSE: "host_paused",
    FaultKind.KILL_SIDECAR: "sidecar_down",
    FaultKind.FREEZE_SIDECAR: "sidecar_frozen",
}
"""The faults that are only a list of times in the script."""
_FLAGS: Final = {
    FaultKind.SHARED_OVERRIDES: "shares_overrides",
    FaultKind.SECURED: "is_secured",
    FaultKind.NAMES_LEADER: "names_leader",
    FaultKind.RESETS_APPLIED: "resets_applied",
    FaultKind.GIVES_PROOFS: "gives_proofs",
}
"""The settings that only turn something on in the script."""


class Bursts(NamedTuple):
    """A fault that comes and goes: it lasts for ``seconds`` at the start of each ``period``."""

    seconds: float
    period: float


class Fault(Struct, frozen=True):
    """A fault of some nodes from ``span[0]`` to ``span[1]`` seconds. Without nodes, it is a setting.

    A firewall is on the first node, and filters ``ports`` for the connections from or to the other nodes.
    With slow disks, a write takes ``seconds``. With an operator, each restart does.
    """

    kind: FaultKind
    nodes: tuple[str, ...]
    span: Span = (0.0, 0.0)
    ports: tuple[Service, ...] = ()
    rejects: bool = False
    directions: tuple[str, ...] = ("in", "out")
    seconds: float = 0.0
    bursts: Bursts | None = None

    def episodes(self) -> list[Fault]:
        """Return a fault for each of its bursts, or only this fault if it is steady."""
        if self.bursts is None:
            return [self]
        (start, end), (seconds, period) = self.span, self.bursts
        starts = (start + number * period for number in range(ceil((end - start) / period)))
        return [replace(self, span=(at, min(at + seconds, end)), bursts=None) for at in starts]

    def __str__(self) -> str:
        (start, end), what = self.span, str(self.kind)
        if self.kind is FaultKind.ONE_WRITE:
            return f"{start:5.2f} s  {what}"
        if self.kind in _ALWAYS or not self.nodes:
            return what
        if self.kind in {FaultKind.NON_VOTERS, FaultKind.PLAIN_SIDECAR, FaultKind.ONLY_SIDECAR}:
            return f"{' and '.join(self.nodes)}: {what}"
        if self.kind is FaultKind.SLOW_DISKS:
            what += f", a write takes {self.seconds:g} s"
        if self.bursts:
            what += f", for {self.bursts.seconds:g} s of each {self.bursts.period:g} s"
        if self.ports:
            action = "rejects" if self.rejects else "drops"
            what += f" of the first {action} {' and '.join(self.ports)}, {' and '.join(self.directions)}"
        return f"{start:5.2f} to {end:5.2f} s  {' and '.join(self.nodes)}: {what}"


def random_faults(seed: int) -> list[Fault]:
    """Return a long incident, routine work, bursts, or up to three short failures and their circumstances.

    The other failures start during the first one, or soon after it. Half of them hit the same node.
    """
    if (rng := random.Random(f"incident {seed}")).random() < _LONG_INCIDENTS:
        return list(_long_incident(rng))
    if (rng := random.Random(f"routine {seed}")).random() < _ROUTINE:
        return list(_routine_work(rng))
    if (rng := random.Random(f"unsteady {seed}")).random() < _UNSTEADY:
        return list(_unsteady(rng))
    rng = random.Random(f"faults {seed}")
    nodes = rng.choice((NODES[:3], NODES))
    victim = rng.choice(nodes)
    faults = [_fault(rng, nodes, victim, _START, _START + 1)]
    start, end = faults[0].span
    faults += [_fault(rng, nodes, victim, start, end + _AFTER) for _ in range(rng.choice((0, 1, 1, 2, 2, 2)))]
    return [*faults, *_circumstances(rng, nodes)]


def failure_of(rng: random.Random, node: str, voters: Sequence[str], latest: float) -> Fault:
    """Return a short failure of one node, or of its link to a voter, that starts before ``latest``."""
    fault = _fault(rng, (node, *voters), node, _START, latest)
    other = (rng.choice(voters),) if fault.kind in _TWO_NODES else ()
    return replace(fault, nodes=(node, *other))


def _long_incident(rng: random.Random) -> Iterator[Fault]:
    """Yield faults that use up the failure tolerance or more. Meanwhile, sidecars fail and hosts reboot."""
    nodes = rng.choice((NODES[:3], NODES[:3], NODES))
    end = round(_START + rng.uniform(*LONG_INCIDENT), 2)
    for victim in rng.sample(nodes, len(nodes) // 2 + rng.choice((0, 0, 1))):
        yield _lasting_fault(rng, nodes, victim, (round(_START + rng.uniform(0, 5), 2), end))
    for _ in range(rng.choice((1, 2, 3))):
        start = round(rng.uniform(_START, end - _REBOOT), 2)
        span = start, min(round(start + rng.uniform(_REBOOT, _LONGEST), 2), end)
        yield Fault(rng.choice(INTERRUPTIONS), (rng.choice(nodes),), span)
    if rng.random() < 0.5:
        yield Fault(FaultKind.KILL_SIDECAR, (rng.choice(nodes),), (round(rng.uniform(40, 60), 2), end))
    yield from (Fault(kind, ()) for kind in (FaultKind.NO_STORE, FaultKind.WRITES) if rng.random() < 0.5)
    if nodes != NODES:
        yield Fault(FaultKind.THREE_VOTERS, ())


def _routine_work(rng: random.Random) -> Iterator[Fault]:
    """Yield a restart of three servers, hosts or sidecars in turn. The last one can take too long."""
    nodes, start = rng.choice((NODES[:3], NODES[:3], NODES)), 5 * _START
    times = [_AWAY, _AWAY, rng.choice((_AWAY, LONG_INCIDENT))]
    for node, away in zip(rng.sample(nodes, len(times)), times, strict=True):
        kind = rng.choice((FaultKind.KILL, FaultKind.POWER_OFF, FaultKind.POWER_OFF, FaultKind.KILL_SIDECAR))
        end = round(start + rng.uniform(*away), 2)
        yield Fault(kind, (node,), (start, end))
        start = round(end + rng.uniform(*_BETWEEN), 2)
    yield Fault(FaultKind.RESTART_TIME, ())
    yield from (Fault(kind, ()) for kind in (FaultKind.NO_STORE, FaultKind.WRITES) if rng.random() < 0.5)
    if nodes != NODES:
        yield Fault(FaultKind.THREE_VOTERS, ())


def _unsteady(rng: random.Random) -> Iterator[Fault]:
    """Yield slow links, or one or two short outages and then a lasting one."""
    nodes, start = NODES[:3], 3 * _START
    yield from (Fault(kind, ()) for kind in (FaultKind.THREE_VOTERS, FaultKind.WRITES))
    if rng.random() < 0.3:
        yield Fault(FaultKind.SLOW_LINKS, nodes, (start, round(start + rng.uniform(*LONG_INCIDENT), 2)))
        return
    kind = rng.choice((FaultKind.KILL, FaultKind.KILL, FaultKind.FREEZE, FaultKind.POWER_OFF))
    for seconds in (*[_BURST] * rng.choice((1, 2)), LONG_INCIDENT):
        end = round(start + rng.uniform(*seconds), 2)
        yield from (Fault(kind, (node,), (start, end)) for node in rng.sample(nodes, 2))
        start = round(end + rng.uniform(*_CALM), 2)


def _lasting_fault(rng: random.Random, nodes: Sequence[str], victim: str, span: Span) -> Fault:
    kind, others = rng.choice(_LASTING), [node for node in nodes if node != victim]
    if kind is FaultKind.FIREWALL:
        return Fault(kind, (victim, *others), span, ports=(Service.RAFT,), rejects=rng.random() < 0.5)
    if kind is FaultKind.REQUESTS_FAIL:
        return Fault(kind, (nodes[0],), span)  # it only affects a leader
    return Fault(kind, (victim, rng.choice(others)) if kind in _TWO_NODES else (victim,), span)


def _circumstances(rng: random.Random, nodes: tuple[str, ...]) -> Iterator[Fault]:
    """Yield firewalls, settings and planned work."""
    for _ in range(rng.choice((0, 0, 0, 1, 1, 2))):
        host, *others = rng.sample(nodes, len(nodes))
        start = round(rng.uniform(_START, 3 * _START), 2)
        yield Fault(
            FaultKind.FIREWALL,
            (host, *others[: rng.choice((1, len(others), len(others)))]),
            (start, round(start + rng.uniform(*_FIREWALL), 2)),
            ports=rng.choice(_PORTS),
            rejects=rng.random() < 0.6,
            directions=rng.choice((("in",), ("out",), ("in", "out"), ("in", "out"))),
        )
    if rng.random() < 0.15:
        yield Fault(FaultKind.NO_REPORTS, rng.choice((nodes, (rng.choice(nodes),))))
    if rng.random() < 0.3:
        for node in rng.sample(nodes, rng.choice((2, 2, 3))):
            start = round(_START + rng.choice((0.1, 2.0, 8.0)) * rng.random(), 2)
            yield Fault(FaultKind.MAINTENANCE, (node,), (start, round(start + rng.uniform(*_MAINTENANCE), 2)))
            if rng.random() < 0.5:
                yield Fault(FaultKind.CLOCK_BEHIND, (node,))
        if rng.random() < 0.5:
            yield Fault(FaultKind.SHARED_OVERRIDES, ())
    if rng.random() < 0.6:
        yield Fault(FaultKind.WRITES, ())
    if nodes != NODES:
        yield Fault(FaultKind.THREE_VOTERS, ())


def script_of(faults: Sequence[Fault], until: float, seed: int) -> Script:
    """Return the script with these faults. It ends after ``until`` seconds."""
    script = Script(until=until, seed=seed)
    for fault in (episode for each in faults for episode in each.episodes()):
        if fault.kind in _FAILURES:
            _add_failure(script, fault)
        elif fault.kind in _SETTINGS:
            _add_setting(script, fault)
        else:
            _add_circumstance(script, fault)
    script.single_writes = [fault.span[0] for fault in faults if fault.kind is FaultKind.ONE_WRITE]
    for fault in faults:
        _add_hidden_fault(script, fault)
    script.blockades = _blockades(faults, script.nodes)
    return script


def _add_hidden_fault(script: Script, fault: Fault) -> None:
    """Add a fault that takes effect only with an entry or a restart. The script must already have those."""
    start, end = fault.span

    def from_first(times: Iterable[float]) -> list[Span]:
        return [(at, end) for at in sorted(times) if start <= at < end][:1]

    for node in fault.nodes:
        restarted = from_first(returns for _, returns in script.process_down[node])
        match fault.kind:
            case FaultKind.NOT_APPLYING:
                script.not_applying[node].append(fault.span)
            case FaultKind.DISK_HANGS:
                script.disk_hung[node].append(fault.span)
                script.main_loop_hung[node] += from_first([start] if script.writes else script.single_writes)
            case FaultKind.NO_RETURN:
                script.not_back[node] += restarted
            case FaultKind.STUCK_START:
                script.not_back[node] += restarted
                script.disk_hung[node] += restarted


def _blockades(faults: Sequence[Fault], voters: Sequence[str]) -> list[Blockade]:
    """Return the hosts that a notification about lasting firewalls must name, and those that it must not."""
    firewalls = [each for each in faults if each.kind is FaultKind.LASTING_FIREWALL]
    if not firewalls:
        return []
    at_fault = {node for each in firewalls for node in each.nodes[: 2 if len(each.nodes) == 2 else 1]}
    failed = {node for each in faults if each.kind in _FAILURES for node in each.nodes}
    healthy = set(voters) - at_fault - failed
    if len(healthy) == 1 and len(firewalls) == len(firewalls[0].directions) == 2:
        return []  # no link works, so any two of the three hosts can have the firewalls
    return [Blockade("firewall", *firewalls[0].span, frozenset(at_fault), frozenset(healthy))]


def end_of(faults: Sequence[Fault]) -> float:
    """Return when the operators of a simulation with these faults stop asking, in seconds."""
    kinds = {fault.kind for fault in faults}
    rest = _LONG_REST if kinds & _ALWAYS else _REST
    if kinds >= {FaultKind.CLOCK_STEP, FaultKind.SHARED_OVERRIDES}:
        rest += _MAINTENANCE[1]  # a maintenance from a clock that is ahead starts when a sidecar learns of it
    if any(fault.bursts for fault in faults):
        rest += CALM
    return max(fault.span[1] for fault in faults) + BOOT + rest


def _fault(rng: random.Random, nodes: Sequence[str], victim: str, earliest: float, latest: float) -> Fault:
    """Return a random fault that starts between two times."""
    kind = rng.choice(_FAILURES)
    node = victim if rng.random() < 0.5 else rng.choice(nodes)
    other = rng.choice([each for each in nodes if each != node])
    start = round(rng.uniform(earliest, latest), 2)
    end = round(start + _SHORTEST * (_LONGEST / _SHORTEST) ** rng.random(), 2)
    if kind is FaultKind.POWER_OFF:
        end = max(end, start + _REBOOT)
    two = kind in _TWO_NODES or (kind is FaultKind.ISOLATE and rng.random() < 0.3)
    return Fault(kind=kind, nodes=(node, other) if two else (node,), span=(start, end))


def _add_circumstance(script: Script, fault: Fault) -> None:
    match fault.kind:
        case FaultKind.FIREWALL | FaultKind.LASTING_FIREWALL | FaultKind.SPARING_FIREWALL:
            host, *others = fault.nodes
            ways = [
                (host, other)[:: 1 if way == "out" else -1] for other in others for way in fault.directions
            ]
            spares_open = fault.kind is FaultKind.SPARING_FIREWALL
            script.firewalls += [
                Firewall(source, target, port, fault.rejects, fault.span, spares_open)
                for source, target in ways
                for port in fault.ports
            ]
        case FaultKind.MAINTENANCE:
            script.maintenances[fault.nodes[0]] = fault.span
        case FaultKind.CLOCK_BEHIND:
            script.clock_steps[fault.nodes[0]].append((0.0, -8.0))
        case FaultKind.SLOW_LINKS:
            script.slow_links.append(fault.span)
        case FaultKind.LOW_DISK:
            script.low_disk[fault.nodes[0]].append(fault.span)
        case FaultKind.REQUESTS_FAIL:
            script.requests_fail[fault.nodes[0]].append(fault.span)
        case FaultKind.SLOW_DISKS:
            script.slow_disks.append((fault.span, fault.seconds))
        case FaultKind.API_CLOSED:
            script.api_closed[fault.nodes[0]].append(fault.span)
        case FaultKind.TOKEN_REFUSED:
            for node in fault.nodes:
                script.token_refused[node].append(fault.span)


def _add_setting(script: Script, fault: Fault) -> None:
    match fault.kind:
        case FaultKind.THREE_VOTERS:
            script.nodes = NODES[:3]
        case FaultKind.NON_VOTERS:
            script.nodes, script.non_voters = NODES[:3], fault.nodes
        case FaultKind.NO_REPORTS:
            script.without_reports.update(fault.nodes)
        case FaultKind.PLAIN_SIDECAR:
            script.plain_sidecars.update(fault.nodes)
        case FaultKind.WRITES | FaultKind.WRITE_PROBE:  # the entries of the probe make the logs grow too
            script.writes = True
            script.write_probe |= fault.kind is FaultKind.WRITE_PROBE
        case FaultKind.ONLY_SIDECAR:
            script.only_sidecar = fault.nodes[0]
        case FaultKind.NO_STORE:
            script.has_store = False
        case FaultKind.RESTART_TIME:
            script.restart_time = RESTART_TIME
        case FaultKind.PENDING_WRITES:
            script.pending_writes = 60
        case _:
            setattr(script, _FLAGS[fault.kind], True)


def _add_failure(script: Script, fault: Fault) -> None:
    node, span = fault.nodes[0], fault.span
    match fault.kind:
        case FaultKind.POWER_OFF:
            script.power_off(node, span)
        case FaultKind.CLOCK_STEP:
            script.clock_steps[node].append((span[0], 3600.0))
        case FaultKind.LOSS:
            script.burst_loss = 0.2
            for way, bursts in script.bursts.items():
                if node in way:
                    bursts.append(span)
        case FaultKind.JITTER:
            script.jitter = 0.05
        case FaultKind.SLOW_CPU:
            script.slow = 0.1
        case FaultKind.CUT_ONE_WAY:
            script.cut[node, fault.nodes[1]].append(span)
        case FaultKind.CUT_LINK:
            script.cut_link(node, fault.nodes[1], span)
        case FaultKind.ISOLATE:
            script.split(fault.nodes, span)
        case _:
            getattr(script, _FIELDS[fault.kind])[node].append(span)
