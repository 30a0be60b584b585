"""The receivers and dashboards that users have copied match two sentences, which must never change."""

import re

from tests.health.sidecars import Sidecars


def after_a_repair():
    sidecars = Sidecars()
    sidecars.dead = {"n3"}
    sidecars.run(22).dead = set()
    return sidecars.run(25)["n1"].series["quorum_at_risk", ""]


def test_the_template_for_slack_finds_the_sentence_that_makes_a_message_green():
    assert re.search("All voters work[.]$", after_a_repair().resolution)


def test_the_dashboards_find_the_step_of_a_problem_that_has_ended():
    step = "Run raft-exporter health on a host of the cluster to see the present state."
    assert after_a_repair().problem.step == step
