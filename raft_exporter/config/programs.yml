# The programs that need no adapter. `node` has the keys of the configuration file, as defaults.
# `telemetry` is the advice of `doctor`. docs/systems.md describes each program.
programs:
  - name: weaviate
    title: Weaviate
    telemetry: set PROMETHEUS_MONITORING_ENABLED=true for Weaviate, and add --telemetry-url http://127.0.0.1:2112/metrics
    node:
      heartbeat_timeout: 5s
      api:
        kind: json
        # The internal API. /v1/cluster/statistics of the public one waits for all nodes.
        url: http://127.0.0.1:7947/nodes/statistics
        basic_auth: true
        fields:
          id: name
          role: raft.state
          term: raft.term
          last_log_index: raft.lastLogIndex
          commit_index: raft.commitIndex
          applied_index: raft.appliedIndex
          snapshot_index: raft.lastSnapshotIndex
          fsm_pending: raft.fsmPending
          leader_id: leaderId
          leader_address: leaderAddress
          last_contact: raft.lastContact
          servers: raft.latestConfiguration

  - name: dapr
    title: Dapr placement
    node:
      heartbeat_timeout: 2s
      api:
        kind: prometheus
        url: http://127.0.0.1:9090/metrics
        leader_gauge: dapr_placement_raft_leader_status

  - name: dkron
    title: Dkron
    telemetry: start Dkron with --statsd-addr=127.0.0.1:8125, and add --telemetry udp:127.0.0.1:8125
    node:
      api:
        kind: json
        # /v1/members has the members of the gossip, not those of Raft.
        url: http://127.0.0.1:8080/v1/leader
        no_leader_status: 500
        fields:
          leader_id: Name
          leader_address: Tags.rpc_addr

  - name: seaweedfs
    title: SeaweedFS
    discards_log: true # with -raftBootstrap
    telemetry: start the master with -metricsPort=9324, and add --telemetry-url http://HOST:9324/metrics
    node:
      api:
        kind: json
        # /cluster/status names the leader, but waits for 15 s if there is none.
        url: http://127.0.0.1:9333/raft/stats
        fields:
          role: state
          term: term
          last_log_index: last_log_index
          commit_index: commit_index
          applied_index: applied_index
          snapshot_index: last_snapshot_index
          fsm_pending: fsm_pending
          last_contact: last_contact
          servers: latest_configuration

  - name: orchestrator
    title: orchestrator
    node:
      api:
        kind: json
        url: http://127.0.0.1:3000/api/raft-status
        basic_auth: true
        fields:
          address: RaftAdvertise
          role: State
          leader_address: Leader
          servers: Peers
