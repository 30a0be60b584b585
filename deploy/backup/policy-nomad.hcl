# The permission that raft-backup needs on Nomad. A version without this capability requires a management token.
# A snapshot contains all tokens, so protect this token like a management token.
operator {
  capabilities = ["snapshot-save"]
}
