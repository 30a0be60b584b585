"""The layout of the package (CONTRIBUTING.md): data flows in one direction, and so do imports."""

import ast
import re
import sys
from collections import Counter
from functools import cache
from pathlib import Path
from typing import Final

import pytest

from tests.package_files import PACKAGE, ROOT, modules

LAYERS: Final = (
    *("__main__", "cli", "demo", "sidecar", "conclusions", "web", "views", "storage", "sources", "config"),
    *("health", "cluster", "runtime", "__init__"),
)
"""The layers from top to bottom. A module imports only from its own layer and from lower ones."""

HEALTH: Final = (
    *("__init__", "alert_timers", "inputs", "history", "write_sentences"),
    *("observing.voter_input", "observing.following", "observing.participation", "observing.cause_signs"),
    *("checks", "moment", "maintenance", "observing", "past", "observing.starts", "outages"),
    *("alerts.gravity", "problems", "alerts", "playback", "texts", "alerts.series", "verdict", "episodes"),
    *("pipeline", "advice"),
)
"""The steps of health/ in the order of their imports. A module imports from no later step.

A module belongs to the step of its folder, unless it is listed itself.
"""

DECIDING: Final = ("moment", "past", "problems", "alerts.open_alerts", "playback")
"""The parts of health/ that read only the log, so that all sidecars decide the same."""

WITHOUT_IO = {
    "msgspec",
    "raft_exporter",
    "__future__",
    "bisect",
    "collections",
    "dataclasses",
    "enum",
    "functools",
    "ipaddress",
    "itertools",
    "math",
    "re",
    "shlex",
    "typing",
}


def name_of(path: Path) -> str:
    parts = path.relative_to(PACKAGE.parent).with_suffix("").parts
    return ".".join(parts[:-1] if parts[-1] == "__init__" and len(parts) > 2 else parts)


@cache
def names() -> frozenset[str]:
    return frozenset(map(name_of, modules()))


@cache
def imports(path: Path) -> frozenset[str]:
    """Return the full names of all modules that a file imports, also inside functions."""
    found: set[str] = set()
    for node in ast.walk(ast.parse(path.read_text())):
        if isinstance(node, ast.Import):
            found |= {alias.name for alias in node.names}
        elif isinstance(node, ast.ImportFrom):
            assert node.level == 0, f"{path}: expected absolute imports"
            assert node.module is not None
            full = {f"{node.module}.{alias.name}" for alias in node.names}
            found |= {each if each in names() else node.module for each in full}
    return frozenset(found)


def layer(module: str) -> int:
    parts = module.split(".")
    folder = parts[1] if len(parts) > 1 else "__init__"
    return LAYERS.index(folder)


def is_own(module: str) -> bool:
    return module.split(".", maxsplit=1)[0] == "raft_exporter"


def test_every_folder_belongs_to_a_layer() -> None:
    found = {path.stem for path in PACKAGE.iterdir() if path.name != "__pycache__"}
    assert found == set(LAYERS)


@pytest.mark.parametrize("path", modules(), ids=name_of)
def test_no_module_imports_from_a_higher_layer(path: Path) -> None:
    own_layer = layer(name_of(path))
    assert [module for module in imports(path) if is_own(module) and layer(module) < own_layer] == []


PURE = ("cluster", "health")
CORE = [path for folder in PURE for path in sorted((PACKAGE / folder).rglob("*.py"))]


@pytest.mark.parametrize("path", CORE, ids=name_of)
def test_the_core_imports_no_io_no_clock_and_no_other_folder(path: Path) -> None:
    found = imports(path)
    assert {module.split(".")[0] for module in found} <= WITHOUT_IO
    assert all(module.split(".")[1] in PURE for module in found if is_own(module))


def step(module: str) -> int:
    name = module.removeprefix("raft_exporter.health").removeprefix(".") or "__init__"
    return HEALTH.index(name if name in HEALTH else name.partition(".")[0])


def folders(path: Path) -> set[str]:
    return {each.parent.name for each in path.glob("*/__init__.py")}


def test_every_part_of_health_is_a_step_of_its_data_flow() -> None:
    parts = folders(PACKAGE / "health") | {path.stem for path in PACKAGE.glob("health/*.py")}
    assert parts == {name for name in HEALTH if "." not in name}
    assert {f"raft_exporter.health.{name}" for name in HEALTH if "." in name} <= names()


