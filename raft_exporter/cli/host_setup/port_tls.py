"""Plans TLS and the password for a sidecar's own port, and warns if a sidecar would lack them.

The other TLS files of ``setup``, such as ``ca.pem``, are for the connection to the server's API.
"""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from http import HTTPStatus
from pathlib import Path
from typing import Final

import bcrypt
import requests
import yaml
from msgspec.structs import replace

from raft_exporter.cli.host_setup.files import PASSWORD, Content, read_text
from raft_exporter.cli.host_setup.join_file import JOIN_ORIGIN
from raft_exporter.cli.host_setup.other_hosts import encrypted_sidecars, refuse_second_secret
from raft_exporter.cli.host_setup.own_ca import AUTHORITY_FILE, Authority, own_folder
from raft_exporter.cli.host_setup.sandbox import require_readable
from raft_exporter.cli.host_setup.sidecar_config import yaml_text
from raft_exporter.cli.host_setup.sidecar_plan import PortTls, SetupOptions, SidecarPlan, own_web_file
from raft_exporter.cli.host_setup.systems import ServerSystem
from raft_exporter.cli.host_setup.tls_folder import check_folder, files_in, folder_warnings
from raft_exporter.cli.host_setup.yaml_edit import with_keys
from raft_exporter.cli.host_sidecars import USUAL_PORTS, sidecar_of
from raft_exporter.config import Config
from raft_exporter.config.schema import TlsConfig
from raft_exporter.config.secret_dir import CA_FILE, CERT_FILE, KEY_FILE
from raft_exporter.runtime.errors import ClientError, SetupError
from raft_exporter.runtime.units import Unit
from raft_exporter.web.client import Credentials, SidecarClient, cause_of

USER: Final = "prometheus"
"""The user name that belongs to the password."""
_COST: Final = 10
_SHORT_PASSWORD: Final = 12
"""A password with fewer characters gets a warning. It is not refused, because a cluster may use it."""


def web_file_key(unit: Unit) -> str:
    """Return the value of ``web.config_file`` for a sidecar that gets TLS from ``setup``."""
    return str(own_web_file(unit).relative_to(unit.config.parent))


def choose_folder(
    system: ServerSystem, unit: Unit, configs: Mapping[Unit, Config], options: SetupOptions
) -> Path | None:
    """Return the folder with the certificate for the sidecar ``unit``, or None if ``setup`` gives it none.

    An option decides, and otherwise the join file. Without both, an existing sidecar stays as it is.
    SetupError if the sidecar must have TLS, and ``setup`` can't give it.
    """
    config, joined = configs.get(unit), options.joined.get(system.name)
    present = _folder_of(unit, config) if config else None
    if config and not options.tls_dir and (present or _uses_https(config)):
        return own_folder(unit) if present and options.replaces_ca(system.name) else present
    if options.tls_dir:
        folder: Path | None = options.tls_dir
    elif options.joined_ca(system.name):
        folder = own_folder(unit)
    elif joined and PASSWORD in joined.files:
        folder = None if config else _supplied_folder(configs)
        if folder is None:
            raise SetupError(
                f"the sidecars of {system.title} use TLS: add --tls-dir with a folder that has this host's "
                f"{CERT_FILE}, {KEY_FILE} and {CA_FILE}"
            )
    elif config or joined or options.tls is False:
        folder = own_folder(unit) if options.tls else None
    else:
        folder = _folder_for_new_cluster(unit, configs, options)
    if folder and config and not present and (config.web.config_file or config.reports.sidecars):
        raise SetupError(
            f"{unit.config} has its own web.config_file or reports.sidecars, and setup does not change them: "
            "remove them, or turn on TLS by hand"
        )
    return folder


def _folder_for_new_cluster(unit: Unit, configs: Mapping[Unit, Config], options: SetupOptions) -> Path | None:
    """Return the folder for a new cluster. A later system on a host follows the sidecars that it has."""
    is_plain_host = configs and not any(_folder_of(*each) for each in configs.items())
    if is_plain_host and not options.tls:
        return None
    return _supplied_folder(configs) or own_folder(unit)


def _supplied_folder(configs: Mapping[Unit, Config]) -> Path | None:
    """Return the folder that ``--tls-dir`` has given to a sidecar of this host."""
    folders = ((_folder_of(unit, config), own_folder(unit)) for unit, config in configs.items())
    return next((folder for folder, own in folders if folder not in {None, own}), None)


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
    is_joining, is_own = plan.system.name in options.joined, folder == own_folder(plan.unit)
    is_in_use = config is not None and _folder_of(plan.unit, config) == folder
    # A run for another purpose, such as a new token, must also work while the certificate is expired.
    is_checked = not is_own and (options.tls_dir or config is None)
    if is_checked:
        _check_supplied(plan, folder, is_in_use=is_in_use)
    elif not is_own and options.joined_ca(plan.system.name):
        plan.warnings.append(
            f"{folder} stays in use, although {JOIN_ORIGIN} has the sidecars' own CA. To use that, add "
            "--replace ca"
        )
    if plan.files.is_generated(PASSWORD):
        _refuse_second_password(plan, is_joining=is_joining)
    elif is_checked:
        plan.warnings += _misfits(plan, folder, config)
    keys = _missing_keys(plan.unit, config, folder) if config else {}
    if keys:
        with_keys(read_text(plan.unit.config), keys, plan.unit.config)  # fail now, before any change
    converts = config is not None and (_folder_of(plan.unit, config) is None or _still_runs_plain(plan.unit))
    plan.tls = PortTls(folder, _web_text(plan, folder), keys, converts, converts and not is_joining)
    if is_own:
        known = _known_authority(plan, options, is_in_use=is_in_use)
        authority = known or Authority.create(plan.all_certificate_names)
        plan.tls = plan.tls._replace(authority=authority, has_new_authority=known is None)
        if reason := authority.why_not_for(plan.all_certificate_names):
            plan.warnings.append(reason)
        if plan.hosts and not plan.own_hosts:
            plan.warnings.append(
                "no member's Raft address belongs to this host, as behind NAT, so its certificate names all "
                "members. If this server is not a member yet, run setup again when it is"
            )
    given = plan.files.wanted[PASSWORD]
    if plan.tls.web_text and len(given.password.reveal()) < _SHORT_PASSWORD:
        plan.warnings.append(
            f"the password in {given.origin} is easy to guess: use at least {_SHORT_PASSWORD} characters"
        )


