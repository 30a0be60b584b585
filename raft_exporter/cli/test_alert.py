"""The command ``test-alert``: follow a test alert from the sidecar to the receiver."""

import time
from collections.abc import Callable
from typing import Final

import click

from raft_exporter.cli.alert_path import scraping
from raft_exporter.cli.alert_path.alertmanagers import Alertmanagers
from raft_exporter.cli.alert_path.prometheus import Prometheus
from raft_exporter.cli.alert_path.server import written
from raft_exporter.cli.duration import Duration
from raft_exporter.cli.output import show
from raft_exporter.cli.sidecar_options import with_client
from raft_exporter.health.checks.node import TEST_ALERT
from raft_exporter.runtime.errors import RaftExporterError
from raft_exporter.web.client import SidecarClient

_INTERVAL: Final = 0.5
_DISCOVERY: Final = 10.0
"""Seconds to wait for Prometheus to list its Alertmanagers.

Prometheus finds them about five seconds after a start or a reload.
"""
_RESEND_DELAY: Final = 60.0
"""Seconds after which Prometheus repeats an alert, by default."""


class _Journey:
    """Follows the test alert through its stages, such as Prometheus, and prints when it arrives at each."""

    def __init__(self, patience: float) -> None:
        self._patience = patience
        self._began = time.monotonic()

    def within_patience(self, condition: Callable[[], bool], longer: float = 0.0) -> bool:
        """Wait for a condition, at most ``--patience`` plus ``longer`` seconds. Return whether it is met."""
        end = time.monotonic() + self._patience + longer
        while not condition():
            if time.monotonic() >= end:
                return False
            time.sleep(_INTERVAL)
        return True

    def arrives(self, stage: str, has_it: Callable[[], bool], why_not: Callable[[], str]) -> None:
        """Wait until ``has_it`` shows that the test alert has reached ``stage``, and print that stage.

        After the timeout, raise an error with the explanation that ``why_not`` returns.
        """
        if not self.within_patience(has_it):
            raise _stuck(why_not())
        self.reached(stage)

    def reached(self, stage: str) -> None:
        """Print that the test alert has reached a stage, with the seconds since the start."""
        show(f"{time.monotonic() - self._began:5.1f} s  {stage}")


def _stuck(reason: str) -> RaftExporterError:
    return RaftExporterError(f"stuck: {reason}")


@click.command(epilog="Example: raft-exporter test-alert --prometheus http://10.0.0.9:9090")
@click.option("--prometheus", default="http://127.0.0.1:9090", show_default=True, help="URL of Prometheus.")
@click.option(
    "--alertmanager",
    multiple=True,
    help="URL of Alertmanager. Repeat it for each instance. Default: those that Prometheus uses.",
)
@click.option(
    "--patience", type=Duration(), default="1m", show_default=True, help="How long to wait for each stage."
)
@with_client
def test_alert(
    client: SidecarClient, *, prometheus: str, alertmanager: tuple[str, ...], patience: float
) -> None:
    """Test alert delivery end to end.

    Sends a critical alert through Prometheus and Alertmanager to your pager, and shows where it gets stuck.
    Also checks the targets, routes and inhibit rules, including those for tickets. Requires the sidecar's
    Unix socket, or RAFT_EXPORTER_TOKEN.
    """
    if refusal := client.change_refusal():
        raise refusal
    monitoring, journey = Prometheus(prometheus), _Journey(patience)
    is_early = monitoring.has_earlier_test()
    urls = [each for each in alertmanager if each] or _discovered(monitoring, patience)
    managers = Alertmanagers(urls) if urls else None
    if is_early or (managers is not None and managers.have_it()):
        raise RaftExporterError(
            "the previous test alert has not resolved yet: try again in two minutes. If it stays, check on "
            "Prometheus' list of targets that it can scrape the sidecars"
        )
    for error in managers.errors if managers else ():
        show(f"warning: the test continues without an Alertmanager: {error}", err=True)
    client.start_test_alert()
    try:
        _follow_to_rule(client, journey, monitoring)
        if managers is None:
            raise _stuck("Prometheus has no Alertmanager. Add one to its alerting block")
        _follow_to_alertmanager(journey, monitoring, managers)
        rules = monitoring.loaded_rules()
        if receivers := managers.ticket_receivers(rules):
            journey.reached(f"a ticket would go to: {receivers}")
        for misfit in managers.misfits(rules):
            show(f"warning: {misfit}", err=True)
        _follow_to_receiver(journey, managers)
        _check_targets(client, journey, monitoring)
    finally:
        client.end_test_alert()
    show(f"The test alert resolves by itself. Check that you received {TEST_ALERT.alert}.")


