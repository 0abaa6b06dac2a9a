# Run with: promtool test rules alerts_test.yml
#
# Instances and jobs are named after their state. Each one that must trigger an alert has a counterpart just below the threshold
# that must not. The expected samples list all alerts that may fire.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="half-of-etcd", instance="down"}', values: '0x90'}
      - {series: 'up{job="half-of-etcd", instance="up"}', values: '1x90'}
      - {series: 'up{job="kvorum", instance="restarting"}', values: '1x85 0x4'}
      - {series: 'up{job="kvorum", instance="up-1"}', values: '1x90'}
      - {series: 'up{job="kvorum", instance="up-2"}', values: '1x90'}
      - {series: 'up{job="web", instance="not-ours"}', values: '0x90'}
      - {series: 'kvorum_cluster_failure_tolerance{job="degraded", instance="n1"}', values: '0x90'}
      - {series: 'kvorum_cluster_voters{job="degraded", instance="n1"}', values: '3x90'}
      - {series: 'kvorum_cluster_failure_tolerance{job="restarting", instance="n1"}', values: '1x85 0x4'}
      - {series: 'kvorum_cluster_voters{job="restarting", instance="n1"}', values: '3x90'}
      - {series: 'kvorum_cluster_failure_tolerance{job="one-cut-off", instance="n1"}', values: '1x90'}
      - {series: 'kvorum_cluster_failure_tolerance{job="one-cut-off", instance="n2"}', values: '-2x90'}
      - {series: 'kvorum_cluster_voters{job="one-cut-off", instance="n1"}', values: '5x90'}
      - {series: 'kvorum_cluster_failure_tolerance{job="pair", instance="n1"}', values: '0x90'}
      - {series: 'kvorum_cluster_voters{job="pair", instance="n1"}', values: '2x90'}
      - {series: 'kvorum_cluster_pending_replacements{job="replacing", instance="n1"}', values: '1x90'}
      - {series: 'kvorum_cluster_pending_replacements{job="restarting", instance="n1"}', values: '0x79 1x10'}
      - {series: 'kvorum_cluster_pending_replacements{job="one-cut-off", instance="n1"}', values: '0x90'}
      - {series: 'kvorum_cluster_pending_replacements{job="one-cut-off", instance="n2"}', values: '1x90'}
      - {series: 'etcd_server_has_leader{instance="leaderless"}', values: '0x90'}
      - {series: 'etcd_server_has_leader{instance="led"}', values: '1x90'}
      - {series: 'etcd_server_leader_changes_seen_total{job="restless", instance="n1"}', values: '0+0.3x90'}
      - {series: 'etcd_server_leader_changes_seen_total{job="calm", instance="n1"}', values: '0+0.2x90'}
      - {series: 'etcd_server_leader_changes_seen_total{job="rolling-upgrade", instance="n1"}', values: '5x79 1 2 3 4x7'}
      - {series: 'process_start_time_seconds{job="restless", instance="n1"}', values: '0x90'}
      - {series: 'process_start_time_seconds{job="calm", instance="n1"}', values: '0x90'}
      - {series: 'process_start_time_seconds{job="rolling-upgrade", instance="n1"}', values: '0x79 4800x10'}
      - {series: 'etcd_network_active_peers{instance="cut-off", Remote="b"}', values: '0x90'}
      - {series: 'etcd_network_known_peers{instance="cut-off", Remote="b"}', values: '1x90'}
      - {series: 'etcd_network_active_peers{instance="one-is-removed", Remote="b"}', values: '0x90'}
      - {series: 'etcd_network_known_peers{instance="one-is-removed", Remote="b"}', values: '0x90'}
      - {series: 'etcd_server_proposals_committed_total{job="kvorum", instance="leader"}', values: '0+10x90'}
      - {series: 'etcd_server_proposals_applied_total{job="kvorum", instance="behind"}', values: '0x6 0+10x83'}
      - {series: 'etcd_server_proposals_applied_total{job="kvorum", instance="not-far-behind"}', values: '0x3 0+10x86'}
      - {series: 'etcd_debugging_server_alarms{job="corrupt", instance="n1", server_id="a", alarm_type="CORRUPT"}', values: '1x90'}
      - {series: 'etcd_debugging_server_alarms{job="full", instance="n1", server_id="a", alarm_type="NOSPACE"}', values: '1x90'}
      - {series: 'etcd_debugging_server_alarms{job="calm", instance="n1", server_id="a", alarm_type="CORRUPT"}', values: '0x90'}
      - {series: 'etcd_debugging_server_alarms{job="calm", instance="n1", server_id="a", alarm_type="NOSPACE"}', values: '0x90'}
      - {series: 'kvorum_store_damaged{instance="damaged"}', values: '1x90'}
      - {series: 'kvorum_repair_limit_reached{instance="damaged"}', values: '0x90'}
      - {series: 'kvorum_store_damaged{instance="repairing"}', values: '0x85 1x5'}
      - {series: 'kvorum_store_damaged{instance="damaged-again"}', values: '1x90'}
      - {series: 'kvorum_repair_limit_reached{instance="damaged-again"}', values: '1x90'}
      - {series: 'kvorum_quarantine_limit_reached{instance="damaged"}', values: '0x90'}
      - {series: 'kvorum_quarantine_limit_reached{instance="stale-again"}', values: '1x90'}

      - {series: 'grpc_server_handled_total{job="kvorum", instance="failing", grpc_code="Unavailable"}', values: '0+6x90'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="failing", grpc_code="OK"}', values: '0+94x90'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="failing-at-times", grpc_code="Internal"}', values: '0+4x90'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="failing-at-times", grpc_code="OK"}', values: '0+96x90'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="refusing", grpc_code="Unknown"}', values: '0+1x90'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="refusing", grpc_code="NotFound"}', values: '0+99x90'}
      - {series: 'grpc_server_handled_total{job="web", instance="not-ours", grpc_code="Internal"}', values: '0+9x90'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="slow", type="Put", le="0.16"}', values: '0+9x90'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="slow", type="Put", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="fast", type="Put", le="0.15"}', values: '0+9x90'}
      - {series: 'etcd_server_request_duration_seconds_bucket{instance="fast", type="Put", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_server_range_duration_seconds_bucket{instance="slow", le="0.16"}', values: '0+9x90'}
      - {series: 'etcd_server_range_duration_seconds_bucket{instance="slow", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_server_range_duration_seconds_bucket{instance="fast", le="0.15"}', values: '0+9x90'}
      - {series: 'etcd_server_range_duration_seconds_bucket{instance="fast", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="slow"}', values: '0+4x90'}
      - {series: 'etcd_server_read_indexes_failed_total{instance="slow"}', values: '0+3x90'}
      - {series: 'etcd_server_slow_read_indexes_total{instance="fast"}', values: '0+3x90'}
      - {series: 'etcd_server_read_indexes_failed_total{instance="fast"}', values: '0+2x90'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{instance="slow"}', values: '11x90'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="slow"}', values: '100x90'}
      - {series: 'etcd_debugging_mvcc_slow_watcher_total{instance="fast"}', values: '9x90'}
      - {series: 'etcd_debugging_mvcc_watcher_total{instance="fast"}', values: '100x90'}

      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="very-slow", le="1.1"}', values: '0+9x90'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="very-slow", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="slow", le="1"}', values: '0+9x90'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="slow", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="fast", le="0.5"}', values: '0+9x90'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{instance="fast", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="slow", le="0.26"}', values: '0+9x90'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="slow", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="fast", le="0.25"}', values: '0+9x90'}
      - {series: 'etcd_disk_backend_commit_duration_seconds_bucket{instance="fast", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_server_slow_apply_total{instance="slow"}', values: '0+7x90'}
      - {series: 'etcd_server_slow_apply_total{instance="fast"}', values: '0+5x90'}
      - {series: 'etcd_server_proposals_failed_total{instance="failing"}', values: '0+310x90'}
      - {series: 'etcd_server_proposals_failed_total{instance="failing-at-times"}', values: '0+290x90'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="slow", To="b", le="0.16"}', values: '0+9x90'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="slow", To="b", le="+Inf"}', values: '0+9x90'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="fast", To="b", le="0.15"}', values: '0+9x90'}
      - {series: 'etcd_network_peer_round_trip_time_seconds_bucket{instance="fast", To="b", le="+Inf"}', values: '0+9x90'}

      - {series: 'kvorum_disk_rejecting_writes{job="full", instance="n1"}', values: '1x90'}
      - {series: 'kvorum_disk_rejecting_writes{job="calm", instance="n1"}', values: '0x90'}
      - {series: 'kvorum_disk_nearly_full{instance="nearly-full", directory="data"}', values: '1x90'}
      - {series: 'kvorum_disk_nearly_full{instance="nearly-full", directory="log"}', values: '1x90'}
      - {series: 'kvorum_disk_nearly_full{instance="growing", directory="data"}', values: '0x90'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="nearly-full"}', values: '96x90'}
      - {series: 'etcd_server_quota_backend_bytes{instance="nearly-full"}', values: '100x90'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="growing-fast"}', values: '50+0.2x90'}
      - {series: 'etcd_server_quota_backend_bytes{instance="growing-fast"}', values: '100x90'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="growing"}', values: '50+0.1x90'}
      - {series: 'etcd_server_quota_backend_bytes{instance="growing"}', values: '100x90'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{instance="without-quota"}', values: '50+100x90'}
      - {series: 'etcd_server_quota_backend_bytes{instance="without-quota"}', values: '-1x90'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="fragmented"}', values: '110000000x90'}
      - {series: 'kvorum_store_file_bytes{instance="fragmented"}', values: '230000000x90'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="compact"}', values: '110000000x90'}
      - {series: 'kvorum_store_file_bytes{instance="compact"}', values: '210000000x90'}
      - {series: 'kvorum_undo_window_bytes{instance="fragmented"}', values: '0x90'}
      - {series: 'kvorum_undo_window_bytes{instance="compact"}', values: '0x90'}
      - {series: 'kvorum_undo_window_bytes{instance="small"}', values: '0x90'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="with-undo"}', values: '110000000x90'}
      - {series: 'kvorum_undo_window_bytes{instance="with-undo"}', values: '100000000x90'}
      - {series: 'kvorum_store_file_bytes{instance="with-undo"}', values: '400000000x90'}
      - {series: 'etcd_mvcc_db_total_size_in_use_in_bytes{instance="small"}', values: '100000000x90'}
      - {series: 'kvorum_store_file_bytes{instance="small"}', values: '230000000x90'}

      - {series: 'kvorum_backup_last_success_timestamp_seconds{instance="without-backup"}', values: '1000x90'}
      - {series: 'kvorum_backup_interval_seconds{instance="without-backup"}', values: '1000x90'}
      - {series: 'kvorum_backup_last_success_timestamp_seconds{instance="late-backup"}', values: '2400x90'}
      - {series: 'kvorum_backup_interval_seconds{instance="late-backup"}', values: '1000x90'}
      - {series: 'kvorum_backup_last_success_timestamp_seconds{instance="not-the-writer"}', values: 'NaN+0x90'}
      - {series: 'kvorum_backup_interval_seconds{instance="not-the-writer"}', values: '1000x90'}
      - {series: 'kvorum_archive_age_seconds{instance="archive-behind"}', values: '64x90'}
      - {series: 'kvorum_archive_interval_seconds{instance="archive-behind"}', values: '1x90'}
      - {series: 'kvorum_archive_age_seconds{instance="late-archive"}', values: '63x90'}
      - {series: 'kvorum_archive_interval_seconds{instance="late-archive"}', values: '1x90'}
      - {series: 'kvorum_archive_age_seconds{instance="only-bases"}', values: '3000x90'}
      - {series: 'kvorum_archive_interval_seconds{instance="only-bases"}', values: '0x90'}
      - {series: 'kvorum_archive_age_seconds{instance="not-the-writer"}', values: 'NaN+0x90'}
      - {series: 'kvorum_archive_interval_seconds{instance="not-the-writer"}', values: '1x90'}
      - {series: 'kvorum_archive_failing{instance="emptied"}', values: '1x90'}
      - {series: 'kvorum_archive_failing{instance="late-archive"}', values: '0x88 1x2'}
      - {series: 'kvorum_cluster_settings_mismatch{instance="misconfigured"}', values: '2x90'}
      - {series: 'kvorum_archive_pruning_suspended{instance="misconfigured"}', values: '1x90'}
      - {series: 'kvorum_archive_pruning_suspended{instance="late-archive"}', values: '0x90'}
      - {series: 'kvorum_cluster_settings_mismatch{instance="late-archive"}', values: '0x90'}
      - {series: 'kvorum_feature_failing{instance="buggy", feature="archive"}', values: '0x60 1x30'}
      - {series: 'kvorum_feature_failing{instance="buggy", feature="admin"}', values: '1x10 0x80'}
      - {series: 'kvorum_archive_gaps_total{instance="recent-gap"}', values: '0x60 1x30'}
      - {series: 'kvorum_archive_gaps_total{instance="old-gap"}', values: '0x10 1x80'}

      - {series: 'kvorum_scrub_last_success_timestamp_seconds{instance="unscrubbed"}', values: '0x90'}
      - {series: 'kvorum_scrub_interval_seconds{instance="unscrubbed"}', values: '500x90'}
      - {series: 'kvorum_scrub_last_success_timestamp_seconds{instance="late-scrub"}', values: '0x90'}
      - {series: 'kvorum_scrub_interval_seconds{instance="late-scrub"}', values: '1000x90'}
      - {series: 'kvorum_scrub_last_success_timestamp_seconds{instance="scrub-disabled"}', values: '0x90'}
      - {series: 'kvorum_scrub_interval_seconds{instance="scrub-disabled"}', values: '0x90'}

      - {series: 'kvorum_standby_phase{instance="abandoned", phase="stopped"}', values: '1x90'}
      - {series: 'kvorum_standby_phase{instance="late-standby", phase="stopped"}', values: '0x90'}
      - {series: 'kvorum_standby_source_fenced{instance="half-promoted"}', values: '0x80 1x10'}
      - {series: 'kvorum_standby_source_fenced{instance="promoting"}', values: '0x89 1'}
      - {series: 'kvorum_standby_promotion_blocked{instance="superseded"}', values: '1x90'}
      - {series: 'kvorum_standby_promotion_blocked{instance="late-standby"}', values: '0x90'}
      - {series: 'kvorum_standby_lag_seconds{instance="old-standby"}', values: '31x90'}
      - {series: 'kvorum_standby_lag_seconds{instance="late-standby"}', values: '30x90'}
      - {series: 'kvorum_standby_phase{instance="old-standby", phase="following"}', values: '1x90'}
      - {series: 'kvorum_standby_verified_timestamp_seconds{instance="old-standby"}', values: '0x90'}
      - {series: 'kvorum_standby_phase{instance="late-standby", phase="following"}', values: '1x90'}
      - {series: 'kvorum_standby_verified_timestamp_seconds{instance="late-standby"}', values: '1800x90'}
      - {series: 'kvorum_standby_verified_timestamp_seconds{instance="promoted"}', values: '0x90'}

      - {series: 'kvorum_client_refusals_total{instance="refusing", reason="memory"}', values: '0x70 1+1x20'}
      - {series: 'kvorum_client_refusals_total{instance="refused-briefly", reason="overload"}', values: '0x86 500x4'}
      - {series: 'kvorum_client_refusals_total{instance="throttling", reason="throttled"}', values: '0+6000x90'}

      - {series: 'kvorum_audit_dropped_records_total{instance="dropping"}', values: '0x80 1x10'}
      - {series: 'kvorum_audit_dropped_records_total{instance="dropped-earlier"}', values: '0x60 9x30'}

      - {series: 'kvorum_certificate_expiry_days{instance="expires-soon", endpoint="peer"}', values: '13.9x90'}
      - {series: 'kvorum_certificate_expiry_days{instance="expires-later", endpoint="peer"}', values: '14x90'}
      - {series: 'kvorum_certificate_files_unusable{instance="broken-files", endpoint="client"}', values: '0x80 1x10'}
      - {series: 'kvorum_certificate_files_unusable{instance="being-replaced", endpoint="client"}', values: '0x86 1x4'}

      - {series: 'process_start_time_seconds{job="kvorum", instance="crashing"}', values: '0x60 1 2 3x27'}
      - {series: 'process_start_time_seconds{job="kvorum", instance="upgraded-twice"}', values: '0x60 1 2x28'}
      - {series: 'process_resident_memory_bytes{job="kvorum", instance="swollen"}', values: '2300000000x90'}
      - {series: 'jvm_memory_heap_used_bytes{job="kvorum", instance="swollen"}', values: '100000000x90'}
      - {series: 'process_resident_memory_bytes{job="kvorum", instance="lean"}', values: '2300000000x90'}
      - {series: 'jvm_memory_heap_used_bytes{job="kvorum", instance="lean"}', values: '200000000x90'}
      - {series: 'process_open_fds{job="kvorum", instance="crowded"}', values: '81x90'}
      - {series: 'process_max_fds{job="kvorum", instance="crowded"}', values: '100x90'}
      - {series: 'process_open_fds{job="kvorum", instance="lean"}', values: '79x90'}
      - {series: 'process_max_fds{job="kvorum", instance="lean"}', values: '100x90'}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing", instance=""})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="KvorumQuorumLost", job="half-of-etcd"}', value: 1}
          - {labels: '{alertname="KvorumNoFailureTolerance", job="degraded"}', value: 1}
          - {labels: '{alertname="KvorumReplacementStuck", job="replacing"}', value: 1}
          - {labels: '{alertname="KvorumDisksFull", job="full"}', value: 1}
          - {labels: '{alertname="KvorumLeaderChanges", job="restless"}', value: 1}
          - {labels: '{alertname="KvorumDataDiffers", job="corrupt"}', value: 1}
          - {labels: '{alertname="KvorumSpaceUsedUp", job="full"}', value: 1}
      - expr: count by (alertname, severity, instance) (ALERTS{alertstate="firing", instance!=""})
        eval_time: 90m
        exp_samples:
          - {labels: '{alertname="KvorumMemberDown", severity="warning", instance="down"}', value: 1}
          - {labels: '{alertname="KvorumNoLeader", severity="critical", instance="leaderless"}', value: 1}
          - {labels: '{alertname="KvorumPeerUnreachable", severity="warning", instance="cut-off"}', value: 1}
          - {labels: '{alertname="KvorumMemberBehind", severity="warning", instance="behind"}', value: 1}
          - {labels: '{alertname="KvorumScrubOverdue", severity="warning", instance="unscrubbed"}', value: 1}
          - {labels: '{alertname="KvorumStoreDamaged", severity="warning", instance="damaged"}', value: 1}
          - {labels: '{alertname="KvorumRepairsStopped", severity="critical", instance="damaged-again"}', value: 1}
          - {labels: '{alertname="KvorumReplacementsStopped", severity="critical", instance="stale-again"}', value: 1}
          - {labels: '{alertname="KvorumRequestsFail", severity="warning", instance="failing-at-times"}', value: 1}
          - {labels: '{alertname="KvorumRequestsFail", severity="warning", instance="failing"}', value: 1}
          - {labels: '{alertname="KvorumRequestsFail", severity="critical", instance="failing"}', value: 1}
          - {labels: '{alertname="KvorumWritesSlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumReadsSlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumReadsUnconfirmed", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumClientsRefused", severity="warning", instance="refusing"}', value: 1}
          - {labels: '{alertname="KvorumWatchersLate", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumSyncSlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumSyncSlow", severity="warning", instance="very-slow"}', value: 1}
          - {labels: '{alertname="KvorumSyncSlow", severity="critical", instance="very-slow"}', value: 1}
          - {labels: '{alertname="KvorumCommitSlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumApplySlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumProposalsFail", severity="warning", instance="failing"}', value: 1}
          - {labels: '{alertname="KvorumPeerSlow", severity="warning", instance="slow"}', value: 1}
          - {labels: '{alertname="KvorumDiskNearlyFull", severity="warning", instance="nearly-full"}', value: 1}
          - {labels: '{alertname="KvorumQuotaNear", severity="critical", instance="nearly-full"}', value: 1}
          - {labels: '{alertname="KvorumQuotaSoonUsedUp", severity="warning", instance="growing-fast"}', value: 1}
          - {labels: '{alertname="KvorumFilesLarge", severity="warning", instance="fragmented"}', value: 1}
          - {labels: '{alertname="KvorumArchiveBehind", severity="warning", instance="archive-behind"}', value: 1}
          - {labels: '{alertname="KvorumArchiveFailing", severity="warning", instance="emptied"}', value: 1}
          - {labels: '{alertname="KvorumSettingsDiffer", severity="warning", instance="misconfigured"}', value: 1}
          - {labels: '{alertname="KvorumArchivePruningSuspended", severity="warning", instance="misconfigured"}', value: 1}
          - {labels: '{alertname="KvorumArchiveGap", severity="warning", instance="recent-gap"}', value: 1}
          - {labels: '{alertname="KvorumBackupOld", severity="warning", instance="without-backup"}', value: 1}
          - {labels: '{alertname="KvorumStandbyStopped", severity="critical", instance="abandoned"}', value: 1}
          - {labels: '{alertname="KvorumStandbySourceFenced", severity="critical", instance="half-promoted"}', value: 1}
          - {labels: '{alertname="KvorumStandbyPromotionBlocked", severity="warning", instance="superseded"}', value: 1}
          - {labels: '{alertname="KvorumStandbyLagging", severity="warning", instance="old-standby"}', value: 1}
          - {labels: '{alertname="KvorumStandbyUnverified", severity="warning", instance="old-standby"}', value: 1}
          - {labels: '{alertname="KvorumFeatureFailing", severity="warning", instance="buggy"}', value: 1}
          - {labels: '{alertname="KvorumAuditRecordsDropped", severity="warning", instance="dropping"}', value: 1}
          - {labels: '{alertname="KvorumCertificateExpires", severity="warning", instance="expires-soon"}', value: 1}
          - {labels: '{alertname="KvorumCertificateUnusable", severity="warning", instance="broken-files"}', value: 1}
          - {labels: '{alertname="KvorumRestarts", severity="warning", instance="crashing"}', value: 1}
          - {labels: '{alertname="KvorumNativeMemory", severity="warning", instance="swollen"}', value: 1}
          - {labels: '{alertname="KvorumFilesRunOut", severity="warning", instance="crowded"}', value: 1}

  # A member has been away for nine minutes, so the alerts reach someone within ten.
  - interval: 1m
    input_series:
      - {series: 'up{job="kvorum", instance="away"}', values: '1x10 0x9'}
      - {series: 'up{job="kvorum", instance="n1"}', values: '1x20'}
      - {series: 'up{job="kvorum", instance="n2"}', values: '1x20'}
      - {series: 'etcd_network_active_peers{instance="n1", Remote="b"}', values: '1x10 0x9'}
      - {series: 'etcd_network_known_peers{instance="n1", Remote="b"}', values: '1x20'}
      - {series: 'kvorum_cluster_failure_tolerance{job="kvorum", instance="n1"}', values: '1x10 0x9'}
      - {series: 'kvorum_cluster_voters{job="kvorum", instance="n1"}', values: '3x20'}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="KvorumMemberDown", instance="away"}', value: 1}
          - {labels: '{alertname="KvorumPeerUnreachable", instance="n1"}', value: 1}
          - {labels: '{alertname="KvorumNoFailureTolerance"}', value: 1}

  # Nothing is even pending after a restore, a replacement without a first base, and an election that has ended a watch.
  - interval: 1m
    input_series:
      - {series: 'etcd_server_proposals_committed_total{job="kvorum", instance="restored"}', values: '9000+10x58 5+10x9'}
      - {series: 'etcd_server_proposals_applied_total{job="kvorum", instance="restored"}', values: '9000+10x58 5+10x9'}
      - {series: 'kvorum_backup_last_success_timestamp_seconds{instance="replaced"}', values: '0x70'}
      - {series: 'kvorum_backup_interval_seconds{instance="replaced"}', values: '600x70'}
      - {series: 'grpc_server_handled_total{job="kvorum", instance="n1", grpc_type="bidi_stream", grpc_method="Watch", grpc_code="Unavailable"}', values: '0x58 1x9'}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 61m
        exp_samples: []
