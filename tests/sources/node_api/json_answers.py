"""The answer of a program that a configuration describes, and that description."""

from raft_exporter.config.schema import JsonFieldsConfig

FIELDS = JsonFieldsConfig(
    id="raft.self.id",
    address="raft.self.address",
    role="raft.state",
    term="raft.stats.term",
    last_log_index="raft.stats.last",
    commit_index="raft.stats.commit",
    applied_index="raft.stats.applied",
    leader_id="raft.leader",
    last_contact="raft.contact",
    servers="raft.servers",
)
RAFT = {
    "self": {"id": "n1", "address": "a:1"},
    "state": "FOLLOWER",
    "stats": {"term": 3, "last": "10", "commit": 0, "applied": "8"},
    "leader": "n2",
    "contact": "46ms",
    "servers": [
        {"id": "n1", "address": "a:1", "suffrage": "VOTER"},
        {"id": "n2", "address": "b:1", "suffrage": True},
        {"id": "n3", "address": "c:1", "suffrage": False},
        {"id": "n4", "address": "d:1", "suffrage": "Staging"},
    ],
}
