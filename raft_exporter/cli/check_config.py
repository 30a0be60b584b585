"""The command ``check-config``."""

import os
from collections.abc import Callable, Iterator
from pathlib import Path

import click
from msgspec import Struct
from msgspec.structs import replace

from raft_exporter import config as configuration
from raft_exporter.cli.flags import TOKEN, variables_without_effect
from raft_exporter.config import Config, web_file
from raft_exporter.config.schema import FILE, TlsConfig
from raft_exporter.config.strict_yaml import fields_of, unwrap
from raft_exporter.runtime.errors import ConfigError, RaftExporterError
from raft_exporter.runtime.secret import Secret
from raft_exporter.runtime.text import one_line
from raft_exporter.sources.node_api.client import TokenFile
from raft_exporter.sources.node_sources import check_tls
from raft_exporter.sources.sidecars.trust import ReportTrust
from raft_exporter.sources.tls import tls_context
from raft_exporter.web.access import token_from

_MAX_MEMBERS = 256
"""The supported number of ``peers``. More cause a warning."""


@click.command("check-config", epilog="Example: raft-exporter check-config raft-exporter.yml")
@click.argument("path", type=click.Path(path_type=Path))
@click.option("--syntax-only", is_flag=True, help="Do not check the files that it refers to.")
def check_config(path: Path, *, syntax_only: bool) -> None:
    """Check a configuration file.

    Also checks the files it refers to. A missing directory, as on a build host, is only a warning. The exit
    code is 2 if there are errors.
    """
    for warning in variables_without_effect(os.environ):
        _warn(warning)
    config = configuration.load(path)
    if len(config.peers) > _MAX_MEMBERS:
        _warn(f"{path}: peers: the limit is {_MAX_MEMBERS} members, got {len(config.peers)}")
    if not syntax_only and (faults := list(_faults(_on_this_host(config, f"{path}: "), str(path)))):
        raise ConfigError(faults)
    click.echo(f"{path}: ok")


def _warn(text: str) -> None:
    click.echo(f"warning: {text}", err=True)


def _on_this_host[S: Struct](section: S, place: str) -> S:
    """Return a copy of a configuration section without the file settings that this host can't check.

    A file can't be checked if its folder does not exist here. The function unsets each such setting, and
    prints a warning. ``place`` is the beginning of that warning: the name of the configuration file, and the
    path of the section.
    """
    changes: dict[str, object] = {}
    for field in fields_of(type(section)):
        value = getattr(section, field.name)
        if isinstance(value, Struct):
            changes[field.name] = _on_this_host(value, f"{place}{field.name}.")
        elif isinstance(value, str) and value != field.default and FILE in unwrap(field.type)[1]:
            folder = Path(value).parent
            # Check only absolute paths, because the warning prints the folder. A value that looks like a
            # relative path may be a secret that the user has pasted in place of a file name.
            if folder.is_absolute() and _is_missing(folder):
                _warn(one_line(f"{place}{field.name}: the folder {folder} does not exist"))
                changes[field.name] = None
    if changes.keys() & {"cert_file", "key_file"}:
        # Skip both files, because a certificate and its key can only be checked together.
        changes |= {"cert_file": None, "key_file": None}
    return replace(section, **changes)


def _is_missing(folder: Path) -> bool:
    """Return whether a folder does not exist. One that this user may not open is not missing."""
    try:
        folder.stat()
    except OSError as error:
        return isinstance(error, FileNotFoundError)
    return False


def _faults(config: Config, source: str) -> Iterator[str]:
    """Yield an error for each file that the sidecar can't use. ``source`` is the configuration file."""
    web, api, alertmanager = config.web, config.node.api, config.alertmanager
    token = os.environ.get(TOKEN)
    checks: tuple[tuple[str, Callable[[], object]], ...] = (
        ("", lambda: web_file.load(Path(web.config_file)) if web.config_file else None),
        ("", lambda: token_from(web.token_file, Secret(token) if token else None)),
        ("", lambda: ReportTrust.of(config.reports, ReportTrust())),
        ("", lambda: check_tls(config)),
        ("node.api.token_file: ", lambda: TokenFile(api.token_file).read()),
        ("probe.tls: ", lambda: tls_context(config.probe.tls or TlsConfig())),
        ("alertmanager.token_file: ", lambda: TokenFile(alertmanager.token_file).read()),
        ("alertmanager.tls: ", lambda: tls_context(alertmanager.tls)),
    )
    for key, check in checks:
        try:
            check()
        except ConfigError as error:
            yield from error.faults
        except RaftExporterError as error:
            yield f"{source}: {key}{error}"
