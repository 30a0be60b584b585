"""Runs a cluster with faults that a seed defines, and checks what the sidecars and the alerts report.

Run it with ``make chaos``. docs/development/measurements.md describes it.
"""

import argparse
import itertools
import os
import sys
import tempfile
import time
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from string import ascii_uppercase
from typing import Final, Self

import requests

from lab.alert_log import AlertLog
from lab.judges.received import heard_in
from lab.raftnodes.expected_states import World
from lab.raftnodes.fault_kinds import (
    LINK_FAULTS,
    NODES,
    SIDECAR_FAULTS,
    Fault,
    Kind,
    PlannedFault,
    planned_round,
)
from lab.raftnodes.namespace_cluster import NamespaceCluster
from raft_exporter.cluster.states import State
from raft_exporter.demo.cluster import until
from raft_exporter.demo.receiver import Notification
from raft_exporter.demo.writer import DemoWriter
from raft_exporter.runtime.errors import DemoError
from tests.chaos import verdict
from tests.chaos.pages import wrong_pages
from tests.chaos.reader import Reader
from tests.chaos.timeline import Timeline
from tests.chaos.verdict import Usage, Violation

_POLL: Final = 0.5
_WATCHED: Final = 2.0
"""Seconds for which the sidecars must agree at the end of a round."""
_OVERRIDE_AT: Final = 5.0
_OVERLOADED: Final = 0.2
_RECOVERY: Final = 60.0
"""Seconds after which a cluster that does not recover is replaced."""


class Round:
    """The result of one round."""

    def __init__(self, number: int) -> None:
        self.number = number
        self.began = time.monotonic()
        self.faults: list[Fault] = []
        self.violations: list[Violation] = []
        self.pages: list[Notification] = []
        self.cpu_wait = 0.0
        """The share of the time for which a sidecar was ready to run, but got no CPU: the highest of all."""

    @property
    def overloaded(self) -> bool:
        """Whether the machine was too busy for the sidecars."""
        return self.cpu_wait > _OVERLOADED

    def lines(self, repeat: str) -> Iterator[str]:
        """Yield a summary. ``repeat`` is the command that repeats the round."""
        seconds = time.monotonic() - self.began
        load = f"load: {os.getloadavg()[0]:.1f}, CPU wait: {self.cpu_wait:.0%}"
        yield f"round {self.number}: {seconds:.0f} s, faults: {len(self.faults)}, {load}"
        if not self.violations:
            return
        names = dict(zip(ascii_uppercase, self.faults, strict=False))
        for name, fault in names.items():
            yield f"  {name}: {self._time(fault.began)} to {self._time(fault.ended)} {fault}"
        for each in sorted(self.violations, key=lambda violation: violation.at):
            active = [name for name, fault in names.items() if fault.began <= each.at <= fault.ended]
            yield f"  {self._time(each.at)} [{''.join(active):3}] {each.rule}: {each.text}"
        if self.overloaded:
            yield "  The machine was overloaded. Repeat the round before you trust this."
        yield f"  repeat it: {repeat}"

    def history(self, timeline: Timeline) -> Iterator[str]:
        """Yield all faults and all changes of reports in the order of time."""
        lines = [(fault.began, f"begin {fault}") for fault in self.faults]
        lines += [(fault.ended, f"end {fault}") for fault in self.faults]
        for (reporter, member), spans in timeline.states.items():
            lines += [(each.began, f"{reporter}: {member} {each.value} ({each.reason})") for each in spans]
        for reporter, spans in timeline.leaders.items():
            lines += [(span.began, f"{reporter}: leader {span.value or 'unknown'}") for span in spans]
        offset = time.monotonic() - time.time()
        lines += [
            (page.at + offset, f"page: {alert.name} {alert.status}")
            for page in self.pages
            for alert in page.alerts
        ]
        yield f"round {self.number}"
        # The first reports are those of a healthy cluster.
        yield from (f"{self._time(at)} {line}" for at, line in sorted(lines) if at > self.began)

    def _time(self, at: float) -> str:
        return f"{at - self.began:6.1f}"


