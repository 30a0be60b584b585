"""Plans TLS and the password for a sidecar's own port, and warns if a sidecar would lack them.

The other TLS files of ``setup``, such as ``ca.pem``, are for the connection to the server's API.
"""

import socket
from collections.abc import Iterator, Mapping
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import Final

import bcrypt
import requests
import yaml
from msgspec.structs import replace

from raft_exporter.cli.host_setup.files import PASSWORD, read_text
from raft_exporter.cli.host_setup.other_hosts import encrypted_sidecars
from raft_exporter.cli.host_setup.sandbox import require_readable
from raft_exporter.cli.host_setup.sidecar_config import yaml_text
from raft_exporter.cli.host_setup.sidecar_plan import PortTls, SetupOptions, SidecarPlan, own_web_file
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.cli.host_setup.tls_folder import (
    CA_FILE,
    CERT_FILE,
    KEY_FILE,
    check_folder,
    files_in,
    folder_warnings,
)
from raft_exporter.cli.host_setup.yaml_edit import with_keys
from raft_exporter.cli.host_sidecars import USUAL_PORTS, sidecar_of
from raft_exporter.config import Config
from raft_exporter.config.schema import TlsConfig
from raft_exporter.runtime.errors import ClientError, SetupError
from raft_exporter.runtime.this_host import is_this_host
from raft_exporter.runtime.units import Unit
from raft_exporter.web.client import Credentials, SidecarClient, cause_of

USER: Final = "prometheus"
"""The user name that belongs to the password."""
_COST: Final = 10
_MAX_PASSWORD: Final = 72
"""bcrypt accepts no more characters."""


def web_file_key(unit: Unit) -> str:
    """Return the value of ``web.config_file`` for a sidecar that gets TLS from ``setup``."""
    return str(own_web_file(unit).relative_to(unit.config.parent))


def choose_folder(
    system: ServerSystem, unit: Unit, configs: Mapping[Unit, Config], options: SetupOptions
) -> Path | None:
    """Return the folder with the certificate for the sidecar ``unit``, or None if ``setup`` gives it none.

    ``--tls-dir`` decides. Without it, an existing sidecar stays as it is, and a new one gets the folder of
    the host's other sidecars, unless its join file is for a cluster without TLS. SetupError if the join file
    demands TLS, and there is no folder.
    """
    config, joined = configs.get(unit), options.joined.get(system.name)
    is_demanded = joined is not None and PASSWORD in joined.files
    own = _folder_of(unit, config) if config else None
    if config and not own and (config.web.config_file or config.reports.sidecars) and options.tls_dir:
        raise SetupError(
            f"{unit.config} has its own web.config_file or reports.sidecars, and setup does not change them: "
            "remove them, or leave out --tls-dir"
        )
    folder = options.tls_dir or own
    if folder is None and config is None and (is_demanded or joined is None):
        folder = next(filter(None, (_folder_of(*each) for each in configs.items())), None)
    if folder is None and is_demanded and not (config and _uses_https(config)):
        raise SetupError(
            f"the sidecars of {system.title} use TLS: add --tls-dir with a folder that has this host's "
            f"{CERT_FILE}, {KEY_FILE} and {CA_FILE}"
        )
    return folder


def _folder_of(unit: Unit, config: Config) -> Path | None:
    """Return the folder that an earlier run of ``setup`` has given to a sidecar."""
    authority = Path(config.reports.tls.ca_file or "")
    is_ours = config.web.config_file == str(own_web_file(unit)) and authority.name == CA_FILE
    return authority.parent if is_ours else None


def _uses_https(config: Config) -> bool:
    return config.reports.url.startswith("https:")


def add_to(
    plan: SidecarPlan, folder: Path | None, configs: Mapping[Unit, Config], options: SetupOptions
) -> None:
    """Add TLS with the files in ``folder`` to a plan. SetupError if that would not work.

    Without a folder, add a warning if the plan is for a new sidecar, and others use TLS.
    """
    config = configs.get(plan.unit)
    if folder is None:
        plan.warnings += () if config else _plain_beside_tls(plan, configs)
        return
    # A run for another purpose, such as a new token, must also work while the certificate is expired.
    if options.tls_dir or config is None:
        names = _own_names(plan, config)
        check_folder(folder, names, is_in_use=config is not None and _folder_of(plan.unit, config) == folder)
        require_readable(plan.unit, files_in(folder))
        plan.warnings += folder_warnings(folder)
        if not names:
            plan.warnings.append(f"can't check the names in {folder / CERT_FILE}: the members are unknown")
    is_joining = plan.system.name in options.joined
    if plan.files.is_generated(PASSWORD):
        _refuse_second_password(plan, is_joining=is_joining)
    elif options.tls_dir or config is None:
        plan.warnings += _misfits(plan, folder, config)
    keys = _missing_keys(plan.unit, config, folder) if config else {}
    if keys:
        with_keys(read_text(plan.unit.config), keys, plan.unit.config)  # fail now, before any change
    converts = config is not None and (_folder_of(plan.unit, config) is None or _still_runs_plain(plan.unit))
    plan.tls = PortTls(folder, _web_text(plan, folder), keys, converts, converts and not is_joining)


