"""What ``setup`` asks each system, and how it creates the policy and the token."""

import re
from abc import ABC, abstractmethod
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime
from math import inf
from typing import Any, Final

from raft_exporter.cli.host_setup.connection import ServerConnection, field
from raft_exporter.runtime.errors import SetupError
from raft_exporter.runtime.packaged_files import policy_text, write_probe_policy_text
from raft_exporter.sources.node_api.adapter import WriteRequest
from raft_exporter.sources.node_api.consul import ConsulAdapter
from raft_exporter.sources.node_api.environment import Variables
from raft_exporter.sources.node_api.nomad import NomadAdapter
from raft_exporter.sources.node_api.vault import VaultAdapter

POLICY: Final = "raft-exporter"
_DESCRIPTION: Final = "raft-exporter sidecars"
_AGENT_PERMISSIONS: Final = {"agent:read": "/v1/agent/self", "node:read": "/v1/agent/members"}


class ServerSystem(ABC):
    """What ``setup`` knows about one system, such as Vault. Methods raise SetupError if a request fails.

    Methods about "a token" mean the token of the connection ``api``.
    """

    name: str
    title: str
    program: str
    token_header: str
    variables: tuple[Variables, ...]
    """The groups of environment variables that the system's own command reads, in order of precedence."""
    api_ports: tuple[int, ...]
    other_ports: tuple[int, ...]
    """The system's usual ports that have no API.

    ``setup`` avoids these ports, because an HTTP request to one of them shows up in the server log.
    """
    default_address: str
    """The address to which the system's own command connects if no variable is set."""
    revoke: str
    """The command that revokes a token. The token's accessor must be added at its end."""
    write_request: WriteRequest
    """The request of the write probe."""
    probe_cost = ""
    """A sentence about what the write probe costs on this system, besides its Raft entries."""
    earlier_policies: tuple[str, ...] = ()
    """The read-only policies that earlier versions have created. They still work, so ``setup`` keeps them."""
    earlier_probe_rules: tuple[str, ...] = ()
    """The rules for the write probe that earlier versions have stored in the policy. ``setup`` keeps them."""

    @property
    def policy(self) -> str:
        """The read-only policy for the sidecar."""
        return policy_text(self.name)

    @property
    def probe_rule(self) -> str:
        """The rule that the write probe needs in addition to :attr:`policy`."""
        return write_probe_policy_text(self.name)

    def is_read_only_policy(self, rules: str) -> bool:
        """Return whether ``rules`` are the read-only policy of this or an earlier version of ``setup``.

        The comparison ignores white space and comment lines.
        """
        return _bare(rules) in map(_bare, (self.policy, *self.earlier_policies))

    def is_our_policy(self, rules: str) -> bool:
        """Return whether these rules are our read-only policy, with or without rules for the write probe."""
        return self.is_read_only_policy(self._without_probe_rules(rules))

    def lacks_probe_rule(self, rules: str) -> bool:
        """Return whether ``rules`` lack :attr:`probe_rule`."""
        return _bare(self.probe_rule) not in _bare(rules)

    def allows_a_write(self, rules: str) -> bool:
        """Return whether ``rules`` contain :attr:`probe_rule`, or one of :attr:`earlier_probe_rules`."""
        return self._without_probe_rules(rules) != _bare(rules)

    def _without_probe_rules(self, rules: str) -> str:
        rules = _bare(rules)
        for rule in (self.probe_rule, *self.earlier_probe_rules):
            rules = rules.replace(_bare(rule), "")
        return rules

    def has_policy(self, api: ServerConnection) -> bool:
        """Return whether the token of ``api`` has the policy named raft-exporter."""
        return POLICY in self._policies(api)

    def why_no_write_probe(self, api: ServerConnection) -> str:
        """Return why the write probe can't work on this server with any token. Empty if it can."""
        return ""

    def send_write_probe(self, api: ServerConnection) -> None:
        """Send the request of the write probe once. It changes no data."""
        request = self.write_request
        path = request.path_of("setup")
        answer = api.send(request.method, path, request.body)
        # A probe can succeed with an error status: Nomad's probe causes a conflict on purpose.
        if answer.status != request.status:
            api.accepted(path, answer)

    def other_policies(self, api: ServerConnection) -> list[str]:
        """Return the policies of a token that are not known to be read-only."""
        others = [name for name in self._policies(api) if name != POLICY]
        with suppress(SetupError):  # a read-only token may be unable to read its policy
            if (rules := self.existing_policy(api)) is not None and not self.is_our_policy(rules):
                return others or [POLICY]
        return others

    def reports_data_dir(self, api: ServerConnection) -> bool:
        """Return whether the sidecar can learn the data directory from the server."""
        return False

    def lacking(self, api: ServerConnection) -> list[str]:
        """Return the permissions of :attr:`policy` that a token lacks, although it can read the members."""
        return []

    @abstractmethod
    def can_write(self, api: ServerConnection) -> bool:
        """Return whether the server confirms that a token may write where the write probe does.

        This only asks the server. It sends no write probe, because the user has not allowed a write.
        """

    @abstractmethod
    def token_end(self, api: ServerConnection) -> float:
        """Return the Unix time at which a token expires despite renewals. Infinity if none is known."""

    @abstractmethod
    def accessor(self, api: ServerConnection) -> str:
        """Return the public id of a token. It is empty if the server does not accept the token."""

    @abstractmethod
    def _policies(self, api: ServerConnection) -> list[str]:
        """Return the names of the policies and roles of a token."""

    @abstractmethod
    def identity(self, api: ServerConnection) -> list[str]:
        """Return texts that identify the cluster, such as its id or its servers. This needs no token."""

    @abstractmethod
    def needs_token(self, api: ServerConnection) -> bool:
        """Return whether the sidecar needs a token."""

    @abstractmethod
    def members(self, api: ServerConnection) -> dict[str, bool]:
        """Return each member's Raft address, and whether it votes. This also tests the sidecar's token."""

    @abstractmethod
    def is_administrator(self, api: ServerConnection) -> bool:
        """Return whether the token has all rights."""

    @abstractmethod
    def existing_policy(self, api: ServerConnection) -> str | None:
        """Return the rules of the cluster's policy named raft-exporter, or None if it does not exist."""

    @abstractmethod
    def create_policy(self, api: ServerConnection, rules: str) -> None:
        """Create the policy named raft-exporter with these rules."""

    @abstractmethod
    def update_policy(self, api: ServerConnection, rules: str) -> None:
        """Replace the rules of the existing policy. Its tokens and its other fields stay."""

    @abstractmethod
    def create_token(self, api: ServerConnection, *, has_own_policy: bool) -> str:
        """Create a token for the sidecars, and return it.

        ``has_own_policy`` is whether the cluster's policy has our rules, and was not changed by its users.
        """