class Campaign:
    """Runs rounds on one cluster, which starts and stops with the context.

    After a round without recovery, the cluster is not ``usable``.
    """

    def __init__(self, home: Path, seed: int) -> None:
        self.usable = True
        self._seed = seed
        self._history = home / "history.txt"
        faster = "policy: {join_grace: 5}"  # like the alert rules
        self._cluster = NamespaceCluster(home, seed=seed, timeout=1.0, config=faster)
        self._timeline = Timeline()
        self._usage: defaultdict[tuple[str, int], list[Usage]] = defaultdict(list)
        self._read: Counter[Path] = Counter()
        self._stack = ExitStack()

    def __enter__(self) -> Self:
        with ExitStack() as stack:
            stack.enter_context(self._cluster)
            self._writer = stack.enter_context(DemoWriter(self._cluster.nodes.values()))
            reader = Reader(self._cluster.hosts, _POLL, self._timeline.add)
            stack.callback(reader.stop)
            reader.start()
            until("all members are online", self._timeline.healthy, _RECOVERY)
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def run(self, number: int, planned: Sequence[PlannedFault] | None = None) -> Round:
        """Run a round: cause the faults, end them, wait for the recovery, and check all rules.

        The seed and the number define the faults, unless they are ``planned``.
        """
        result = Round(number)
        waited = self._cpu_waits()
        notified = len(self._cluster.monitoring.notifications)
        self._timeline.start_round()
        result.faults = self._cluster.faults = []
        try:
            overrides = self._play(result, planned or planned_round(self._seed, number))
            self._check_rest(result, overrides)
            until("all members are online", self._timeline.healthy, _RECOVERY)
            until("all pages are resolved", self._no_pages, _RECOVERY)
        except DemoError as error:
            self.usable = False
            result.violations.append(Violation("no recovery", time.monotonic(), str(error)))
        result.pages = _pages(self._cluster.monitoring.notifications[notified:])
        result.violations += self._wrong_pages(result)
        seconds = time.monotonic() - result.began
        result.cpu_wait = max(
            (total - waited.get(pid, 0.0)) / seconds for pid, total in self._cpu_waits().items()
        )
        if not result.overloaded:
            result.violations += verdict.silent_sidecars(result.faults, self._timeline.gaps)
        with self._history.open("a") as history:
            history.writelines(f"{line}\n" for line in result.history(self._timeline))
        return result

    def growth(self) -> Iterator[Violation]:
        """Yield the sidecars whose memory, threads or descriptors grew."""
        for (node, pid), samples in self._usage.items():
            yield from verdict.growth(f"sidecar of {node}, pid {pid}", samples, time.monotonic())

    def _play(self, result: Round, planned: Sequence[PlannedFault]) -> dict[str, str] | None:
        """Cause and end the faults, and set an override. Return the overrides that all sidecars must have."""
        leader = self._timeline.leader()
        order = [leader, *(each for each in NODES if each != leader)]
        overrides: list[dict[str, str] | None] = []
        actions: list[tuple[float, Callable[[], object]]] = [
            (_OVERRIDE_AT, lambda: overrides.append(self._override(result.number, planned, order)))
        ]
        for each in planned:
            other = order[each.other] if each.kind in LINK_FAULTS else ""
            fault = Fault(each.kind, order[each.target], other, 0.0)
            actions += [
                (each.start, partial(self._cluster.begin, fault)),
                (each.end, partial(self._cluster.end, fault)),
            ]
        for at, action in sorted(actions, key=lambda each: each[0]):
            time.sleep(max(result.began + at - time.monotonic(), 0))
            action()
        return overrides[0]

    def _override(
        self, number: int, planned: Sequence[PlannedFault], order: Sequence[str]
    ) -> dict[str, str] | None:
        """Override a member without faults. Return the reason by member, or None if it may be lost."""
        affected = {each.target for each in planned} | {each.other for each in planned}
        members = [node for position, node in enumerate(order) if position not in affected]
        world = World(self._cluster.faults, time.monotonic())
        reporters = [each for each in NODES if not world.has(each, *SIDECAR_FAULTS)]
        if not members or not reporters:
            return {}
        member, reason = members[number % len(members)], f"round {number}"
        host = self._cluster.host(reporters[number % len(reporters)])
        answer = host.override(member, State.ONLINE, reason)
        return {member: reason} if answer and answer["stored"] else None

    def _check_rest(self, result: Round, overrides: dict[str, str] | None) -> None:
        """Wait until the sidecars must agree, and check all rules except those about alerts."""
        faults = result.faults
        crashed = True
        while crashed:
            until("all sidecars answer", self._timeline.all_answer, _RECOVERY)
            rest = time.monotonic() + verdict.AGREEMENT
            end = rest + _WATCHED
            time.sleep(end - time.monotonic())
            crashed = self._restart_crashed(result)
        reported = {node: report.overrides for node, report in self._timeline.latest.items()}
        result.violations += [
            *verdict.wrong_states(faults, self._timeline.states, end),
            *verdict.relisted(faults, self._timeline.states),
            *verdict.disagreement(self._timeline.leaders, rest),
            *verdict.crashes(faults, self._new_logs(), end),
        ]
        if overrides is not None:
            result.violations += verdict.lost_overrides(overrides, reported, end)
        for member in {member for each in reported.values() for member in each}:
            any(host.clear_override(member) for host in self._cluster.hosts)
        for host in self._cluster.hosts:
            self._usage[host.id, host.sidecar.pid].append(_usage(host.sidecar.pid))

    def _wrong_pages(self, result: Round) -> Iterator[Violation]:
        offset = time.monotonic() - time.time()
        heard = [message for page in result.pages for message in heard_in(page, offset)]
        failed = (each for each in self._writer.recent() if not each.committed)
        return wrong_pages(
            result.faults, heard, [(each.began + offset, each.ended + offset) for each in failed]
        )

    def _new_logs(self) -> dict[str, str]:
        """Return what each sidecar logged since the last call."""
        logs = {}
        for host in self._cluster.hosts:
            text = host.sidecar.log.read_text(errors="replace")
            logs[host.id] = text[self._read[host.sidecar.log] :]
            self._read[host.sidecar.log] = len(text)
        return logs

    def _cpu_waits(self) -> dict[int, float]:
        """Return for how many seconds each sidecar has waited for a CPU, by pid."""
        pids = [host.sidecar.pid for host in self._cluster.hosts if host.sidecar.running]
        return {pid: int(Path(f"/proc/{pid}/schedstat").read_text().split()[1]) / 1e9 for pid in pids}

    def _restart_crashed(self, result: Round) -> bool:
        """Restart the processes that crashed, and return whether there were any.

        Each crash is also added to the faults of the round, because the sidecars must report it.
        """
        crashed = [
            (host.id, process, kind)
            for host in self._cluster.hosts
            for process, kind in ((host.node, Kind.KILL), (host.sidecar, Kind.SIDECAR_KILL))
            if not process.running
        ]
        for node, process, kind in crashed:
            written = process.log.stat().st_mtime - time.time() + time.monotonic()
            text = f"{process.name} has ended; see {process.log.name}"
            result.violations.append(Violation("crash", written, text))
            process.start()
            result.faults.append(Fault(kind, node, "", written, time.monotonic()))
        return bool(crashed)

    def _no_pages(self) -> bool:
        """Return whether no page is active."""
        query = partial(self._cluster.monitoring.query, 'ALERTS{severity="critical", alertstate="firing"}')
        try:
            firing = self._cluster.on_monitoring_host(query)
        except requests.RequestException:
            return False
        pages = _pages(self._cluster.monitoring.notifications)
        return not firing and AlertLog(pages, self._cluster.CLUSTER).all_resolved()


