# The policy of one host. README.md replaces the two words in capitals.
# A role can't limit IP addresses, so this policy does. It also denies all other parameters.
path "raft-exporter-pki/issue/NAME" {
  capabilities = ["update"]
  allowed_parameters = {
    common_name = ["NAME"]
    ip_sans     = ["ADDRESS"]
  }
}
