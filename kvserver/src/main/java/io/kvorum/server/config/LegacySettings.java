package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.Section.CLUSTERING;
import static io.kvorum.server.config.Section.DEPRECATED;
import static io.kvorum.server.config.Section.MAINTENANCE;
import static io.kvorum.server.config.Section.MEMBER;
import static io.kvorum.server.config.Section.OBSERVABILITY;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.INT;
import static io.kvorum.server.config.SettingType.TEXT;

import io.kvorum.server.config.Setting.Policy;
import java.util.ArrayList;
import java.util.List;

/// The flags that a server recognizes only because etcd's command lines have them: those of
/// mechanisms that Kvorum does not have, and the names of older etcd releases.
final class LegacySettings {
  private final SettingTable current;
  private final List<Setting<?>> rows = new ArrayList<>();

  private LegacySettings(SettingTable current) {
    this.current = current;
  }

  /// Returns a table that has these flags besides the `current` ones.
  static SettingTable addTo(SettingTable current) {
    LegacySettings legacy = new LegacySettings(current);
    legacy.addUnusedMechanisms();
    legacy.addFormerNames();
    return current.with(legacy.rows);
  }

  private void addUnusedMechanisms() {
    ignore(
        MEMBER,
        "initial-election-tick-advance",
        BOOL,
        "true",
        "Fast-forward the initial election ticks.",
        "Kvorum manages initial election timing itself");
    ignore(
        MEMBER,
        "max-snapshots",
        COUNT,
        "5",
        "Maximum number of snapshot files to retain.",
        "snapshot files are not retained");
    ignore(
        MEMBER,
        "max-wals",
        COUNT,
        "5",
        "Maximum number of WAL files to retain.",
        "the log is truncated as soon as the state is durable");
    ignore(
        MEMBER, "memory-mlock", BOOL, "false", "Lock the store in memory.", "memory is not locked");
    String notBbolt = "the storage engine is not bbolt";
    ignore(MEMBER, "backend-bbolt-freelist-type", TEXT, "map", "bbolt tuning option.", notBbolt);
    ignore(MEMBER, "backend-batch-interval", DURATION, "0s", "bbolt tuning option.", notBbolt);
    ignore(MEMBER, "backend-batch-limit", INT, "0", "bbolt tuning option.", notBbolt);
    String builtInTimeouts = "these connections use built-in timeouts";
    ignore(
        MEMBER,
        "raft-read-timeout",
        DURATION,
        "5s",
        "Read or write timeout for peer connections.",
        builtInTimeouts);
    ignore(
        MEMBER,
        "raft-write-timeout",
        DURATION,
        "5s",
        "Read or write timeout for peer connections.",
        builtInTimeouts);
    ignore(
        CLUSTERING,
        "discovery-dial-timeout",
        DURATION,
        "2s",
        "Dial timeout for the discovery service.",
        builtInTimeouts);
    ignore(
        CLUSTERING,
        "discovery-keepalive-time",
        DURATION,
        "2s",
        "Keepalive interval for the discovery service.",
        builtInTimeouts);
    ignore(
        CLUSTERING,
        "discovery-keepalive-timeout",
        DURATION,
        "6s",
        "Keepalive timeout for the discovery service.",
        builtInTimeouts);
    ignore(
        CLUSTERING,
        "discovery-proxy",
        TEXT,
        "",
        "Proxy for `--discovery`.",
        "obsolete flag from earlier etcd releases");
    ignore(
        OBSERVABILITY,
        "enable-pprof",
        BOOL,
        "false",
        "Serve Go runtime profiles.",
        "this is not a Go program");
    String wholeFiles = "compaction deletes entire files";
    ignore(
        MAINTENANCE, "compaction-batch-limit", INT, "1000", "Compaction batch size.", wholeFiles);
    ignore(
        MAINTENANCE,
        "compaction-sleep-interval",
        DURATION,
        "10ms",
        "Pause between compaction batches.",
        wholeFiles);
    ignore(
        MAINTENANCE,
        "bootstrap-defrag-threshold-megabytes",
        COUNT,
        "0",
        "Defragment at startup if it would free at least this much space.",
        "space is freed in the background");
    ignore(
        MAINTENANCE,
        "downgrade-check-time",
        DURATION,
        "5s",
        "Interval between downgrade status checks.",
        "in-place downgrades are not supported");
    add(
        CLUSTERING,
        "discovery",
        TEXT,
        "",
        "URL of the legacy discovery service.",
        new Policy.Unsupported(
            "v2 discovery has been removed; use --discovery-token and --discovery-endpoints"));
  }

