"""The runbook that the sidecar serves."""

import html
import io
import re
import tarfile
import tomllib
from pathlib import Path
from urllib.parse import unquote

import pytest

from raft_exporter.health.checks import CHECKS
from raft_exporter.runtime.packaged_files import RUNBOOK_PAGE, manual_pages, manual_text
from raft_exporter.web.runbook import index_page, manual_archive, runbook_page


def test_each_alert_has_its_anchor():
    anchors = set(re.findall(r'<h2 id="([\w-]+)">', runbook_page(manual_text(RUNBOOK_PAGE))))
    assert {check.alert.lower() for check in CHECKS} <= anchors


def test_the_table_of_contents_stands_before_the_first_section_and_has_each_alert():
    page = runbook_page(manual_text(RUNBOOK_PAGE))
    contents = page.partition('id="table-of-contents"')[2].partition("<h2")[0]
    assert {check.alert.lower() for check in CHECKS} <= set(re.findall(r'href="#([\w-]+)"', contents))
    assert '<a href="#if-the-name-server-fails">If the name server fails</a>' in contents


def test_the_index_has_each_chapter_in_the_order_of_the_readme():
    table = (Path(__file__).parents[2] / "README.md").read_text().partition("\n## Documentation\n")[2]
    chapters = re.findall(r"\(docs/([\w-]+\.md)\)", table)
    listed = re.findall(r'<h2><a href="([\w-]+)\.html">', index_page().replace("runbook.html", "alerts.html"))
    assert [f"{each}.md" for each in listed] == chapters
    assert sorted(chapters) == manual_pages()


@pytest.mark.parametrize("name", manual_pages())
def test_no_sentence_announces_a_picture_that_is_left_out(name):
    assert re.findall(r".*:\n+(?:<picture>|!\[)", manual_text(name)) == []


def test_links_lead_to_served_pages_and_never_to_a_copy_of_the_repository():
    page = runbook_page(
        "[a](operations.md#x) [b](#raftnoleader) [c](https://example.com/) [d](alerts.md) [e](../x.yml)"
    )
    assert re.findall(r"<a ([^>]+)>", page.partition("<main")[2]) == [
        'href="operations.html#x"',
        'href="#raftnoleader"',
        'href="https://example.com/"',
        'href="runbook.html"',
    ]
    assert " e (<code>x.yml</code> in the source code)</p>" in page


def test_the_package_has_each_page_of_the_manual():
    project = tomllib.loads((Path(__file__).parents[2] / "pyproject.toml").read_text())
    packed = project["tool"]["hatch"]["build"]["targets"]["wheel"]["force-include"]
    assert {name for name in packed if name.startswith("docs/")} == {
        f"docs/{each}" for each in manual_pages()
    }


def test_each_page_of_the_manual_that_the_runbook_links_to_is_served_with_its_anchors():
    links = set(re.findall(r"\]\((\w+\.md)#?([\w-]*)\)", manual_text(RUNBOOK_PAGE)))
    assert {name for name, _ in links} <= set(manual_pages())
    for name, anchor in links:
        assert f' id="{anchor}' in runbook_page(manual_text(name))


def test_a_page_has_its_title_and_no_pictures():
    page = runbook_page("# A & B\n\n![x](pictures/x.png) text")
    assert "<title>A &amp; B</title>" in page
    assert "<img" not in page
    assert "png" not in runbook_page('<picture>\n  <img src="pictures/x.png">\n</picture>\n\ntext')


def test_a_table_is_aligned_without_inline_styles():
    page = runbook_page("| a | b |\n|---|--:|\n| 1 | 2 |")
    assert '<td class="right">2</td>' in page
    assert "style=" not in page


def test_the_marker_of_a_sample_is_not_shown():
    page = runbook_page("<!-- sample: status -->\n```text\n$ raft-exporter status\n```")
    assert ("sample" in page, "$ raft-exporter status" in page) == (False, True)


def test_an_invisible_anchor_is_rendered_only_without_other_attributes():
    assert '<p><a id="old-name"></a>Text</p>' in runbook_page('<a id="old-name"></a>Text')
    assert "<a id" not in runbook_page('<a id="x" onclick="y"></a>')


def test_html_in_the_text_stays_text():
    page = runbook_page("# <script>alert(1)</script>\n\n## <script>")
    assert ("&lt;script&gt;" in page, "<script" in page) == (True, False)


@pytest.mark.slow
def test_the_published_runbook_has_no_dead_link():
    with tarfile.open(fileobj=io.BytesIO(manual_archive())) as tar:
        files = {each.name: tar.extractfile(each).read().decode() for each in tar}
    anchors = {name: {"", *re.findall(r' id="([^"]+)"', text)} for name, text in files.items()}
    links = [
        (target or name, html.unescape(unquote(anchor)))
        for name, text in files.items()
        for target, anchor in re.findall(r' (?:href|src)="(?!https?:)([^"#]*)#?([^"]*)"', text)
    ]
    assert "recover-a-lost-quorum" in {anchor for _, anchor in links}
    assert [name for name, text in files.items() if re.search(r"<a(?! href=| id=)[ >]", text)] == []
    assert [(name, anchor) for name, anchor in links if anchor not in anchors.get(name, ())] == []