def _check_supplied(plan: SidecarPlan, folder: Path, *, is_in_use: bool) -> None:
    """Check the folder of ``--tls-dir``."""
    names = plan.certificate_names
    check_folder(folder, names, is_in_use=is_in_use)
    require_readable(plan.unit, files_in(folder))
    plan.warnings += folder_warnings(folder)
    if not names:
        plan.warnings.append(f"can't check the names in {folder / CERT_FILE}: the members are unknown")


def _known_authority(plan: SidecarPlan, options: SetupOptions, *, is_in_use: bool) -> Authority | None:
    """Return the sidecars' own CA, from this host or the join file. None if this host is to create it.

    SetupError if a new CA would separate this sidecar from the others.
    """
    path, joined = own_folder(plan.unit) / AUTHORITY_FILE, options.joined_ca(plan.system.name)
    given = Authority.parse(Content(joined, JOIN_ORIGIN)) if joined else None
    is_replaced = options.replaces_ca(plan.system.name)
    if given and (is_replaced or not is_in_use or not path.exists()):
        return given
    if is_replaced and plan.system.name in options.joined:
        raise SetupError("the join file has no CA: leave out --replace ca")
    if is_replaced and not plan.config_text:
        return None
    if path.exists():
        stored = Authority.parse(Content(read_text(path), str(path)))
        if given and given.certificate != stored.certificate:
            plan.warnings.append(
                f"{path} stays, although it differs from {JOIN_ORIGIN}. To replace it, add --replace ca"
            )
        return stored
    if is_in_use or encrypted_sidecars(plan, {plan.port}):
        raise SetupError(
            f"this host lacks the sidecars' CA, {path}: run raft-exporter setup --export raft-exporter.join "
            "on a host that has it, and use that file with --join here"
        )
    if plan.config_text and not options.tls:
        refuse_second_secret(plan)  # this host has the secrets of a plain cluster, which is not a new one
    return None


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
            f"({', '.join(others)}). Use a new join file from setup --export on such a host, or add --tls "
            "for a new cluster. If TLS is configured by hand there, do the same here"
        )


def _refuse_second_password(plan: SidecarPlan, *, is_joining: bool) -> None:
    """Raise SetupError unless this host may choose the password. Prometheus has only one for a cluster."""
    if is_joining:
        raise SetupError(
            "the join file is from a sidecar without TLS: run raft-exporter setup with --tls or "
            "--tls-dir on a host that has a sidecar, and use its new join file"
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
    credentials = Credentials(user=USER, password=plan.files.wanted[PASSWORD].password)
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


def _missing_keys(unit: Unit, config: Config, folder: Path) -> dict[str, str]:
    keys = {}
    if config.web.config_file != str(own_web_file(unit)):
        keys["web.config_file"] = web_file_key(unit)
    if config.reports.tls.ca_file != str(folder / CA_FILE):
        keys["reports.tls.ca_file"] = str(folder / CA_FILE)
    if not _uses_https(config):
        keys["reports.url"] = f"https://{config.reports.url.partition('://')[2]}"
    return keys


def new_web_text(password: str, certificate: str, key: str) -> str:
    """Return a web configuration file that requires TLS with these two files, and the password."""
    return (
        f"tls_server_config:\n  cert_file: {yaml_text(certificate)}\n  key_file: {yaml_text(key)}\n"
        f"basic_auth_users:\n  {USER}: {yaml_text(_hashed(password))} # the hash of {PASSWORD}\n"
    )


def _hashed(password: str) -> str:
    return bcrypt.hashpw(password.encode(), bcrypt.gensalt(_COST)).decode()


def _web_text(plan: SidecarPlan, folder: Path) -> str:
    """Return the new text of the web configuration file, or an empty text if the present one is right.

    The user's additions to an existing file stay, such as further users.
    """
    path, password = own_web_file(plan.unit), plan.files.wanted[PASSWORD].password.reveal()
    certificate, key = str(folder / CERT_FILE), str(folder / KEY_FILE)
    if not path.exists():
        comment = "# Written by raft-exporter setup. A later run keeps what you add, such as further users.\n"
        return comment + new_web_text(password, certificate, key)
    text, hashed = read_text(path), _hashed(password)
    with suppress(yaml.YAMLError, LookupError, TypeError, AttributeError, ValueError):
        present = yaml.safe_load(text)["basic_auth_users"][USER]
        hashed = present if bcrypt.checkpw(password.encode(), present.encode()) else hashed
    keys = {"tls_server_config.cert_file": certificate, "tls_server_config.key_file": key}
    edited = with_keys(text, keys | {f"basic_auth_users.{USER}": hashed}, path)
    return "" if yaml.safe_load(edited) == yaml.safe_load(text) else edited
