"""The settings that protect the sidecar, such as authentication and TLS, and what may turn them off.

A configuration file can be empty or cut off by accident. Removing such a setting therefore needs a restart.
"""

import re
from collections.abc import Mapping, Set
from typing import Final

from raft_exporter.config.schema import Config
from raft_exporter.runtime.errors import ConfigError

_LISTEN_OF_SETUP: Final = re.compile(
    r'(?m)^ +listen: \[":[0-9]+"\] # for Prometheus and the other sidecars\s*$'
)


def has_listen_of_setup(text: str) -> bool:
    """Return whether ``web.listen`` in the text of a configuration is still the line that ``setup`` wrote.

    An address that the user has set opens the port to all hosts. That line only gives the sidecar its port.
    """
    return _LISTEN_OF_SETUP.search(text) is not None


def protection(config: Config) -> Set[str]:
    """Return the names of the authentication and TLS settings in use that a reload could remove."""
    web, reports = config.web, config.reports
    return in_use(
        {
            "web.config_file": web.config_file,
            "web.token_file": web.token_file,
            "reports.token_file": reports.token_file,
            "https in reports.url": reports.url.startswith("https:"),
            "reports.tls.ca_file": reports.tls.ca_file,
            "reports.tls.cert_file": reports.tls.cert_file,
            "reports.tls.verify": reports.tls.verify,
            "peers": config.peers,
        }
    )


def in_use(settings: Mapping[str, object]) -> Set[str]:
    """Return the names of the settings that have a value."""
    return {name for name, value in settings.items() if value}


def check_kept(before: Set[str], after: Set[str], source: str = "") -> None:
    """Raise ConfigError if a setting that was in use ``before`` a reload is missing ``after`` it.

    The message starts with ``source``.
    """
    if missing := sorted(before - after):
        advice = (
            "a reload does not remove this, in case the file is damaged. To remove it, restart the sidecar"
        )
        raise ConfigError([f"{source}expected {', '.join(missing)} as before: {advice}"])
