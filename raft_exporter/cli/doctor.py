"""The command ``doctor``."""

import sys
from collections.abc import Iterator, Sequence
from functools import partial
from typing import BinaryIO, Final

import click
from msgspec.structs import replace
from rich.styled import Styled
from rich.table import Table

from raft_exporter.cli.diagnosis import pod
from raft_exporter.cli.diagnosis.context import from_files, from_sidecar, is_local
from raft_exporter.cli.diagnosis.evidence import Diagnosis
from raft_exporter.cli.diagnosis.log_file import LogFile
from raft_exporter.cli.diagnosis.rights import is_locked_out, sudo_note, why_no_answer
from raft_exporter.cli.diagnosis.screen import Section, room_beside, show_sections
from raft_exporter.cli.diagnosis.service import (
    HostService,
    find_service,
    known_services,
    monitored_service,
    named_service,
)
from raft_exporter.cli.diagnosis.snapshots import snapshot_checks
from raft_exporter.cli.host_sidecars import is_on_host
from raft_exporter.cli.other_systems import other_systems
from raft_exporter.cli.sidecar_options import SidecarChoice, with_choice
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.inputs.templates import for_system
from raft_exporter.runtime.errors import ClientError
from raft_exporter.runtime.this_host import pod_namespace
from raft_exporter.views.api_responses import NOT_USED, PLAIN_PORT, Check, TroubledServer
from raft_exporter.views.terminal.problems import Paragraph
from raft_exporter.views.unlimited_ca import SIDECARS_CA
from raft_exporter.web.client import SidecarClient

_RESULTS: Final[dict[bool | None, tuple[str, str]]] = {
    True: ("ok", "green"),
    False: ("FAIL", "red"),
    None: ("-", "dim"),
}
_AFTER_LOSS: Final = (
    "The checks of the sidecar are left out, because the lost data can make them fail. Follow raft-exporter "
    "recovery-plan first."
)
"""A leader with other data rejects the sidecar's token. The usual remedy would only write to that leader."""
_BLIND_SPOT: Final = "can't see"
_UNUSED: Final = {NOT_USED, "not available"}
"""The texts that mark a line of ``doctor`` as being about an optional feature."""


