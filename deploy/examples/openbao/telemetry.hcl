# Add these keys to the telemetry block of each OpenBao server, and restart it. Do not add a second block.
# A second one in the same file stops the server from starting, and one in a later file replaces the first.
telemetry {
  statsd_address   = "127.0.0.1:8125"
  disable_hostname = true
}
