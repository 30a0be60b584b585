"""Links to the manual of the last releases keep working."""

import pytest

from tests.test_docs import ROOT, anchors


@pytest.mark.parametrize(("release", "pages"), [("c761314f", "*.md"), ("f4fbe21a", "alerts.md")])
def test_each_anchor_still_exists(released, release, pages):
    old = list((released(release) / "docs").glob(pages))
    assert old
    assert {
        f"{page.name}#{name}" for page in old for name in anchors(page) - anchors(ROOT / "docs" / page.name)
    } == set()
