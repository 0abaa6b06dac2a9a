# Prometheus alerts for Kvorum. Some metrics are also exported by other programs. These alerts read them only from jobs whose
# names contain etcd or kvorum.
#
# critical: the cluster refuses requests or will do so soon, or data is in danger. warning: somebody should look at it today.
groups:
  - name: kvorum-cluster
    rules:
      - alert: KvorumMemberDown
        expr: up{job=~".*(etcd|kvorum).*"} == 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} does not answer.'
          description: 'Start the member again; it catches up by itself. If its disk is lost, see "Replace a failed member" in docs/operate/clusters.md.'

      - alert: KvorumQuorumLost
        expr: avg without (instance, pod) (up{job=~".*(etcd|kvorum).*"}) <= 0.5
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.job }} has only {{ $value | humanizePercentage }} of its members, which is no quorum.'
          description: 'The cluster refuses writes. Start members until a majority is up. If that is impossible, see "Recover from quorum loss" in docs/operate/clusters.md.'

      - alert: KvorumNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has no leader.'
          description: 'Writes and linearizable reads at this member time out. Check that a majority of the members is up, and that this member can reach them on their peer ports.'

      - alert: KvorumLeaderChanges
        expr: max without (instance, pod) (increase(etcd_server_leader_changes_seen_total[15m])) >= 4
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.job }} has changed its leader {{ $value | humanize }} times in 15 minutes.'
          description: 'Heartbeats arrive too late. Look for slow syncs of the log, a slow network between members, and a lack of CPU. Members that are far apart need a higher --heartbeat-interval and --election-timeout.'

      - alert: KvorumPeerUnreachable
        expr: etcd_network_active_peers == 0 and etcd_network_known_peers == 1
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has no connection to member {{ $labels.Remote }}.'
          description: 'If that member is up, check that both can reach each other on the peer URLs that "kvorum ctl member list" shows.'

      - alert: KvorumMemberBehind
        # Compares with an earlier value, because Prometheus does not read all members at the same moment.
        expr: etcd_server_proposals_applied_total < ignoring (instance, pod) group_left max without (instance, pod) (etcd_server_proposals_committed_total offset 5m)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is more than 5 minutes behind the other members.'
          description: 'Its serializable reads return old data, and its watches are late. Look at its CPU, disk and network. A new member is behind until it has received the data.'

      - alert: KvorumDataDiffers
        expr: max without (instance, pod) (etcd_debugging_server_alarms{alarm_type="CORRUPT"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'Member {{ $labels.server_id }} of {{ $labels.job }} has different data than the other members.'
          description: 'The cluster refuses writes. Confirm the difference with "kvorum ctl endpoint hashkv --cluster", replace the member (see "Replace a failed member" in docs/operate/clusters.md), then run "kvorum ctl alarm disarm".'

  - name: kvorum-requests
    rules:
      - alert: KvorumRequestsFail
        expr: >-
          sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(etcd|kvorum).*",
          grpc_code=~"Unknown|FailedPrecondition|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m]))
          / sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total[5m])) > 0.01
        for: 10m
        labels: {severity: warning}
        annotations: &failure
          summary: '{{ $value | humanizePercentage }} of the {{ $labels.grpc_method }} calls to {{ $labels.instance }} fail.'
          description: 'The panel "Errors" of the dashboard shows the error codes. Unavailable: check that there is a leader. ResourceExhausted: see "Database space exceeded" in docs/operate/troubleshooting.md. DeadlineExceeded: look for slow syncs and a busy CPU.'

      - alert: KvorumRequestsFail
        expr: >-
          sum without (grpc_type, grpc_code) (rate(grpc_server_handled_total{job=~".*(etcd|kvorum).*",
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
          summary: 'One in a hundred requests of type {{ $labels.type }} takes more than {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'The row "Latency" of the dashboard shows which step is slow: syncing the log, reaching the other members, or applying commands.'

      - alert: KvorumReadsSlow
        expr: histogram_quantile(0.99, sum without (success) (rate(etcd_server_range_duration_seconds_bucket[5m]))) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One in a hundred reads takes more than {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'Large answers take long, so clients should read page by page with a limit. Otherwise, look at the CPU, and at the connection to the leader, which must confirm linearizable reads.'

      - alert: KvorumReadsUnconfirmed
        expr: rate(etcd_server_slow_read_indexes_total[5m]) + rate(etcd_server_read_indexes_failed_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Linearizable reads at {{ $labels.instance }} are confirmed late or not at all.'
          description: 'The leader confirms them after a majority of the members has answered it. Look at the CPU of the leader, and at the round trips between members.'

      - alert: KvorumWatchersLate
        expr: etcd_debugging_mvcc_slow_watcher_total / etcd_debugging_mvcc_watcher_total > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of the watchers on {{ $labels.instance }} are behind.'
          description: 'Their clients read events too slowly, or the member lacks CPU. If the events that a watcher still needs are compacted, it is cancelled.'

  - name: kvorum-log
    rules:
      - alert: KvorumSyncSlow
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations: &sync
          summary: 'One in a hundred syncs of the log takes more than {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'Every write waits for a sync. Give the member a faster disk, or one that no other program uses.'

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
          summary: 'One in a hundred commits to the store takes more than {{ $value | humanizeDuration }} on {{ $labels.instance }}.'
          description: 'The disk is too slow for the writes. Give the member a faster disk, or one that no other program uses.'

      - alert: KvorumApplySlow
        expr: rate(etcd_server_slow_apply_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} applies some commands slowly, and all later commands wait.'
          description: 'The log of the member names these commands ("apply request took too long"). Split large transactions and deletions of large ranges. If the commands are small, look at the CPU.'

      - alert: KvorumProposalsFail
        expr: rate(etcd_server_proposals_failed_total[15m]) > 5
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanize }} proposals fail per second on {{ $labels.instance }}.'
          description: 'Check whether the leader is missing or changes often. If not, the member is overloaded: look at its disk and CPU.'

      - alert: KvorumPeerSlow
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'One in a hundred round trips from {{ $labels.instance }} to member {{ $labels.To }} takes more than {{ $value | humanizeDuration }}.'
          description: 'Check the network between them, and the CPU of both.'

  - name: kvorum-store
    rules:
      - alert: KvorumSpaceUsedUp
        expr: max without (instance, pod) (etcd_debugging_server_alarms{alarm_type="NOSPACE"}) == 1
        labels: {severity: critical}
        annotations:
          summary: 'Member {{ $labels.server_id }} has used up its quota, and {{ $labels.job }} refuses writes.'
          description: 'See "Database space exceeded" in docs/operate/troubleshooting.md.'

      - alert: KvorumQuotaNear
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.95
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota.'
          description: 'When the quota is used up, the cluster refuses writes. Compact now (see "Database space exceeded" in docs/operate/troubleshooting.md), or start the members with a higher --quota-backend-bytes.'

      - alert: KvorumQuotaSoonUsedUp
        # This is a ratio, because a member without a quota exports a negative number.
        expr: predict_linear(etcd_mvcc_db_total_size_in_bytes[4h], 4 * 3600) / etcd_server_quota_backend_bytes > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} will use up its quota within four hours.'
          description: 'Find the client that writes so much, and compact regularly with --auto-compaction-retention. See "Database space exceeded" in docs/operate/troubleshooting.md.'

      - alert: KvorumFilesLarge
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / kvorum_store_file_bytes < 0.5 and etcd_mvcc_db_total_size_in_use_in_bytes > 100 * 2^20
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Only {{ $value | humanizePercentage }} of the data in the files of {{ $labels.instance }} is still needed.'
          description: 'Run "kvorum ctl defrag" to free disk space. The member continues to serve clients.'

  - name: kvorum-backups
    rules:
      - alert: KvorumBackupOld
        expr: time() - kvorum_backup_last_success_timestamp_seconds > 3 * kvorum_backup_interval_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has written no backup for {{ $value | humanizeDuration }}.'
          description: 'Its log says why ("failed to write backup"). Often the disk of --snapshot-dir is full: enlarge it, or lower --snapshot-keep and delete old backups.'

  - name: kvorum-certificates
    rules:
      - alert: KvorumCertificateExpires
        expr: kvorum_certificate_expiry_days < 14
        labels: {severity: warning}
        annotations:
          summary: 'A certificate of {{ $labels.instance }} for {{ $labels.endpoint }} connections expires in {{ $value | humanize }} days.'
          description: 'After that, clients and other members can no longer connect to this member. See "Rotate certificates" in docs/operate/tls.md.'

      - alert: KvorumCertificateUnusable
        expr: kvorum_certificate_files_unusable == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} cannot use its certificate files for {{ $labels.endpoint }} connections.'
          description: 'It continues with the earlier ones, but cannot start again with these. Its log says what is wrong ("failed to reload certificates").'

  - name: kvorum-process
    rules:
      - alert: KvorumRestarts
        expr: changes(process_start_time_seconds{job=~".*(etcd|kvorum).*"}[1h]) > 2
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has started {{ $value }} times in an hour.'
          description: 'The end of its log shows why it stopped. If there is no reason, the system has probably killed it because of its memory: see "Memory" in docs/operate/maintenance.md.'

      - alert: KvorumNativeMemory
        expr: process_resident_memory_bytes - jvm_memory_heap_used_bytes{job=~".*(etcd|kvorum).*"} > 2 * 2^30
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory outside its heap.'
          description: 'Usually this is less than 1.5 GiB. Compare it with the --kvorum-…-memory-bytes flags (see "Memory" in docs/operate/maintenance.md). If they do not explain it, restart the member before the system kills it, and report the problem.'

      - alert: KvorumFilesRunOut
        expr: process_open_fds{job=~".*(etcd|kvorum).*"} / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of the files that it may open.'
          description: 'Connections count as files. At the limit, the member cannot accept new ones. Look for clients that do not close their connections, or raise the limit (ulimit -n).'
