"""The manual shows the recorded command samples, and nothing else in their place."""

import pytest

from generators.samples import MARKER, embedded, pages, recorded


@pytest.mark.parametrize("page", pages(), ids=lambda page: page.name)
def test_a_page_has_the_recorded_samples(page):
    text = page.read_text(encoding="utf-8")
    assert embedded(text, recorded()) == text, "run make docs"


def test_each_sample_is_on_a_page():
    shown = {name for page in pages() for name in MARKER.findall(page.read_text(encoding="utf-8"))}
    assert shown == recorded().keys()


@pytest.mark.parametrize("before", ["", "old\n\nlines\n"])
def test_a_sample_replaces_only_the_content_of_its_block(before):
    page = "Text\n<!-- sample: a -->\n```text\n{}```\n\n```text\nother\n```\n"
    assert embedded(page.format(before), {"a": "$ a \\1\n"}) == page.format("$ a \\1\n")


@pytest.mark.parametrize(
    ("page", "error"),
    [
        ("<!-- sample: b -->\n```text\n```\n", "sample b: expected the file"),
        ("<!-- sample: a -->\n\n```text\n```\n", "sample a: expected a block"),
    ],
)
def test_a_marker_needs_its_sample_and_its_block(page, error):
    with pytest.raises(ValueError, match=error):
        embedded(page, {"a": ""})
