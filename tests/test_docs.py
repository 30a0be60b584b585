"""The documentation: its links, commands, flags, keys, metrics and examples are correct."""

import json
import re
import shlex
import subprocess
import tomllib
from collections.abc import Iterator
from pathlib import Path

import click
import pytest
import yaml

from generators.reference.configuration import SHARED, sections
from lab.guide import GUIDE
from lab.programs import find
from raft_exporter import config
from raft_exporter.cli import main
from raft_exporter.views.metrics import METRICS
from raft_exporter.web import server, stream
from tests.markdown import BLOCK, ROOT, anchors

DOCS = sorted((ROOT / "docs").rglob("*.md"))
PAGES = [
    *(ROOT / name for name in ("README.md", "CONTRIBUTING.md", "CHANGELOG.md", "SECURITY.md")),
    ROOT / "observer" / "README.md",
    ROOT / "DESCRIPTION.md",
    *DOCS,
    *sorted((ROOT / "deploy").rglob("*.md")),
]
MANUAL = [page for page in PAGES if page.name != "CHANGELOG.md"]
"""The changelog also names what is removed."""

pages = pytest.mark.parametrize("page", PAGES, ids=lambda path: str(path.relative_to(ROOT)))


def blocks(text: str, *languages: str) -> list[str]:
    return [content for language, content in BLOCK.findall(text) if language in languages]


@pages
def test_every_link_has_a_target(page: Path) -> None:
    broken = []
    for link in re.findall(r"\]\(([^)\s]+)\)", BLOCK.sub("", page.read_text())):
        if link.startswith(("https://", "http://")):
            continue
        name, _, anchor = link.partition("#")
        target = (page.parent / name).resolve() if name else page
        if not target.exists() or (anchor and anchor not in anchors(target)):
            broken.append(link)
    assert broken == []


def test_the_readme_links_every_page_for_users_and_contributing_every_page_for_developers() -> None:
    readme, contributing = ((ROOT / name).read_text() for name in ("README.md", "CONTRIBUTING.md"))
    for page in DOCS:
        text = contributing if page.parent.name == "development" else readme
        assert f"({page.relative_to(ROOT)})" in text


def test_the_description_of_the_package_links_to_no_file() -> None:
    """A package index shows the description without the files of the repository."""
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    text = (ROOT / project["readme"]).read_text()
    links = re.findall(r'(?:\]\(|\]: |(?:href|src|srcset)=")(\S+)', text)
    assert [link for link in links if not link.startswith("https://")] == []


def commands(text: str) -> Iterator[list[str]]:
    """Yield the arguments of every raft-exporter command in code blocks and in the text."""
    inline = [code for code in re.findall(r"`([^`\n]+)`", BLOCK.sub("", text)) if "--" in code]
    lines = [
        line for block in blocks(text, "sh", "console") for line in block.replace("\\\n", "").splitlines()
    ]
    for line in lines + inline:
        found = re.search(r"^(?:\$ )?(?:\S*/)?raft-exporter ([a-z].*)$", line)
        if found is not None:
            yield shlex.split(re.split(r" [|<>#] ?| &&", found[1])[0])


@pages
def test_every_command_and_flag_exists(page: Path) -> None:
    unknown = []
    for words in commands(page.read_text()):
        command: click.Command | None = main
        names = list(words)
        while isinstance(command, click.Group) and names:
            command = command.commands.get(names.pop(0))
        known = {flag for option in command.params for flag in option.opts} if command else set()
        flags = {word.partition("=")[0] for word in names if word.startswith("--")} - {"--help"}
        if command is None or not flags <= known:
            unknown.append(shlex.join(words))
    assert unknown == []


@pytest.mark.parametrize("page", MANUAL, ids=lambda path: str(path.relative_to(ROOT)))
def test_every_metric_exists(page: Path) -> None:
    exported = {metric.name for metric in METRICS}
    named = set(
        re.findall(r"`(raft_(?:exporter|peer|node|cluster)_[a-z_]+)(?:\{[^`]*\})?`", page.read_text())
    )
    suffixes = ("_bucket", "_sum", "_count")
    assert {name for name in named if name not in exported and not name.endswith(suffixes)} == set()


