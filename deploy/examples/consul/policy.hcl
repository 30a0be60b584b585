# The permissions that the sidecar's token needs: read the agent, the Raft configuration and the autopilot.
agent_prefix "" {
  policy = "read"
}
operator = "read"
# The servers in the gossip: they show a blocked gossip port, and a second cluster.
node_prefix "" {
  policy = "read"
}
