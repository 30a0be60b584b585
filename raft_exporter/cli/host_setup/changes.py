"""The changes that a host needs, in an order in which ``setup`` can run again after any failure."""

import grp
import os
import pwd
import re
import stat
import subprocess
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.host_setup.contents import SidecarFiles
from raft_exporter.cli.host_setup.files import (
    CERT,
    FILE_NAMES,
    KEY,
    NODE_TOKEN,
    PASSWORD,
    TLS_FILES,
    Content,
    allow_group,
    delete_file,
    new_version,
    old_version,
    read_text,
    replace_together,
    rewrite_file,
    write_file,
)
from raft_exporter.cli.host_setup.join_file import join_text, read_join_file
from raft_exporter.cli.host_setup.own_ca import AUTHORITY_FILE, Authority
from raft_exporter.cli.host_setup.shell import Administrator
from raft_exporter.cli.host_setup.sidecar_config import WRITE_PROBE_LINE
from raft_exporter.cli.host_setup.sidecar_plan import SidecarPlan, own_paths, own_web_file
from raft_exporter.cli.host_setup.systems import POLICY
from raft_exporter.cli.host_setup.write_probe import is_probe_refused
from raft_exporter.cli.host_setup.yaml_edit import with_keys
from raft_exporter.runtime.errors import SetupError, system_reason
from raft_exporter.runtime.units import PLAIN, Unit

_REPLICATED_WITHIN: Final = 15.0
"""Seconds to wait at most until the local server knows a new token or policy rule."""
_PAIR: Final = CERT, KEY
_INSTALL: Final = "install the package, or follow Installation in the manual"


class SetupChange(NamedTuple):
    """One change to the host or the cluster: the text that announces it, and the function that makes it."""

    text: str
    make: Callable[[], object]
    details: Sequence[str] = ()


class _User(NamedTuple):
    """The user of the sidecars."""

    id: int
    group: int

    def is_locked_out_of(self, path: Path) -> bool:
        """Return whether a regular file exists, and its mode does not let this user read it."""
        if path.is_symlink() or not path.exists():
            return False
        found = path.stat()
        if found.st_uid == self.id:
            return not found.st_mode & stat.S_IRUSR
        return not found.st_mode & (stat.S_IRGRP if found.st_gid == self.group else stat.S_IROTH)


def changes_for(plans: Sequence[SidecarPlan], join_file: Path | None) -> list[SetupChange]:
    """Return the changes for these plans, in the order in which they must be made.

    The configuration file comes after the tokens and TLS files, because it marks a sidecar as set up.
    """
    user = _user()
    changes = [change for plan in plans for change in _files(plan, user)]
    issuing = {plan.unit: list(_own_tls(plan, user)) for plan in plans}
    for plan in plans:
        changes += issuing[plan.unit]
        if plan.tls and plan.tls.web_text:
            path = own_web_file(plan.unit)
            text = f"write {path}, for TLS with the files in {plan.tls.folder}, and for the password"
            changes.append(SetupChange(text, partial(write_file, path, plan.tls.web_text, user.group)))
    if join_file is not None:
        changes += _join_file(plans, join_file)
    for plan in plans:
        if plan.config_text:
            write = partial(write_file, plan.unit.config, plan.config_text, user.group)
            changes.append(SetupChange(f"write {plan.unit.config}", write, plan.config_text.splitlines()[1:]))
        if plan.edited_config:
            edit = partial(_edit_config, plan, user.group)
            changes.append(
                SetupChange(f"in {plan.unit.config}, set below node.api", edit, [WRITE_PROBE_LINE])
            )
        if plan.tls and plan.tls.keys:
            lines = [f"{key}: {value}" for key, value in plan.tls.keys.items()]
            set_keys = partial(_set_keys, plan.unit.config, plan.tls.keys)
            changes.append(SetupChange(f"in {plan.unit.config}, set", set_keys, lines))
    return changes + [
        change for plan in plans for change in _service(plan, has_new_certificate=bool(issuing[plan.unit]))
    ]


def delete_old_versions(plan: SidecarPlan) -> None:
    """Delete the backups of the replaced files. Call this once the sidecar works with the new files."""
    for name in plan.files.replaced:
        delete_file(old_version(plan.files.paths[name]))
    delete_file(old_version(plan.unit.config))