@click.command(epilog="Example: sudo raft-exporter doctor")
@click.option(
    "--all", "show_all", is_flag=True, help="Show all checks and more of the log, even beyond one screen."
)
@click.option("--no-log", is_flag=True, help="Leave out all that comes from a log, as for a bug report.")
@click.option("--unit", help="The server's systemd unit. Default: the one that starts a known program.")
@click.option(
    "--log-file", type=click.File("rb"), help="Read the server log from this file, or - for standard input."
)
@with_choice
def doctor(
    sidecars: SidecarChoice, *, show_all: bool, no_log: bool, unit: str | None, log_file: BinaryIO | None
) -> None:
    """Show what is wrong, what has changed, and what the server log says.

    Below the problem stand up to two of the server's own errors, and up to three facts about this host, such
    as an exit or a changed file. On a host, the command needs root.

    Also checks the sidecar's sources, token, network, clocks and database. The exit code is 1 if such a check
    fails, or the sidecar does not answer. In a terminal, the output fits on one screen. A pipe gets all
    checks.

    The output has the server log from the systemd journal if there is a problem, or was one in the last hour.
    In a terminal, --all always adds that log. During a problem, the command also measures the server's
    process for two seconds.
    """
    log_file = None if no_log else log_file
    is_brief = sys.stdout.isatty() and not show_all
    try:
        client = sidecars.one()
        checkup = client.checkup()
    except ClientError as error:
        # Without the socket, the request has gone to the TCP port. That error says nothing about the sidecar.
        why = "" if is_locked_out(sidecars.url) else why_no_answer(error)
        show_sections(*_without_sidecar(sidecars, unit, log_file, why, no_log=no_log, is_brief=is_brief))
        if why:
            raise
        sys.exit(1)
    server = checkup.server or checkup.troubled
    is_here = server is not None and is_local(client, server)
    context = from_sidecar(client, checkup.load, is_beside_server=is_here)
    diagnosis = Diagnosis(context, is_troubled=checkup.troubled is not None)
    elsewhere = _log_elsewhere(server, client, is_here=is_here) if server else []
    if server and not elsewhere:
        service = monitored_service(server, unit, client.system, checkup.checks)
    else:
        service = named_service(server.command if server else "", unit)
    if log_file:
        diagnosis.log = _read(log_file, [service], diagnosis.times.began).log_of(service, diagnosis.times)
    if server and not elsewhere:
        diagnosis.read_host(service, with_journal=not no_log)
    elif context.namespace:
        diagnosis.read_pod()
    found = [*checkup.checks, *(snapshot_checks(context) if server and not elsewhere else ())]
    checks = [replace(each, hint=for_system(each.hint, client.system)) for each in found]
    has_problem = diagnosis.has_problem
    # Beside a server that is no member, the other failures follow from the first one.
    most = 1 if is_brief and context.is_no_member else len(checks)
    verdict = [*_verdict(checks, checkup.network, most, has_problem=has_problem)]
    verdict += _summary(checks, has_problem=has_problem) if is_brief else []
    details = [] if is_brief else [*_other_checks(checks)]
    if context.has_lost_data:
        verdict, details = [Paragraph(for_system(_AFTER_LOSS, client.system))], []
    first = diagnosis.answer(client.system, is_brief=is_brief) if has_problem else verdict
    first = [*sudo_note(client.system, for_log=has_problem and not no_log and diagnosis.lacks_log), *first]
    after: list[Section] = [verdict] * has_problem
    after += [*details, [*other_systems(sidecars, client, "doctor")]]
    changes = diagnosis.changes(room_beside(first, *after, has_problem=has_problem) if is_brief else None)
    of_log: Section = []
    if log_file or (server and not no_log and (has_problem or (show_all and sys.stdout.isatty()))):
        fits = room_beside(first, changes, *after, has_problem=has_problem) if is_brief else None
        of_log = diagnosis.log_excerpt(fits) if log_file or not elsewhere else elsewhere
    show_sections(first, changes, of_log, *after)
    if any(each.ok is False for each in checks):
        sys.exit(1)


def _read(file: BinaryIO, services: Sequence[HostService], began: float) -> LogFile:
    try:
        return LogFile(file, str(getattr(file, "name", "<stdin>")), services, began)
    except (OSError, ValueError) as error:
        raise click.BadParameter(str(error), param_hint="--log-file") from error


def _without_sidecar(
    sidecars: SidecarChoice,
    unit: str | None,
    log_file: BinaryIO | None,
    why: str,
    *,
    no_log: bool,
    is_brief: bool,
) -> Iterator[Section]:
    """Yield the sections about each server on this host, if the sidecar can't be asked.

    ``why`` is the reason. It is empty if this user lacks the rights, and then only a ``log_file`` is read.
    """
    services = []
    if why and (sidecars.url is None or is_on_host(sidecars.url)):
        services = [find_service("", unit)] if unit else known_services(sidecars.system)
    shown = services or [named_service(profile_of(sidecars.system).command, unit)] * bool(log_file)
    diagnoses = [
        Diagnosis(from_files(sidecars.system or each.program, why), is_troubled=True) for each in shown
    ]
    log = _read(log_file, shown, max(each.times.began for each in diagnoses)) if log_file else None
    for service, diagnosis in zip(shown, diagnoses, strict=True):
        diagnosis.log = log.log_of(service, diagnosis.times) if log else None
        if services:
            diagnosis.read_host(service, with_journal=not no_log)
    lacks_log = not no_log and any(each.lacks_log for each in diagnoses)
    yield sudo_note(sidecars.system, for_sidecar=not why, for_log=lacks_log)
    for service, diagnosis in zip(shown, diagnoses, strict=True):
        yield [f"This is about {service.program}."] * (len(services) > 1)
        yield (answer := diagnosis.answer("", is_brief=is_brief))
        room = partial(room_beside, answer, has_problem=True, servers=len(shown))
        yield (changes := diagnosis.changes(room() if is_brief else None))
        if not no_log:
            yield diagnosis.log_excerpt(room(changes) if is_brief else None)


