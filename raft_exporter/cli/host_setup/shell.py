"""Reads the administrator's address, token and TLS files from the shell, as the system's own command does.

``setup`` needs them to create the sidecar's policy and token.
"""

import os
import ssl
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace

from raft_exporter.cli.host_setup.connection import ServerConnection
from raft_exporter.cli.host_setup.files import CA, CERT, KEY, Content, read_pem, read_secret
from raft_exporter.cli.host_setup.systems import POLICY, ServerSystem
from raft_exporter.runtime.errors import SetupError
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.tls import tls_context


class Administrator(NamedTuple):
    """A connection to the cluster with the administrator's token.

    ``policy`` has the rules of the cluster's existing policy named raft-exporter, or is None if there is
    none.
    """

    system: ServerSystem
    api: ServerConnection
    policy: str | None

    @property
    def keeps_other_policy(self) -> bool:
        """Whether the cluster has a policy named raft-exporter with other rules, which ``setup`` keeps."""
        return self.policy is not None and not self.system.is_our_policy(self.policy)

    @property
    def can_add_probe_rule(self) -> bool:
        """Whether the cluster has our policy without the rule for the write probe."""
        return self.policy is not None and self.rules(write_probe=True) != self.policy

    def rules(self, *, write_probe: bool) -> str:
        """Return the rules that the policy will have after ``setup``.

        The rule for the write probe is added only to a new policy, or to our unchanged policy.
        """
        rules = self.system.policy if self.policy is None else self.policy
        if write_probe and self.system.lacks_probe_rule(rules) and self.system.is_our_policy(rules):
            return f"{rules.rstrip()}\n{self.system.probe_rule}"
        return rules

    def add_probe_rule(self) -> None:
        """Add the rule for the write probe to the existing policy. SetupError if that fails."""
        try:
            self.system.update_policy(self.api, self.rules(write_probe=True))
        except SetupError as error:
            hint = "Use a token that may write policies" if error.is_refusal else "Fix that"
            raise SetupError(
                f"can't change the policy {POLICY}: {error}. {hint}, and run setup again"
            ) from error

    def create_token(self, *, write_probe: bool) -> str:
        """Create the policy unless it exists, and return a new token. SetupError if that fails."""
        try:
            if self.policy is None:
                self.system.create_policy(self.api, self.rules(write_probe=write_probe))
            return self.system.create_token(self.api, has_own_policy=not self.keeps_other_policy)
        except SetupError as error:
            hint = "Use a token that may write policies and create tokens" if error.is_refusal else "Fix that"
            raise SetupError(
                f"can't create the token {POLICY}: {error}. {hint}, and run setup again"
            ) from error


def administrator(system: ServerSystem, identity: list[str], *, for_token: bool = True) -> Administrator:
    """Return a connection with the administrator's token, using the shell's settings such as VAULT_ADDR.

    The token is sent only if the server at that address belongs to the cluster that ``identity`` identifies.

    ``for_token`` changes only the error messages. If it is true, they say that ``setup`` wants to create a
    token. Otherwise, they say that it wants to allow the write probe.
    """
    names, token = system.variables[0], _token(system)
    purpose = f"to create the token for {system.title}"
    alternative = "use --token-file, or --join"
    if not for_token:
        purpose = f"to allow the write probe in {system.title}"
        alternative = f"give the sidecar's token the permission {system.write_request.permission}"
    if token is None:
        raise SetupError(f"{purpose}, set {names.token} (sudo needs -E). Or {alternative}")
    api = _connection(system, identity, purpose)
    api = api._replace(token_header=system.token_header, token=token.token)
    try:
        return Administrator(system, api, system.existing_policy(api))
    except SetupError as error:
        if not error.is_refusal:
            raise
        raise SetupError(
            f"{system.title} rejects the token in {token.origin}: expected an administrator's"
        ) from error


def has_token(system: ServerSystem) -> bool:
    """Return whether the shell has a token for the system's own command."""
    return _token(system) is not None


def address_variables(system: ServerSystem) -> Variables:
    """Return the variables with the address that the system's own command uses."""
    return next((each for each in system.variables if os.environ.get(each.address)), system.variables[0])


def _connection(system: ServerSystem, identity: list[str], purpose: str) -> ServerConnection:
    names = address_variables(system)
    url = names.url_or(system.default_address)
    if url is None:
        raise SetupError(f"{names.address}: expected a URL such as {system.default_address}")
    context = shell_context(system) if url.startswith("https:") else None
    api = ServerConnection(url, context, system.variables[0].tls.server_name)
    try:
        is_ours = bool(set(system.identity(api)) & set(identity))
    except SetupError as error:
        if os.environ.get(names.address):
            raise
        raise SetupError(f"{purpose}, set {names.address}: {error}") from error
    if not is_ours:
        raise SetupError(
            f"{names.address} leads to another cluster than that of the server on this host: {url}"
        )
    return api


def tls_files(system: ServerSystem) -> dict[str, Content]:
    """Return the CAs and the client certificate that the variables name."""
    tls = system.variables[0].tls
    paths = {CA: tls.ca_file, CERT: tls.cert_file, KEY: tls.cert_file and (tls.key_file or tls.cert_file)}
    found = {name: read_pem(name, Path(path)) for name, path in paths.items() if path}
    if CA not in found and (folder := system.variables[0].ca_path):
        files = sorted(filter(Path.is_file, Path(folder).rglob("*")))
        if not files:
            raise SetupError(f"{folder}: expected a directory with CA certificates")
        found[CA] = Content("".join(read_pem(CA, file).text for file in files), folder)
    return found


def shell_context(system: ServerSystem) -> ssl.SSLContext:
    """Return a context that trusts what the system's own command trusts."""
    authorities = tls_files(system).get(CA)
    return tls_context(
        replace(system.variables[0].tls, ca_file=None), authorities.text if authorities else None
    )


def _token(system: ServerSystem) -> Content | None:
    for names in system.variables:
        if secret := names.secret:
            return Content(secret.reveal(), names.token)
    return stored_token(system)


def stored_token(system: ServerSystem) -> Content | None:
    """Return the token in the file that the system's own command reads, as after ``vault login``."""
    if system.name == "consul" and (path := os.environ.get("CONSUL_HTTP_TOKEN_FILE")):
        return read_secret(Path(path))
    after_login = Path(os.path.expanduser("~/.vault-token"))
    return read_secret(after_login) if system.name in {"vault", "openbao"} and after_login.exists() else None
