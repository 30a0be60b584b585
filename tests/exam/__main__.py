"""Examines raft-exporter on a secured cluster. See docs/development/examination.md."""

import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback
from contextlib import ExitStack, closing
from math import inf
from pathlib import Path

import click
from msgspec.structs import replace

from lab.judges import judge
from lab.judges.history import RESTART_TIME, History, Step
from lab.programs import MissingError, find
from lab.recordings.traces import AFTER_LAST_ALERT
from lab.servers.cluster import THIS_CHECKOUT, on_own_hosts
from lab.servers.systems import EXAMINED
from lab.servers.variants import VARIANTS, chosen_variant, variants_of
from lab.timeline import Timeline
from lab.writer import Writer
from raft_exporter.cluster.quorum import majority
from raft_exporter.runtime.errors import DemoError
from tests.exam import month, shapes, steps
from tests.exam.examination import Examination, require_examination
from tests.exam.monitor import Monitor
from tests.exam.other_rules.cases import INCIDENTS
from tests.exam.other_rules.rule_sets import needs_consul_exporter
from tests.exam.other_rules.server_metrics import CONSUL_EXPORTER
from tests.exam.other_rules.trial import Trial
from tests.exam.post_mortem import compare_report
from tests.exam.recovery import UnrecoveredError

_STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
_STEP_ERRORS = (DemoError, OSError, subprocess.SubprocessError)


class Run:
    """Runs steps, and reports each violation once. ``options`` are those of ``make exam`` without STEPS."""

    def __init__(self, options, timeline):
        self.options, self.timeline = options, timeline
        shape = options["SHAPE"]
        self.history = History(restart_time=options["RESTART_TIME"], scrape_interval=shape.scrape_interval)
        self.violations, self.errors = [], []

    def step(self, exam, name):
        """Run one step. Routine work begins while the tickets of the last fault end."""
        kind, history = steps.STEPS[name], self.history
        exam.rest(pages_only=kind.routine and not self.options["MONTH"])
        self.judge(time.time())
        voters = 3 if kind.shrinks else len(exam.cluster.servers)
        step = Step(
            name, time.time(), routine=kind.routine, tolerance=voters - majority(voters), splits=kind.splits
        )
        history.steps.append(step)
        exam.random = random.Random(f"{self.options['SEED']} {len(history.steps)}")
        self.timeline.say(f"STEP {len(history.steps)}: {name} (load {os.getloadavg()[0]:.0f})")
        try:
            kind.run(exam)
            exam.expect_claimed_checks(step)
            exam.until_healthy()
        except _STEP_ERRORS as error:
            step.routine = False
            self.fail(error)
            exam.repair()
            exam.until_healthy()
        exam.until_reported()
        step.ended = time.time()
        self.judge(step.ended)

    def judge(self, now):
        new = [each for each in judge.violations(self.history, now) if each not in self.violations]
        if not new:
            return
        self.violations += new
        lines = self.timeline.since(self.history.step_at(min(each.began for each in new)).began)
        for violation in new:
            self.timeline.say(f'VIOLATION of "{violation.rule}": {violation.text}')
        click.echo("".join(f"    | {line}\n" for line in "\n".join(lines).splitlines()), nl=False)
        self.timeline.say(f"repeat it with: {self.command()}")

    def fail(self, error):
        """Report that the examination could not do something. This is no verdict about raft-exporter."""
        self.errors.append(f"{self.history.step_at(inf).name}: {error}")
        self.timeline.note("".join(traceback.format_exception(error)))
        self.timeline.say(f"ERROR in {self.errors[-1]}")

    def command(self):
        options = self.options | {"STEPS": ",".join(each.name for each in self.history.steps)}
        return shlex.join(["make", "exam", *(f"{key}={value}" for key, value in options.items() if value)])

    def _sent(self, step):
        messages = self.history.messages_of(step)
        return ", ".join(f"{each.alert} ({each.receiver}, {each.at - step.began:.0f} s)" for each in messages)

    def summary(self):
        done = [each.name for each in self.history.steps if each.ended < inf]
        acknowledged = sum(each.acknowledged for each in self.history.writes)
        notified = len(self.history.messages)
        return "\n".join(
            [
                f"SUMMARY: {len(done)} steps, {len(self.violations)} violations, {len(self.errors)} errors",
                f"{acknowledged} of {len(self.history.writes)} writes acknowledged, {notified} notifications",
                *(f"{each.name}: {self._sent(each) or 'nothing'}" for each in self.history.steps),
                *(f'violation of "{each.rule}": {each.text}' for each in self.violations),
                *(f"error in {each}" for each in self.errors),
                self.command(),
            ]
        )


def _schedule(exam, seed, seconds):
    """Yield the steps of a seed until the time is over."""
    cluster, generator, end, left = exam.cluster, random.Random(seed), time.time() + seconds, []
    while time.time() < end:
        left = left or steps.shuffled(steps.possible(cluster.kind, cluster.variant), generator)
        yield steps.take_next(left, exam.history, [each.name for each in cluster.servers], time.time())


