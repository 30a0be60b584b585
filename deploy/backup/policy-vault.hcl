# The permissions that raft-backup needs on Vault and OpenBao. Create the policy and the token in the root namespace.
path "sys/storage/raft/snapshot" {
  capabilities = ["read"]
}
# Each backup renews the token.
path "auth/token/renew-self" {
  capabilities = ["update"]
}
