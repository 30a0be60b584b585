# The permissions that the sidecar's token needs, to read ids, names, terms and log indices.
agent {
  policy = "read"
}
# The servers in the gossip: they show a blocked gossip port, and a second cluster.
node {
  policy = "read"
}
# The autopilot's state: it shows the log position of a server whose own sidecar can't read it.
operator {
  policy = "read"
}
