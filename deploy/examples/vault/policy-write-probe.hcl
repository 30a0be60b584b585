# The additional permission for the write probe. Append this file to policy.hcl.
# The probe deletes a key that does not exist, in the token's own cubbyhole.
path "cubbyhole/raft-exporter" {
  capabilities = ["delete"]
}
