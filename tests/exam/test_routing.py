"""The rules about a shared pair of Alertmanagers pass on right deliveries, and fail on wrong ones."""

from datetime import UTC, datetime

import pytest

from lab.alertmanager_example import SETTINGS
from lab.company import RECEIVERS, pasted
from lab.judges.history import Rule
from raft_exporter.demo.receiver import Notification, NotifiedAlert
from tests.exam.made_up_histories import broken, history


def sent(began, ended=None, *, receiver="pager", name="RaftQuorumLost"):
    status = "resolved" if ended else "firing"
    times = (datetime.fromtimestamp(each or 0, UTC) for each in (began, ended))
    return Notification(receiver, status, "", (NotifiedAlert(status, {"alertname": name}, {}, *times),))


@pytest.mark.parametrize(
    ("last", "right"),
    [
        pytest.param(sent(100), False, id="the second Alertmanager sends its old state"),
        pytest.param(sent(107), False, id="the second Prometheus still has the alert"),
        pytest.param(sent(170), True, id="a new incident"),
        pytest.param(sent(100, 160), True, id="the all-clear comes twice"),
        pytest.param(sent(100, name="RaftDataLost"), True, id="another alert"),
    ],
)
def test_no_page_comes_again_after_its_all_clear(last, right):
    found = history(notifications=[sent(100), sent(100, 160), last])
    assert broken(found) == ([] if right else [Rule.NOT_AFTER_THE_ALL_CLEAR])


@pytest.mark.parametrize("receiver", RECEIVERS)
def test_no_alert_reaches_a_receiver_of_another_team(receiver):
    assert broken(history(notifications=[sent(100, receiver=receiver)])) == [Rule.OUR_RECEIVERS]


def test_the_company_keeps_its_default_receiver_and_puts_our_routes_before_its_own():
    route = pasted(SETTINGS)["route"]
    assert route["routes"][:-1] == SETTINGS["route"]["routes"]
    assert (route["receiver"], route["routes"][-1]["receiver"]) == RECEIVERS
