"""Plans the changes with which ``setup`` turns on a sidecar's write probe.

The policy of the sidecar's token must allow the probe's request. An existing configuration file must also get
the key ``node.api.write_probe``.
"""

from collections.abc import Iterator, Sequence

from raft_exporter.cli.host_setup import shell
from raft_exporter.cli.host_setup.files import NODE_TOKEN
from raft_exporter.cli.host_setup.sidecar_config import with_write_probe
from raft_exporter.cli.host_setup.sidecar_plan import SetupOptions, SidecarPlan, how_to_name_token
from raft_exporter.cli.host_setup.systems import POLICY
from raft_exporter.runtime.errors import SetupError, system_reason


def probe_error(plan: SidecarPlan) -> SetupError | None:
    """Send one write probe with the sidecar's token, and return its error, or None if it works.

    The token can't read its own policy, so only this request shows whether it has the permission.
    """
    try:
        plan.system.send_write_probe(plan.with_token)
    except SetupError as error:
        return error
    return None


def is_probe_refused(plan: SidecarPlan) -> bool:
    """Return whether the server refuses a write probe with the sidecar's token."""
    error = probe_error(plan)
    return error is not None and error.is_refusal


def plan_permission(plan: SidecarPlan, options: SetupOptions) -> None:
    """Decide how a sidecar with the write probe gets its permission. SetupError if it can't get it."""
    system, administrator = plan.system, plan.administrator
    plan.why_no_write_probe = system.why_no_write_probe(
        administrator.api if administrator else plan.with_token
    )
    if plan.is_probe_optional and not plan.why_no_write_probe and _lacks_permission(plan):
        plan.why_no_write_probe = (
            f"its token lacks {_permission(plan)}. To get the probe, run setup with --write-probe"
        )
    if plan.why_no_write_probe:
        plan.write_probe = False
    elif administrator is None:
        if not plan.is_probe_optional and (options.wants_write_probe(system.name) or options.token):
            _check_token(plan, options)
    elif administrator.can_add_probe_rule:
        # This run creates a new token for a sidecar that sends the write probe. So add the probe's rule to
        # the policy, even without --write-probe. The old token may have had the permission from a second
        # policy, which the new token will not have.
        plan.policy_editor = administrator
    elif administrator.keeps_other_policy:
        plan.warnings.append(f"for the write probe, the policy {POLICY} needs {_permission(plan)}")


def _lacks_permission(plan: SidecarPlan) -> bool:
    """Return whether the write probe would need a change of an existing token or policy.

    Other clusters can share that policy, such as federated regions, so only ``--write-probe`` changes it.
    """
    if plan.administrator is None:
        return is_probe_refused(plan)
    policy = plan.administrator.policy
    return policy is not None and plan.system.lacks_probe_rule(policy)


def check_unused_permission(plan: SidecarPlan) -> None:
    """Add a warning if the token of a sidecar without the write probe can write.

    For example, federated Nomad regions share their policies. If one region turns on the write probe, the
    tokens of all regions get its permission.
    """
    system, administrator = plan.system, plan.administrator
    if administrator:  # the token does not exist yet, so its policy decides
        rules = administrator.rules(write_probe=False)
        plan.token_may_write, can_write = not system.is_read_only_policy(rules), system.allows_a_write(rules)
    elif plan.token_may_write or NODE_TOKEN not in plan.files.wanted:
        return  # another warning names the token's policies, or the sidecar has no token
    else:
        plan.token_may_write = can_write = system.can_write(plan.with_token)
    if can_write:
        plan.warnings.append(
            f"the token for {system.title} can write, although this sidecar has no write probe. Unless other "
            f"sidecars need that, give the token only the rules of examples/{system.name}/policy.hcl. See "
            "docs/security.md#the-permission-for-the-write-probe"
        )


