"""The recovery plan in words, for the system of the cluster."""

import json
import shlex
from collections.abc import Iterable
from pathlib import PurePosixPath
from typing import Final, NamedTuple, TypeAlias

from raft_exporter.cluster.evidence import Suffrage
from raft_exporter.cluster.names import listed
from raft_exporter.cluster.states import REASONS
from raft_exporter.config.profiles import profile_of
from raft_exporter.health.advice.recovery import (
    RecoveryPlan,
    Remedy,
    hangs,
    is_stopped,
    may_be_blocked,
    plan_recovery,
    runs,
)
from raft_exporter.health.checks.causes import EMPTIED
from raft_exporter.health.checks.data_lost import DATA_LOST
from raft_exporter.health.inputs.profile import Profile
from raft_exporter.health.inputs.signs import CHECK_VOLUME, NO_INIT
from raft_exporter.health.inputs.templates import TemplateContext
from raft_exporter.runtime.text import one_line
from raft_exporter.views.api_types import CheckView, ClusterView, HealthView, MemberView, NodeView

Plan: TypeAlias = RecoveryPlan[MemberView]

_NOT_YET: Final = "Do not recover this cluster yet:"
_AGAIN: Final = "Only if that is impossible, stop them, and run raft-exporter recovery-plan again."
_OWN_LIST: Final = (
    "The server does not report its members, so check the voters in the sidecar's settings: if some of them "
    "do not vote, as with redundancy zones, the quorum may be lost."
)
_IF_UNLISTED: Final = (
    'A running voter does not count if it logs "not part of stable configuration". In that case, start '
    "{others}. If that is impossible, stop that voter, and name it as lost too."
)
"""A Vault without a leader does not report its Raft configuration, so only its log shows this fault."""
_KEEP_OFF: Final = (
    "Make sure that no old server can start again, and move any data that is left to a safe place. If a disk "
    "has survived, use it instead of a snapshot."
)
_ANNOUNCE: Final = "Run raft-exporter accept-loss --announce, so that the lost writes send no new page."
_ACCEPT: Final = (
    "When you have saved all that you can, and the page is still open, run raft-exporter accept-loss."
)


class _Handling(NamedTuple):
    """How a person handles the servers during a recovery with ``peers.json``."""

    retire: str
    before_file: str
    after_file: str
    again: str
    replace: str


_ON_HOSTS: Final = _Handling(
    retire="On each host that is still up, disable the service, copy its data directory to a safe place, and "
    "empty it. Stop the sidecars of {lost}, and remove them from the targets of Prometheus.",
    before_file="Stop the service on {survivors}, and make a second copy of its data. Keep both.",
    after_file="Start the service on {survivors}.",
    again="stop the service, put the second copy back, and repeat the previous step",
    replace="Add new servers with empty data directories,",
)
_IN_PODS: Final = _Handling(
    retire="If one of these pods still has its old volume, take a snapshot of that volume. Then delete its "
    "volume claim, and the pod.",
    before_file="Take a snapshot of the volume of {survivors}. A server reads the next file only when it "
    "starts, so write it while the server runs: use kubectl exec -i POD -- tee FILE.",
    after_file="Delete the pod of {survivors}, and keep the volume. Delete several pods in one command.",
    again="restore the volume from its snapshot, and repeat the previous step",
    replace="Let the empty pods join,",
)

_IDS_SINCE: Final = 3
"""The first version of the Raft protocol with server ids. In older ones, peers.json lists addresses."""


def plan_of(view: ClusterView, lost: Iterable[str] = ()) -> Plan:
    """Return the plan for the cluster that a sidecar reports. ``lost`` are the ids of destroyed members."""
    problems = (*view.health.checks, *view.health.confirming)
    blocked = may_be_blocked(
        (problem.check for problem in problems), lost_or_alone=view.quorum.lost or view.health.alone
    )
    return plan_recovery(view.members, set(lost), blocked=blocked, works=bool(view.health.writes))


def data_losses(health: HealthView) -> list[CheckView]:
    """Return the open problems about lost data. While there is one, only :func:`rescue` is safe to follow."""
    return [each for each in (*health.checks, *health.confirming) if each.check == DATA_LOST.name]


def rescue(node: NodeView) -> tuple[str, list[str]]:
    """Return the conclusion and the steps for a cluster that has lost data, like :func:`advice`."""
    steps = [*(_filled(step, node) for step in _profile(node).rescue), _ACCEPT]
    return "This cluster has lost data. To save what is left, and to get it back:", steps


