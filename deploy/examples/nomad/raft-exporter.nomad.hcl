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
        source = "https://github.com/raft-exporter/raft-exporter/releases/download/v0.2.0/raft-exporter-0.2.0-linux-${attr.cpu.arch}.tar.gz"
      }
      resources {
        cpu    = 50
        memory = 128
      }
    }
  }
}
