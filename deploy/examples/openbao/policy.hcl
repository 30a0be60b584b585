# The permissions that the sidecar's token needs. Create the policy and the token in the root namespace:
#   bao policy write raft-exporter policy.hcl
#   bao token create -orphan -no-default-policy -policy=raft-exporter -period=24h -field=token

# The members and the leader.
path "sys/storage/raft/configuration" {
  capabilities = ["read"]
}

# The last log index of each member.
path "sys/storage/raft/autopilot/state" {
  capabilities = ["read"]
}

# The id and term of the node, its elections, and whether its main loop works.
path "sys/metrics" {
  capabilities = ["read"]
}

# The address of a server that has moved.
path "sys/ha-status" {
  capabilities = ["read"]
}

# The sidecar renews its token, and warns before it expires.
path "auth/token/renew-self" {
  capabilities = ["update"]
}
path "auth/token/lookup-self" {
  capabilities = ["read"]
}