def _pages(notifications: Sequence[Notification]) -> list[Notification]:
    return [each for each in notifications if each.receiver == "pager"]


def _usage(pid: int) -> Usage:
    status = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
    return Usage(
        memory=int(status["VmRSS"].split()[0]) / 1024,
        threads=int(status["Threads"]),
        descriptors=len(list(Path(f"/proc/{pid}/fd").iterdir())),
    )


def _rounds(home: Path, seed: int, numbers: Iterator[int], seconds: float) -> Iterator[Round]:
    """Yield the results of rounds until the time has passed. A cluster without recovery is replaced."""
    end = time.monotonic() + seconds
    for attempt in itertools.count(1):
        folder = home / str(attempt)
        folder.mkdir()
        with Campaign(folder, seed) as campaign:
            while campaign.usable and time.monotonic() < end:
                yield campaign.run(next(numbers))
            last = Round(0)
            last.violations += campaign.growth()
            if last.violations:
                yield last
        if time.monotonic() >= end:
            return


def _print(*lines: str) -> None:
    print(*lines, sep="\n", flush=True)  # noqa: T201 - the output of the program


def main() -> int:
    """Run a campaign, and return 1 if a rule was broken."""
    parser = argparse.ArgumentParser(
        description="Run random faults on a real cluster, and check all reports."
    )
    parser.add_argument("--seconds", type=float, default=600.0, help="duration, default 600")
    parser.add_argument("--seed", type=int, default=1, help="defines the faults, default 1")
    parser.add_argument("--round", type=int, help="repeat only this round")
    options = parser.parse_args()
    if os.geteuid():
        sys.exit("make chaos needs root, to create network namespaces")
    numbers = itertools.count(1) if options.round is None else itertools.repeat(options.round)
    home = Path(tempfile.mkdtemp(prefix="chaos-"))
    rules: Counter[str] = Counter()
    doubtful = 0
    kinds: Counter[str] = Counter()
    for result in _rounds(home, options.seed, numbers, options.seconds):
        _print(*result.lines(f"make chaos SEED={options.seed} ROUND={result.number} SECONDS=60"))
        rules.update(each.rule for each in result.violations)
        kinds.update(fault.kind for fault in result.faults)
        doubtful += len(result.violations) * result.overloaded
    _print(
        "",
        f"{kinds.total()} faults: " + ", ".join(f"{count} {kind}" for kind, count in kinds.most_common()),
        f"{rules.total()} violations: " + ", ".join(f"{count} {rule}" for rule, count in rules.most_common()),
        f"{doubtful} of them while the machine was overloaded",
        f"logs and history: {home}",
    )
    return int(bool(rules))


if __name__ == "__main__":
    sys.exit(main())
