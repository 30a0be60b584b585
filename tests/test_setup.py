"""scripts/setup creates .venv again if it is not complete. Stubs replace Python's venv, pip and uv."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
PYTHON = f"""#!/bin/sh
case "$*" in
    "-m venv --clear "*) echo create >>"$LOG"; rm -rf "$4"; mkdir -p "$4/bin"; cp "$0" "$4/bin/python" ;;
    "-m pip config list") cat "$LOG.pip.conf" ;;
    "-m pip "*uv.lock) ;;
    "-m uv "*) echo uv >>"$LOG"; [ ! -e "$LOG.interrupt" ] ;;
    "-m pip "*) echo install >>"$LOG"; [ ! -e "$LOG.interrupt" ] ;;
    *) exec '{sys.executable}' "$@" ;;
esac
"""


NEW = ["create", "uv", "install"]
"""The requirements, and then the package itself."""


class Checkout:
    """A checkout with what scripts/setup reads."""

    def __init__(self, home: Path) -> None:
        self.root = home / "my checkout"
        self.pip_fails = home / "log.interrupt"
        self.pip_settings = home / "log.pip.conf"
        self._log = home / "log"
        for name in (
            "scripts/setup",
            "requirements.lock",
            "requirements-dev.lock",
            "pyproject.toml",
            "observer/cmd/raftnode/go.mod",
        ):
            (self.root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, self.root / name)
        # As root, the script would install packages.
        for name, text in {"python": PYTHON, "id": "#!/bin/sh\necho 1000\n"}.items():
            (home / name).write_text(text)
            (home / name).chmod(0o755)
        self._home = home
        self._environment = {
            "PATH": f"{home}:{os.environ['PATH']}",
            "PYTHON": str(home / "python"),
            "LOG": str(self._log),
        }

    def set_up(self, purpose: str = "") -> list[str]:
        """Run scripts/setup, and return what it did to .venv."""
        self._log.write_text("")
        environment = self._environment | {"FOR": purpose}
        subprocess.run([self.root / "scripts" / "setup"], env=environment, check=False, capture_output=True)
        return self._log.read_text().split()

    def missing_packages(self, *needs: str) -> list[str]:
        """Return the packages that the script wants on a machine without any program of the lab."""
        (self._home / "bash_env").write_text('command() { [[ $2 = */python ]] && builtin command "$@"; }')
        environment = self._environment | {"BASH_ENV": str(self._home / "bash_env")}
        command = [self.root / "scripts" / "setup", *needs]
        said = subprocess.run(command, env=environment, check=True, capture_output=True, text=True).stderr
        return said.partition("--no-install-recommends")[2].split()

    def change_requirements(self) -> None:
        with (self.root / "requirements-dev.lock").open("a") as lock:
            lock.write("# changed\n")


@pytest.fixture
def checkout(tmp_path):
    """Return a checkout that is set up."""
    made = Checkout(tmp_path)
    assert made.set_up() == NEW
    return made


def test_a_complete_environment_is_kept(checkout):
    assert checkout.set_up() == []


def test_an_interrupted_set_up_repairs_itself(checkout):
    checkout.change_requirements()
    checkout.pip_fails.touch()
    assert checkout.set_up() == ["uv", "install"]  # pip tries what uv could not do
    checkout.pip_fails.unlink()
    assert checkout.set_up() == NEW
    assert checkout.set_up() == []


def test_changed_requirements_are_installed_into_the_same_environment(checkout):
    checkout.change_requirements()
    assert checkout.set_up() == ["uv", "install"]


def test_with_a_package_index_of_its_own_only_pip_is_used(checkout):
    checkout.pip_settings.write_text("global.index-url='https://mirror.example/simple'")
    checkout.change_requirements()
    assert checkout.set_up() == ["install", "install"]


def test_a_moved_checkout_gets_a_new_environment(checkout):
    checkout.root = checkout.root.rename(checkout.root.with_name("moved"))
    assert checkout.set_up() == NEW


def test_the_demo_needs_less_and_the_tests_add_the_rest(tmp_path):
    checkout = Checkout(tmp_path)
    assert checkout.set_up("demo") == ["create", "install"]
    assert checkout.set_up("demo") == []
    assert checkout.set_up() == ["uv", "install"]
    assert checkout.set_up("demo") == []


def test_only_a_named_need_asks_for_system_packages(checkout):
    assert checkout.missing_packages() == []
    assert checkout.missing_packages("browser", "vmalert") == ["chromium", "victoria-metrics"]


def dry_run(*words):
    options = {"env": {"PATH": os.environ["PATH"]}, "capture_output": True, "text": True}
    return subprocess.run(["make", "--dry-run", *words], cwd=ROOT, check=False, **options)


@pytest.mark.parametrize("target", ["test", "fmt", "generate"])
def test_a_target_that_needs_only_python_names_no_need(target):
    assert [line for line in dry_run(target).stdout.splitlines() if "scripts/setup" in line] == [
        "scripts/setup"
    ]


def test_without_go_its_tests_are_left_out_except_in_ci():
    assert "go test" in dry_run("test", "HAS_GO=yes").stdout
    assert "Left out: the Go tests" in dry_run("test", "HAS_GO=").stdout
    in_ci = dry_run("test", "HAS_GO=", "CI=true")
    assert (in_ci.returncode, "CI requires it" in in_ci.stderr) == (2, True)
