# Vault Agent for one host. README.md replaces the two words in capitals.
auto_auth {
  method "approle" {
    config = {
      role_id_file_path                   = "/etc/raft-exporter/agent/role-id"
      secret_id_file_path                 = "/etc/raft-exporter/agent/secret-id"
      remove_secret_id_file_after_reading = false
    }
  }
}

template_config {
  lease_renewal_threshold = 0.33 # renew after a third of the lifetime
}

# One file has the certificate, its chain and its key, so a renewal replaces them together.
template {
  destination = "/etc/raft-exporter/tls/tls.crt"
  perms       = "0640"
  contents    = <<EOT
{{ with secret "raft-exporter-pki/issue/NAME" "common_name=NAME" "ip_sans=ADDRESS" -}}
{{ .Data.certificate }}
{{ .Data.issuing_ca }}
{{ .Data.private_key }}
{{ end -}}
EOT
}