def _log_elsewhere(server: TroubledServer, client: SidecarClient, *, is_here: bool) -> Section:
    """Return how to get the server log if ``doctor`` can't read it here. Otherwise, the section is empty.

    The server may be on another host. In a pod, one container can't read the log of another.
    """
    if not is_here:
        return [
            for_system(
                f"To see the server log, run sudo raft-exporter doctor on {server.host}.", client.system
            )
        ]
    namespace = pod_namespace()
    return pod.log_command(server.host, namespace) if namespace else []


def _verdict(checks: Sequence[Check], network: str, most: int, *, has_problem: bool) -> Section:
    """Return the first ``most`` checks that fail, or else a line that says that the sidecar works."""
    # During a problem, only the problem and the facts about this host are bold.
    style = "" if has_problem else "bold"
    warning = [Styled(network, "yellow")] if network else []
    if failed := [each for each in checks if each.ok is False]:
        names = ", ".join(dict.fromkeys(each.name for each in failed[most:]))
        rest = [f"These checks fail too: {names}."] if names else []
        return [Styled("Fix this:", style), checks_table(failed[:most]), *rest, *warning]
    text = "The sidecar itself works." if has_problem else "The sidecar works. No check fails."
    return [Styled(text, style), *warning]


def _summary(checks: Sequence[Check], *, has_problem: bool) -> Section:
    """Return a short summary of the checks that do not fail.

    A table shows the hints about unusual settings. One line below it counts the passing checks, and names the
    optional hints, such as those about unused features. During a problem, a plain port and an unlimited CA
    are only named too, to leave the screen to the problem.
    """
    hints = [each for each in checks if each.ok is None and each.hint]
    only_named = {_BLIND_SPOT, PLAIN_PORT, SIDECARS_CA} if has_problem else {_BLIND_SPOT}
    optional = [each for each in hints if each.text in _UNUSED or each.name in only_named]
    notes = [each for each in hints if each not in optional]
    names = dict.fromkeys("blind spots" if each.name == _BLIND_SPOT else each.name for each in optional)
    passed = sum(each.ok is True for each in checks)
    line = f"{passed} {'check passes' if passed == 1 else 'checks pass'}."
    line += f" Optional hints: {', '.join(names)}." * bool(names)
    return [*[checks_table(notes)] * bool(notes), f"{line} To see everything, add --all."]


def _other_checks(checks: Sequence[Check]) -> Iterator[Section]:
    optional = [each for each in checks if each.ok is None and each.hint]
    passed = [each for each in checks if each.ok]
    notes = [each for each in checks if each.ok is None and not each.hint and each.text != NOT_USED]
    for title, section in (("Optional:", optional), ("Other checks:", passed + notes)):
        if section:
            yield [title, checks_table(section)]


def checks_table(checks: Sequence[Check]) -> Table:
    """Return the checks as a table. Those with the same hint stand together, and show it once."""
    table = Table(box=None, pad_edge=False, padding=(0, 1), show_header=False)
    table.add_column(no_wrap=True)
    table.add_column(overflow="fold")
    table.add_column(overflow="fold")
    by_hint: dict[str | int, list[Check]] = {}
    for position, check in enumerate(checks):
        by_hint.setdefault(check.hint or position, []).append(check)
    for group in by_hint.values():
        for check in group:
            result, style = _RESULTS[check.ok]
            table.add_row(Styled(result, style), check.name, check.text)
        if group[0].hint:
            table.add_row("", "", Styled(group[0].hint, "italic"))
    return table
