"""The steps of the comparison. Do not change the lists because of a result."""

_INCIDENTS_OF_BOTH = (
    "follower-killed",
    "leader-killed",
    "majority-killed",
    "power-off",
    "leader-frozen",
    "leader-isolated",
    "raft-port-dropped",
    "packets-lost",
    "api-hangs",
    "follower-disk-hangs",
    "leader-disk-hangs",
    "disk-full",
    "certificate-expires",
)
INCIDENTS = {
    "vault": (*_INCIDENTS_OF_BOTH, "leader-sealed", "audit-log-full"),
    "consul": (*_INCIDENTS_OF_BOTH, "certificate-lacks-name", "gossip-blocked"),
}
ROUTINE = (
    "unannounced-restarts",
    "rolling-restart",
    "restart-by-hand",
    "transfer",
    "snapshot-restore",
    "slow-import",
)
