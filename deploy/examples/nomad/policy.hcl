# The permissions that the sidecar's token needs, to read ids, names, terms and log indices.
agent {
  policy = "read"
}
# The servers in the gossip: they show a blocked gossip port, and a second cluster.
node {
  policy = "read"
}
