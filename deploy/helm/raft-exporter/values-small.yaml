# Values for a new installation: fewer samples, and no recording rules. All alerts and dashboards work with them.
podMonitor:
  interval: 15s
  series: small
prometheusRule:
  alertsOnly: true
