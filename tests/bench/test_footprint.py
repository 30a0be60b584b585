from pathlib import Path

import pytest

from bench.footprint import server_cost
from bench.footprint.command import Figure, compare, lay_out, series
from bench.shared.checkout import baseline_source
from lab.programs import find
from raft_exporter.runtime.errors import DemoError
from tests.bench.commands import last_line


@pytest.mark.parametrize(
    ("pairs", "expected"),
    [
        ([(10.0, 5.0)], (10.0, 5.0, 2.0)),
        ([(10.0, 5.0), (40.0, 10.0), (12.0, 4.0)], (12.0, 5.0, 3.0)),
        ([(1.0, 0.0), (3.0, 0.0)], (2.0, 0.0, None)),
    ],
)
def test_programs_are_compared_within_each_pair(
    pairs: list[tuple[float, float]], expected: tuple[float, float, float | None]
) -> None:
    figure = compare("CPU", pairs, "other")
    assert (figure.sidecar, figure.other, figure.ratio) == expected


@pytest.mark.parametrize(
    ("exposition", "count"),
    [(b"", 0), (b"# HELP a b\n# TYPE a gauge\na 1\n", 1), (b'a{b="c"} 1\n\na{b="#"} 2\n# EOF\n', 2)],
)
def test_series_are_lines_without_comments(exposition: bytes, count: int) -> None:
    assert series(exposition) == count


def test_a_ratio_that_does_not_exist_is_empty() -> None:
    rows = lay_out([Figure("disk", 1234.56, 0.0, None, "other")]).splitlines()
    assert [cell.strip() for cell in rows[-1].split("|")] == ["", "disk", "1,234.6", "0.0", "", "other", ""]


@pytest.mark.lab
def test_an_unknown_commit_is_an_error_of_one_line(tmp_path: Path) -> None:
    with pytest.raises(DemoError, match="git") as error:
        baseline_source("no-such-commit", tmp_path)
    assert "\n" not in str(error.value)


@pytest.mark.slow
def test_footprint_ends_with_one_json_object() -> None:
    find("git")
    result = last_line("footprint", "--only", "start", "--n", "1", "--baseline", "HEAD")
    names = [figure["name"] for figure in result["figures"]]
    assert names == ["start to first scrape, ms", "CPU from start to first scrape, ms", "SIGTERM to exit, ms"]
    assert all(figure["sidecar"] > 0 < figure["other"] for figure in result["figures"])


def test_the_cost_for_a_server_shows_the_spread_and_leaves_out_what_was_not_measured() -> None:
    cost = server_cost.Cost("vault", server_cost.Watcher.SIDECARS, cpu=2.184, writes=[250.0, 180.4, 214.0])
    cells = [each.strip() for each in server_cost.lay_out([cost]).splitlines()[2].split("|")[1:-1]]
    assert cells == ["vault", "sidecars", "", "", "2.18", "", "", "", "", "214 (180 to 250)", "", "", ""]


def test_the_ratio_of_the_writes_has_only_the_noise_that_the_rounds_do_not_share():
    assert server_cost.ratio([90.0, 180.0, 270.0], [100.0, 200.0, 300.0]) == "0.900 ± 0.000"
    assert server_cost.ratio([90.0, 110.0], [100.0, 100.0]) == "1.000 ± 0.200"