def _filled(step: str, node: NodeView) -> str:
    """Return a step of the profile without placeholders. The commands after an empty line stay unchanged."""
    template, _, commands = step.partition("\n\n")
    text = TemplateContext(["the servers"], profile=_profile(node)).text(template)
    return f"{text}\n\n{commands}\n" if commands else text


def advice(plan: Plan, node: NodeView) -> tuple[str, list[str]]:
    """Return the conclusion of a recovery plan, and the steps to take, in order.

    If a step contains an empty line, the lines after it must be shown unchanged, such as the content of a
    file.
    """
    match plan.remedy:
        case Remedy.NOTHING:
            return "The remaining members are a quorum. The cluster needs no recovery.", []
        case Remedy.REPAIR:
            step = "Enough voters are running, but writes may be blocked. Fix the problem above."
            step += "" if node.reports_members else f" {_OWN_LIST}"
            others = _names((*plan.lost, *plan.unclear))
            unlisted = [_IF_UNLISTED.format(others=others)] if others and node.has_leader is False else []
            return _NOT_YET, [step, *unlisted, f"Repair the voters that it names. {_AGAIN}"]
        case Remedy.UNSEAL:
            sealed = TemplateContext(
                [_name(member) for member in plan.survivors if member.sealed], profile=_profile(node)
            )
            step = sealed.step(_profile(node).unseal or "Unseal {member}.")
            return _NOT_YET, [f"{step} The cluster then recovers by itself, and nothing is lost."]
        case Remedy.START | Remedy.FIND_DATA:
            steps = _start_steps if plan.remedy is Remedy.START else _find_data_steps
            return _NOT_YET, steps(plan, node)
        case Remedy.RESTORE:
            return "No member has its data. Only a snapshot can bring this cluster back:", [
                _ANNOUNCE,
                _KEEP_OFF,
                _filled(_profile(node).restore, node),
            ]
        case Remedy.CLARIFY:
            return _NOT_YET, [one_line(step) for step in _first_checks(plan)]
        case Remedy.REPAIR_SURVIVORS:
            stalled = _names(member for member in plan.voters if hangs(member))
            return _NOT_YET, [
                f"A recovered cluster would need the stalled voters {stalled}. Repair them.",
                _AGAIN,
            ]
        case Remedy.RECOVER:
            return "This cluster has lost its quorum. To recover it:", _steps(plan, node)


def _command(*lost: MemberView) -> str:
    names = [member.name for member in lost]
    arguments = ["--", *names] if any(name.startswith("-") for name in names) else names
    return f"raft-exporter recovery-plan {shlex.join(arguments)}"


def _start_steps(plan: Plan, node: NodeView) -> list[str]:
    start = (
        f"Start {_names(filter(is_stopped, plan.survivors))} with the old data. {_profile(node).after_start}"
    )
    return [
        f"{start.strip()} The cluster then recovers by itself, and nothing is lost.{_old_data(node)}",
        "Only if data is destroyed, run this command again, and name each member that has lost it.",
    ]


def _find_data_steps(plan: Plan, node: NodeView) -> list[str]:
    empty = TemplateContext([*map(_name, plan.empty)], profile=_profile(node))
    return [
        empty.text(f"{EMPTIED.summary} {CHECK_VOLUME} {NO_INIT}"),
        empty.text(
            "If you find the data, restart {member} with it. {after_start} Keep all data directories."
        ),
        one_line(f"Only if the data is gone, plan the recovery: {_command(*plan.lost, *plan.empty)}"),
    ]


def _old_data(node: NodeView) -> str:
    return f" {_profile(node).old_data}".rstrip()


def _first_checks(plan: Plan) -> list[str]:
    """Return the steps to take first if the sidecar can't tell whether some members run or have stopped."""
    why = "; ".join(f"{member.name}: {REASONS[member.reason]}" for member in plan.unclear)
    if running := [member.name for member in plan.unclear if runs(member)]:
        return [
            f"A process answers at the address of {', '.join(running)} ({why}). Run raft-exporter doctor: a "
            "setting of this sidecar can be wrong, and the cluster healthy."
        ]
    return [
        f"This sidecar can't tell whether these members are lost ({why}). Run raft-exporter status on their "
        "hosts. If they run, repair the network or the settings of the sidecar, and change nothing else.",
        "If they are down, start them with the old data.",
        f"Only if they are destroyed, plan the recovery without them: {_command(*plan.lost, *plan.unclear)}",
    ]


