"""The list of the steps, and their order for a seed."""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from itertools import zip_longest

from lab.judges import judge
from tests.exam import (
    advice,
    auto_unseal,
    bad_times,
    clients,
    degraded,
    disturbances,
    expired_certificates,
    faults,
    firewalls,
    half_working,
    incidents,
    measured_writes,
    open_tickets,
    outages,
    pods,
    recovery,
    repairs,
    routine,
    slow_writes,
    unannounced,
    write_states,
)
from tests.exam.patch_day import patch_day
from tests.exam.rolling_restart import rolling_restart


@dataclass(frozen=True)
class Kind:
    """A step, and what the judge and the schedule must know about it."""

    run: Callable
    routine: bool = False
    """It must cause no notification."""
    stops: int = 1
    """How often it can stop the same server."""
    shrinks: bool = False
    """The cluster has fewer than five voters for a while."""
    splits: bool = False
    """It starts a second cluster."""
    is_alone: bool = False
    """It needs a cluster of its own: it takes up to 45 minutes, or the cluster does not recover."""
    needs: str = ""
    """The attributes of the system or of the variant that must be true."""


def _leader(fault):
    return lambda exam: fault(exam, exam.cluster.leader())


def _follower(fault):
    return lambda exam: fault(exam, exam.follower())


def _any(fault):
    return lambda exam: fault(exam, exam.random.choice(exam.cluster.servers))


def _host_dead_and(disturbance):
    return Kind(incidents.host_dead_and(disturbance), needs="stays_at_risk")


_SLOW_DISKS = "write_probe can_stay_active bolt_log"
"""The delays of these steps are chosen for Vault with BoltDB."""

