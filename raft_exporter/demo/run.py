"""Runs the demo: starts a cluster, prints what changes, injects a fault, and shows who detected it."""

import contextlib
import shlex
import shutil
import sys
import time
from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from typing import Any, Final, Literal, TypeAlias

import click
from msgspec.structs import replace

from raft_exporter.demo.chart import Mark, chart, pages
from raft_exporter.demo.cluster import TOKEN, DemoCluster, RaftCluster, RaftNode, raftnode
from raft_exporter.demo.faults import ACTIONS, ANSWER, HELP, NodeFaults, Typed
from raft_exporter.demo.health import Views, describe, facts, find_problems
from raft_exporter.demo.lifetime import stop_signals, temporary_home
from raft_exporter.demo.monitoring import DemoMonitoring, Watch, alertmanager_example, shipped_rules
from raft_exporter.demo.openbao import OpenBaoWithSidecars, bao
from raft_exporter.demo.playground import Latest, Playground, Status, Stopwatch, best_view, node_rows, offer
from raft_exporter.demo.receiver import Receiver
from raft_exporter.demo.timeline import (
    RESOLVED,
    Notice,
    format_timeline,
    from_alertmanager,
    from_raft,
    from_sidecar,
    merge,
)
from raft_exporter.demo.writer import DemoWriter
from raft_exporter.runtime.errors import ClientError, ConfigError, DemoError
from raft_exporter.views.api_responses import MAX_EVENTS

DemoSystem: TypeAlias = Literal["raftnode", "openbao"]
FaultName: TypeAlias = Literal["kill", "freeze", "stall-store", "cut"]

FAULT_AFTER: Final = 10.0
"""Seconds from the start to the fault."""
_SHOW_FAULT_FOR: Final = 30.0
_RESOLVED_WITHIN: Final = 600.0
"""The longest time from the end of a fault until all its alerts are resolved."""
_HEALTHY_WITHIN: Final = 30.0
_INTERVAL: Final = 0.2
_LINES: Final = 200
"""The number of the demo's latest output lines that its web page shows."""


def run_demo(
    system: DemoSystem | None,
    duration: float | None,
    *,
    check: bool,
    fault: FaultName | None,
    heal_after: float | None,
) -> None:
    """Run the demo for ``duration`` seconds; DemoError if a process ends or the check fails."""
    system = select_system(system, fault)
    with stop_signals() as received, temporary_home() as home:
        cluster: RaftCluster[Any]
        if system == "openbao":
            click.echo("starting three OpenBao servers; this takes about 15 s")
            cluster = OpenBaoWithSidecars(home)
        else:
            cluster = DemoCluster(home)
        receiver = Receiver()
        watch = Watch(
            {"demo": cluster.targets}, shipped_rules(home), "1s", alertmanager_example(receiver.url)
        )
        monitoring, writer = DemoMonitoring(home, watch), DemoWriter(cluster.nodes.values())
        with cluster, receiver, monitoring, writer:
            demo = _Demo(cluster, monitoring, receiver, writer, received)
            if check:
                demo.check(duration)
            elif fault:
                demo.show_fault(fault, duration, heal_after)
            else:
                demo.play(duration)


def select_system(requested: DemoSystem | None, fault: FaultName | None) -> DemoSystem:
    """Return the system that the demo runs; DemoError if it is not installed.

    If none is ``requested``, that is raftnode if it is available, and otherwise OpenBao.
    """
    reason = ""
    if requested != "openbao":
        try:
            raftnode()
        except DemoError as error:
            if requested is not None:
                raise
            reason = f"{error}; "
        else:
            return "raftnode"
    if fault in {"stall-store", "cut"}:
        raise ConfigError([f"--fault {fault}: {reason}not supported with OpenBao"])
    try:
        bao()
    except DemoError as error:
        raise DemoError(f"{reason}{error}") from error
    if reason:
        click.echo(f"{reason}using OpenBao instead")
    return "openbao"


def own_command() -> str:
    """Return the command that started this program, for a shell in the same directory."""
    started = [sys.argv[0]] if shutil.which(sys.argv[0]) else [sys.executable, "-m", "raft_exporter"]
    return shlex.join(started)


def _sentence(text: str) -> str:
    """Return a log line as a sentence, with a capital and a full stop. A leading node id keeps its case."""
    first = text[0].upper() if text.partition(" ")[0].isalpha() else text[0]
    return f"{first}{text[1:]}{'' if text.endswith('?') else '.'}"


class ChangeLog:
    """Prints what changes in the state of each sidecar, and each notification of Alertmanager."""

    def __init__(self, write: Callable[[str], object]) -> None:
        self._write = write
        self._states: dict[str, list[str]] = {}
        self._notified = 0

    def update(self, views: Views, notifications: Iterable[Notice]) -> None:
        """Print the changes since the last update."""
        for node, view in views.items():
            state, before = facts(view), self._states.get(node, [])
            if changed := [fact for fact in state if fact not in before]:
                self._write(f"sidecar of {node}: {'; '.join(changed)}")
            self._states[node] = state
        for report in list(notifications)[self._notified :]:
            self._notified += 1
            self._write(f"{report.source}: {report.text}")


