# The additional permission for the write probe. Append this file to policy.hcl.
# The probe deletes a key that does not exist, in the token's own cubbyhole.
# Each sidecar has its own key, so that the probes do not wait for each other.
path "cubbyhole/raft-exporter/+" {
  capabilities = ["delete"]
}
