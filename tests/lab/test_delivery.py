"""The model of Prometheus and Alertmanager."""

from math import inf

from lab.delivery.exports import Labels, Post, Texts
from lab.delivery.setups import Setup, deliver
from tests.cluster.story import examples
from tests.lab.exports import exported

AT_RISK, LOST = "RaftQuorumAtRisk", "RaftQuorumLost"


def test_a_page_goes_on_while_no_sidecar_answers():
    exports = exported(("quorum_at_risk", "", 20, 100))
    exports.scrapes["n1"] |= {50: None, 55: None}
    assert [(each.began, each.ended) for each in deliver(exports).raised] == [(20, 100)]


def test_a_page_outlasts_its_range_while_the_target_is_down():
    exports = exported(("quorum_at_risk", "", 20, 300))
    exports.scrapes["n1"] |= dict.fromkeys(range(50, 300, 5))
    assert [(each.began, each.ended) for each in deliver(exports).raised] == [(20, inf)]


@examples(
    "graver, milder, sent",
    {
        "a page waits for a second": ((inf, inf), (20, 100), [(AT_RISK, 21)]),
        "a lost quorum inhibits it": ((20, 100), (20, 100), [(LOST, 21)]),
        "it outlasts the lost quorum": ((20, 60), (20, 100), [(LOST, 21), (AT_RISK, 91)]),
    },
)
def test_alertmanager_waits_and_inhibits_as_its_file_says(graver, milder, sent):
    heard = deliver(exported(("quorum_lost", "", *graver), ("quorum_at_risk", "", *milder))).heard
    assert [(each.name, each.at) for each in heard if each.firing] == sent


def test_an_alert_that_ends_under_a_cover_is_resolved_when_prometheus_repeats_it():
    heard = deliver(exported(("quorum_lost", "", 60, 135), ("quorum_at_risk", "", 20, 100))).heard
    assert [(each.name, each.at) for each in heard if not each.firing] == [(AT_RISK, 165), (LOST, 166)]


def test_a_direct_alert_lasts_until_the_latest_expiry():
    exports, labels = exported(), Labels(AT_RISK, "critical")
    exports.direct = [Post(10, labels, Texts(), 10, 80), Post(20, labels, Texts(), 20, 30)]
    heard = deliver(exports, Setup(0, direct=True)).heard
    assert [(each.firing, each.at) for each in heard] == [(True, 11), (False, 81)]
