# The permissions that the sidecar's token needs, to read ids, names, terms and log indices.
agent {
  policy = "read"
}