def _check_token(plan: SidecarPlan, options: SetupOptions) -> None:
    """Test whether an existing or user-supplied token has the permission for the write probe.

    If the server refuses the probe, plan to add the probe's rule to the policy raft-exporter. SetupError if
    ``setup`` can't grant the permission in that way. With ``--join``, a refusal causes only a warning.
    """
    system, token, error = plan.system, plan.files.wanted.get(NODE_TOKEN), probe_error(plan)
    if error is None:
        return
    if not error.is_refusal:
        plan.warnings.append(f"can't test whether the sidecar has {_permission(plan)}: {error}")
        return
    # With --join, a refused write probe causes only a warning. This host should get its sidecar even if the
    # probe can't work yet.
    if system.name in options.joined:
        plan.warnings.append(
            f"{system.title} refuses the write probe, which needs {_permission(plan)}. On a host with an "
            "administrator's token, run raft-exporter setup --write-probe"
        )
        return
    if token is None:
        raise SetupError(f"{system.title} requires a token for the write probe: {how_to_name_token(plan)}")
    plan.policy_editor = _policy_editor(
        plan, options, f"for the write probe, the token in {token.origin} needs {_permission(plan)}"
    )


def _policy_editor(plan: SidecarPlan, options: SetupOptions, needs: str) -> shell.Administrator:
    """Return the administrator who can add the probe's rule to the policy of the sidecar's token.

    SetupError if that is not possible. ``needs`` names the missing permission in the error.
    """
    system = plan.system
    if options.token or not system.has_policy(plan.with_token):
        raise SetupError(f"{needs}: add it, and run setup again")
    administrator = shell.administrator(system, plan.identity, for_token=False)
    if administrator.policy is None or administrator.keeps_other_policy:
        raise SetupError(f"{needs}. The policy {POLICY} differs from ours: add it there, and run setup again")
    if not administrator.can_add_probe_rule:
        raise SetupError(f"{needs}. The policy {POLICY} has it: check whether another policy denies it")
    return administrator


def _permission(plan: SidecarPlan) -> str:
    file = f"examples/{plan.system.name}/policy-write-probe.hcl"
    return f"the permission {plan.system.write_request.permission} ({file})"


def edited_config(plan: SidecarPlan) -> str:
    """Return the existing configuration with ``write_probe: true``. SetupError if it can't be edited."""
    path = plan.unit.config
    advice = "set node.api.write_probe to true there, and restart the sidecar. Then run setup again"
    if path.is_symlink():
        raise SetupError(f"{path} is a link, so setup does not change it: {advice}")
    try:
        text = with_write_probe(path.read_bytes().decode())
    except OSError as error:
        raise SetupError(f"{path}: {system_reason(error)}") from error
    except UnicodeError:
        text = None
    if text is None:
        raise SetupError(f"can't add a key to {path}: {advice}")
    return text


def check_versions(plans: Sequence[SidecarPlan], options: SetupOptions) -> None:
    """Add a warning to each plan whose server can't have the write probe.

    If the user has passed ``--write-probe`` and all servers are too old, raise SetupError instead.
    """
    if options.write_probe and all(plan.why_no_write_probe for plan in plans):
        raise SetupError(f"{plans[0].why_no_write_probe}: run setup without --write-probe")
    for plan in plans:
        if plan.why_no_write_probe:
            plan.warnings.append(f"{plan.unit.name} runs without the probe: {plan.why_no_write_probe}")


def explanation(plans: Sequence[SidecarPlan]) -> Iterator[str]:
    """Yield what the write probe does and costs, for each sidecar that gets it in this run."""
    for plan in plans:
        if plan.turns_on_write_probe or (plan.write_probe and plan.config_text):
            yield (
                f"With the write probe, each sidecar sends a write to {plan.system.title} about every 5 s. "
                "It adds one Raft entry, and changes no data. "
                f"Each server then writes a few GB a day to its disk. {plan.system.probe_cost}"
            ).rstrip()
