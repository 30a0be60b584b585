# The words of the first steps and of the recovery plan, for each system.
# health/inputs/profile.py describes the keys.
# {member} stands for one or more members. {it}, {they}, {its}, {is} and {has} follow their number.
# {id} is the id of the first one. {other_hosts} are the hosts of the other voters.
# `when` has the words that depend on the kind of seal, or that apply since a version.
vault: &vault
  command: vault server
  takes_any_write: true
  container: vault
  has_seal: true
  rejoins_with_data: false
  raft_uses_api_certificate: false
  remove_peer: run vault operator raft remove-peer {id} on another server
  join: On {member}, run vault operator raft join with the leader's URL, and unseal {it} if necessary.
  rejoin: change node_id, start it, run vault operator raft join, and unseal it
  # A starting Vault opens no port, and so looks like a stopped one. Each step to start it must be harmless for both.
  start: Start {member}, and check that {they} {is} unsealed. If {they} {is} already starting, wait. Then run raft-exporter doctor there to see the log.
  start_if_down: Then start and unseal {it} if necessary.
  boot: start it and unseal its server
  with_keys: ", with the unseal keys ready"
  unseal: Unseal {member}, or restart {it} if the cluster uses auto-unseal.
  unseal_too: Next, unseal those that are sealed.
  after_start: Unseal each server that stays sealed.
  check_forwarding: Then check that its cluster_addr leads to it from the other servers.
  trailing_logs: >-
    Reduce the write load until {they} {has} caught up. Then raise trailing_logs in the Raft storage of all servers: it takes
    effect at their next restart.
  peers_file: raft/peers.json in the path of its Raft storage
  restore: >-
    Initialize one server with an empty data directory and the same seal. Restore your latest snapshot there with vault operator
    raft snapshot restore -force. {after_restore} Then let the others join with empty directories.
  # A server that is not sealed keeps the Raft certificate from before the restore, and the servers that join reject it.
  after_restore: >-
    Unseal it with the old keys. With auto-unseal, wait until an old token works, and then restart that server, even though
    safe-to-restart refuses. If raft-stop-in-turn@ is on, stop that unit first.
  # The data is in vault.db, and a running server's leader can replace that file at any time.
  rescue:
    - >-
      Wipe nothing. Stop the server that has the newest of your data, such as a recovered one, and copy its whole data
      directory to a safe place. A stop loses nothing, but a leader can overwrite a running server, so start none that is down.
      A snapshot through the API does not save the old data.
    - >-
      Check that each data volume is mounted, and was not rolled back to an older state. Otherwise, stop all servers, mount
      the right volumes or move the right directories back, and start the servers. They need the old unseal keys or the old seal.
    - >-
      If the snapshot of another cluster was restored, it has replaced the data on all servers. Restore your latest snapshot
      over it, with -force and a token of that other cluster. The servers then need your own unseal keys or seal again.
    - >-
      If only one directory has your data, stop all other servers, and move their data to a safe place. Start that one server
      with a raft/peers.json that lists only itself, and let the others join with empty directories. You lose the writes that
      went to the other leader.
    - "If no directory has your data, only a backup helps. {restore}"
  non_voter_setting: retry_join_as_non_voter from its configuration
  save_data: stop the server before the leader overwrites it, and copy its data directory
  when:
    <<: &seals
      unseal_keys:
        start: Start {member} and unseal {it}. If {they} {is} already starting, wait. Then run raft-exporter doctor there to see the log.
        unseal: Unseal {member}.
        needs_keys: true
        after_start: Unseal each server.
      auto_unseal:
        start: Start {member}. If {they} {is} already starting, wait. Then run raft-exporter doctor there to see the log, and check that the seal is reachable.
        start_if_down: Then start {it} if necessary.
        boot: start it
        with_keys: ""
        unseal: Check that {member} can reach the seal (KMS, HSM or transit server). Then restart {it} to trigger auto-unseal.
        unseal_too: Next, check that the seal is reachable, and restart the sealed ones.
        after_start: Auto-unseal needs the seal, so check that it is reachable.
    "1.19":
      trailing_logs: Raise trailing_logs in the leader's Raft storage, and send the leader SIGHUP.