STEPS = {
    "rolling-restart": Kind(rolling_restart, routine=True, needs="reads_api"),
    "restart-by-hand": Kind(routine.restart_by_hand, routine=True),
    "unannounced-restarts": Kind(unannounced.restarts, routine=True),
    "follower-crashes-once": Kind(_follower(unannounced.crash), routine=True),
    "leader-crashes-once": Kind(_leader(unannounced.crash), routine=True),
    "host-migrates": Kind(_follower(unannounced.migrate_host), routine=True),
    "sidecars-restart": Kind(unannounced.restart_sidecars, routine=True, stops=0),
    "instance-refresh": Kind(_follower(unannounced.refresh_instance), routine=True, stops=0, shrinks=True),
    "transfer": Kind(routine.transfer, routine=True, stops=0),
    "distant-servers": Kind(routine.distant_servers, routine=True, stops=0, needs="write_probe"),
    "grow-and-shrink": Kind(routine.grow_and_shrink, routine=True, stops=0, shrinks=True),
    "replace-hosts": Kind(routine.replace_hosts, routine=True, stops=0),
    "wipe-and-rejoin": Kind(routine.wipe_and_rejoin, routine=True),
    "snapshot-restore": Kind(routine.snapshot_restore, routine=True, stops=0),
    "snapshot-install": Kind(routine.snapshot_install, routine=True),
    "maintenance": Kind(routine.maintenance, routine=True, needs="token"),
    "new-certificates": Kind(routine.new_certificates, routine=True, stops=0),
    "new-token": Kind(routine.new_token, routine=True, stops=0, needs="token tokens_expire"),
    "slow-import": Kind(routine.slow_import, routine=True, stops=0),
    # Writes are blocked, so a page is right.
    "cold-start": Kind(routine.cold_start),
    "patch-day": Kind(patch_day, stops=2, needs="token stays_at_risk"),
    "reboot-beside-ticket": Kind(open_tickets.reboot_beside_full_disk, needs="reads_api"),
    "reboot-beside-dead-voter": Kind(open_tickets.reboot_beside_dead_voter, needs="five_or_more"),
    "refresh-beside-dead-voter": Kind(open_tickets.refresh_beside_dead_voter, needs="five_or_more"),
    "removed-voter-stays-dead": Kind(open_tickets.removed_voter_stays_dead, needs="cleanup four_or_more"),
    "bad-patch": Kind(open_tickets.bad_patch, needs="cleanup five_or_more reads_api"),
    "non-voter-dies": Kind(outages.non_voter_dies, stops=0, needs="non_voters keeps_dead_servers"),
    "tolerance": Kind(lambda exam: exam.use_tolerance()),
    "follower-killed": Kind(_follower(faults.kill)),
    "leader-killed": Kind(_leader(faults.kill)),
    "majority-killed": Kind(faults.kill_majority),
    "majority-powered-off": Kind(faults.power_off_majority),
    "follower-frozen": Kind(_follower(faults.freeze)),
    "leader-frozen": Kind(_leader(faults.freeze)),
    "power-off": Kind(_any(faults.power_off)),
    "cpu-slow": Kind(_any(faults.slow_down)),
    "link-cut": Kind(faults.cut_link),
    "one-way-cut": Kind(faults.cut_one_way),
    "outgoing-blocked": Kind(firewalls.block_outgoing),
    "own-port-blocked": Kind(firewalls.block_own_port_too),
    "incoming-blocked": Kind(firewalls.block_incoming),
    "link-blocked": Kind(firewalls.block_link, stops=0),
    "two-hosts-blocked": Kind(firewalls.block_two_hosts),
    "packets-lost": Kind(_any(faults.lose_packets)),
    "follower-isolated": Kind(_follower(faults.isolate)),
    "leader-isolated": Kind(_leader(faults.isolate)),
    "leader-stays-active": Kind(faults.keep_leader_active, stops=0, needs="can_stay_active unseal_keys"),
    "raft-ports-cut": Kind(faults.cut_raft),
    "entries-lost": Kind(_follower(faults.lose_entries)),
    "all-entries-lost": Kind(faults.lose_all_entries, needs="one_line reports_raft_stats"),
    "follower-lags": Kind(degraded.follower_lags, stops=0, needs="one_line"),
    "voter-stays-slow": Kind(degraded.voter_stays_slow, stops=0, needs=_SLOW_DISKS),
    "term-runs-away": Kind(degraded.term_runs_away, stops=0, needs="one_line lacks_pre_vote"),
    "api-hangs": Kind(_leader(faults.hang_api)),
    "follower-disk-hangs": Kind(_follower(faults.hang_disk), needs="samples_main_loop"),
    "leader-disk-hangs": Kind(_leader(faults.hang_disk), needs="samples_main_loop"),
    "disk-full": Kind(_any(faults.fill_disk)),
    "follower-disk-full": Kind(_follower(faults.fill_disk)),
    "leader-disk-full": Kind(_leader(faults.fill_disk)),
    "disk-nearly-full": Kind(degraded.disk_nearly_full, stops=0, needs="reads_api"),
    "log-grows": Kind(
        degraded.log_grows, stops=0, is_alone=True, needs="one_line reports_raft_stats three_voters"
    ),
    "endless-statement": Kind(degraded.endless_statement, is_alone=True, needs="one_line runs_sql"),
    "snapshots-fail": Kind(_any(faults.fail_snapshots)),
    "audit-log-hangs": Kind(_leader(faults.hang_audit_log), needs="has_audit_log"),
    "audit-log-full": Kind(_leader(faults.fill_audit_log), needs="has_audit_log"),
    "leader-sealed": Kind(_leader(faults.seal), needs="has_seal unseal_keys"),
    "majority-sealed": Kind(recovery.majority_sealed, needs="has_seal unseal_keys"),
    "stays-sealed": Kind(auto_unseal.stays_sealed, needs="has_seal auto_unseal"),
    "seal-fails": Kind(auto_unseal.seal_fails, stops=0, needs="has_seal auto_unseal"),
    "sidecar-killed": Kind(_any(faults.kill_sidecar), stops=0),
    "sidecar-frozen": Kind(_any(faults.freeze_sidecar), stops=0),
    "token-expires": Kind(faults.expire_token, stops=0, needs="token tokens_expire"),
    "token-revoked": Kind(faults.revoke_token, stops=0, needs="token tokens_expire"),
    "raft-port-rejected": Kind(_follower(advice.reject_raft_port)),
    "both-ports-rejected": Kind(_follower(advice.reject_both_ports)),
    "leader-port-closed": Kind(advice.close_port_of_leader),
    "api-blocked-voter-dead": Kind(advice.block_api_with_dead_voter, needs="keeps_dead_servers"),
    "two-maintenances": Kind(advice.two_maintenances, routine=True, stops=0, needs="token"),
    "bootstrap-server-leaves": Kind(
        advice.bootstrap_server_leaves,
        stops=3,
        shrinks=True,
        needs="token gossip_port three_voters stays_out_after_leave",
    ),
    "all-new-and-sealed": Kind(incidents.all_new_and_sealed, needs="has_seal unseal_keys"),
    "certificate-lacks-name": Kind(
        incidents.certificate_lacks_name, stops=2, needs="gossip_port stays_at_risk"
    ),
    "raft-port-dropped": Kind(_follower(incidents.drop_raft_port)),
    "only-witness-stops": Kind(_leader(incidents.only_witness_stops), needs="has_audit_log"),
    "hung-leader-sidecars-restart": Kind(_leader(incidents.hung_leader_sidecars_restart), needs="token"),
    "host-dead-sidecar-dies": _host_dead_and(disturbances.sidecar_dies),
    "host-dead-sidecar-pauses": _host_dead_and(disturbances.sidecar_pauses),
    "host-dead-sidecar-restarts": _host_dead_and(disturbances.sidecar_restarts),
    "host-dead-store-lost": _host_dead_and(disturbances.sidecar_loses_store),
    "host-dead-host-reboots": _host_dead_and(disturbances.host_reboots),
    "second-cluster": Kind(outages.second_cluster, splits=True, needs="token"),
    "bootstrap-twice": Kind(
        outages.bootstrap_twice, splits=True, stops=2, shrinks=True, needs="token gossip_port"
    ),
    "each-alone": Kind(clients.each_alone, splits=True, stops=2, needs="token"),
    "old-servers-return": Kind(
        clients.old_servers_return, splits=True, stops=2, shrinks=True, needs="has_seal unseal_keys token"
    ),
    "followers-cannot-forward": Kind(clients.followers_cannot_forward, stops=0, needs="token gossip_port"),
    "standbys-cannot-forward": Kind(clients.standbys_cannot_forward, stops=2, needs="has_seal token"),
    "follower-cannot-forward": Kind(clients.follower_cannot_forward, stops=0, needs="token no_promotions"),
    "leader-advertises-loopback": Kind(clients.leader_advertises_loopback, stops=2, needs="can_stay_active"),
    "same-id-twice": Kind(outages.same_id_twice, needs="has_seal unseal_keys keeps_dead_servers"),
    "member-moves": Kind(outages.member_moves, needs="has_seal keeps_dead_servers"),
    "new-pod": Kind(pods.new_pod, stops=3, needs="has_seal unseal_keys token keeps_dead_servers"),
    "pod-moves": Kind(
        lambda exam: outages.member_moves(exam, at_once=True), stops=2, needs="has_seal keeps_dead_servers"
    ),
    "certificate-loses-name": Kind(half_working.certificate_loses_name, needs="gossip_port"),
    "certificate-of-other-ca": Kind(half_working.certificate_of_other_ca),
    "certificate-runs-out": Kind(half_working.certificate_runs_out, stops=2),
    "no-file-descriptors": Kind(half_working.no_file_descriptors),
    "name-does-not-resolve": Kind(
        half_working.name_does_not_resolve, stops=2, needs="has_seal keeps_dead_servers"
    ),
    "regards-itself-as-removed": Kind(
        half_working.regards_itself_as_removed,
        stops=2,
        needs="can_stay_active unseal_keys keeps_dead_servers",
    ),
    "removed-server-returns": Kind(
        half_working.removed_server_returns, stops=2, shrinks=True, needs="can_stay_active unseal_keys"
    ),
    "dead-host-replaced": Kind(
        half_working.dead_host_is_replaced, stops=0, needs="token no_promotions keeps_dead_servers"
    ),
    "leaders-crash": Kind(outages.leaders_crash, stops=3, needs="gossip_port"),
    "address-changes": Kind(outages.address_changes, stops=2, shrinks=True, needs="token other_raft_port"),
    "proxy-answers": Kind(outages.proxy_answers, needs="token keeps_dead_servers"),
    "certificate-expires": Kind(outages.certificate_expires),
    "all-certificates-expire": Kind(expired_certificates.all_expire, stops=0, needs="clients_reconnect"),
    "expiry-and-new-sidecars": Kind(
        expired_certificates.all_expire_and_sidecars_restart, stops=0, needs="clients_reconnect"
    ),
    "gossip-blocked": Kind(outages.block_gossip, needs="token gossip_port"),
    "never-promoted": Kind(outages.never_promoted, stops=0, needs="token no_promotions"),
    "voters-leave": Kind(outages.voters_leave, stops=0, shrinks=True, needs="token"),
    "audit-log-gone": Kind(outages.audit_log_is_gone, stops=0, needs="can_stay_active"),
    "snapshot-loop": Kind(outages.snapshot_loop, needs="token trailing_logs_setting"),
    "commits-slow": Kind(outages.slow_commits, needs="telemetry no_promotions"),
    "commits-slow-down": Kind(degraded.commits_slow_down, stops=0, needs="telemetry no_promotions"),
    "dead-server-removed": Kind(outages.dead_server_removed, needs="removes_dead_servers cleanup"),
    "clock-differs": Kind(outages.clock_differs, stops=0),
    "other-region": Kind(outages.other_region, routine=True, stops=0, needs="has_regions"),
    "loopback-address": Kind(outages.loopback_address, stops=2, shrinks=True, needs="has_seal"),
    "never-forms": Kind(outages.never_forms, stops=2, needs="gossip_port"),
    "large-packets-lost": Kind(outages.lose_large_packets, needs="token"),
    "leaders-starve": Kind(outages.leaders_starve, stops=3),
    "server-rebuilt": Kind(outages.rebuild_server),
    "load-balancer": Kind(outages.address_of_load_balancer, routine=True, stops=0, needs="can_stay_active"),
    "hosts-destroyed": Kind(recovery.hosts_destroyed, shrinks=True),
    "data-destroyed": Kind(recovery.data_destroyed, shrinks=True),
    "old-sidecars-stay": Kind(recovery.old_sidecars_stay, stops=2, shrinks=True),
    "leader-volume-hangs": Kind(repairs.leader_volume_hangs, needs="has_audit_log keeps_dead_servers"),
    "links-slow-down": Kind(repairs.links_slow_down, stops=3, needs="has_short_lease"),
    "voters-return-in-turn": Kind(repairs.voters_return_in_turn, needs="five_or_more keeps_dead_servers"),
    "pods-unsealed-in-turn": Kind(repairs.pods_unsealed_in_turn, needs="has_seal unseal_keys three_voters"),
    "host-loses-packets": Kind(degraded.host_loses_packets),
    "token-in-snapshot": Kind(
        outages.token_in_snapshot, needs="token trailing_logs_setting gossip_port keeps_dead_servers"
    ),
    "idle-leader-disk-hangs": Kind(
        measured_writes.idle_leader_disk_hangs, is_alone=True, needs="write_probe samples_main_loop"
    ),
    "idle-follower-disk-hangs": Kind(
        measured_writes.idle_follower_disk_hangs, needs="write_probe samples_main_loop three_voters"
    ),
    "leaders-pause": Kind(measured_writes.leaders_pause, stops=3, needs="token has_long_elections"),
    "leaders-reboot": Kind(measured_writes.leaders_reboot, routine=True, stops=3, needs="token"),
    "probe-forbidden": Kind(measured_writes.probe_forbidden, routine=True, needs="write_probe"),
    "keyring-lost": Kind(measured_writes.keyring_lost, stops=2, needs="write_probe key_files"),
    "measured-failover": Kind(measured_writes.measured_failover, needs="write_probe"),
    "measured-disk-hang": Kind(measured_writes.measured_disk_hang, needs="write_probe samples_main_loop"),
    "measured-power-failure": Kind(measured_writes.measured_power_failure, needs="write_probe"),
    "majority-of-other-ca": Kind(
        write_states.majority_of_other_ca, needs="write_probe gossip_port three_voters"
    ),
    "two-outages": Kind(write_states.two_outages, stops=2, needs="write_probe keeps_dead_servers"),
    "slow-writes": Kind(write_states.slow_writes, needs=_SLOW_DISKS),
    "slower-writes": Kind(write_states.slower_writes, needs=_SLOW_DISKS),
    "slow-leaders-disk": Kind(slow_writes.leaders_disk, needs="write_probe"),
    "slow-followers-disks": Kind(slow_writes.followers_disks, needs="write_probe"),
    "slow-disks": Kind(slow_writes.all_disks, needs="write_probe"),
    "slow-network": Kind(slow_writes.network, needs="write_probe"),
    "heavy-load": Kind(slow_writes.heavy_load, needs="write_probe"),
    "late-writes": Kind(write_states.late_writes, needs=_SLOW_DISKS),
    "late-writes-no-reports": Kind(write_states.late_writes_without_reports, needs=_SLOW_DISKS),
    "late-writes-two-probes": Kind(write_states.late_writes_two_probes, needs=f"{_SLOW_DISKS} five_or_more"),
    "successor-takes-over": Kind(write_states.successor_takes_over, needs="write_probe has_audit_log"),
    "only-sidecar-on-follower": Kind(
        write_states.only_sidecar_on_follower, is_alone=True, needs="write_probe samples_main_loop"
    ),
    "sealed-beside-refused-token": Kind(
        write_states.sealed_beside_refused_token, needs="write_probe has_seal unseal_keys keeps_dead_servers"
    ),
    "probes-rate-limited": Kind(
        write_states.rate_limit, routine=True, stops=0, needs="write_probe has_seal newest"
    ),
    "follower-probe-fails": Kind(
        write_states.follower_probe_fails, stops=0, needs="write_probe no_promotions"
    ),
    "standby-probes-fail": Kind(write_states.standby_probes_fail, stops=2, needs="write_probe has_seal"),
    "slowness-recurs": Kind(bad_times.slowness_recurs, is_alone=True, needs=_SLOW_DISKS),
    "outages-recur": Kind(
        bad_times.outages_recur, is_alone=True, needs="write_probe gossip_port five_or_more"
    ),
    "revoked-token": Kind(bad_times.revoked_token, is_alone=True, needs="token tokens_expire"),
    "permissions-lost": Kind(bad_times.permissions_lost, stops=0, needs="write_probe has_seal"),
    "firewall-spares-open": Kind(bad_times.firewall_spares_open_connections, needs="has_seal"),
    "firewalls-spare-open": Kind(bad_times.firewalls_spare_open_connections, needs="has_seal"),
    "witness-of-outage-dies": Kind(
        bad_times.witness_of_outage_dies, needs="three_voters samples_main_loop token"
    ),
    "outage-changes-cause": Kind(bad_times.outage_changes_its_cause, needs="gossip_port keeps_dead_servers"),
}
BASIC = (
    *(
        "rolling-restart",
        "follower-killed",
        "leader-killed",
        "majority-killed",
        "follower-frozen",
        "leader-frozen",
    ),
    *(
        "follower-disk-hangs",
        "leader-disk-hangs",
        "follower-disk-full",
        "leader-disk-full",
        "disk-nearly-full",
    ),
    *("audit-log-hangs", "audit-log-full", "raft-ports-cut", "api-hangs", "entries-lost", "token-expires"),
    *("voters-leave", "dead-server-removed"),
)
"""The steps that need neither certificates nor a short log."""
_RECOVERIES = ("hosts-destroyed", "data-destroyed", "old-sidecars-stay")


