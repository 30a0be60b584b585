# The additional permission for the write probe. Append this file to policy.hcl.
# The probe writes this key with a condition that fails, so nothing is stored.
key "raft-exporter/probe" {
  policy = "write"
}
