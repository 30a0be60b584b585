"""docs/cli.md matches the commands."""

import re
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from generators.reference import commands as command_reference
from raft_exporter.cli import main
from raft_exporter.cli.flags import FLAGS

PAGE = (Path(__file__).parents[2] / "docs" / "cli.md").read_text()
SECTIONS = dict(re.findall(r"^## `(.+?)`\n(.*?)(?=^## |\Z)", PAGE, re.MULTILINE | re.DOTALL))


def variable(command: str, flag: str) -> str:
    """Return the environment variable that a reader of the page sets for an option."""
    named = re.search(rf"^\| `{flag}[ `].* Variable: `(\w+)`", SECTIONS[command], re.MULTILINE)
    return named[1] if named else re.sub("[ -]+", "_", f"RAFT_EXPORTER_{command}{flag}").upper()


def test_the_page_is_up_to_date() -> None:
    assert command_reference.markdown() == PAGE, "run `make generate`"


def test_each_command_has_a_section() -> None:
    assert [name for name in SECTIONS if " " not in name] == list(main.commands)


def test_each_option_reads_its_documented_environment_variable(monkeypatch: pytest.MonkeyPatch) -> None:
    for context in command_reference.contexts():
        command = context.command_path.removeprefix("raft-exporter ")
        for option in context.command.params:
            if isinstance(option, click.Option):
                name = variable(command, option.opts[0])
                monkeypatch.setenv(name, name)
                assert option.resolve_envvar_value(context) == name


def test_the_environment_variables_set_the_options_of_run(monkeypatch: pytest.MonkeyPatch) -> None:
    flags = re.findall(r"^\| `(--[a-z-]+)[ `]", SECTIONS["run"], re.MULTILINE)
    variables = {flag[2:].replace("-", "_"): variable("run", flag) for flag in flags}
    assert variables.keys() == {"config", "secret_dir", *FLAGS}
    values = dict.fromkeys(variables, "x") | {"log_level": "debug", "log_format": "json"}
    values |= {"system": "dkron", "probe_port": "tcp", "write_probe": "true"}
    received: dict[str, object] = {}

    def receive(**options: object) -> None:
        received.update(options)

    command = main.commands["run"]
    monkeypatch.setattr(command, "callback", receive)
    result = CliRunner().invoke(main, ["run"], env={variables[name]: values[name] for name in variables})
    assert result.exit_code == 0, result.output
    multiple = {
        option.name for option in command.params if isinstance(option, click.Option) and option.multiple
    }
    assert received.pop("write_probe") is True
    del values["write_probe"]
    assert received == {
        name: (value,) if name in multiple else Path(value) if name in {"config", "secret_dir"} else value
        for name, value in values.items()
    }
