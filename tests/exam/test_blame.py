"""The rule about blame, with made-up notifications."""

import pytest

from lab.judges.belief import Heard
from lab.judges.blame import Blockade, wrong_blame

ON_N1 = Blockade("firewall", 10.0, 100.0, frozenset({"10.0.0.1"}), frozenset({"10.0.0.2", "10.0.0.11"}))


def reasons(title, text="", at=50.0):
    message = Heard(at, {"alertname": "RaftPartialPartition"}, firing=True, summary=title, description=text)
    return [why for _, why in wrong_blame([message], [ON_N1])]


@pytest.mark.parametrize(
    ("title", "text", "expected"),
    [
        ("10.0.0.1 can't connect.", "Check its firewall.", []),
        ("10.0.0.1 can't connect.", "Do not restart 10.0.0.2 or 10.0.0.11.", []),
        ("10.0.0.2 is unreachable.", "", ["it blames 10.0.0.2"]),
        ("10.0.0.1 is cut off.", "Do not restart 10.0.0.2. Restart 10.0.0.11.", ["it blames 10.0.0.11"]),
        ("The cluster has no leader.", "Check 10.0.0.1.", ["its title does not name 10.0.0.1"]),
    ],
)
def test_a_notification_names_the_host_of_the_firewall_and_no_other(title, text, expected):
    assert reasons(title, text) == expected


def test_a_notification_outside_of_the_blockade_can_have_another_cause():
    assert not reasons("10.0.0.2 is down.", at=5.0)
    assert not reasons("10.0.0.2 is down.", at=105.0)