class _Vault(ServerSystem):
    """Vault. Requests name no namespace, because the policy and the token must be in the root namespace."""

    name, title, program = "vault", "Vault", "vault"
    token_header = "X-Vault-Token"  # noqa: S105 - the name of the header
    variables: tuple[Variables, ...] = VaultAdapter.variables[:1]
    api_ports, other_ports = (8200,), (8201,)
    default_address, revoke = "https://127.0.0.1:8200", "vault token revoke -accessor"
    write_request = VaultAdapter.write_request
    probe_cost = "The sidecars then write about twice as much to the audit log."
    earlier_probe_rules = ('path "cubbyhole/raft-exporter" { capabilities = ["delete"] }',)
    _POLICY: Final = f"/v1/sys/policies/acl/{POLICY}"

    def identity(self, api: ServerConnection) -> list[str]:
        status = api.call("GET", "/v1/sys/seal-status")
        if _object(status).get("initialized") is False:
            raise SetupError(
                f"{self.title} at {api.url} has no data: if it had data before, check that its data volume "
                f"is mounted. If it is new, or its data is gone, run {self.program} operator raft join with "
                "the leader's URL. If joining fails, read the server log. Then run setup again. Do not "
                "initialize it if the cluster exists: that starts a second one"
            )
        if field(status, "sealed"):
            raise SetupError(f"{self.title} at {api.url} is sealed: unseal it, and run setup again")
        return [str(field(status, "cluster_id"))]

    def needs_token(self, api: ServerConnection) -> bool:
        return True

    def members(self, api: ServerConnection) -> dict[str, bool]:
        servers = field(api.call("GET", "/v1/sys/storage/raft/configuration"), "data", "config", "servers")
        return {str(field(each, "address")): bool(field(each, "voter")) for each in servers}

    def is_administrator(self, api: ServerConnection) -> bool:
        return "root" in self._policies(api)

    def can_write(self, api: ServerConnection) -> bool:
        """Return whether the token has any permission in its cubbyhole, as with the policy ``default``.

        Our token may read neither its policy nor its capabilities. But each token may ask for a mount that
        it can use, as ``vault kv`` does before each request.
        """
        return api.send("GET", "/v1/sys/internal/ui/mounts/cubbyhole").status == 200

    def accessor(self, api: ServerConnection) -> str:
        return str(self._own_token(api).get("accessor") or "")

    def token_end(self, api: ServerConnection) -> float:
        token = self._own_token(api)
        if not token.get("renewable"):
            return _unix_time(token.get("expire_time"))
        limit = token.get("explicit_max_ttl")
        return _unix_time(token.get("issue_time")) + limit if limit and isinstance(limit, int) else inf

    def _policies(self, api: ServerConnection) -> list[str]:
        """Return the token's policies without ``default``, which can write only the token's own data."""
        token = self._own_token(api)
        names = (*(token.get("policies") or ()), *(token.get("identity_policies") or ()))
        return [str(name) for name in names if name != "default"]

    def _own_token(self, api: ServerConnection) -> dict[str, Any]:
        return _object(_object(api.send("GET", "/v1/auth/token/lookup-self").body).get("data"))

    def existing_policy(self, api: ServerConnection) -> str | None:
        return _unless_missing(api, self._POLICY, "data", "policy")

    def create_policy(self, api: ServerConnection, rules: str) -> None:
        api.call("PUT", self._POLICY, {"policy": rules})

    def update_policy(self, api: ServerConnection, rules: str) -> None:
        self.create_policy(api, rules)

    def create_token(self, api: ServerConnection, *, has_own_policy: bool) -> str:
        # If the policy raft-exporter has the rules that ``setup`` writes, create the token without Vault's
        # policy ``default``. If a user has changed those rules, keep ``default``, because the token may need
        # it to renew itself.
        body = {
            "policies": [POLICY],
            "no_default_policy": has_own_policy,
            "period": "24h",
            "display_name": POLICY,
        }
        return str(field(api.call("POST", "/v1/auth/token/create-orphan", body), "auth", "client_token"))


