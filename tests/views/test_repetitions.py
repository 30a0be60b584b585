"""The paragraph "Also:" does not repeat the headline in a terminal."""

import pytest
from msgspec.structs import replace
from rich.console import Console, Group

from raft_exporter.views.cluster_view import HealthView
from raft_exporter.views.repetitions import without_repetitions
from raft_exporter.views.terminal.problems import problems
from tests.web.fake_sidecar import offline_check


@pytest.mark.parametrize(
    ("headline", "summary", "is_repeated"),
    [
        ("No writes are possible. The cluster has no leader.", "The cluster has no leader.", True),
        ("n1, n2 and n3 have a full disk.", "n1 has a full disk. Its log is not growing.", True),
        ("10.0.0.2 and 10.0.0.3 have a full disk.", "10.0.0.3's disk is full.", True),
        ("n1 and n2 have a full disk.", "n3's disk is full.", False),
        ("n1 and n2 are unreachable from n3.", "n3 is unreachable.", False),
        ("n1 is unreachable from n2.", "n2 is unreachable from n1.", False),
        ("n1 can't reach n2.", "n2 can't reach n1.", False),
        ("n1 is not sealed.", "n1 is sealed.", False),
        ("n1 is down. n2 is sealed.", "n1 is sealed.", False),
        ("n11 is down.", "n1 is down.", False),
    ],
)
def test_a_summary_is_left_out_only_if_the_headline_says_the_same(headline, summary, is_repeated):
    assert list(without_repetitions([summary], headline)) == ([] if is_repeated else [summary])


def test_a_summary_does_not_repeat_an_earlier_one():
    summaries = ["n1 has a full disk.", "n1's disk is full."]
    assert list(without_repetitions(summaries, "The quorum is lost.")) == summaries[:1]


@pytest.mark.parametrize(
    ("is_terminal", "summaries", "also"),
    [
        (True, ["n3 is sealed."], []),
        (True, ["n3 is sealed.", "n4 is sealed."], ["Also: n4 is sealed."]),
        (False, ["n3 is sealed.", "n4 is sealed."], ["Also: n3 is sealed. n4 is sealed."]),
    ],
)
def test_only_a_pipe_gets_the_repetitions(is_terminal, summaries, also):
    whole = replace(offline_check("n2"), title="n2 and n3 are sealed.", text="Writes work.", action="")
    parts = (replace(whole, summary=each, fold="related") for each in summaries)
    console = Console(width=200, force_terminal=is_terminal, color_system=None)
    with console.capture() as output:
        console.print(Group(*problems(HealthView("warning", (whole, *parts)))))
    assert [line.strip() for line in output.get().splitlines()[1:]] == also