@pytest.mark.parametrize(
    "page",
    [page for page in MANUAL if page.name not in {"api.md", "protocols.md"}],
    ids=lambda path: path.name,
)
def test_every_configuration_key_exists(page: Path) -> None:
    keys = {
        f"{name}.{field}".replace("[]", "")
        for name, cls in sections()
        if cls not in SHARED
        for field in cls.__struct_fields__
    }
    groups = "node|web|observer|telemetry|probe|reports|policy|store|log"
    named = set(re.findall(rf"`((?:{groups})\.[a-z_]+(?:\.[a-z_]+)*)`", page.read_text()))
    shared = tuple(f"{key}." for key in keys if key.endswith(".tls"))
    assert {
        name for name in named - keys if not name.startswith(shared) and not name.endswith(".py")
    } == set()


CONFIGS = [
    (page, text)
    for page in PAGES
    for text in blocks(page.read_text(), "yaml")
    if re.search(rf"^({'|'.join(config.Config.__struct_fields__)}):", text, re.MULTILINE)
]


def test_every_example_configuration_is_valid() -> None:
    assert len(CONFIGS) >= 3
    for page, text in CONFIGS:
        assert config.parse(text, page.name) != config.Config()


JOBS = [
    pytest.param(text, id=f"{page}-{number}")
    for page in ("deploy/pki/README.md", "docs/fleet.md")
    for number, text in enumerate(blocks((ROOT / page).read_text(), "yaml"))
    if "scrape_configs" in text and "consul_sd_configs" not in text  # promtool is built without Consul
]


@pytest.mark.lab
@pytest.mark.parametrize("text", JOBS)
def test_prometheus_accepts_the_scrape_job(text: str, tmp_path: Path) -> None:
    promtool = find("promtool")
    files = set(re.findall(r"/etc/prometheus/raft/([\w.-]+)", text))
    for name in files:
        (tmp_path / name).touch()
    file = tmp_path / "prometheus.yml"
    file.write_text(text.replace("/etc/prometheus/raft", str(tmp_path)))
    check = [promtool, "check", "config", "--syntax-only", str(file)]
    result = subprocess.run(check, capture_output=True, text=True, check=False)
    assert result.returncode == 0, result.stderr


def test_each_job_for_a_new_user_is_that_of_the_guide() -> None:
    texts = [text for page in MANUAL for text in blocks(page.read_text(), "yaml") if "scrape_configs" in text]
    texts.append((ROOT / "deploy/examples/prometheus.yml").read_text())
    jobs = [job for text in texts for job in yaml.safe_load(text)["scrape_configs"]]
    assert {(job["scrape_interval"], *job["params"]["series"]) for job in jobs} == {("15s", "small")}
    assert GUIDE[1:] == (15, "small")


def test_the_minimum_of_series_has_all_that_the_alerts_and_the_fleet_dashboard_read() -> None:
    (regex,) = re.findall(r"regex: (.+)", (ROOT / "docs" / "fleet.md").read_text())
    panels = (ROOT / "grafana" / "dashboards" / "raft-fleet.json").read_text()
    rules = "".join(path.read_text() for path in (ROOT / "rules").glob("*.yml"))
    nested = [each for panel in json.loads(panels)["panels"] for each in panel.get("panels", [panel])]
    shown = json.dumps([panel["targets"] for panel in nested])
    read = {metric.name for metric in METRICS if re.search(rf"\b{metric.name}\b", shown + rules)}
    assert {name for name in read if not re.fullmatch(regex, name)} == set()


def test_the_documented_limits_match_the_code() -> None:
    page = (ROOT / "docs" / "development" / "protocols.md").read_text()
    table = page.partition("\n## Limits of the HTTP server\n")[2].partition("\n## ")[0]
    for limit in (
        f"| {server.MAX_CONNECTIONS};",
        f"| {server.HANDSHAKE_SECONDS:g} s |",
        f"| {server.IDLE_SECONDS:g} s |",
        f"| {server.MAX_HEADERS} fields",
        f"| {server.UNREAD_SECONDS:g} s;",
        f"| {stream.MAX_STREAMS} |",
    ):
        assert limit in table
