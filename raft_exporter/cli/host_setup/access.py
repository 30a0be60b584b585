"""Checks that a sidecar will be able to read its server, and decides whether ``setup`` must create a token.

The checks cover the cluster's identity, the sidecar's token and its client certificate.
"""

import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Final

from raft_exporter.cli.host_setup import shell
from raft_exporter.cli.host_setup.files import CERT, NODE_TOKEN, Content, new_version
from raft_exporter.cli.host_setup.listener import refuse_certificate_of_server
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions, SidecarPlan, how_to_name_token
from raft_exporter.cli.host_setup.systems import POLICY
from raft_exporter.cli.host_setup.write_probe import (
    check_unused_permission,
    is_probe_refused,
    plan_permission,
)
from raft_exporter.config.addresses import parse_address
from raft_exporter.health.inputs.durations import expiry
from raft_exporter.runtime.errors import SetupError
from raft_exporter.sources.certificate_files import chain_end

_MONTH: Final = 30 * 86400.0


def check_access(plan: SidecarPlan, options: SetupOptions) -> None:
    """Check that the sidecar can read its server, and add the cluster's identity and members to the plan.

    This also adds warnings, and decides whether a token must be created. SetupError if the plan can't work.
    """
    system, joined = plan.system, options.joined.get(plan.system.name)
    other = SetupError(f"the {system.title} server on this host is not in the cluster of the join file")
    plan.identity = system.identity(plan.api)
    if joined and not set(joined.identity) & set(plan.identity):
        raise other
    if not joined and _needs_new_token(plan, options):
        plan.administrator = shell.administrator(system, plan.identity)
        # Ignore an error here, because the administrator's token may be allowed to create tokens, but not to
        # read the members.
        with suppress(SetupError):
            plan.members = system.members(plan.administrator.api)
    else:
        plan.members = _members(plan, options)
        plan.warnings += _about_token(plan)
    # Compare the members too. A cluster that was restored from a snapshot has the id and the tokens of the
    # original, so the id alone does not prove that this is the cluster of the join file.
    if joined and not plan.members.keys() & joined.members:
        raise other
    if certificate := plan.files.wanted.get(CERT):
        _check_certificate(plan, certificate)
    if plan.write_probe:
        plan_permission(plan, options)
    if not plan.write_probe:
        check_unused_permission(plan)


def _needs_new_token(plan: SidecarPlan, options: SetupOptions) -> bool:
    files = plan.files
    if NODE_TOKEN not in files.paths or options.token:
        return False
    if NODE_TOKEN not in files.wanted:
        if plan.unit.config.exists() or plan.system.needs_token(plan.api):
            return True
        if plan.is_probe_optional and not shell.has_token(plan.system):
            return False
        return plan.write_probe and is_probe_refused(plan)
    return "token" in options.replace and not _is_renewed(plan)


def _is_renewed(plan: SidecarPlan) -> bool:
    """Return whether an earlier, unfinished run of ``setup`` has already created a new token that works."""
    return plan.files.old_token is not None and bool(plan.system.accessor(plan.with_token))


def _members(plan: SidecarPlan, options: SetupOptions) -> dict[str, bool]:
    """Return the members, as the sidecar would read them."""
    system, token = plan.system, plan.files.wanted.get(NODE_TOKEN)
    try:
        return system.members(plan.with_token)
    except SetupError as error:
        if not error.is_refusal:
            raise
        if token is None:
            raise SetupError(f"{system.title} requires a token: {_how_to_add_token(plan)}") from error
        hint = _how_to_fix_token(plan, token, options)
        raise SetupError(f"{system.title} rejects the token in {token.origin}: {hint}") from error


def _how_to_add_token(plan: SidecarPlan) -> str:
    if NODE_TOKEN in plan.files.paths:
        return "the join file has none. First add a token on the host that has exported it"
    return how_to_name_token(plan)


def _how_to_fix_token(plan: SidecarPlan, token: Content, options: SetupOptions) -> str:
    path = plan.files.paths[NODE_TOKEN]
    if token.origin in {str(path), str(new_version(path))}:
        return "add --replace token"
    if token is options.token:
        return f"it needs the policy {POLICY}"
    return "on a host with a sidecar, run raft-exporter setup --replace token, and use its new join file"


def _about_token(plan: SidecarPlan) -> Iterator[str]:
    """Yield a warning for each problem with the sidecar's token: too few or too many rights, or its expiry.

    SetupError if a new token has all rights.
    """
    system, token, api = plan.system, plan.files.wanted.get(NODE_TOKEN), plan.with_token
    if lacking := " and ".join(system.lacking(api)):
        hint = f"its token needs the policy {POLICY}" if token else _how_to_add_token(plan)
        yield f"without {lacking} in {system.title}, the sidecar misses some faults: {hint}"
    if token is None or not _is_new(plan, NODE_TOKEN):
        return
    if system.is_administrator(api):
        raise SetupError(f"the token in {token.origin} has all rights: expected a read-only token")
    if (left := system.token_end(api) - time.time()) < _MONTH:
        yield (
            f"the token in {token.origin} {expiry(left)}, and the sidecars can't extend that. To get a "
            "lasting one, run setup with --replace token, and without --token-file or --join"
        )
    if others := ", ".join(system.other_policies(api)):
        plan.token_may_write = True
        yield (
            f"the token in {token.origin} may allow writes, with the policy {others}. Each host gets this "
            f"token, so it should have only the read-only policy {POLICY}"
        )


def _check_certificate(plan: SidecarPlan, certificate: Content) -> None:
    if _is_new(plan, CERT) or not plan.unit.config.exists():
        addresses = [*plan.members, *(each for each in plan.identity if ":" in each)]
        refuse_certificate_of_server(certificate, [parse_address(each)[0] for each in addresses])
    if (left := chain_end(certificate.text) - time.time()) < _MONTH:
        plan.warnings.append(
            f"the client certificate in {certificate.origin} {expiry(left)}. The sidecars can't read "
            f"{plan.system.title} after that, so renew it, and run setup with --replace tls"
        )


def _is_new(plan: SidecarPlan, name: str) -> bool:
    return name in plan.files.missing or name in plan.files.replaced
