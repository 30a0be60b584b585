"""Auto-unseal: a transit server on a host of its own."""

import requests

from lab.waiting import require
from raft_exporter.demo.cluster import Process

_PORT = 8200
_TOKEN = "token-of-the-seal"


class Transit(Process):
    """A server in development mode. It has its key only in memory, so a firewall takes it down."""

    def __init__(self, cluster, binary):
        self.number = cluster.network.add_host()
        address = f"{cluster.network.address(self.number)}:{_PORT}"
        options = (
            "-dev",
            "-dev-no-store-token",
            f"-dev-root-token-id={_TOKEN}",
            f"-dev-listen-address={address}",
        )
        self.seal = {
            "address": f"http://{address}",
            "token": _TOKEN,
            "key_name": "seal",
            "mount_path": "transit/",
        }
        """The settings of the other servers."""
        command = [*cluster.on_host(self.number), binary, "server", *options]
        super().__init__("transit", command, cluster.home / "transit.log")

    def start(self):
        super().start()
        for path, body in (("sys/mounts/transit", {"type": "transit"}), ("transit/keys/seal", {})):
            require(f"the transit server has {path}", lambda path=path, body=body: self._post(path, body))

    def _post(self, path, body):
        with requests.Session() as session:
            session.trust_env = False
            try:
                url = f"{self.seal['address']}/v1/{path}"
                return session.post(url, json=body, headers={"X-Vault-Token": _TOKEN}, timeout=10).ok
            except requests.RequestException:
                return False