@pytest.mark.parametrize("path", sorted(PACKAGE.glob("health/**/*.py")), ids=name_of)
def test_no_module_of_health_imports_from_a_later_step(path: Path) -> None:
    found = [module for module in imports(path) if module.startswith("raft_exporter.health")]
    assert [module for module in found if step(module) > step(name_of(path))] == []


@pytest.mark.parametrize(
    ("folder", "readers"), [("inputs", []), ("history", ["slow_writes", "trends", "write_meter"])]
)
def test_in_the_first_steps_few_modules_read_the_cluster_state(folder, readers) -> None:
    paths = sorted(PACKAGE.glob(f"health/{folder}/*.py"))
    assert [path.stem for path in paths if "raft_exporter.cluster.state" in imports(path)] == readers


@pytest.mark.parametrize("part", DECIDING)
def test_a_deciding_layer_does_not_read_the_state_of_its_own_sidecar(part) -> None:
    paths = [path for path in CORE if f"{name_of(path)}.".startswith(f"raft_exporter.health.{part}.")]
    local = {
        "cluster.state",
        "cluster.knowledge",
        "cluster.member",
        "health.inputs.sidecar_status",
        "health.history.trends",
    }
    assert paths
    assert not {module.removeprefix("raft_exporter.") for path in paths for module in imports(path)} & local


def test_the_tests_of_health_have_its_folders() -> None:
    tested = {path.parent.name for path in ROOT.glob("tests/health/*/test_*.py")}
    assert tested == folders(PACKAGE / "health")


def test_there_are_no_circular_imports() -> None:
    graph = {name_of(path): {each for each in imports(path) if is_own(each)} for path in modules()}
    done: set[str] = set()

    def visit(module: str, above: tuple[str, ...]) -> None:
        assert module not in above, " imports ".join((*above, module))
        if module not in done:
            for each in graph.get(module, ()):
                visit(each, (*above, module))
            done.add(module)

    for module in graph:
        visit(module, ())


def test_all_imported_packages_are_dependencies_or_in_the_standard_library() -> None:
    declared = {
        "aiohttp",
        "bcrypt",
        "click",
        "cryptography",
        "markdown_it",
        "msgpack",
        "msgspec",
        "prometheus_client",
        "requests",
        "rich",
        "urllib3",
        "yaml",
    }
    found = {module.split(".")[0] for path in modules() for module in imports(path)}
    assert found - set(sys.stdlib_module_names) - {"raft_exporter"} == declared


def test_make_docs_imports_no_tests():
    recipe = re.search(r"^docs:.*\n((?:\t.*\n)+)", (ROOT / "Makefile").read_text(), re.MULTILINE)[1]
    assert set(re.findall(r" -m (\w+\.\w+)", recipe)) == {"generators.reference", "generators.samples"}
    files = (ROOT / "generators/reference").rglob("*.py")
    found = {module.split(".")[0] for path in files for module in imports(path)}
    assert {name for name in found if (ROOT / name).is_dir()} <= {"raft_exporter", "generators"}


@pytest.mark.parametrize("name", sorted(path.parent.name for path in ROOT.glob("bench/*/__init__.py")))
def test_a_benchmark_imports_no_other_benchmark(name):
    found = {module for path in (ROOT / "bench" / name).rglob("*.py") for module in imports(path)}
    assert {module.split(".")[1] for module in found if module.startswith("bench.")} <= {name, "shared"}


@pytest.mark.parametrize(
    ("folder", "forbidden"), [("lab", {"tests", "bench"}), ("bench", {"tests"}), ("generators", {"tests"})]
)
def test_only_tests_import_tests_and_the_lab_imports_no_benchmark(folder, forbidden):
    files = (ROOT / folder).rglob("*.py")
    assert not {module.split(".")[0] for path in files for module in imports(path)} & forbidden


def test_no_module_imports_a_test_module():
    """What several tests need stands in a module that is named for it."""
    found = [
        f"{path.relative_to(ROOT)}: {module}"
        for path in (ROOT / "tests").rglob("*.py")
        for module in re.findall(r"(?m)^ *(?:from|import) (tests\b.*\btest_\w+).*", path.read_text())
    ]
    assert found == []


def test_no_type_of_the_package_has_the_name_of_another_one():
    found = Counter(
        node.name if isinstance(node, ast.ClassDef) else node.target.id
        for path in modules()
        for node in ast.parse(path.read_text()).body
        if isinstance(node, ast.ClassDef)
        or (isinstance(node, ast.AnnAssign) and "TypeAlias" in ast.dump(node.annotation))
    )
    assert [name for name, count in found.items() if count > 1 and not name.startswith("_")] == []
