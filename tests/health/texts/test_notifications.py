"""The wording of all notifications, in notifications.txt. The other tests check only what a text must name.

After a change, run this file as a module to write them again, and read the difference.
"""

import re
import textwrap
from functools import cache
from pathlib import Path

import pytest

from raft_exporter.cluster.evidence import StatusLost
from raft_exporter.health.alerts.series import LABEL_LENGTH
from raft_exporter.health.checks.check import Cause, Severity
from raft_exporter.health.inputs.sidecar_status import SidecarStatus
from raft_exporter.health.moment.faults import Kind
from raft_exporter.views.terminal.problems import first_and_later
from tests.cluster.story import unanswered
from tests.health.sidecars import Sidecars
from tests.health.texts.notifications import all_causes, worded, writer_of
from tests.health.texts.profiles import KEYS, PROFILES

FILE = Path(__file__).with_name("notifications.txt")


def shown(heading, alert):
    text = textwrap.fill(f"{alert.text} {alert.step}".strip(), 108, break_on_hyphens=False)
    return (
        f"{alert.check.alert} {heading}".strip() + f"\n  prod: {alert.title}\n{textwrap.indent(text, '  ')}\n"
    )


def incident(*, dead=(), sealed=(), stalled="", leader="n1"):
    """Return what notifies after a minute, for the sidecar of n1, or else of n3."""
    sidecars = Sidecars()
    for story in sidecars.stories.values():
        story.sidecar = SidecarStatus(profile=KEYS)
    sidecars.dead, sidecars.leader = {*dead, *sealed}, leader
    for node in sealed:
        sidecars.evidence[node] = [StatusLost(sealed=True)]
    for node in sidecars.stories if stalled else ():
        sidecars.blocked |= {(node, stalled): unanswered}
    sidecars.run(60)
    return [
        each
        for each in sidecars["n3" if "n1" in dead or stalled else "n1"].verdict().problems
        if each.notifies
    ]


INCIDENTS = {
    "a killed follower": {"dead": ["n2"]},
    "a sealed follower": {"sealed": ["n2"]},
    "a killed leader": {"dead": ["n1"], "leader": "n2"},
    "a stalled leader": {"stalled": "n1"},
    "two killed voters": {"dead": ["n2", "n3"], "leader": ""},
    "a killed and a sealed voter": {"dead": ["n2"], "sealed": ["n3"], "leader": ""},
}


def of_all_causes():
    """Yield each notification. The words of each system are shown once for each cause."""
    writers = {system: writer_of(SidecarStatus(profile=each)) for system, each in PROFILES.items()}
    known = set()
    for check, cause in all_causes():
        steps, name = {}, cause.name if isinstance(cause, Cause) else cause
        for system, writer in writers.items():
            if name != "sealed" or writer.inputs.sidecar.profile.has_seal:
                alert = worded(writer, check, cause)
                steps.setdefault(alert.step, (", ".join(filter(None, (name, system))), alert))
        yield from [*steps.values()][: 1 if isinstance(cause, Cause) and name in known else None]
        known.add(name)


@cache
def of_incidents():
    return [(f"for {name}", each) for name, fault in INCIDENTS.items() for each in incident(**fault)]


def written():
    incidents = (shown(heading, alert) for heading, alert in of_incidents())
    causes = (shown(heading and f"({heading})", alert) for heading, alert in of_all_causes())
    return "\n".join(
        ["# Incidents on Vault\n", *incidents, "# Each check and cause, without details\n", *causes]
    )


@pytest.mark.slow
def test_the_notifications_are_those_that_were_read():
    assert written() == FILE.read_text()


def test_each_notification_fits_into_the_labels_and_is_complete():
    for _, alert in of_all_causes():
        assert len(alert.title) <= LABEL_LENGTH * 0.75
        assert len(alert.step) <= LABEL_LENGTH * 1.5  # longer names need the rest of the two labels
        assert alert.step.endswith(".")
        assert "{" not in alert.title + alert.step


def test_no_step_begins_with_a_condition_and_a_copy_precedes_each_loss_of_data():
    for _, alert in of_all_causes():
        assert not alert.step.startswith("If ")
        before, *after = re.split(r"\b(?:empty|move)\b", alert.step)
        assert "copy" in before.lower() or not after, alert.step


@pytest.fixture(scope="module")
def steps_of_causes():
    writers = [writer_of(SidecarStatus(profile=profile)) for profile in PROFILES.values()]
    return {worded(writer, *each).step for writer in writers for each in all_causes()}


def test_a_first_step_has_at_most_one_condition(steps_of_causes):
    steps = steps_of_causes | {alert.step for _, alert in of_incidents()}
    assert [step for step in steps if len(re.findall(r"(?i)\b(?:if|unless)\b", step)) > 1] == []


ORDER = re.compile(
    r"(?:^|\. )(?:(?:On|To) [^,]*, |Also )?(?:add|check|compare|copy|correct|find|follow|free|give|issue|let"
    r"|list|open|ping|raise|read|reduce|renew|repair|restart(?! no)|run|send|start|stop|take|test|try|unseal"
    r"|wait|write)\b",
    re.IGNORECASE,
)
"""The beginning of a sentence that asks for an action, without a condition."""


def test_a_first_step_has_one_action(steps_of_causes):
    """A page about voters with different causes has one such step for each cause."""
    firsts = {first_and_later(step)[0] for step in steps_of_causes}
    assert sorted(step for step in firsts if len(ORDER.findall(step)) > 1) == []


def test_voters_are_joined_with_or_only_in_a_prohibition():
    """In "Keep n1 or n3 running", the reader would take one of them to be enough."""
    assert set(re.findall(r"(\S+ \S+) n\d or n\d", " ".join(written().split()))) == {"not restart"}


def test_a_page_without_a_known_cause_names_the_step_that_shows_the_log():
    names_cause = {"data_lost", "two_clusters", "leader_stalled", "leader_deposed", "test_alert"}
    writer = writer_of(SidecarStatus(profile=KEYS))
    for check, cause in all_causes():
        if (
            check.severity is Severity.CRITICAL
            and check.name not in names_cause
            and cause in {None, Kind.DOWN}
        ):
            step = worded(writer, check, cause).step
            assert re.search(r"raft-exporter doctor on (n\d|each voter)", step), step


@pytest.mark.parametrize(("namespace", "has_sudo"), [("", True), ("prod", False)])
def test_doctor_gets_sudo_on_a_host_and_not_in_a_pod(namespace, has_sudo):
    writer = writer_of(SidecarStatus(profile=KEYS, namespace=namespace))
    steps = " ".join(worded(writer, *each).step for each in all_causes())
    assert set(map(bool, re.findall("(sudo )?raft-exporter doctor", steps))) == {has_sudo}


def test_each_command_in_the_steps_of_an_instance_selects_its_system():
    writer = writer_of(SidecarStatus(profile=PROFILES["nomad"], instance="nomad"))
    steps = [worded(writer, *each).step for each in all_causes()]
    options = re.findall(r"raft-exporter (?!check-config|test-alert)[a-z-]+(.{,15})", " ".join(steps))
    assert set(options) == {" --system nomad"}
    assert max(map(len, steps)) <= 2 * LABEL_LENGTH - 70


if __name__ == "__main__":
    FILE.write_text(written())
