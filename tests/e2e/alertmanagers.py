"""A cluster of real Alertmanagers on loopback."""

import requests

from lab.programs import find
from raft_exporter.demo.cluster import Process, until
from raft_exporter.demo.ports import free_ports
from tests.e2e.runner import TIMEOUT


def answer(url, **query):
    """Return the JSON at a URL, or None while its server does not answer."""
    try:
        return requests.get(url, params=query, timeout=5).json()
    except requests.RequestException:
        return None


def start_alertmanagers(home, config, count, *flags):
    """Start peers with the text ``config``, and return their addresses. The last one is the first to send."""
    (home.path / "alertmanager.yml").write_text(config)
    program = find("alertmanager")
    addresses = [f"127.0.0.1:{port}" for port in free_ports(2 * count)]
    web, gossip = addresses[:count], addresses[count:]
    for number in range(count):
        command = [
            *(program, f"--config.file={home.path}/alertmanager.yml", f"--storage.path={home.path}/{number}"),
            *(f"--web.listen-address={web[number]}", f"--cluster.listen-address={gossip[number]}"),
            *(f"--cluster.peer={each}" for each in gossip),
            *("--cluster.gossip-interval=50ms", "--cluster.reconnect-interval=1s", *flags),
        ]
        home.run(Process("alertmanager", command, home.path / f"alertmanager-{number}.log"))

    def name(address):
        cluster = (answer(f"http://{address}/api/v2/status") or {}).get("cluster", {})
        return cluster.get("status") == "ready" and len(cluster["peers"]) == count and cluster["name"]

    names = {each: until("the peers have joined", lambda each=each: name(each), TIMEOUT) for each in web}
    return sorted(web, key=names.get, reverse=True)