def _steps(plan: Plan, node: NodeView) -> list[str]:
    lost, survivors = _names(plan.lost), _names(plan.survivors)
    system = _profile(node)
    unseal = f" {system.after_start}" if system.after_start else ""
    enough = (
        "" if len(plan.lost) == plan.missing_voters else f" The quorum needs {plan.missing_voters} of them."
    )
    first = (
        f"Try to start {lost} with the old data.{unseal}{enough} The cluster then recovers by itself, and "
        f"nothing is lost.{_old_data(node)} Continue only if that is impossible."
    )
    if len(plan.lost) > 1:
        first += " If one of them still has its data, run this command again, and name only the others."
    if not system.peers_file:
        keep = f"Keep {survivors} running, and copy all data directories to a safe place."
        return [first, f"{keep} This program does not read a peers.json.", _ANNOUNCE, system.other_recovery]
    promoted = _names(member for member in plan.voters if member.suffrage is not Suffrage.VOTER)
    promote = (
        f" No voter remains, so {promoted} must vote: remove {system.non_voter_setting}." if promoted else ""
    )
    how = _IN_PODS if node.in_pod else _ON_HOSTS
    return [
        first,
        _save_step(plan, system),
        _ANNOUNCE,
        f"Make sure that {lost} can't start again with the old data. Otherwise, you may get two clusters. "
        + how.retire.format(lost=lost),
        f"Check what you will lose. {_loss(plan)}",
        how.before_file.format(survivors=survivors) + promote,
        _file_step(plan, node),
        f"{how.after_file.format(survivors=survivors)}{unseal} Wait until raft-exporter status shows a "
        f"leader. If none is elected, {how.again}.",
        f"{how.replace} until the cluster has as many voters as before. The alerts about the lost servers "
        "end then.",
    ]


def _save_step(plan: Plan, system: Profile) -> str:
    """Return how to save the survivors' data before they are stopped. Some of it may be only in memory."""
    running = _names(member for member in plan.survivors if not is_stopped(member))
    copy = f"Copy the data directory of {_names(plan.survivors)} to a safe place."
    if system.stale_snapshot and running:
        return (
            f"{copy} Only then, run {system.stale_snapshot} on {running}, with a management token, and keep "
            "the file. Without a leader, that command can fail. Continue in any case."
        )
    return copy


def _loss(plan: Plan) -> str:
    if plan.missing_entries is None:
        return "This sidecar can't compare the logs. The last writes may be lost."
    if plan.missing_entries:
        return (
            f"At their last answers, other members had up to {plan.missing_entries} entries more than "
            f"{_names(plan.voters)}. These entries, and later writes, may be lost."
        )
    return "No remaining voter is known to lack an entry, but the last writes may be lost."


def _file_step(plan: Plan, node: NodeView) -> str:
    """Return the step that says where to write ``peers.json``, and what it must contain.

    The ids must be right: a server accepts a file with a wrong id, but then never elects a leader. So if the
    sidecar does not know the ids, the step says where to read them.
    """
    system = _profile(node)
    on_each = "On each of them" if len(plan.survivors) > 1 else f"On {_names(plan.survivors)}"
    directory = PurePosixPath(one_line(node.server_dir or ""))
    is_known = directory.is_absolute() and "raft/peers.json" in system.peers_file
    path = str(directory / "raft/peers.json") if is_known else system.peers_file
    owner = f"the user {one_line(node.data_owner)}" if node.data_owner else "the user that runs the server"
    note = f"The next file must belong to {owner}, or the server can't read it. "
    note += "The path is that of this host. " if is_known and len(plan.survivors) > 1 else ""
    servers: list[object]
    if node.protocol_version is not None and node.protocol_version < _IDS_SINCE:
        servers = [member.address for member in plan.voters]
    elif system.id_file and any(
        member.id == member.address and not member.raft_id for member in plan.survivors
    ):
        entries = (
            f"- {member.address}, {'voter' if member in plan.voters else 'non-voter'}"
            for member in plan.survivors
        )
        return (
            "This sidecar has no token, so it does not know the ids of the servers. Read the id of each one "
            f"on its host, from {system.id_file}. {note}{on_each}, write a JSON list to {path}. It has "
            "an object for each of these servers, with the keys id, address and non_voter (false for a "
            "voter):\n\n" + "".join(f"{one_line(entry)}\n" for entry in entries)
        )
    else:
        servers = [
            {
                "id": member.raft_id or member.id,
                "address": member.address,
                "non_voter": member not in plan.voters,
            }
            for member in plan.survivors
        ]
    return f"{note}{on_each}, write this to {path}:\n\n{json.dumps(servers, indent=2)}\n"


def _profile(node: NodeView) -> Profile:
    return profile_of(node.product or node.system, auto_unseal=node.auto_unseal)


def _name(member: MemberView) -> str:
    return one_line(member.name)


def _names(members: Iterable[MemberView]) -> str:
    return listed([*map(_name, members)])