def possible(system, variant):
    """Return the names of the steps that a class of servers and a variant allow."""
    return [
        name
        for name, kind in STEPS.items()
        if all(getattr(variant if hasattr(variant, each) else system, each) for each in kind.needs.split())
        and (variant.tls or "one_line" in kind.needs or name in BASIC)
        and not (variant.non_voters and (kind.shrinks or kind.splits))
    ]


def shuffled(names, random):
    """Return the steps in a random order. Routine work alternates with faults, and a recovery comes early."""
    names = random.sample(names, len(names))
    work = [each for each in names if STEPS[each].routine]
    others = [each for each in names if not STEPS[each].routine]
    if first_recovery := next((each for each in others if each in _RECOVERIES), None):
        others.remove(first_recovery)
        others.insert(random.randrange(4), first_recovery)
    return [name for pair in zip_longest(work, others) for name in pair if name]


def take_next(names, history, members, now):
    """Remove and return the first step that lets no member flap. New hosts have not been stopped yet.

    A member that flaps causes a true page for minutes, which would hide the false ones.
    """
    recent = Counter(each.name for each in history.absences if each.ended > now - judge.MEMORY)
    stops = max(recent[member] for member in members)
    for name in names:
        if stops + STEPS[name].stops < judge.FLAPS or not STEPS[name].stops:
            names.remove(name)
            return name
    return "replace-hosts"
