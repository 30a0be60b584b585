"""The changes that a host needs, in an order in which ``setup`` can run again after any failure."""

from __future__ import annotations

import grp
import os
import re
import subprocess
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Final, NamedTuple

from raft_exporter.cli.host_setup.files import NODE_TOKEN, TLS_FILES, Content, write_file
from raft_exporter.cli.host_setup.join_file import join_text, read_join_file
from raft_exporter.cli.host_setup.plan import SidecarPlan
from raft_exporter.cli.host_setup.shell import Administrator
from raft_exporter.cli.host_setup.systems import POLICY
from raft_exporter.runtime.errors import SetupError, system_reason
from raft_exporter.runtime.units import PLAIN, Unit

_REPLICATED_WITHIN: Final = 15.0
"""Seconds until each server knows a new token."""
_INSTALL: Final = "install the package, or follow the page Installation of the docs"


class SetupChange(NamedTuple):
    """What is shown before a change, and the function that makes it."""

    text: str
    make: Callable[[], object]
    details: Sequence[str] = ()


def changes_for(plans: Sequence[SidecarPlan], join_file: Path | None) -> list[SetupChange]:
    """Return the changes. The configuration comes late, because it marks a sidecar as set up."""
    group = _group()
    changes = [change for plan in plans for change in _files_and_token(plan, group)]
    if join_file is not None:
        changes += _join_file(plans, join_file)
    for plan in plans:
        if plan.config_text:
            write = partial(write_file, plan.unit.config, plan.config_text, group)
            changes.append(SetupChange(f"write {plan.unit.config}", write, plan.config_text.splitlines()[1:]))
    return changes + [change for plan in plans for change in _service(plan)]


def _files_and_token(plan: SidecarPlan, group: int) -> Iterator[SetupChange]:
    for name in plan.missing:
        path = plan.paths[name]
        if plan.administrator and name == NODE_TOKEN:
            yield _token(plan, plan.administrator, group)
        else:
            content = plan.files[name]
            copy = f", from {content.origin}" if name in TLS_FILES else ""
            yield SetupChange(f"write {path}{copy}", partial(write_file, path, content.text, group))


def _token(plan: SidecarPlan, administrator: Administrator, group: int) -> SetupChange:
    system, path = plan.system, plan.paths[NODE_TOKEN]

    def create() -> None:
        plan.files[NODE_TOKEN] = Content(f"{administrator.create_token()}\n", str(path))
        write_file(path, plan.files[NODE_TOKEN].text, group)
        plan.members = _members_with_new_token(plan)

    is_new = administrator.policy is None
    what = (
        f"the policy {POLICY} and a token with it" if is_new else f"a token with the existing policy {POLICY}"
    )
    rules = [
        line
        for line in (administrator.policy or system.policy).splitlines()
        if not re.match(r"\s*(#|$)", line)
    ]
    return SetupChange(
        f"in {system.title} at {administrator.api.url}, create {what}; write it to {path}", create, rules
    )


def _members_with_new_token(plan: SidecarPlan) -> dict[str, bool]:
    deadline = time.monotonic() + _REPLICATED_WITHIN
    while True:
        try:
            return plan.system.members(plan.with_token)
        except SetupError as error:
            if time.monotonic() > deadline:
                hint = f"Check the policy {POLICY}" if error.is_refusal else "Fix that"
                raise SetupError(
                    f"the new token does not work: {error}. {hint}, and run setup again"
                ) from error
        time.sleep(0.5)


def _join_file(plans: Sequence[SidecarPlan], path: Path) -> Iterator[SetupChange]:
    def text() -> str:
        return join_text({plan.system.name: plan.shared() for plan in plans})

    wanted = text()  # it fails before any change if the other hosts can't join
    if not os.path.lexists(path) or _existing_join_text(path) != wanted:
        yield SetupChange(f"write {path}, for the other hosts", lambda: write_file(path, text()))


def _existing_join_text(path: Path) -> str:
    with suppress(SetupError):
        if path.is_file():
            return join_text(read_join_file(path))
    raise SetupError(f"{path} exists, and is not a join file: choose another with --export")


def _service(plan: SidecarPlan) -> Iterator[SetupChange]:
    unit = plan.unit
    if not _systemctl("cat", unit):
        raise SetupError(f"systemd does not run, or has no unit {unit.name}: {_INSTALL}")
    if not _systemctl("is-enabled", unit):
        yield SetupChange(f"enable the unit {unit.name}", partial(_require, "enable", unit))
    if not _systemctl("is-active", unit):
        yield SetupChange(f"start the unit {unit.name}", partial(_require, "start", unit))
    elif plan.config_text or plan.missing:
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


def _group() -> int:
    try:
        return grp.getgrnam(PLAIN.name).gr_gid
    except KeyError:
        raise SetupError(f"the group {PLAIN.name} is missing: {_INSTALL}") from None