def _discovered(monitoring: Prometheus, patience: float) -> list[str]:
    """Return the Alertmanagers of Prometheus. If it lists none, wait: it may just have been reloaded."""
    _Journey(min(patience, _DISCOVERY)).within_patience(lambda: bool(monitoring.alertmanagers()))
    return monitoring.alertmanagers()


def _follow_to_rule(client: SidecarClient, journey: _Journey, monitoring: Prometheus) -> None:
    def is_raised() -> bool:
        return any(each.check == TEST_ALERT.name for each in client.health().checks)

    journey.arrives("the sidecar raised it", is_raised, lambda: "the sidecar does not raise it")
    if any(each.check == TEST_ALERT.name and each.muted for each in client.health().checks):
        raise _stuck("an override or maintenance mutes this node's alerts. Run the test on another host")
    journey.arrives(
        "Prometheus scraped it",
        monitoring.has_scraped,
        lambda: f"Prometheus does not scrape this sidecar. See {monitoring.url}/targets",
    )
    journey.arrives("the alert rule fires", monitoring.fires, monitoring.why_not_firing)


def _follow_to_alertmanager(journey: _Journey, monitoring: Prometheus, managers: Alertmanagers) -> None:
    see = f"See {monitoring.url}/status and its log"
    if not journey.within_patience(managers.have_it):
        raise _stuck(f"Alertmanager does not receive it. {see}")
    # If a sidecar sends the alert directly, its copy replaces the copy from Prometheus in Alertmanager. So
    # wait long enough for Prometheus to send the alert again.
    if not journey.within_patience(managers.have_it_from_prometheus, longer=_RESEND_DELAY):
        raise _stuck(f"Alertmanager receives it from the sidecar, but not from Prometheus. {see}")
    journey.reached(f"Alertmanager has it ({managers.urls})")


def _follow_to_receiver(journey: _Journey, managers: Alertmanagers) -> None:
    if mistake := managers.dead_end():
        raise _stuck(mistake)
    journey.reached(f"its receivers: {managers.receivers()}")
    if rivals := managers.rivals():
        # Alertmanager counts the notifications of all alerts together. So the first one that succeeds can
        # belong to another alert, and the one for the test alert can still fail later.
        journey.reached("other alerts use the same integration, so the test waits for a failure")
        journey.within_patience(lambda: bool(managers.failing()))
    else:
        journey.within_patience(lambda: managers.why_not_accepted() is None)
    if reason := managers.why_not_accepted():
        raise _stuck(reason)
    if rivals := rivals or managers.rivals():
        journey.reached(
            "a notification was accepted, and none failed. Can't tell whether it was this one: "
            f"Alertmanager counts it together with other alerts, such as {rivals[0]}"
        )
    else:
        journey.reached("the receiver accepted a notification")


def _check_targets(client: SidecarClient, journey: _Journey, monitoring: Prometheus) -> None:
    def is_settled() -> bool:
        return not any(each.can_end for each in scraping.findings(client.cluster(), monitoring.targets()))

    journey.within_patience(is_settled)
    view, targets = client.cluster(), monitoring.targets()
    findings = scraping.findings(view, targets)
    for each in findings:
        show(f"{'mistake' if each.is_mistake else 'warning'}: {each.text}", err=True)
    if any(each.is_mistake for each in findings):
        raise RaftExporterError("the test alert was sent, but these mistakes can hide real alerts")
    if not findings:
        labels = " and ".join(map(written, scraping.own_clusters(view, targets)))
        journey.reached(f"Prometheus scrapes the sidecars of all members, and no others, as {labels}")
