"""The class of the servers of each system."""

from lab.servers.consul import ConsulServer, OldestConsulServer
from lab.servers.go_service import GoServer
from lab.servers.nomad import NomadServer, OldestNomadServer
from lab.servers.openbao import OpenBaoServer, VaultServer
from lab.servers.rqlite import RqliteServer

SYSTEMS = {
    each.system: each for each in (VaultServer, OpenBaoServer, NomadServer, ConsulServer, RqliteServer)
}
EXAMINED = SYSTEMS | {GoServer.system: GoServer}
"""A Go service has no part in the release tier, because the tests with real nodes cover it."""
OLDEST = {each.system: each for each in (VaultServer, OpenBaoServer, OldestNomadServer, OldestConsulServer)}
"""The same for the versions that ``make build/oldest`` installs."""


def server_class(system, variant):
    return (OLDEST if variant.oldest else EXAMINED)[system]
