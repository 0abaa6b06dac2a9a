# Prometheus alerts for Kvorum. Metrics that other programs also export are matched only in jobs whose names contain etcd or kvorum.
#
# critical: the cluster is rejecting requests or soon will, or data is at risk. warning: investigate within a day.
groups:
  - name: kvorum-cluster
    rules:
      - alert: KvorumMemberDown
        expr: up{job=~".*(etcd|kvorum).*"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is unreachable.'
          description: 'Restart the member; it catches up automatically. If its disk is lost, replace it.'
          runbook: docs/operate/runbooks.md#a-member-is-down

      - alert: KvorumQuorumLost
        expr: avg without (instance, pod) (up{job=~".*(etcd|kvorum).*"}) <= 0.5
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has only {{ $value | humanizePercentage }} of its members up and has lost quorum.'
          description: 'The cluster rejects writes. Start members until a majority is up. If that is impossible, rebuild the cluster from a survivor.'
          runbook: docs/operate/runbooks.md#no-leader-or-no-quorum

      - alert: KvorumNoFailureTolerance
        # The highest value counts, because a member that is cut off underestimates it. One or two voters never tolerate a failure.
        expr: max without (instance, pod) (kvorum_cluster_failure_tolerance) < 1 and max without (instance, pod) (kvorum_cluster_voters) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} cannot tolerate the failure of another member.'
          description: 'Run "kvorum ctl doctor" to see which members are unavailable. Do not restart or upgrade another member until they are back.'
          runbook: docs/operate/runbooks.md#a-member-is-down

      - alert: KvorumReplacementStuck
        # The lowest value counts, because a member that is cut off misses the promotion.
        expr: min without (instance, pod) (kvorum_cluster_pending_replacements) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has replaced a member with a learner that has not become a voter.'
          description: 'The cluster is one voter short, and cannot replace another. Run "kvorum ctl doctor", and check the log of the learner. If it will not return, remove it with "kvorum ctl member remove".'
          runbook: docs/operate/runbooks.md#a-member-is-not-replaced

      - alert: KvorumNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no leader.'
          description: 'Writes and linearizable reads on this member time out. Check that a majority of the members is up, and that this member can reach them on their peer ports.'
          runbook: docs/operate/runbooks.md#no-leader-or-no-quorum

      - alert: KvorumLeaderChanges
        # As in etcd, the counter includes the first leader that a member sees after each start.
        expr: max without (instance, pod) (increase(etcd_server_leader_changes_seen_total[15m]) - changes(process_start_time_seconds[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has had {{ $value | humanize }} leader changes in 15 minutes.'
          description: 'Heartbeats are delayed. Check for slow log fsyncs, peer network latency and CPU starvation. Members that are far apart need a higher --heartbeat-interval and --election-timeout.'
          runbook: docs/operate/runbooks.md#the-leader-changes-often

      - alert: KvorumPeerUnreachable
        expr: etcd_network_active_peers == 0 and etcd_network_known_peers == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has no connection to member {{ $labels.Remote }}.'
          description: 'If that member is up, check that both can reach each other on the peer URLs that "kvorum ctl member list" shows.'
          runbook: docs/operate/runbooks.md#a-member-is-down

      - alert: KvorumMemberBehind
        # Compares with an earlier value, because Prometheus does not scrape all members simultaneously. After a restore, the whole cluster is below that.
        expr: >-
          etcd_server_proposals_applied_total < ignoring (instance, pod) group_left max without (instance, pod) (etcd_server_proposals_committed_total offset 5m)
          unless ignoring (instance, pod)
          max without (instance, pod) (etcd_server_proposals_committed_total) < max without (instance, pod) (etcd_server_proposals_committed_total offset 5m)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is more than 5 minutes behind the other members.'
          description: 'Its serializable reads return stale data, and its watches lag. Check its CPU, disk and network. A new member is behind until it has received the data.'
          runbook: docs/operate/runbooks.md#a-member-or-a-watcher-is-behind

      - alert: KvorumDataDiffers
        expr: max without (instance, pod) (etcd_debugging_server_alarms{alarm_type="CORRUPT"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'Member {{ $labels.server_id }} of {{ $labels.job }} has a CORRUPT alarm.'
          description: 'The cluster rejects writes, because a member has diverged or a standby has fenced it. "kvorum ctl doctor" says which, and what to do. Do not disarm the alarm before that.'
          runbook: docs/operate/runbooks.md#corrupt-cluster

      - alert: KvorumScrubOverdue
        expr: time() - kvorum_scrub_last_success_timestamp_seconds > 3 * (kvorum_scrub_interval_seconds > 0)
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not verified its data for {{ $value | humanizeDuration }}.'
          description: 'Damage to its files can go unnoticed. Scrubs are postponed while its disk is nearly full, and start over after a restart. Its log gives other reasons ("failed to complete scrub", "stored data has been altered").'
          runbook: docs/operate/runbooks.md#a-scrub-is-overdue

      - alert: KvorumStoreDamaged
        expr: kvorum_store_damaged == 1 unless kvorum_repair_limit_reached == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The store of {{ $labels.instance }} is damaged, and has not been repaired yet.'
          description: 'Its log says what it is waiting for.'
          runbook: docs/operate/runbooks.md#corrupted-file

      - alert: KvorumRepairsStopped
        expr: kvorum_repair_limit_reached == 1
        labels: {severity: critical}
        annotations:
          summary: 'The store of {{ $labels.instance }} keeps getting damaged, and the member has stopped repairing it.'
          description: 'Its disk is probably failing.'
          runbook: docs/operate/runbooks.md#corrupted-file

      - alert: KvorumReplacementsStopped
        expr: kvorum_quarantine_limit_reached == 1
        labels: {severity: critical}
        annotations:
          summary: 'The data directory of {{ $labels.instance }} is stale again, and the member has stopped replacing itself.'
          description: 'It continues once you remove a quarantined copy.'
          runbook: docs/operate/runbooks.md#a-member-is-not-replaced

  - name: kvorum-requests
    rules:
      - alert: KvorumRequestsFail
        # A call is counted when it ends. Streams that last for days end only at an election, so all of those would seem to fail.
        expr: >-
          sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(etcd|kvorum).*", grpc_type!="bidi_stream", grpc_method!="Observe",
          grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations: &failure
          summary: '{{ $value | humanizePercentage }} of the {{ $labels.grpc_method }} calls to {{ $labels.instance }} fail.'
          description: 'The Errors panel of the dashboard shows the error codes. Unavailable: check that there is a leader. ResourceExhausted: check the quota and the load. DeadlineExceeded: check for slow fsyncs and CPU saturation.'
          runbook: docs/operate/runbooks.md#requests-fail

      - alert: KvorumRequestsFail
        expr: >-
          sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(etcd|kvorum).*", grpc_type!="bidi_stream", grpc_method!="Observe",
          grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total[5m])) > 0.05
        for: 5m
        labels: {severity: critical}
        annotations: *failure

      - alert: KvorumWritesSlow
        expr: histogram_quantile(0.99, sum without (success) (rate(etcd_server_request_duration_seconds_bucket[5m]))) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 latency of {{ $labels.type }} requests is {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'The Latency row of the dashboard shows which step is slow: syncing the log, reaching the other members, or applying commands.'
          runbook: docs/operate/runbooks.md#requests-are-slow

      - alert: KvorumReadsSlow
        expr: histogram_quantile(0.99, sum without (success) (rate(etcd_server_range_duration_seconds_bucket[5m]))) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 read latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'Large responses are slow, so clients should paginate with a limit. Otherwise, check the CPU and the connection to the leader, which must confirm linearizable reads.'
          runbook: docs/operate/runbooks.md#requests-are-slow

      - alert: KvorumReadsUnconfirmed
        expr: rate(etcd_server_slow_read_indexes_total[5m]) + rate(etcd_server_read_indexes_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Read index requests on {{ $labels.instance }} are slow or failing.'
          description: 'The leader must hear from a quorum to confirm a linearizable read. Check CPU usage on the leader and peer round-trip times.'
          runbook: docs/operate/runbooks.md#requests-are-slow

      - alert: KvorumClientsRefused
        # A throttled write is only delayed. KvorumWritesSlow fires if that takes too long.
        expr: rate(kvorum_client_refusals_total{reason!="throttled"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} keeps refusing clients (reason: {{ $labels.reason }}).'
          description: 'A resource limit rejects their calls, or closes their connections. kvorum ctl doctor names the latest client, and gives a remedy.'
          runbook: docs/operate/runbooks.md#clients-are-refused

      - alert: KvorumWatchersLate
        expr: etcd_debugging_mvcc_slow_watcher_total / etcd_debugging_mvcc_watcher_total > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the watchers on {{ $labels.instance }} are behind.'
          description: 'Their clients read events too slowly, or the member is short of CPU. If the events that a watcher still needs are compacted, it is canceled.'
          runbook: docs/operate/runbooks.md#a-member-or-a-watcher-is-behind

  - name: kvorum-log
    rules:
      - alert: KvorumSyncSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: &sync
          summary: 'The p99 log fsync latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'Every write waits for an fsync. Give the member a faster or dedicated disk.'
          runbook: docs/operate/runbooks.md#slow-or-stalled-disk

      - alert: KvorumSyncSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: critical}
        annotations: *sync

      - alert: KvorumCommitSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_backend_commit_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 store commit latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'The disk is too slow for the write load. Give the member a faster or dedicated disk.'
          runbook: docs/operate/runbooks.md#slow-or-stalled-disk

      - alert: KvorumApplySlow
        expr: rate(etcd_server_slow_apply_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has slow commands or ranges. A slow command delays all later ones.'
          description: 'The member logs them ("apply request took too long"). Paginate long lists, and split large transactions and deletions. If the requests are small, check the CPU.'
          runbook: docs/operate/runbooks.md#requests-are-slow

      - alert: KvorumProposalsFail
        expr: rate(etcd_server_proposals_failed_total[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize }} proposals fail per second on {{ $labels.instance }}.'
          description: 'Check whether the leader is missing or changes often. If not, the member is overloaded: check its disk and CPU.'
          runbook: docs/operate/runbooks.md#requests-fail

      - alert: KvorumPeerSlow
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'The p99 round-trip time from {{ $labels.instance }} to member {{ $labels.To }} is {{ $value | humanizeDuration }}.'
          description: 'Check the network between them, and the CPU of both.'
          runbook: docs/operate/runbooks.md#the-leader-changes-often

  - name: kvorum-store
    rules:
      - alert: KvorumSpaceUsedUp
        expr: max without (instance, pod) (etcd_debugging_server_alarms{alarm_type="NOSPACE"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'Member {{ $labels.server_id }} has exceeded its quota, and {{ $labels.job }} rejects writes.'
          description: 'Run "kvorum ctl du" to see what fills the store, and then delete keys or compact the history. By default, writes resume at most a minute after the store is below 90% of the quota.'
          runbook: docs/operate/runbooks.md#database-space-exceeded

      - alert: KvorumDisksFull
        expr: max without (instance, pod) (kvorum_disk_rejecting_writes) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} rejects writes, because too few members have disk space.'
          description: 'Run "kvorum ctl doctor" to see which disks are full, and enlarge them or remove other files.'
          runbook: docs/operate/runbooks.md#disk-full

      - alert: KvorumDiskNearlyFull
        expr: max without (directory) (kvorum_disk_nearly_full) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A disk of {{ $labels.instance }} is nearly full.'
          description: 'The member exits if it fills up.'
          runbook: docs/operate/runbooks.md#disk-full

      - alert: KvorumQuotaNear
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota.'
          description: 'Once the quota is exceeded, the cluster rejects writes. Compact now, or start the members with a higher --quota-backend-bytes.'
          runbook: docs/operate/runbooks.md#database-space-exceeded

      - alert: KvorumQuotaSoonUsedUp
        # This is a ratio, because a member without a quota exports a negative number.
        expr: predict_linear(etcd_mvcc_db_total_size_in_bytes[4h], 4 * 3600) / etcd_server_quota_backend_bytes > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} will exceed its quota within four hours.'
          description: 'Identify the client causing the growth, and compact regularly with --auto-compaction-retention.'
          runbook: docs/operate/runbooks.md#database-space-exceeded

      - alert: KvorumFilesLarge
        expr: (etcd_mvcc_db_total_size_in_use_in_bytes + kvorum_undo_window_bytes) / kvorum_store_file_bytes < 0.5 and etcd_mvcc_db_total_size_in_use_in_bytes > 100 * 2^20
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of the database size on {{ $labels.instance }} is in use.'
          description: 'Run "kvorum ctl defrag" to free disk space. The member continues to serve clients.'
          runbook: docs/operate/runbooks.md#disk-full

  - name: kvorum-backups
    rules:
      # The age and the time of the latest base are NaN on a member that does not write the archive, so no comparison matches.
      - alert: KvorumArchiveBehind
        expr: kvorum_archive_age_seconds > 60 + 3 * (kvorum_archive_interval_seconds > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The archive that {{ $labels.instance }} writes is {{ $value | humanizeDuration }} behind.'
          description: 'A restore would lose the writes of that period. "kvorum ctl doctor" and the log ("failed to write to the archive") give the reason.'
          runbook: docs/operate/runbooks.md#backups-fail
      - alert: KvorumArchiveFailing
        expr: kvorum_archive_failing == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use the archive, or finds no complete backup there.'
          description: 'A restore may be impossible. "kvorum ctl doctor" gives the reason.'
          runbook: docs/operate/runbooks.md#backups-fail
      - alert: KvorumSettingsDiffer
        expr: kvorum_cluster_settings_mismatch > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} and its peers disagree about a setting that can delete or expose data.'
          description: '"kvorum ctl doctor" names the setting, and the value that each member has.'
          runbook: docs/operate/runbooks.md#the-members-settings-differ
      - alert: KvorumArchivePruningSuspended
        expr: kvorum_archive_pruning_suspended == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not prune the archive, which keeps growing.'
          description: 'The settings of the members differ, or a member has never started. "kvorum ctl doctor" says which.'
          runbook: docs/operate/runbooks.md#the-members-settings-differ
      - alert: KvorumArchiveGap
        expr: increase(kvorum_archive_gaps_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has found a gap in its archive.'
          description: 'Objects or history are missing, or another cluster has written there. The member starts over with a new base backup. "kvorum snapshot list" shows what can be restored.'
          runbook: docs/operate/runbooks.md#the-archive-has-a-gap
      - alert: KvorumBackupOld
        # Until there is a first base, the time is 0, and KvorumArchiveFailing applies.
        expr: time() - (kvorum_backup_last_success_timestamp_seconds > 0) > 3 * kvorum_backup_interval_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has not written a base backup for {{ $value | humanizeDuration }}.'
          description: 'Its log gives the reason ("failed to write to the archive"). Check the credentials for a bucket, and the free space for the backup.'
          runbook: docs/operate/runbooks.md#backups-fail

  - name: kvorum-standby
    rules:
      - alert: KvorumStandbyStopped
        expr: kvorum_standby_phase{phase="stopped"} == 1
        labels: {severity: critical}
        annotations:
          summary: 'The standby of {{ $labels.instance }} has stopped following its source.'
          description: 'The source was restored, emptied or replaced, and the standby has kept its data. "kvorum ctl doctor" gives the reason and the options.'
          runbook: docs/operate/runbooks.md#a-standby-does-not-follow
      - alert: KvorumStandbySourceFenced
        expr: kvorum_standby_source_fenced == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'Neither the standby of {{ $labels.instance }} nor its source accepts writes.'
          description: 'A promotion is unfinished. Run "kvorum promote" again, or "kvorum promote --abort".'
          runbook: docs/operate/runbooks.md#a-standby-does-not-follow
      - alert: KvorumStandbyPromotionBlocked
        expr: kvorum_standby_promotion_blocked == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The standby of {{ $labels.instance }} cannot be promoted, and may be out of date.'
          description: 'Another cluster may have replaced its source. "kvorum ctl doctor" gives the reason.'
          runbook: docs/operate/runbooks.md#a-standby-does-not-follow
      - alert: KvorumStandbyLagging
        expr: kvorum_standby_lag_seconds > 30
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The standby of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind its source.'
          description: '"kvorum ctl doctor" says what keeps it from following.'
          runbook: docs/operate/runbooks.md#a-standby-does-not-follow
      - alert: KvorumStandbyUnverified
        expr: time() - kvorum_standby_verified_timestamp_seconds > 3600 and ignoring (phase) kvorum_standby_phase{phase="following"} == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: 'The standby of {{ $labels.instance }} has not been compared with its source for more than an hour.'
          description: 'It does not compact until it has. Run "kvorum promote --dry-run", which compares all keys at full speed.'
          runbook: docs/operate/runbooks.md#a-standby-does-not-follow

  - name: kvorum-audit
    rules:
      - alert: KvorumFeatureFailing
        expr: kvorum_feature_failing == 1
        labels: {severity: warning}
        annotations:
          summary: 'The {{ $labels.feature }} feature of {{ $labels.instance }} has failed unexpectedly.'
          description: 'The member keeps serving, and restarts the background work of the feature. Its log has the stack trace ("a feature has failed unexpectedly").'
          runbook: docs/operate/runbooks.md#a-feature-fails
      - alert: KvorumAuditRecordsDropped
        expr: increase(kvorum_audit_dropped_records_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is dropping audit records.'
          description: 'The --audit-log file is on a full or slow disk, or is a pipe that is not being read. The log of the member gives the reason for a failure ("failed to write audit log").'
          runbook: docs/operate/runbooks.md#audit-records-are-dropped

  - name: kvorum-certificates
    rules:
      - alert: KvorumCertificateExpires
        expr: kvorum_certificate_expiry_days < 14
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} for {{ $labels.endpoint }} connections expires in {{ $value | humanize }} days.'
          description: 'After that, clients and other members can no longer connect to this member.'
          runbook: docs/operate/runbooks.md#a-certificate-expires-or-cannot-be-loaded

      - alert: KvorumCertificateUnusable
        expr: kvorum_certificate_files_unusable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use its certificate files for {{ $labels.endpoint }} connections.'
          description: 'It keeps using the previous certificates, but would fail to restart. Its log gives the reason ("failed to reload certificates").'
          runbook: docs/operate/runbooks.md#a-certificate-expires-or-cannot-be-loaded

  - name: kvorum-process
    rules:
      - alert: KvorumRestarts
        expr: changes(process_start_time_seconds{job=~".*(etcd|kvorum).*"}[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has started {{ $value }} times in an hour.'
          description: 'The end of its log shows why it stopped. If there is no reason, it was probably OOM-killed.'
          runbook: docs/operate/runbooks.md#a-member-is-down

      - alert: KvorumNativeMemory
        expr: process_resident_memory_bytes - jvm_memory_heap_used_bytes{job=~".*(etcd|kvorum).*"} > 2 * 2^30
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanize1024 }}B of off-heap memory.'
          description: 'Usually this is less than 1.5 GiB. Compare it with the --kvorum-…-memory-bytes flags. If they do not explain it, restart the member before it is OOM-killed, and report the problem.'
          runbook: docs/operate/runbooks.md#out-of-memory

      - alert: KvorumFilesRunOut
        expr: process_open_fds{job=~".*(etcd|kvorum).*"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptor limit.'
          description: 'Each connection uses a file descriptor. At the limit, the member cannot accept new ones. Look for clients that leak connections, or raise the limit (ulimit -n).'
          runbook: docs/operate/runbooks.md#clients-are-refused
