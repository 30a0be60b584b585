"""A service gets the observer by following its README, with each go-metrics."""

import json
import re

import pytest

from lab.programs import find
from raft_exporter.cluster.states import Reason
from tests.observer.go_module import OBSERVER, ROOT, SERVICE, TAG, heartbeats, run

README = (ROOT / "observer/README.md").read_text()
EXAMPLE = (ROOT / "observer/example/main.go").read_text()
RAFT = "github.com/hashicorp/raft"
ARMON = "github.com/armon/go-metrics"
HASHICORP = "github.com/hashicorp/go-metrics"
SINK = "observer.Sink()"
SINK_FOR = "observer.SinkFor[metrics.Label]()"


@pytest.fixture(autouse=True)
def go():
    find("go")


def block(language):
    (found,) = re.findall(rf"^```{language}\n(.*?)^```$", README, re.MULTILINE | re.DOTALL)
    return found


def create(folder, raft, own_metrics=None):
    """Create a service without the observer."""
    required = {RAFT: raft} | ({HASHICORP: own_metrics} if own_metrics else {})
    (folder / "go.mod").write_text(
        "module example.org/service\ngo 1.21\n"
        + "".join(f"require {name} {version}\n" for name, version in required.items())
    )
    (folder / "own.go").write_text("package main\n" + "".join(f'import _ "{name}"\n' for name in required))
    run(folder, "go", "mod", "tidy")


def add_observer(folder, program):
    (folder / "third_party").mkdir()
    (folder / "third_party/raft-exporter").symlink_to(ROOT)
    run(folder, "sh", "-ec", block("sh"))
    assert str(ROOT) not in (folder / "go.mod").read_text()
    (folder / "main.go").write_text(program)
    run(folder, "go", "mod", "tidy")


def versions(folder):
    module = json.loads(run(folder, "go", "mod", "edit", "-json"))
    return {("go", module["Go"]), *((each["Path"], each["Version"]) for each in module["Require"])}


def program_with(metrics, sink):
    text = (SERVICE / "main.go").read_text().replace(f"{HASHICORP}/compat", metrics)
    return text.replace(f"{SINK}}}", f"{sink}}}")


@pytest.mark.lab
def test_the_readme_has_the_whole_example():
    assert block("go") == EXAMPLE


@pytest.mark.lab
def test_the_module_has_the_licence_of_the_project():
    assert (ROOT / "observer/LICENSE").read_bytes() == (ROOT / "LICENSE").read_bytes()


@pytest.mark.lab
def test_each_reason_has_a_constant():
    source = (ROOT / "observer/view.go").read_text()
    assert set(re.findall(r'^\tReason\w+ += "(\w+)"$', source, re.MULTILINE)) == set(Reason)


@pytest.mark.lab
@pytest.mark.parametrize("tags", ["", TAG])
def test_the_observer_does_not_import_compat(tags):
    imported = run(ROOT / "observer", "go", "list", "-deps", f"-tags={tags}", ".").split()
    assert (HASHICORP in imported) == bool(tags)
    assert f"{HASHICORP}/compat" not in imported


@pytest.mark.slow
@pytest.mark.parametrize(
    ("raft", "added"),
    [("v1.3.9", {(HASHICORP, "v0.5.0")}), ("v1.7.0", {(HASHICORP, "v0.5.0")}), ("v1.7.3", set())],
)
def test_the_example_compiles_and_changes_no_version_of_the_service(raft, added, tmp_path):
    create(tmp_path, raft)
    before = versions(tmp_path)
    add_observer(tmp_path, EXAMPLE)
    run(tmp_path, "go", "build", ".")
    assert versions(tmp_path) == before | added | {(OBSERVER, "v0.0.0")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("raft", "own_metrics", "tags", "metrics", "sink"),
    [
        ("v1.3.9", None, "", ARMON, SINK),
        ("v1.7.3", None, "", ARMON, SINK),
        ("v1.7.3", "v0.6.0", TAG, HASHICORP, SINK),
        ("v1.7.0", "v0.7.0", "", ARMON, SINK),
        ("v1.7.0", "v0.7.0", TAG, ARMON, SINK_FOR),
    ],
)
def test_heartbeats_arrive(raft, own_metrics, tags, metrics, sink, *, tmp_path):
    create(tmp_path, raft, own_metrics)
    add_observer(tmp_path, program_with(metrics, sink))
    assert heartbeats(tmp_path, tags) > 0


@pytest.mark.slow
@pytest.mark.parametrize(("tags", "sink"), [("", SINK_FOR), (TAG, SINK)])
def test_hashicorp_go_metrics_0_7_takes_the_sink(tags, sink, tmp_path):
    """No raft 1.7 reports to this version, so the program reports a heartbeat itself."""
    create(tmp_path, "v1.7.0", "v0.7.0")
    (tmp_path / "report.go").write_text(f"""package main
        import ("time"; metrics "{HASHICORP}")
        func init() {{ go func() {{ for range time.Tick(10 * time.Millisecond) {{
            for _, peer := range []string{{"n1", "n2"}} {{
                labels := []metrics.Label{{{{Name: "peer_id", Value: peer}}}}
                metrics.AddSampleWithLabels([]string{{"raft", "replication", "heartbeat"}}, 1, labels)
        }} }} }}() }}""")
    add_observer(tmp_path, program_with(HASHICORP, sink))
    assert heartbeats(tmp_path, tags) > 0
