"""Links to the manual of the last releases keep working."""

import pytest

from lab.releases import LAST_RELEASE
from tests.markdown import ROOT, anchors


@pytest.mark.parametrize(
    ("release", "pages"), [(LAST_RELEASE, "*.md"), ("0.5.0", "*.md"), ("0.4.0", "alerts.md")]
)
def test_each_anchor_still_exists(released, release, pages):
    old = list((released(release) / "docs").glob(pages))
    assert old
    assert {
        f"{page.name}#{name}" for page in old for name in anchors(page) - anchors(ROOT / "docs" / page.name)
    } == set()
