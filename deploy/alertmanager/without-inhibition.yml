# The routes for the alerts of `raft-exporter rules --without-inhibition`. alertmanager.yml has more receivers.
#
# The labels cluster, namespace and external_cluster identify a cluster. If your rules use others, add them to each list.
route:
  receiver: none
  routes:
    # Without alertname and missing, a page waits behind another one.
    - matchers: [alertname =~ "Raft.+", severity = critical]
      receiver: pager
      group_by: [cluster, namespace, external_cluster, alertname, missing]
      group_wait: 1s
      group_interval: 10s
    # A ticket is not sent if a page replaces it within group_wait.
    - matchers: [alertname =~ "Raft.+", severity = warning]
      receiver: ticket
      group_by: [cluster, namespace, external_cluster, alertname]
      group_wait: 30s

receivers:
  - name: none
  - name: pager
    webhook_configs:
      - url: http://127.0.0.1:9099/page
  - name: ticket
    webhook_configs:
      - url: http://127.0.0.1:9099/ticket
