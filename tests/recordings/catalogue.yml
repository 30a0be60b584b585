# The recordings. A name is a system, and a step of the examination unless `steps` lists several.
# `has` lists what differs from three voters, the default autopilot and a scrape every 5 s, as in SHAPE.
# docs/development/recordings.md describes `variant` and `wrong`.

vault-majority-killed:
  story: The leader and a follower are killed, and started again.
  quick: true
  has: write_probe=1

consul-leader-isolated:
  story: The leader's host is cut off from the others.
  quick: true
  has: write_probe=1

go-follower-killed:
  story: A follower of a Go service is killed.
  quick: true
go-majority-killed:
  story: The leader and a follower of a Go service are killed.
  quick: true
go-leader-frozen:
  story: The leader of five nodes of a Go service is frozen.
  has: voters=5