def _edit_config(plan: SidecarPlan, group: int) -> None:
    """Turn on the write probe in an existing configuration file, and keep a backup of the old file.

    The backup is deleted only after the sidecar works with the new file. So if this run of ``setup`` fails,
    the next run finds the backup, and knows that the sidecar may still need a restart.
    """
    path = plan.unit.config
    write_file(old_version(path), read_text(path), group)
    rewrite_file(path, plan.edited_config)


def _set_keys(path: Path, keys: Mapping[str, str]) -> None:
    rewrite_file(path, with_keys(read_text(path), keys, path))


def write_files_for_prometheus(plan: SidecarPlan) -> None:
    """Write the password and the CA ahead of all other changes, so that Prometheus can get them first."""
    user = _user()
    _write(plan.files, PASSWORD, user.group)
    for change in _own_tls(plan, user):
        change.make()


def _own_tls(plan: SidecarPlan, user: _User) -> Iterator[SetupChange]:
    """Yield the change that writes the sidecars' own CA and this host's certificate, unless all is right."""
    if plan.tls is None:
        return
    outdated = partial(_outdated_tls_files, plan, user)

    def write() -> None:
        # Decide again, because the members may be known only now, with the new token.
        for path, text in outdated().items():
            write_file(path, text, None if path.name == AUTHORITY_FILE else user.group)

    if names := [path.name for path in outdated()]:
        whose = "a new CA for these sidecars" if plan.tls.has_new_authority else "the sidecars' CA"
        host = ", ".join(plan.own_hosts) or "this host"
        text = f"write {', '.join(names)} in {plan.tls.folder}: {whose}, and a certificate for {host}"
        yield SetupChange(text, write)


def _outdated_tls_files(plan: SidecarPlan, user: _User) -> dict[Path, str]:
    def is_right(path: Path, text: str) -> bool:
        if not path.is_file() or path.read_bytes() != text.encode():
            return False
        if path.name == AUTHORITY_FILE:
            return path.stat().st_uid == os.geteuid() and not path.stat().st_mode & (
                stat.S_IRWXG | stat.S_IRWXO
            )
        return not user.is_locked_out_of(path)

    if plan.tls is None or plan.tls.authority is None:
        return {}
    folder = plan.tls.folder
    wanted = plan.tls.authority.files(folder, plan.certificate_names)
    return {folder / name: text for name, text in wanted.items() if not is_right(folder / name, text)}


def _files(plan: SidecarPlan, user: _User) -> Iterator[SetupChange]:
    files = plan.files
    changing = {*files.missing, *files.replaced}
    if plan.policy_editor:
        yield _probe_rule(plan, plan.policy_editor)
    if plan.administrator:
        changing.add(NODE_TOKEN)
        yield _token(plan, plan.administrator, user.group)
    if not changing.isdisjoint(_PAIR) and files.existing.keys() >= set(_PAIR):
        text = f"replace {files.paths[CERT]} and its key, from {files.wanted[CERT].origin}"
        yield SetupChange(text, partial(_replace_pair, files, user.group))
        changing -= set(_PAIR)
    for name in (name for name in FILE_NAMES if name in files.paths):
        path = files.paths[name]
        if name in changing:
            verb = "replace" if name in files.existing else "write"
            copy = f", from {files.wanted[name].origin}" if name in TLS_FILES else ""
            yield SetupChange(f"{verb} {path}{copy}", partial(_write, files, name, user.group))
        elif path == own_paths(plan.unit)[name] and user.is_locked_out_of(path):
            yield SetupChange(f"let the sidecar read {path}", partial(allow_group, path, user.group))


def _write(files: SidecarFiles, name: str, group: int) -> None:
    _keep_old_version(files, name, group)
    write_file(files.paths[name], files.wanted[name].text, group)
    delete_file(new_version(files.paths[name]))


def _replace_pair(files: SidecarFiles, group: int) -> None:
    for name in _PAIR:
        _keep_old_version(files, name, group)
    old, new = (
        {files.paths[name]: each[name].text for name in _PAIR} for each in (files.existing, files.wanted)
    )
    replace_together(old, new, group)


def _keep_old_version(files: SidecarFiles, name: str, group: int) -> None:
    if old := files.replaced.get(name):
        write_file(old_version(files.paths[name]), old.text, group)