def _examine(run, home, chosen, seconds, against):
    options, history, timeline = run.options, run.history, run.timeline
    exporter = shlex.split(options["EXPORTER"]) or THIS_CHECKOUT
    system = options["SYSTEM"]
    variant = replace(
        options["SHAPE"].of(options["VARIANT"]),
        scraped=bool(against),
        restart_time=history.restart_time,
        recorded=bool(options["RECORDED"]),
    )
    with ExitStack() as stack:
        cluster = stack.enter_context(
            on_own_hosts(system, variant, home, exporter=exporter, timeline=timeline)
        )
        writer = stack.enter_context(closing(Writer(history.writes, timeline)))
        for server in cluster.servers:
            writer.add(server)
        monitor = stack.enter_context(
            Monitor(cluster, history, timeline, without_inhibition=options["WITHOUT_INHIBITION"])
        )
        stack.callback(_ignore_stop_signals)
        if against:
            trial = Trial(cluster, writer, monitor, history, timeline)
            trial.compare(lambda: run.step(trial, *chosen), against)
            return
        exam = (month.Month if options["MONTH"] else Examination)(cluster, writer, monitor, history, timeline)
        exam.until_reported()
        exam.expect_clean_doctor()
        for name in chosen or _schedule(exam, options["SEED"], seconds):
            run.step(exam, name)
        compare_report(exam)
        exam.rest()
        for name in month.miscounted(history) if options["MONTH"] else ():
            exam.complain(f"{name} sends a wrong number of notifications")
        if variant.recorded:
            time.sleep(AFTER_LAST_ALERT)
            monitor.save_traces()


def _ignore_stop_signals():
    """Let nothing interrupt the end of the processes."""
    for number in _STOP_SIGNALS:
        signal.signal(number, lambda *_: None)


def _stop(number, _):
    _ignore_stop_signals()
    sys.exit(128 + number)


def _exit_if_impossible(system, shape, against):
    try:
        require_examination(system, oldest=shape.oldest)
        if against and needs_consul_exporter(system, against):
            find(CONSUL_EXPORTER)
    except MissingError as missing:
        click.echo(
            f"{'failed' if missing.fails else 'skipped'}: the examination of {system} {missing}", err=True
        )
        sys.exit(2 if missing.fails else 0)


@click.command(help=__doc__)
@click.option("--system", type=click.Choice(list(EXAMINED)), default="openbao", show_default=True)
@click.option("--seed", default=1, show_default=True, help="Chooses the shape, the steps and the servers.")
@click.option("--seconds", default=900, show_default=True, help="No step begins after this time.")
@click.option("--variant", type=click.Choice(list(VARIANTS)), help="Default: the first that the system has.")
@click.option("--shape", "given", default="", help=f"Set parts of the shape, such as {shapes.Shape()}.")
@click.option("--steps", "names", default="", help=f"Run these, with commas: {', '.join(steps.STEPS)}.")
@click.option(
    "--month", "is_month", is_flag=True, help="Run a month's routine work and incidents, and count."
)
@click.option("--day", "is_day", is_flag=True, help="The same with one routine step and two incidents.")
@click.option("--restart-time", default=RESTART_TIME, show_default=True, help="Seconds, for the sidecars.")
@click.option("--without-inhibition", is_flag=True, help="Run Alertmanager without the inhibit rules.")
@click.option("--exporter", default="", help="The raft-exporter command to examine. Default: this checkout.")
@click.option("--logs", type=click.Path(path_type=Path), help="Always keep the logs, in this new directory.")
@click.option("--recorded", is_flag=True, help="Add the traces for a recording to the logs.")
@click.option(
    "--against", type=click.Path(path_type=Path), help="Published rules. tests.exam.other_rules sets it."
)
def main(
    *,
    system,
    seed,
    seconds,
    variant,
    given,
    names,
    is_month,
    is_day,
    restart_time,
    without_inhibition,
    exporter,
    logs,
    recorded,
    against,
):
    variant = chosen_variant(system, variant)
    chosen = names.replace(",", " ").split()
    try:
        shape = shapes.drawn(system, variant, chosen, random.Random(seed), given)
    except ValueError as error:
        raise click.UsageError(f"--shape and --steps: {error}") from error
    if not chosen and (is_month or is_day):
        events = month.events if is_month else month.day
        chosen = events(shapes.possible(system, variant, shape), random.Random(seed))
    if against and not (
        system in INCIDENTS and variant == variants_of(system)[0] and len(chosen) == 1 and logs
    ):
        raise click.UsageError(
            "--against: expected vault or consul, the default variant, one step, and --logs"
        )
    if logs is not None and logs.exists():
        raise click.UsageError(f"--logs: expected a new directory, but {logs} exists")
    _exit_if_impossible(system, shape, against)
    home = (logs or Path(tempfile.mkdtemp(prefix=f"exam-{system}-"))).resolve()
    home.mkdir(parents=True, exist_ok=True)
    options = {"SYSTEM": system, "SEED": seed, "VARIANT": variant, "SHAPE": shape, "EXPORTER": exporter}
    options |= {"MONTH": int(is_month or is_day), "RESTART_TIME": restart_time}
    options |= {"WITHOUT_INHIBITION": int(without_inhibition), "RECORDED": int(recorded)}
    run = Run(options, Timeline(home / "timeline.log"))
    run.timeline.say(f"examination of {system} ({variant}, {shape}), seed {seed}, logs in {home}")
    for number in _STOP_SIGNALS:
        signal.signal(number, _stop)
    try:
        _examine(run, home, chosen, seconds, against)
    except UnrecoveredError:
        run.timeline.say("the cluster has not recovered, so the examination ends")
    except _STEP_ERRORS as error:
        run.fail(error)
    finally:
        run.judge(time.time())
        run.timeline.say(run.summary())
        for image in home.glob("*.img"):
            image.unlink()
    if run.violations or run.errors or logs:
        click.echo(f"logs are in {home}")
    else:
        shutil.rmtree(home)
    sys.exit(1 if run.violations else 2 if run.errors else 0)


if __name__ == "__main__":
    main()
