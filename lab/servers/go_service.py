"""A Go service with the observer: raftnode, from observer/cmd/raftnode."""

from typing import Any, Final

import requests

from lab.servers.server import Server, host_of
from raft_exporter.config import DEFAULT_OBSERVER_SOCKET
from raft_exporter.runtime.errors import DemoError

_NOT_THE_LEADER: Final = 421


class GoServer(Server):
    """One raftnode. It has neither TLS nor tokens, and its clients find the leader themselves."""

    system = "go"
    program = "raftnode"
    token_file = "unused"
    api_port = 7001
    raft_port = 7000
    tokens_expire = False
    has_write_probe = False
    has_long_elections = False
    reports_data_dir = False

    def command(self) -> list[str]:
        peers = (f"-peer=n{host.rpartition('.')[2]}={host}:{self.raft_port}" for host in self.hosts)
        return [
            *(self.binary(), f"-id={self.id}", f"-raft={self.address}", f"-http={self.host}:{self.api_port}"),
            *("-store=bolt", f"-data={self.data / 'raft'}", f"-observer={DEFAULT_OBSERVER_SOCKET}"),
            *("-bootstrap", *peers),
        ]

    def source_flags(self) -> list[str]:
        """The sidecar listens for the observer by default."""
        return []

    def leader(self) -> str | None:
        return host_of((self.ask("/leader") or {}).get("address", "")) or None

    def members(self) -> dict[str, bool]:
        servers = (self.ask("/configuration") or {}).get("servers", ())
        return {host_of(each["address"]): each["suffrage"] == "Voter" for each in servers}

    def write_request(self, value: str, key: str = "value") -> tuple[str, str, object]:
        return "PUT", f"/kv/{key}", value

    def read(self, key: str) -> str | None:
        found = self._get(f"/kv/{key}")
        return found and found["value"].strip('"')

    def applied_index(self) -> int:
        return int(self.call("GET", "/stats", timeout=5.0)["applied_index"])

    def transfer_leadership(self, to: Server) -> None:
        self.call("POST", "/transfer", {"id": to.id})

    def leave(self, leader: Server) -> None:
        leader.call("POST", "/remove", {"id": self.id})
        self.stop()
        self.wipe()

    def make_token(self, lifetime: int = 86_400) -> str:
        raise DemoError("raftnode has no tokens")

    def new_session(self) -> requests.Session:
        """Return a client that repeats a request at the leader that a follower names."""
        session = super().new_session()

        def ask_leader(response: requests.Response, **options: Any) -> requests.Response:
            if response.status_code != _NOT_THE_LEADER or not response.json().get("leader_address"):
                return response
            request = response.request.copy()
            request.url = (
                f"http://{host_of(response.json()['leader_address'])}:{self.api_port}{request.path_url}"
            )
            request.hooks = {"response": []}
            return session.send(request, **options)

        session.hooks["response"].append(ask_leader)
        return session