def _still_runs_plain(unit: Unit) -> bool:
    """Return whether the running sidecar has no TLS, because an earlier run has ended before its restart."""
    with suppress(ClientError):
        others = SidecarClient(sidecar_of(unit).url).sidecars().values()
        return not any(each.url.startswith("https:") for each in others)
    return False


def _plain_beside_tls(plan: SidecarPlan, configs: Mapping[Unit, Config]) -> Iterator[str]:
    others = encrypted_sidecars(plan, {plan.port, *USUAL_PORTS[:2]})
    others += [f"{unit.name} on this host" for unit, config in configs.items() if _uses_https(config)]
    if others:
        yield (
            f"{plan.unit.name} will serve plain HTTP to anybody, although other sidecars use TLS "
            f"({', '.join(others)}). Use --tls-dir, and a new join file from setup --export on such a host. "
            "If TLS is configured by hand there, do the same here"
        )


def _refuse_second_password(plan: SidecarPlan, *, is_joining: bool) -> None:
    """Raise SetupError unless this host may choose the password. Prometheus has only one for a cluster."""
    if is_joining:
        raise SetupError(
            "the join file is from a sidecar without TLS: run raft-exporter setup --tls-dir DIR "
            "--export FILE on a host that has a sidecar, and use that file"
        )
    if others := encrypted_sidecars(plan, {plan.port}):
        raise SetupError(
            f"the sidecar at {others[0]} already uses TLS, and this host needs its password: run "
            "raft-exporter setup --export raft-exporter.join there, and use that file with --join here. If "
            f"its TLS is configured by hand, write the password of {USER} to {plan.files.paths[PASSWORD]}"
        )


def _misfits(plan: SidecarPlan, folder: Path, config: Config | None) -> Iterator[str]:
    """Yield a warning for each sidecar with TLS for which this host's CA or password is wrong."""
    tls = replace(config.reports.tls if config else TlsConfig(), ca_file=str(folder / CA_FILE), verify=True)
    credentials = Credentials(user=USER, password=plan.files.wanted[PASSWORD].token)
    for address in encrypted_sidecars(plan, {plan.port}):
        try:
            SidecarClient(f"https://{address}", credentials, tls).document("/-/healthy")
        except ClientError as error:
            if error.status == HTTPStatus.UNAUTHORIZED:
                yield (
                    f"the sidecar at {address} has another password, and Prometheus can use only one: use "
                    "the join file of that host, with --replace secrets"
                )
            elif isinstance(error.__cause__, requests.exceptions.SSLError):
                yield f"with {tls.ca_file}, this host can't verify {address}: {cause_of(error.__cause__)}"


def _own_names(plan: SidecarPlan, config: Config | None) -> list[str]:
    """Return the names of which the certificate needs one: the host of this member's Raft address.

    Behind NAT, no member's address belongs to this host. The host of any member then passes.
    """
    if config and config.reports.tls.server_name:
        return [config.reports.tls.server_name]
    return [host for host in plan.hosts if _leads_here(host)] or plan.hosts


def _leads_here(host: str) -> bool:
    with suppress(OSError, UnicodeError):
        return is_this_host(host) or any(
            is_this_host(str(each[4][0])) for each in socket.getaddrinfo(host, 0)
        )
    return False


def _missing_keys(unit: Unit, config: Config, folder: Path) -> dict[str, str]:
    keys = {}
    if config.web.config_file != str(own_web_file(unit)):
        keys["web.config_file"] = web_file_key(unit)
    if config.reports.tls.ca_file != str(folder / CA_FILE):
        keys["reports.tls.ca_file"] = str(folder / CA_FILE)
    if not _uses_https(config):
        keys["reports.url"] = f"https://{config.reports.url.partition('://')[2]}"
    return keys


def _web_text(plan: SidecarPlan, folder: Path) -> str:
    """Return the new text of the web configuration file, or an empty text if the present one is right.

    The user's additions to an existing file stay, such as further users.
    """
    path, given = own_web_file(plan.unit), plan.files.wanted[PASSWORD]
    password = given.token.reveal().encode()
    if len(password) > _MAX_PASSWORD:
        raise SetupError(f"{given.origin}: expected a password of at most {_MAX_PASSWORD} characters")
    hashed = bcrypt.hashpw(password, bcrypt.gensalt(_COST)).decode()
    certificate, key = str(folder / CERT_FILE), str(folder / KEY_FILE)
    if not path.exists():
        return (
            "# Written by raft-exporter setup. A later run keeps what you add, such as further users.\n"
            f"tls_server_config:\n  cert_file: {yaml_text(certificate)}\n  key_file: {yaml_text(key)}\n"
            f"basic_auth_users:\n  {USER}: {yaml_text(hashed)} # the hash of {PASSWORD}\n"
        )
    text = read_text(path)
    with suppress(yaml.YAMLError, LookupError, TypeError, AttributeError, ValueError):
        present = yaml.safe_load(text)["basic_auth_users"][USER]
        hashed = present if bcrypt.checkpw(password, present.encode()) else hashed
    keys = {"tls_server_config.cert_file": certificate, "tls_server_config.key_file": key}
    edited = with_keys(text, keys | {f"basic_auth_users.{USER}": hashed}, path)
    return "" if yaml.safe_load(edited) == yaml.safe_load(text) else edited
