# The additional permission for the write probe. Append this file to policy.hcl.
# The probe deletes a key that does not exist, in the token's own cubbyhole.
# Sidecars of release 0.8.0 share this key. Keep the rule, so that you can roll back.
path "cubbyhole/raft-exporter" {
  capabilities = ["delete"]
}

# Each sidecar has its own key, so that the probes do not wait for each other.
path "cubbyhole/raft-exporter/+" {
  capabilities = ["delete"]
}
