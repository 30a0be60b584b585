# Runs the sidecar on every Nomad client whose host is also a server of Consul, Nomad, Vault, OpenBao or rqlite.
# Set `meta { raft_server = "true" }` in the client configuration of these hosts, and enable the driver raw_exec.
job "raft-exporter" {
  type = "system"

  constraint {
    attribute = "${meta.raft_server}"
    value     = "true"
  }

  group "sidecar" {
    network {
      mode = "host"
      port "http" {
        static = 19641
      }
    }

    task "raft-exporter" {
      driver = "raw_exec"
      config {
        command = "local/raft-exporter/bin/raft-exporter"
        args    = ["run"]
      }
      artifact {
        # Make this file with `make archive`, and put it on a server of yours.
        source = "https://files.example.org/raft-exporter-0.12.0-linux-amd64.tar.gz"
      }
      resources {
        cpu    = 50
        memory = 128
      }
    }
  }
}