  private void addFormerNames() {
    renamed(
        "backend-bbolt-freelist-type bootstrap-defrag-threshold-megabytes"
            + " compact-hash-check-time compaction-batch-limit compaction-sleep-interval"
            + " corrupt-check-time distributed-tracing-address distributed-tracing-instance-id"
            + " distributed-tracing-sampling-rate distributed-tracing-service-name"
            + " downgrade-check-time enable-distributed-tracing max-learners memory-mlock"
            + " peer-skip-client-san-verification snapshot-catchup-entries warning-apply-duration"
            + " warning-unary-request-duration watch-progress-notify-interval");
    replacedByGate("experimental-compact-hash-check-enabled", "CompactHashCheck");
    replacedByGate("experimental-enable-lease-checkpoint", "LeaseCheckpoint");
    replacedByGate("experimental-enable-lease-checkpoint-persist", "LeaseCheckpointPersist");
    replacedByGate("experimental-initial-corrupt-check", "InitialCorruptCheck");
    replacedByGate("experimental-set-member-localaddr", "SetMemberLocalAddr");
    replacedByGate("experimental-stop-grpc-service-on-defrag", "StopGRPCServiceOnDefrag");
    replacedByGate(
        "experimental-txn-mode-write-with-shared-buffer", "TxnModeWriteWithSharedBuffer");
    obsolete(
        TEXT,
        "ca-file experimental-enable-v2v3 log-output log-package-levels peer-ca-file proxy"
            + " proxy-dial-timeout proxy-failure-wait proxy-read-timeout proxy-refresh-interval"
            + " proxy-write-timeout v2-deprecation");
    obsolete(
        BOOL,
        "cluster-active-size cluster-remove-delay cluster-sync-interval config debug"
            + " enable-v2 force max-result-buffer max-retry-attempts peer-election-timeout"
            + " peer-heartbeat-interval retry-interval snapshot test.coverprofile test.outputdir v"
            + " vv");
  }

  /// Accepts each of the settings under its former name, which began with `experimental-`.
  private void renamed(String names) {
    SettingTable targets = current.with(rows);
    for (String name : names.split(" ", -1)) {
      Setting<?> target = targets.find(name).orElseThrow();
      add(
          DEPRECATED,
          "experimental-" + name,
          target.type(),
          target.defaultValue(),
          "",
          new Policy.RenamedTo(name));
    }
  }

  private void replacedByGate(String name, String gate) {
    add(DEPRECATED, name, BOOL, "false", "", new Policy.ReplacedByGate(gate));
  }

  private void obsolete(SettingType<?> type, String names) {
    for (String name : names.split(" ", -1)) {
      ignore(
          DEPRECATED,
          name,
          type,
          type.equals(BOOL) ? "false" : "",
          "",
          "obsolete flag from earlier etcd releases");
    }
  }

  private void ignore(
      Section section,
      String name,
      SettingType<?> type,
      String defaultValue,
      String help,
      String reason) {
    add(section, name, type, defaultValue, help, new Policy.Ignored(reason));
  }

  private void add(
      Section section,
      String name,
      SettingType<?> type,
      String defaultValue,
      String help,
      Policy policy) {
    rows.add(section.newSetting(name, type, defaultValue, NOT_COMPARED, help, policy));
  }
}