openbao:
  <<: *vault
  command: bao server
  container: openbao
  join: On {member}, run bao operator raft join with the leader's URL, and unseal {it} if necessary.
  rejoin: start it, run bao operator raft join, and unseal it
  remove_peer: run bao operator raft remove-peer {id} on another server
  restore: >-
    Initialize one server with an empty data directory and the same seal. Restore your latest snapshot there with bao operator
    raft snapshot restore -force. {after_restore} Then let the others join with empty directories.
  when: *seals

consul:
  command: consul agent
  takes_any_write: true
  statsd_port: 8127
  container: consul
  remove_peer: run consul operator raft remove-peer -id={id} on another server
  remove_address: run consul operator raft remove-peer -address={id} on another server
  trailing_logs: Raise raft_trailing_logs on the leader, and run consul reload there.
  check_forwarding: >-
    Then run raft-exporter doctor on a server whose requests fail, and check that consul members lists the leader there.
    As a last resort, restart that server if raft-exporter safe-to-restart allows it.
  gossip_port: the gossip port (8301 by default)
  join_gossip: run consul join {other_hosts}
  old_data: If Consul refuses to start after a week offline, raise server_rejoin_age_max. Do not wipe its data.
  list_gossip: Then run consul members on each server.
  peers_file: raft/peers.json in its data_dir
  id_file: the file node-id in its data_dir
  restore: Set up a new cluster with empty data directories, and run consul snapshot restore with your latest snapshot.
  stale_snapshot: consul snapshot save -stale old.snap
  # A server keeps two snapshots, and each save or restore creates one. So the copy comes before any command.
  rescue: &rescue_from_snapshots
    - >-
      Restart no server, and start none that is down. Copy each server's data directory to a safe place now, with cp -a. Its folder
      raft/snapshots may have the last copy of your data, and each new snapshot deletes an old one. So also pause your backup job.
    - >-
      Only then, try to save what each running server has in memory: run {stale_snapshot} against it, with a management token
      from before the loss. Without -stale, you get the leader's data. The command can fail, or save foreign data. Continue in
      any case.
    - >-
      Stop each server that does not belong to this cluster. If the servers have started without their data volumes, or with an
      older state of them, stop them, mount the right volumes, and start them. Then check whether your data is back.
    - >-
      If only a stopped server has your data, stop all other servers, and move their data to a safe place. Start that one server
      with a peers.json that lists only itself, and let the others join with empty directories. You lose the writes that went to
      the other leader.
    - |-
      Otherwise, look in raft/snapshots of the copies for the newest folder from before the loss. Run this in that folder, to get a snapshot file:

      sha256sum meta.json state.bin > SHA256SUMS
      tar -b 1 -czf copied.snap meta.json state.bin SHA256SUMS
    - |-
      Choose the newest file that has your data: one from step 2 or 5, or your backup. You lose all later writes. To check a file, search it for a key or a job that only your cluster has. The count must not be 0:

      tar -xzOf FILE state.bin | grep -c NAME
    - >-
      If the snapshot of another cluster was restored, restore your file over it, with a management token of that other cluster.
      Otherwise, stop all servers, and keep their data. {restore} The old tokens then work again.
  non_voter_setting: read_replica from its configuration
  save_data: &copy_first copy the data directory now. Save or restore no snapshot before that, because it can delete the old data

nomad:
  command: nomad agent
  takes_any_write: true
  statsd_port: 8128
  remove_peer: run nomad operator raft remove-peer -peer-id={id} on another server
  remove_address: find the id of {one} with nomad operator raft list-peers, and pass it to nomad operator raft remove-peer -peer-id
  trailing_logs: Raise server.raft_trailing_logs on the leader, and send the leader SIGHUP.
  check_forwarding: >-
    Then run raft-exporter doctor on the leader, and on a server whose requests fail. A host may have reached
    limits.rpc_max_conns_per_client.
  gossip_port: the gossip port (4648 by default)
  join_gossip: run nomad server join {other_hosts} with a token that has agent:write
  retry_join: server_join
  list_gossip: Then run nomad server members on each server.
  peers_file: server/raft/peers.json in its data_dir (raft/peers.json in server.data_dir, if that is set)
  id_file: the file server/node-id in its data_dir (node-id in server.data_dir, if that is set)
  restore: Set up a new cluster with empty data directories, and run nomad operator snapshot restore with your latest snapshot.
  stale_snapshot: nomad operator snapshot save -stale old.snap
  rescue: *rescue_from_snapshots
  non_voter_setting: non_voting_server from its configuration
  save_data: *copy_first

