# Add these keys to the telemetry block of each Consul server, and restart it. Do not add a second block.
telemetry {
  statsd_address   = "127.0.0.1:8127"
  disable_hostname = true
}
