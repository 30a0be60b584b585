"""``status --node``: one look at a cluster through its API, without a sidecar. It judges nothing."""
