# The recordings. A name is a system, and a step of the examination unless `steps` lists several.
# `has` lists what differs from three voters, the default autopilot and a scrape every 5 s, as in SHAPE.
# docs/development/recordings.md describes `variant` and `wrong`.

vault-majority-killed:
  story: The leader and a follower are killed, and started again.
  has: write_probe=1
vault-follower-killed:
  story: A follower is killed, and a second host reboots while it is down.
  has: wal=1,scrape_interval=15
vault-restarts-and-hung-disk:
  story: The documented loop restarts and unseals each server, and then the leader's disk hangs.
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15
vault-leaders-pause:
  story: One leader after the other pauses, so that writes keep stopping.
  has: scrape_interval=15
vault-expiry-and-bad-patch:
  story: The certificates of five servers expire together, and later a patched server stays down.
  steps: all-certificates-expire,bad-patch
  variant: company
  has: voters=5,cleanup=1,write_probe=1,scrape_interval=15
vault-leader-sealed:
  story: An operator seals the active server.
  has: write_probe=1
vault-majority-sealed:
  story: Two of three servers are sealed, until an operator unseals them.
vault-audit-log-full:
  story: The disk of the active server's audit log fills up.
  has: write_probe=1
vault-seal-fails:
  story: The transit server of the auto-unseal fails while all servers run.
  variant: transit
  has: write_probe=1
vault-slow-writes:
  story: Slow disks make each write take 1.6 s.
  has: write_probe=1
vault-firewall-spares-open:
  story: The leader's firewall drops new connections to its Raft port, and keeps the open ones.
  has: write_probe=1
vault-token-revoked:
  story: An operator revokes the sidecars' token.
  has: write_probe=1
vault-hung-leader-sidecars-restart:
  story: The leader hangs, and the sidecars restart meanwhile.
vault-late-writes-no-reports:
  story: Each write takes over 5 s, and the sidecars exchange no reports.
  has: write_probe=1
vault-revoked-token:
  story: The sidecars' token is revoked, the leader's disk hangs, and later the cluster is idle.
  has: write_probe=1
vault-data-destroyed:
  story: Most servers lose their data, and the operator follows the recovery plan.
  has: write_probe=1
vault-snapshot-loop:
  story: A follower needs one snapshot after the other, until the leader keeps more of its log.
vault-pods-unsealed-in-turn:
  story: All servers restart sealed, with new sidecars, and are unsealed in turn.
vault-restart-by-hand:
  story: The servers restart in a random order.
  has: write_probe=1
vault-packets-lost:
  story: A server loses a tenth of its packets, and another one is killed for a while.
vault-measured-disk-hang:
  story: The disk of the leader hangs, and the write probes measure the outage.
  has: write_probe=1
vault-snapshots-fail:
  story: A server can't store snapshots for a while.

openbao-restarts-and-hung-disk:
  story: The documented loop restarts and unseals each server, and then the leader's disk hangs.
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15
openbao-no-forwarding-and-no-quorum:
  story: No standby can forward a request, and later the leader and a follower are killed.
  steps: standbys-cannot-forward,majority-killed
  has: scrape_interval=15
openbao-reboots-and-power-failure:
  story: The hosts of the leaders reboot in turn, and later most hosts lose power.
  steps: leaders-reboot,measured-power-failure
  has: write_probe=1,scrape_interval=15
openbao-leader-killed:
  story: The leader is killed, and stays down until it has paged.
  has: write_probe=1
openbao-leader-frozen:
  story: The leader's process is frozen.
openbao-follower-disk-hangs:
  story: A follower's disk hangs.
  has: write_probe=1
openbao-measured-power-failure:
  story: All hosts lose power, and return with their sidecars.
  has: write_probe=1
openbao-two-outages:
  story: Writes work for 30 s between two outages.
  has: write_probe=1
openbao-maintenance:
  story: A server restarts in an announced maintenance.
  has: write_probe=1
openbao-transfer:
  story: The leader steps down.
openbao-audit-log-hangs:
  story: The audit log of the active server hangs.
openbao-two-hosts-blocked:
  story: Firewalls block the Raft ports of two hosts.
  has: write_probe=1
openbao-stays-sealed:
  story: A server restarts while its auto-unseal does not work.
  variant: transit
  has: write_probe=1
openbao-incoming-blocked:
  story: A firewall blocks the connections to one host's Raft port.
  has: write_probe=1
openbao-never-promoted:
  story: The autopilot does not promote a new server.
