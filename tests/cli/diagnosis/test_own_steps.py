"""``doctor`` does not send its reader to itself."""

import re
from pathlib import Path

import pytest

from raft_exporter.cli.diagnosis.own_steps import reworded

DOCTOR = "sudo raft-exporter doctor"
NOTIFICATIONS = Path(__file__).parents[2] / "health/texts/notifications.txt"


@pytest.mark.parametrize(
    ("step", "shown"),
    [
        (f"Run {DOCTOR} on n1 (10.0.0.1) to see the log.", "Read the output below to see the log."),
        (f"Run {DOCTOR} --system nomad on n1, and check it.", "Read the output below, and check it."),
        (f"Start n1. If that fails, run {DOCTOR} there.", "Start n1. If that fails, read the output below."),
        (f"Otherwise, run {DOCTOR} there.", "Otherwise, read the output below."),
        (f"Run {DOCTOR} on n1 and on the leader.", f"Read the output below, and run {DOCTOR} on the leader."),
        (f"Run {DOCTOR} on n2 (a) and n1 (b).", f"Read the output below, and run {DOCTOR} on n2."),
        (f"Renew it. {DOCTOR} names the file.", "Renew it. The output below names the file."),
        (f"Start n2. Then run {DOCTOR} there.", None),
        ("Run raft-exporter doctor on n1.", "Read the output below."),
        (f"Run {DOCTOR} on n10.", None),
        (f"Run {DOCTOR} on n1.eu.", None),
        (f"Run {DOCTOR} on each voter.", None),
    ],
)
def test_a_step_for_this_host_points_to_the_output(step, shown):
    assert reworded(step, own={"n1"}, others={"n2"}, about="n1 is down.") == (shown or step)


def test_no_notification_sends_the_reader_to_a_member_on_this_host():
    text = " ".join(NOTIFICATIONS.read_text().split())
    to_member = re.compile(rf"{DOCTOR} (on n\d\b|there)")
    sentences = [each for each in text.split(". ") if to_member.search(each)]
    own = {f"n{number}" for number in range(10)}
    shown = [reworded(each, own=own, others=set(), about="n1") for each in sentences]
    assert (bool(sentences), [each for each in shown if to_member.search(each)]) == (True, [])
