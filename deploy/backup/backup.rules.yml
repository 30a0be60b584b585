# An example rule for raft-backup, which runs at least once a day. See README.md in /opt/raft-exporter/backup.
groups:
- name: backup
  rules:
  - alert: RaftBackupMissing
    expr: |
      # Each cluster with a sidecar needs a backup. So the rule also fires if there has never been one.
      group by (cluster) (last_over_time(raft_cluster_witness[1h]))
      unless on (cluster)
      # The range bridges a restart of the host that makes the backups.
      label_replace(
        time() - last_over_time(backup_last_success_timestamp_seconds[1h]) < 25 * 3600,
        "cluster", "$1", "backup_of", "(.+)"
      )
    for: 1h
    labels:
      severity: warning
    annotations:
      summary: "{{$labels.cluster}}: No backup has succeeded for more than a day."
      description: "Read the error of the backup job: journalctl --unit 'raft-backup@*'. Check that its timer runs, and that its token is valid."
