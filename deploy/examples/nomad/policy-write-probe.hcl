# The additional permission for the write probe. Append this file to policy.hcl.
# The probe writes this variable with a condition that fails, so nothing is stored. It needs Nomad 1.4 or later.
namespace "default" {
  variables {
    path "raft-exporter/probe" {
      capabilities = ["write"]
    }
  }
}
