# The permission that raft-backup needs on Consul. A snapshot contains all tokens, so no smaller permission allows it.
# A token with this policy can create any other token.
acl = "write"