rqlite:
  command: rqlited
  container: rqlite
  raft_uses_api_certificate: false
  remove_peer: run .remove {id} in the rqlite shell
  trailing_logs: "Reduce the write load until {they} {has} caught up. Then raise -raft-snap on all nodes: it takes effect at their next restart."
  peers_file: raft/peers.json in its data directory
  non_voter_setting: the flag -raft-non-voter

dkron:
  command: dkron agent
  trailing_logs: &write_less Reduce the write load until {they} {has} caught up.
  peers_file: raft/peers.json in its data directory (--data-dir)

weaviate:
  command: weaviate
  trailing_logs: "Reduce the write load until {they} {has} caught up. Then raise RAFT_TRAILING_LOGS on all nodes: it takes effect at their next restart."
  peers_file: ""
  other_recovery: >-
    Weaviate can continue with a single node: read about RAFT_ENABLE_ONE_NODE_RECOVERY and RAFT_FORCE_ONE_NODE_RECOVERY in
    its documentation. Or restore a backup into a new cluster.

seaweedfs: &no_recovery
  trailing_logs: *write_less
  peers_file: ""
  other_recovery: Follow the recovery procedure in the program's documentation, or restore a backup into a new cluster.
orchestrator: *no_recovery
dapr: *no_recovery

# In Kubernetes, these words replace those of each system. Nobody can start a pod, or keep it stopped.
pod:
  start: Find out why the server in {member} is not running. If it is still starting, wait. Without an error in its log, describe the pod.
  start_if_down: "{unseal_too}"
  instead:
    "Run kill -9 on the server process of {member}, so": "Delete the pod of {member}, so"
    "A normal stop may hang. Then keep it stopped (systemctl stop) until its disk works.": "Keep its volume, and check the disk."
    "Keep {member} stopped until {its} disk works. Run raft-exporter doctor there to see the cause. Next, repair it.": >-
      Check the volume of {member}, and the disk of {its} node. Keep the data.
    "run kill -9 on that process": delete that pod with --now
    "stop the server with kill -9": delete the pod with --now
    "A hung one needs kill -9.": Delete a hung pod with --now.
    "Ping {member} from another server, and check power and network. If a host is off, {boot}. Otherwise, run raft-exporter doctor there.": >-
      Check the pod of {member}, its node, and the network.
    "Check network and power: open the console of {member}. If a host is off, {boot}. Otherwise, run raft-exporter doctor there, and repair the network.": >-
      Check the pod of {member}, its node, and the network policies.
    "Check network and power: open the console of the other voters. If a host is off, {boot}.": Check the pods of the other voters, and their nodes.
    "Run raft-exporter doctor there to see whether the start makes progress, and when systemd will end it.": >-
      Read the log, and check that no liveness probe ends the start.
    "Check the service on {member}.": Read the log of {member}.
    "Check power and network of {member}.": Check the pod of {member}.
    ", and start {it} if not.": "."
    " Otherwise, start it.": " Otherwise, find out why its pod is not running."
    " Then start the server if it is not running.": ""
    "Start the voters that are down.": Find out why the voters are down.
    "Then start the other voters, which": Then check the pods of the other voters, which
    "Start any voter that is down.": Check that all pods are running.
    "Start the other sidecar if it has stopped. Otherwise, check the firewall": Check that the other sidecar is running, and check the network policies
    "On {member}, write a new token to node.api.token_file (raft-exporter setup --replace token)": Put a new token into the sidecars' Secret
    "set cluster.expected_voters on all hosts": set cluster.expected_voters in the sidecars' configuration
    "renew node.api.token_file on all hosts (raft-exporter setup --replace token)": put a new token into the sidecars' Secret
    "on all hosts (raft-exporter setup --replace tls)": in the sidecars' Secret
    "on {member}, and on each host with a copy (raft-exporter setup --replace tls)": in the sidecars' Secret
    "on all servers, clients and sidecars (raft-exporter setup --replace tls)": "on all servers and clients, and in the sidecars' Secret"
