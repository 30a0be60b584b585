"""The class of the servers of each system."""

from tests.lab.servers.consul import ConsulServer
from tests.lab.servers.nomad import NomadServer
from tests.lab.servers.openbao import OpenBaoServer, VaultServer
from tests.lab.servers.rqlite import RqliteServer

SYSTEMS = {
    each.system: each for each in (VaultServer, OpenBaoServer, NomadServer, ConsulServer, RqliteServer)
}
