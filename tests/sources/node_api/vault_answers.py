"""The answers of an active Vault server and of a standby."""

from raft_exporter.sources.node_api.vault import VaultAdapter
from tests.sources.node_api.fake import Node, ask_once, returns

HEALTH = "/v1/sys/health"
LEADER = "/v1/sys/leader"
SEAL_STATUS = "/v1/sys/seal-status"
CONFIGURATION = "/v1/sys/storage/raft/configuration"
METRICS = "/v1/sys/metrics"
AUTOPILOT = "/v1/sys/storage/raft/autopilot/state"
PATHS = {
    "health": HEALTH,
    "leader": LEADER,
    "seal": SEAL_STATUS,
    "configuration": CONFIGURATION,
    "metrics": METRICS,
    "autopilot": AUTOPILOT,
}
NO_FORWARDING = "X-Vault-No-Request-Forwarding"
DENIED = returns({"errors": ["permission denied"]}, 403)
STARTING = returns({"errors": ["local node not active but active cluster node not found"]}, 500)
redirect = returns(b"", 307, headers={"Location": "http://127.0.0.1:1/"})


def forwards_to_leader(answer):
    """Answer as a standby that has to ask the active node: redirect a request that must not be forwarded."""
    return lambda request: (redirect if NO_FORWARDING in request.headers else answer)(request)


def health(status=429, **changed):
    body = {
        "initialized": True,
        "sealed": False,
        "standby": status != 200,
        "replication_performance_mode": "primary",
        "replication_dr_mode": "disabled",
        "server_time_utc": 1795375455,
        "version": "2.7.2",
        "cluster_name": "vault-cluster-d043a39b",
        "cluster_id": "6ba10f71-7df4-2d8f-3b5f-f3f9d4b8c0a1",
    }
    return returns(body | changed, status)


def leader(*, is_self=False, index=33, **changed):
    body = {
        "ha_enabled": True,
        "is_self": is_self,
        "leader_cluster_address": "https://127.0.0.1:28301",
    }
    if index:
        body |= {"raft_committed_index": index, "raft_applied_index": index}
    if is_self:
        body["active_time"] = "2026-11-22T19:23:53.50Z"
    return returns(body | changed)


def configuration(named="n1", ids=("n1", "n2", "n3"), nonvoter=""):
    servers = [
        {
            "node_id": each,
            "address": f"127.0.0.1:2830{each[1:]}",
            "leader": each == named,
            "protocol_version": "3",
            "voter": each != nonvoter,
        }
        for each in ids
    ]
    return {
        "request_id": "082b065e-3c61-f919-789c-cf913d6128f3",
        "lease_id": "",
        "renewable": False,
        "lease_duration": 0,
        "data": {"config": {"servers": servers, "index": 0}},
        "wrap_info": None,
        "warnings": None,
        "auth": None,
    }


def autopilot(**contacts):
    logs = {
        each: {"id": each, "node_status": "alive", "last_contact": contact, "last_index": 33}
        for each, contact in ({"n1": "0s", "n2": "4.25s", "n3": "879.5ms"} | contacts).items()
    }
    return {"data": {"failure_tolerance": 1, "healthy": True, "leader": "n1", "servers": logs}}


GOOD = {
    HEALTH: {"initialized": True, "sealed": False, "standby": True},
    LEADER: {
        "is_self": False,
        "leader_cluster_address": "https://127.0.0.1:28301",
        "raft_committed_index": 33,
        "raft_applied_index": 33,
    },
    CONFIGURATION: configuration(),
    AUTOPILOT: autopilot(),
    SEAL_STATUS: {"storage_type": "raft"},
}


def scrape(own="n2", term=3, **entered):
    return returns(scraped(own, term, **entered), kind="text/plain")


def scraped(own="n2", term=3, **entered):
    lines = ["# HELP vault_core_active vault_core_active", "vault_core_active 0"]
    for state, count in entered.items():
        name = f"vault_raft_state_{state}"
        lines += [f"# HELP {name} {name}", f"# TYPE {name} counter", f"{name} {count}"]
    for fact, value in ({"fsm_pending": 0, "term": term} if own is not None else {}).items():
        name = f"vault_raft_storage_stats_{fact}"
        lines += [f"# HELP {name} {name}", f"# TYPE {name} gauge"]
        lines.append(f'{name}{{cluster="",peer_id="{own}"}} {value}')
    return "\n".join([*lines, ""]).encode()


def standby(**changed):
    """A follower of n1, with changed answers. Their names are those of ``PATHS``."""
    answers = {
        "health": health(),
        "leader": leader(),
        "configuration": returns(configuration()),
        "metrics": scrape(follower=1),
        "autopilot": returns(autopilot()),
    }
    return Node({PATHS[name]: answer for name, answer in (answers | changed).items()})


def active(**changed):
    """The active node n1, with changed answers."""
    metrics = scrape("n1", candidate=2, follower=2, leader=2)
    return standby(**{"health": health(200), "leader": leader(is_self=True), "metrics": metrics} | changed)


def storage(kind):
    return returns({"type": "shamir", "sealed": False, "storage_type": kind})


async def poll(node, adapter=None, token="root", **options):
    return await ask_once(node, adapter or VaultAdapter(), token=token, **options)


N2_LEADS = returns(configuration("n2"))
HA_LOST = health(474, ha_connection_healthy=False, last_request_forwarding_heartbeat_ms=10640)