class _Demo:
    """A running demo. ``received`` collects the stop signals, such as SIGINT, that have arrived."""

    def __init__(
        self,
        cluster: RaftCluster[Any],
        monitoring: DemoMonitoring,
        receiver: Receiver,
        writer: DemoWriter,
        received: Collection[int],
    ) -> None:
        self._cluster = cluster
        self._monitoring = monitoring
        self._receiver = receiver
        self._writer = writer
        self._received = received
        self._lines: deque[str] = deque(maxlen=_LINES)
        self._log = ChangeLog(self._print)
        self._views: Views = {}
        self._faults = NodeFaults(cluster)
        self._latest = Latest()
        self._detection: Stopwatch | None = None
        self._marks: deque[Mark] = deque(maxlen=_LINES)
        self._began = time.monotonic()

    @property
    def elapsed(self) -> float:
        """Seconds since the start."""
        return time.monotonic() - self._began

    def _print(self, text: str) -> None:
        """Print a line with its time, and show it on the page."""
        line = f"{self.elapsed:6.1f} s  {text}"
        self._lines.append(line)
        click.echo(line)

    def _print_addresses(self) -> None:
        """Print a table of the addresses that the user can open."""
        click.echo(f"{'':<14}{'status page':<26}{'node':<24}Raft address")
        for each, node in self._cluster.nodes.items():
            page = f"{self._cluster.sidecars[each].url}/"
            click.echo(f"{each:<14}{page:<26}{node.url:<24}{node.address}")
        for name, url in self._links.items():
            click.echo(f"{name:<14}{url or 'not installed'}")
        click.echo(f"logs          {self._cluster.home}")
        click.echo(f"\nTo query a sidecar in another terminal: {self._command}")
        click.echo(f"To set overrides on a status page, use the token {TOKEN!r}. Press Ctrl-C to stop.\n")

    @property
    def _command(self) -> str:
        """The command that queries a sidecar."""
        return f"{own_command()} status --url {next(iter(self._cluster.sidecars.values())).url}"

    @property
    def _links(self) -> dict[str, str]:
        """The URLs of Prometheus and Alertmanager. A URL is empty if its program is not installed."""
        monitoring = self._monitoring
        return {
            "Prometheus": monitoring.url if monitoring.prometheus else "",
            "Alertmanager": monitoring.alertmanager_url if monitoring.alertmanager else "",
        }

    def watch(self, done: Callable[[], bool]) -> bool:
        """Print changes until ``done`` returns true. Return False if a stop signal arrives before."""
        while not self._received:
            self._check_processes()
            self._views = self._cluster.views()
            self._log.update(self._views, from_alertmanager(self._receiver.notifications))
            if done():
                return True
            time.sleep(_INTERVAL)
        return False

    def play(self, duration: float | None) -> None:
        """Let the user cause faults, for ``duration`` seconds or until a stop signal."""
        typed = Typed(sys.stdin)
        with Playground() as page:
            click.echo(f"Open {page.url}/ to cause faults, and to watch what the sidecars report.\n")
            self._print_addresses()
            click.echo(HELP)

            def done() -> bool:
                self._run_commands([*typed.lines(), *page.commands()])
                page.show(self._status())
                return duration is not None and self.elapsed >= duration

            self.watch(done)

    def _status(self) -> Status:
        now, view = time.time(), best_view(self._views)
        if self._detection is not None:
            self._latest = replace(self._latest, detected=self._detection.describe(now, self._views))
            if self._detection.detected_at == now:
                self._marks.append(Mark(now, "detected"))
        urls = {node: f"{sidecar.url}/" for node, sidecar in self._cluster.sidecars.items()}
        rows = tuple(node_rows(self._views, self._cluster.nodes.values(), urls, self._faults))
        marks = [*self._marks, *pages(from_alertmanager(self._receiver.notifications))]
        return Status(
            nodes=rows,
            latest=self._latest,
            offer=offer(rows, view, in_drill=self._faults.in_drill),
            view=view,
            chart=chart(now, self._writer.recent(), marks),
            alerts=self._monitoring.alerts(),
            links={name: url for name, url in self._links.items() if url},
            command=self._command,
            log=tuple(self._lines),
            actions=ACTIONS,
        )

    def check(self, duration: float | None) -> None:
        """Check that the cluster is healthy: after ``duration``, or else as soon as it is."""
        self._print_addresses()
        if duration is None:
            self.watch(lambda: not self._problems() or self.elapsed >= _HEALTHY_WITHIN)
        else:
            self.watch(lambda: self.elapsed >= duration)
        for node, view in self._views.items():
            click.echo(f"check: sidecar of {node}: {describe(view)}")
        if self._monitoring.prometheus is None:
            click.echo("check: Prometheus is not installed")
        if problems := self._problems():
            raise DemoError(f"check failed: {'; '.join(problems)}")
        click.echo("check: ok")

    def show_fault(self, fault: FaultName, duration: float | None, heal_after: float | None) -> None:
        """Inject a fault into the healthy cluster, and show who detected it.

        With ``heal_after``, end the fault after that time, and wait until all its alerts are resolved.
        """
        self._print_addresses()
        latest = FAULT_AFTER + _HEALTHY_WITHIN
        if not self.watch(
            lambda: self.elapsed >= latest or (self.elapsed >= FAULT_AFTER and not find_problems(self._views))
        ):
            return
        if problems := find_problems(self._views):
            raise DemoError(f"no fault injected, because the cluster is not healthy: {'; '.join(problems)}")
        began = time.time()
        node, text = self._inject(fault)
        self._writer.reset()
        self._print(f"FAULT: {text}")
        causes = [Notice(began, "fault", text)]
        end = self.elapsed + _SHOW_FAULT_FOR if duration is None else duration
        if heal_after is not None:
            heal_at, end = self.elapsed + heal_after, self.elapsed + heal_after + _RESOLVED_WITHIN
            if self.watch(lambda: self.elapsed >= heal_at):
                text = self._faults.apply(f"heal {node.id}")
                self._print(text)
                causes.append(Notice(time.time(), "healed", text))
        self.watch(lambda: self.elapsed >= end or (len(causes) > 1 and self._is_over()))
        self._print_timeline(causes)
        if fault == "stall-store":
            leads = {True: "is still leader", False: "is no longer leader", None: "does not answer"}
            total = self._writer.committed + self._writer.failed
            click.echo(
                f"After {time.time() - began:.0f} s, {node.id} {leads[node.leads()]}. "
                f"{self._writer.committed} of {total} writes were committed."
            )

    def _inject(self, fault: FaultName) -> tuple[RaftNode, str]:
        """Inject a fault, and return the affected node and a description."""
        stall = fault == "stall-store"
        node = self._cluster.leader() if stall else self._cluster.followers()[0]
        text = self._faults.apply(f"{'stall' if stall else fault} {node.id}")
        return node, text.replace(node.id, f"{node.id} ({'leader' if stall else 'follower'})")

    def _run_commands(self, commands: Iterable[str]) -> None:
        for command in commands:
            action, at, self._detection = command.strip().partition(" ")[0], time.time(), None
            try:
                happened = self._faults.apply(command)
            except DemoError as error:
                happened, expected = str(error), ""
            else:
                expected = ACTIONS[action].expected if action in ACTIONS else ""
                if action == "heal":
                    self._marks.append(Mark(at, "healed"))
                elif action != ANSWER:
                    self._marks.append(Mark(at, "fault"))
                    self._detection = Stopwatch(at, self._views)
            self._latest = Latest(_sentence(happened), expected=expected)
            self._print(happened)

    def _is_over(self) -> bool:
        """Return whether the cluster is healthy, and all alerts that fired are resolved."""
        reports = [report.text for report in from_alertmanager(self._receiver.notifications)]
        resolved = sum(RESOLVED in text for text in reports)
        return not find_problems(self._views) and len(reports) == 2 * resolved

    def _print_timeline(self, causes: Sequence[Notice]) -> None:
        since = causes[0].at
        ids = {node.address: node.id for node in self._cluster.nodes.values()}
        raft = [
            report
            for node in self._cluster.nodes.values()
            for report in from_raft(node.id, node.log.read_text().splitlines(), ids)
            if report.at >= since
        ]
        sidecars: list[Notice] = []
        for node, sidecar in self._cluster.sidecars.items():
            with contextlib.suppress(ClientError):
                sidecars += from_sidecar(node, sidecar.client.events(0, MAX_EVENTS, None).entries)
        reports = [*raft, *sidecars, *from_alertmanager(self._receiver.notifications)]
        click.echo()
        for line in format_timeline(merge([*causes, *reports], since), since):
            click.echo(line)
        click.echo("" if raft else "\nhashicorp/raft reported nothing.")

    def _problems(self) -> list[str]:
        """Return why the check fails, including targets that Prometheus can't scrape."""
        problems = find_problems(self._views)
        up, total = self._monitoring.targets_up(), len(self._cluster.sidecars)
        if self._monitoring.prometheus is not None and up != total:
            problems.append(f"Prometheus: expected {total} targets up, got {up}")
        return problems

    def _check_processes(self) -> None:
        """Raise DemoError if a process ended that the demo did not kill."""
        for process in (*self._cluster.processes, *self._monitoring.processes):
            if not process.running and process not in self._faults.killed:
                raise DemoError(f"{process.name} ended unexpectedly; see {process.log}")
