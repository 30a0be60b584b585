# Values for a new installation: fewer samples. All alerts and dashboards work with them.
podMonitor:
  interval: 15s
  series: small