class _OpenBao(_Vault):
    name, title, program = "openbao", "OpenBao", "bao"
    variables = VaultAdapter.variables[::-1]
    revoke = "bao token revoke -accessor"


class _Agent(ServerSystem):
    """What Consul and Nomad have in common."""

    permissions: Mapping[str, str]
    """Maps each permission of the read-only policy to the path of a GET request that requires it."""

    def identity(self, api: ServerConnection) -> list[str]:
        """Return the addresses of the servers. Without a token, nothing else identifies the cluster."""
        peers = api.call("GET", "/v1/status/peers")
        if not isinstance(peers, list) or not peers:
            raise SetupError(f"{self.title} at {api.url} names no servers: has it joined its cluster?")
        return sorted(map(str, peers))

    def needs_token(self, api: ServerConnection) -> bool:
        return bool(self.lacking(api))

    def lacking(self, api: ServerConnection) -> list[str]:
        """Return the permissions whose test request fails or returns nothing.

        Without node:read, Consul does not refuse the request, but answers with an empty list.
        """
        answers = {permission: api.send("GET", path) for permission, path in self.permissions.items()}
        return [
            permission for permission, answer in answers.items() if answer.status != 200 or not answer.body
        ]

    def accessor(self, api: ServerConnection) -> str:
        return str(_own_token(api).get("AccessorID") or "")

    def token_end(self, api: ServerConnection) -> float:
        return _unix_time(_own_token(api).get("ExpirationTime"))

    def members(self, api: ServerConnection) -> dict[str, bool]:
        api.call("GET", "/v1/agent/self")
        return dict.fromkeys(self.identity(api), True)


class _Consul(_Agent):
    name, title, program = "consul", "Consul", "consul"
    token_header = "X-Consul-Token"  # noqa: S105 - the name of the header
    variables = ConsulAdapter.variables
    api_ports, other_ports = (8500, 8501), (8300, 8301, 8302, 8502, 8503, 8600)
    default_address, revoke = "http://127.0.0.1:8500", "consul acl token delete -id"
    write_request = ConsulAdapter.write_request
    permissions = _AGENT_PERMISSIONS | {"operator:read": "/v1/operator/raft/configuration?stale=true"}

    def is_administrator(self, api: ServerConnection) -> bool:
        return "global-management" in self._policies(api)

    def can_write(self, api: ServerConnection) -> bool:
        """Ask as Consul's own user interface does, because our token may not read its policy."""
        question = {"Resource": "key", "Segment": "raft-exporter/probe", "Access": "write"}
        answers = api.send("POST", "/v1/internal/acl/authorize", [question]).body
        return isinstance(answers, list) and any(_object(each).get("Allow") is True for each in answers)

    def reports_data_dir(self, api: ServerConnection) -> bool:
        """Return whether Consul reports an absolute data directory.

        Consul does not resolve a relative one.
        """
        settings = _object(_object(api.send("GET", "/v1/agent/self").body).get("DebugConfig"))
        return str(settings.get("DataDir")).startswith("/")

    def _policies(self, api: ServerConnection) -> list[str]:
        token = _own_token(api)
        identities = [
            kind for kind in ("ServiceIdentities", "NodeIdentities", "TemplatedPolicies") if token.get(kind)
        ]
        return [*_names(token.get("Policies")), *_names(token.get("Roles")), *identities]

    def existing_policy(self, api: ServerConnection) -> str | None:
        # Read the list of policies first. If a policy is missing, some versions answer the request for it as
        # if the token were wrong.
        if all(field(each, "Name") != POLICY for each in api.call("GET", "/v1/acl/policies")):
            return None
        return str(field(api.call("GET", f"/v1/acl/policy/name/{POLICY}"), "Rules"))

    def create_policy(self, api: ServerConnection, rules: str) -> None:
        api.call("PUT", "/v1/acl/policy", {"Name": POLICY, "Description": _DESCRIPTION, "Rules": rules})

    def update_policy(self, api: ServerConnection, rules: str) -> None:
        old = api.call("GET", f"/v1/acl/policy/name/{POLICY}")
        path = f"/v1/acl/policy/{field(old, 'ID')}"
        api.call("PUT", path, _only(old, "Name", "Description", "Datacenters") | {"Rules": rules})

    def create_token(self, api: ServerConnection, *, has_own_policy: bool) -> str:
        body = {"Description": _DESCRIPTION, "Policies": [{"Name": POLICY}]}
        return str(field(api.call("PUT", "/v1/acl/token", body), "SecretID"))


