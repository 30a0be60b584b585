# The recordings. A name is a system, and a step of the examination unless `steps` lists several.
# `has` lists what differs from three voters, the default autopilot and a scrape every 5 s, as in SHAPE.
# docs/development/recordings.md describes `variant` and `wrong`.

vault-majority-killed:
  story: The leader and a follower are killed, and started again.
  quick: true
  has: write_probe=1
vault-follower-killed:
  story: A follower is killed, and a second host reboots while it is down.
  quick: true
  has: wal=1,scrape_interval=15
vault-restarts-and-hung-disk:
  story: The documented loop restarts and unseals each server, and then the leader's disk hangs.
  quick: true
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15
vault-leaders-pause:
  story: One leader after the other pauses, so that writes keep stopping.
  quick: true
  has: scrape_interval=15
vault-expiry-and-bad-patch:
  story: The certificates of five servers expire together, and later a patched server stays down.
  steps: all-certificates-expire,bad-patch
  variant: company
  has: voters=5,cleanup=1,write_probe=1,scrape_interval=15

openbao-restarts-and-hung-disk:
  story: The documented loop restarts and unseals each server, and then the leader's disk hangs.
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15
openbao-no-forwarding-and-no-quorum:
  story: No standby can forward a request, and later the leader and a follower are killed.
  quick: true
  steps: standbys-cannot-forward,majority-killed
  has: scrape_interval=15
openbao-reboots-and-power-failure:
  story: The hosts of the leaders reboot in turn, and later most hosts lose power.
  quick: true
  steps: leaders-reboot,measured-power-failure
  has: write_probe=1,scrape_interval=15

consul-leader-isolated:
  story: The leader's host is cut off from the others.
  quick: true
  has: write_probe=1

nomad-refresh-beside-dead-voter:
  story: One of five voters is dead, and a new host replaces another one.
  has: voters=5,scrape_interval=15
nomad-restarts-and-hung-disk:
  story: The documented loop restarts each server, and then the leader's disk hangs.
  quick: true
  steps: rolling-restart,leader-disk-hangs
  has: scrape_interval=15

go-follower-killed:
  story: A follower of a Go service is killed.
  quick: true
go-majority-killed:
  story: The leader and a follower of a Go service are killed.
  quick: true
go-leader-frozen:
  story: The leader of five nodes of a Go service is frozen.
  has: voters=5