openbao-disk-full:
  story: The disk of a server is full, and a second host reboots.
  has: write_probe=1
openbao-loopback-address:
  story: The first server has a loopback address in the configuration, and others join it.
openbao-hosts-destroyed:
  story: Most hosts are destroyed, and the operator follows the recovery plan.
  has: write_probe=1
openbao-snapshot-install:
  story: A follower with a slow link needs a snapshot.
openbao-leader-volume-hangs:
  story: The leader's data and its audit log hang together, and the process survives kill -9.
  has: write_probe=1

consul-leader-isolated:
  story: The leader's host is cut off from the others.
  has: write_probe=1
consul-follower-killed:
  story: A follower is killed, beside an autopilot that removes dead servers.
  has: write_probe=1,scrape_interval=15
consul-majority-powered-off:
  story: Two of three hosts lose power.
consul-leader-disk-hangs:
  story: The leader's disk hangs.
  has: write_probe=1
consul-slow-disks:
  story: All disks are so slow that a write takes a second.
  has: write_probe=1
consul-instance-refresh:
  story: A new host replaces a follower's host, unannounced.
consul-outgoing-blocked:
  story: A firewall keeps one host from connecting to the other Raft ports.
  has: write_probe=1
consul-second-cluster:
  story: A server starts a second cluster.
  has: write_probe=1
consul-gossip-blocked:
  story: A firewall blocks a server's gossip port.
  wrong:
    RaftLeaderUnresponsive is resolved. Writes work again, after about 100 seconds. All voters work. But the outage took 78 s: Without the write probe, the sidecars count until their problem ends. The followers forward writes again before that.
consul-certificate-of-other-ca:
  story: A server restarts with a certificate of another CA.
  has: write_probe=1
consul-leader-crashes-once:
  story: The leader crashes, and its supervisor starts it again.
  has: write_probe=1
consul-removed-voter-stays-dead:
  story: One of five voters dies, and the autopilot removes it.
  has: voters=5,write_probe=1
consul-raft-ports-cut:
  story: No server can reach the Raft port of another one.

nomad-refresh-beside-dead-voter:
  story: One of five voters is dead, and a new host replaces another one.
  has: voters=5,scrape_interval=15
nomad-restarts-and-hung-disk:
  story: The documented loop restarts each server, and then the leader's disk hangs.
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15
nomad-majority-killed:
  story: The leader and a follower are killed, and no sidecar has the write probe.
nomad-leader-frozen:
  story: The leader's process is frozen.
  has: write_probe=1
nomad-measured-failover:
  story: The leader is killed, and the pause of the writes is measured.
  has: write_probe=1
nomad-link-cut:
  story: Two servers can't reach each other.
  has: write_probe=1
nomad-follower-isolated:
  story: A follower's host is cut off from the others.
nomad-unannounced-restarts:
  story: Each server restarts in turn, without an announced maintenance.
  has: write_probe=1
nomad-host-dead-store-lost:
  story: A host is dead, and another host's sidecar restarts without its database.
  has: write_probe=1
nomad-leader-disk-full:
  story: The leader's disk fills up.
nomad-followers-cannot-forward:
  story: No follower can forward a request to the leader.
  has: write_probe=1
nomad-snapshot-restore:
  story: An operator restores a snapshot into the running cluster.
nomad-large-packets-lost:
  story: The network loses large packets.
  has: write_probe=1
nomad-host-dead-sidecar-dies:
  story: A host loses power, and then the sidecar of another one is killed.
  has: write_probe=1
nomad-wipe-and-rejoin:
  story: A follower loses its data during a maintenance, and returns with a new id.
nomad-cpu-slow:
  story: A server gets little CPU time, and another one is killed for a while.
  has: write_probe=1
nomad-link-blocked:
  story: A firewall drops the connections of one follower to another one.
nomad-patch-day:
  story: The hosts reboot in turn, and a server crashes a minute later.
  has: write_probe=1
nomad-voters-leave:
  story: Two of three voters leave, and new ones are added.
nomad-new-token:
  story: The sidecars get a new token, and the old one is revoked.
  has: write_probe=1

go-follower-killed:
  story: A follower of a Go service is killed.
go-majority-killed:
  story: The leader and a follower of a Go service are killed.
go-leader-frozen:
  story: The leader of five nodes of a Go service is frozen.
  has: voters=5
go-leader-disk-hangs:
  story: The disk of a Go service's leader hangs.
go-raft-ports-cut:
  story: No node of a Go service can reach the Raft port of another one.