class _Nomad(_Agent):
    name, title, program = "nomad", "Nomad", "nomad"
    token_header = "X-Nomad-Token"  # noqa: S105 - the name of the header
    variables = NomadAdapter.variables
    api_ports, other_ports = (4646,), (4647, 4648)
    default_address, revoke = "http://127.0.0.1:4646", "nomad acl token delete"
    write_request = NomadAdapter.write_request
    permissions = _AGENT_PERMISSIONS
    earlier_policies = ('agent { policy = "read" } node { policy = "read" }',)
    _POLICY: Final = f"/v1/acl/policy/{POLICY}"

    def reports_data_dir(self, api: ServerConnection) -> bool:
        return True

    def _policies(self, api: ServerConnection) -> list[str]:
        token = _own_token(api)
        return [*map(str, token.get("Policies") or ()), *_names(token.get("Roles"))]

    def is_administrator(self, api: ServerConnection) -> bool:
        return _own_token(api).get("Type") == "management"

    def can_write(self, api: ServerConnection) -> bool:
        """Read our policy, which Nomad shows only to the tokens that have it."""
        return self.allows_a_write(str(_object(api.send("GET", self._POLICY).body).get("Rules")))

    def existing_policy(self, api: ServerConnection) -> str | None:
        return _unless_missing(api, self._POLICY, "Rules")

    def create_policy(self, api: ServerConnection, rules: str) -> None:
        api.call("POST", self._POLICY, {"Name": POLICY, "Description": _DESCRIPTION, "Rules": rules})

    def update_policy(self, api: ServerConnection, rules: str) -> None:
        old = api.call("GET", self._POLICY)
        api.call("POST", self._POLICY, _only(old, "Name", "Description", "JobACL") | {"Rules": rules})

    def why_no_write_probe(self, api: ServerConnection) -> str:
        member = _object(_object(api.send("GET", "/v1/agent/self").body).get("member"))
        version = re.match(r"(\d+)\.(\d+)\.\d+", str(_object(member.get("Tags")).get("build")))
        if version and (int(version[1]), int(version[2])) < (1, 4):
            return (
                f"the write probe needs the variables of Nomad 1.4 or later, and this server has {version[0]}"
            )
        return ""

    def create_token(self, api: ServerConnection, *, has_own_policy: bool) -> str:
        body = {"Name": _DESCRIPTION, "Type": "client", "Policies": [POLICY]}
        return str(field(api.call("POST", "/v1/acl/token", body), "SecretID"))


def _own_token(api: ServerConnection) -> dict[str, Any]:
    return _object(api.send("GET", "/v1/acl/token/self").body)


def _unix_time(value: object) -> float:
    with suppress(ValueError):
        return datetime.fromisoformat(str(value)).timestamp()
    return inf


def _object(value: object) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def _only(value: object, *keys: str) -> dict[str, Any]:
    return {key: each for key, each in _object(value).items() if key in keys}


def _names(links: Any) -> list[str]:
    return [str(field(each, "Name")) for each in links or ()]


def _bare(policy: str) -> str:
    return re.sub(r"(?m)^\s*(#|//).*|\s", "", policy)


def _unless_missing(api: ServerConnection, path: str, *keys: str) -> str | None:
    answer = api.send("GET", path)
    return None if answer.status == 404 else str(field(api.accepted(path, answer), *keys))


SERVER_SYSTEMS: Final = {each.name: each for each in (_Consul(), _Nomad(), _Vault(), _OpenBao())}
"""The systems that ``setup`` supports, in the order in which the sidecars of one host get their ports."""