def _token(plan: SidecarPlan, administrator: Administrator, group: int) -> SetupChange:
    system, path = plan.system, new_version(plan.files.paths[NODE_TOKEN])

    def create() -> None:
        secret = administrator.create_token(write_probe=plan.write_probe)
        token = plan.files.wanted[NODE_TOKEN] = Content(f"{secret}\n", str(path))
        write_file(path, token.text, group)
        _await_token(plan)
        # The members may be known only now. In a conversion, Prometheus already has the CA, so that stays.
        if plan.tls and plan.tls.has_new_authority and not plan.tls.is_first:
            plan.tls = plan.tls._replace(authority=Authority.create(plan.all_certificate_names))

    is_new = administrator.policy is None
    what = (
        f"the policy {POLICY} and a token with it" if is_new else f"a token with the existing policy {POLICY}"
    )
    rules = _without_comments(administrator.rules(write_probe=plan.write_probe) or system.policy)
    return SetupChange(f"in {system.title} at {administrator.api.url}, create {what}", create, rules)


def _probe_rule(plan: SidecarPlan, administrator: Administrator) -> SetupChange:
    def add() -> None:
        administrator.add_probe_rule()
        # The local server may not know the new rule yet, so wait until it accepts a write probe. If the
        # sidecar started earlier, the server would refuse its first probe, and the sidecar would wait for
        # minutes before the next one.
        deadline = time.monotonic() + _REPLICATED_WITHIN
        while not plan.administrator and is_probe_refused(plan) and time.monotonic() < deadline:
            time.sleep(0.5)

    text = f"in {plan.system.title} at {administrator.api.url}, add this rule to the policy {POLICY}"
    return SetupChange(text, add, _without_comments(plan.system.probe_rule))


def _without_comments(rules: str) -> list[str]:
    return [line for line in rules.splitlines() if not re.match(r"\s*(#|$)", line)]


def _await_token(plan: SidecarPlan) -> None:
    deadline = time.monotonic() + _REPLICATED_WITHIN
    while True:
        try:
            plan.members = plan.system.members(plan.with_token)
        except SetupError as error:
            if time.monotonic() > deadline:
                hint = f"Check the policy {POLICY}" if error.is_refusal else "Fix that"
                raise SetupError(
                    f"the new token does not work: {error}. {hint}, and run setup again"
                ) from error
            time.sleep(0.5)
        else:
            return


def _join_file(plans: Sequence[SidecarPlan], path: Path) -> Iterator[SetupChange]:
    def text() -> str:
        return join_text({plan.system.name: plan.shared() for plan in plans})

    # Build the join file's text already while planning. If the other hosts could not join with it, the error
    # then comes before anything has changed.
    wanted = text()
    is_current = os.path.lexists(path) and _existing_join_text(path) == wanted
    if not is_current or any(plan.administrator for plan in plans):
        yield SetupChange(f"write {path}, for the other hosts", lambda: write_file(path, text()))


def _existing_join_text(path: Path) -> str:
    with suppress(SetupError):
        if path.is_file():
            return join_text(read_join_file(path))
    raise SetupError(f"{path} exists, and is not a join file: choose another with --export")


def _service(plan: SidecarPlan, *, has_new_certificate: bool) -> Iterator[SetupChange]:
    unit = plan.unit
    if not _systemctl("cat", unit):
        raise SetupError(f"systemd does not run, or has no unit {unit.name}: {_INSTALL}")
    if not _systemctl("is-enabled", unit):
        yield SetupChange(f"enable the unit {unit.name}", partial(_require, "enable", unit))
    if not _systemctl("is-active", unit):
        yield SetupChange(f"start the unit {unit.name}", partial(_require, "start", unit))
    elif (
        plan.config_text
        or plan.files.missing
        or plan.replaced_kinds
        or plan.administrator
        or plan.turns_on_write_probe
        or has_new_certificate
        # A reload would leave the plain connections open.
        or (plan.tls and (plan.tls.converts or plan.tls.keys))
    ):
        yield SetupChange(f"restart the unit {unit.name}", partial(_require, "restart", unit))


def _require(verb: str, unit: Unit) -> None:
    if not _systemctl(verb, unit):
        raise SetupError(f"can't {verb} {unit.name}: see systemctl status {unit.name}, and run setup again")


def _systemctl(verb: str, unit: Unit) -> bool:
    command = ("systemctl", verb, f"{unit.name}.service")
    try:
        return subprocess.run(command, capture_output=True, check=False).returncode == 0  # noqa: S603
    except OSError as error:
        raise SetupError(f"setup needs systemd: systemctl: {system_reason(error)}") from error


def _user() -> _User:
    try:
        return _User(pwd.getpwnam(PLAIN.name).pw_uid, grp.getgrnam(PLAIN.name).gr_gid)
    except KeyError:
        raise SetupError(f"the user or the group {PLAIN.name} is missing: {_INSTALL}") from None
