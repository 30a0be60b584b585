"""The registry of the supported systems.

If one URL has the state of a program, describe it in ``config/programs.yml``. To add any other system:

1. Write the module ``NAME.py`` in this folder, with a class ``NameAdapter`` derived from ``Adapter``.
2. Add NAME to ``System`` in ``config/schema.py``.
3. Write ``deploy/examples/NAME/raft-exporter.yml``, and describe the system in ``docs/systems.md``.
4. If its alerts or its recovery need other advice than a Go service, add it to ``config/profiles.yml``.
5. Run ``make generate`` to update the reference pages.

To add a fact that a server reports:

1. Add the field to the struct of the answer, such as ``Health`` in ``vault_answers.py``.
2. Pass it on in ``NodeStatus`` if it is part of Raft's state, and otherwise in ``ServerOpinion``.
3. If it becomes a metric, add that to ``exports`` of this adapter, and run ``make generate``.
"""

from importlib import import_module
from typing import Final, get_args
from urllib.parse import urlsplit

from msgspec.json import Decoder

from raft_exporter.config.schema import ApiConfig, ApiKind, System, TlsConfig
from raft_exporter.runtime.errors import NodeError, RedirectError
from raft_exporter.runtime.secret import Secret
from raft_exporter.sources.node_api.adapter import Adapter, basic_authentication, decode, successful
from raft_exporter.sources.node_api.client import Api
from raft_exporter.sources.node_api.described import GaugeAdapter, JsonAdapter
from raft_exporter.sources.node_api.throttle import IS_LIMITED


def _import(system: System) -> type[Adapter]:
    module = import_module(f"raft_exporter.sources.node_api.{system}")
    adapter: type[Adapter] = getattr(module, f"{system.capitalize()}Adapter")
    return adapter


SYSTEMS: Final[dict[System, type[Adapter]]] = {system: _import(system) for system in get_args(System)}
"""The adapters, in the order of detection."""
_NAMES: Final = sorted((name for adapter in SYSTEMS.values() for name in adapter.names), key=str.lower)
NAMES: Final = f"{', '.join(_NAMES[:-1])} or {_NAMES[-1]}"
"""The names of all systems, for messages."""
_ANY: Final[Decoder[object]] = Decoder()
_OTHER_SYSTEM: Final = {"status", "not_found", "permission", "content_type", "malformed"}
"""The errors of a request for a system's detection path after which the next system is tried.

They mean only that the node runs a different system, as does a redirect. Any other error, such as a timeout
or a rate limit, ends the detection.
"""


def headers_of(kind: ApiKind | None, token: Secret | None, *, basic: bool = False) -> dict[str, str]:
    """Return the HTTP headers of each request. There are none while the system is unknown.

    If ``token`` is None, the token in the system's environment variables is used, such as ``VAULT_TOKEN``.
    """
    adapter = class_of(kind)
    if basic:
        return basic_authentication(token)
    return {} if kind is None else adapter.headers(token or adapter.environment_token())


def tls_of(api: ApiConfig) -> TlsConfig:
    """Return the TLS settings for the node's API, from the configuration or from environment variables.

    If ``api.tls`` is set, it applies. Otherwise, the variables of the node's system apply, such as
    ``VAULT_CACERT`` for Vault. The first of these that gives a result determines the system:

    1. The setting ``api.kind``.
    2. An address variable, such as ``VAULT_ADDR``, whose value is ``api.url``.
    3. The port of ``api.url``, such as 8200 for Vault.
    """
    if api.tls != TlsConfig() or api.url is None:
        return api.tls
    named = [
        system for system in SYSTEMS.values() if api.url in {variables.url for variables in system.variables}
    ]
    usual = [
        system
        for system in SYSTEMS.values()
        if urlsplit(api.url).port in {system.api_port, system.https_port}
    ]
    systems = [class_of(api.kind)] if api.kind else named or usual
    found = (variables.tls for system in systems for variables in reversed(system.variables))
    return next((tls for tls in found if tls != api.tls), api.tls)


def class_of(kind: str | None) -> type[Adapter]:
    """Return the adapter class for a kind of API. For an unknown kind, that is :class:`JsonAdapter`."""
    adapters: tuple[type[Adapter], ...] = (*SYSTEMS.values(), GaugeAdapter)
    return next((adapter for adapter in adapters if adapter.kind == kind), JsonAdapter)


async def detect_system(api: Api) -> System:
    """Detect which system a node runs. NodeError if it does not answer, or if the system is unknown."""
    refused: list[str] = []
    for system, adapter in SYSTEMS.items():
        path = adapter.detection_path
        try:
            answer = await api.get(path)
        except RedirectError:
            continue
        if Adapter.is_limited(answer):
            raise NodeError("status", f"{path}: {IS_LIMITED}")
        try:
            if adapter.recognizes(decode(path, successful(path, answer), _ANY)):
                return system
        except NodeError as error:
            if error.reason not in _OTHER_SYSTEM:
                raise
            if error.reason == "permission":
                refused.append(path)
    for system, adapter in SYSTEMS.items():
        if adapter.protects_detection_path and refused == [adapter.detection_path]:
            return system
    note = f" ({', '.join(refused)} refused)" if refused else ""
    raise NodeError(
        "malformed",
        f"expected one of {', '.join(SYSTEMS)}, recognized none{note}: set node.api.kind, or use --system",
    )
