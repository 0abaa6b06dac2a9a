package io.kvorum.server.config;

import static io.kvorum.server.config.Comparison.BY_VALUE;
import static io.kvorum.server.config.Comparison.NOT_COMPARED;
import static io.kvorum.server.config.SettingType.BOOL;
import static io.kvorum.server.config.SettingType.COUNT;
import static io.kvorum.server.config.SettingType.DURATION;
import static io.kvorum.server.config.SettingType.INT;
import static io.kvorum.server.config.SettingType.LIST;
import static io.kvorum.server.config.SettingType.PATH;
import static io.kvorum.server.config.SettingType.TEXT;
import static io.kvorum.server.config.SettingType.UINT32;

import io.kvorum.replica.limits.MemoryDefaults;
import io.kvorum.replica.state.RevisionBump;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// The settings that etcd does not have, apart from those of features.
public final class KvorumSettings {
  static final SettingRows ROWS = new SettingRows(Section.KVORUM);

  public static final Setting<List<String>> JOIN =
      ROWS.add(
          "join",
          LIST,
          "",
          NOT_COMPARED,
          "Endpoints of a running cluster for a new member to join.");
  public static final Setting<String> JOIN_USER =
      ROWS.add(
          "join-user",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "User with the `root` role, for `--join` and `--auto-replace`, as `name` or"
              + " `name:password`.");
  public static final Setting<String> JOIN_PASSWORD =
      ROWS.add("join-password", TEXT.secret(), "", NOT_COMPARED, "Password for `--join-user`.");
  public static final Setting<String> JOIN_AUTH_JWT_TOKEN =
      ROWS.add(
          "join-auth-jwt-token",
          TEXT.secret(),
          "",
          NOT_COMPARED,
          "Auth token to use instead of `--join-user`.");
  public static final Setting<List<String>> CLIENT_CERT_ALLOWED_CN =
      ROWS.add(
          "client-cert-allowed-cn",
          LIST,
          "",
          BY_VALUE,
          "Allowed common names for client certificates.");
  public static final Setting<Boolean> AUTO_REPLACE =
      ROWS.add(
          "auto-replace",
          BOOL,
          "false",
          NOT_COMPARED,
          "Replace this member in its cluster if its data directory is empty or stale.");
  public static final Setting<Long> FORCE_NEW_CLUSTER_BUMP =
      ROWS.add(
          "force-new-cluster-bump",
          INT.check(bump -> bump >= 0 && bump <= RevisionBump.MAX, "must be between 0 and 2^60"),
          Long.toString(RevisionBump.DEFAULT),
          NOT_COMPARED,
          "Least amount that `--force-new-cluster` adds to the revision, which it raises by the"
              + " clock before it compacts the history. 0 keeps both.");
  public static final Setting<Optional<Path>> BOOTSTRAP_MARKER =
      ROWS.add(
          "bootstrap-marker",
          PATH,
          "",
          NOT_COMPARED,
          "File outside the data volume that records that the cluster has been formed. While it"
              + " exists, an empty data directory never forms a cluster.");
  public static final Setting<Boolean> BOOTSTRAP_WITH_QUORUM =
      ROWS.add(
          "bootstrap-with-quorum",
          BOOL,
          "false",
          NOT_COMPARED,
          "Form a new cluster with a quorum of its initial members, as etcd does, instead of waiting"
              + " for all. Members that have lost their data can then form an empty cluster."
              + " Ignored with `--auto-replace`.");
  public static final Setting<Boolean> AUTO_DISARM_NOSPACE =
      ROWS.add(
          "auto-disarm-nospace",
          BOOL,
          "true",
          NOT_COMPARED,
          "Clear the NOSPACE alarm once the store has been below 90% of the quota for a minute, or for 10 s if a compaction has taken it below 75%.");
  public static final Setting<Duration> UNDO_WINDOW =
      ROWS.add(
          "undo-window",
          DURATION.nonNegative(),
          "24h0m0s",
          BY_VALUE,
          "How long compacted history can still be read and undone. 0 disables that.");
  public static final Setting<Long> UNDO_WINDOW_BYTES =
      ROWS.add(
          "undo-window-bytes",
          INT,
          "-1",
          BY_VALUE,
          "Size limit of the undo window. A negative value means the size of the quota, and 0"
              + " disables the window.");
  public static final Setting<Duration> DIVERGENCE_CHECK_INTERVAL =
      ROWS.add(
          "divergence-check-interval",
          DURATION.nonNegative(),
          "5s",
          NOT_COMPARED,
          "Interval between comparisons of this member's state hash with those of its peers."
              + " 0 disables them.");
  public static final Setting<Duration> SCRUB_INTERVAL =
      ROWS.add(
          "scrub-interval",
          DURATION.nonNegative(),
          "24h0m0s",
          NOT_COMPARED,
          "Interval between verifications of this member's files and stored data. 0 disables"
              + " them.");
  public static final Setting<Boolean> AUTO_REPAIR =
      ROWS.add(
          "auto-repair",
          BOOL,
          "true",
          NOT_COMPARED,
          "Replace a damaged or diverged store with a snapshot from another member.");
  public static final Setting<Optional<Path>> AUDIT_LOG =
      ROWS.add(
          "audit-log",
          PATH,
          "",
          NOT_COMPARED,
          "File that records writes, administrative calls and denied requests. If unset, none"
              + " is written.");
  public static final Setting<Boolean> RESERVE_DISK_SPACE =
      ROWS.add(
          "reserve-disk-space",
          BOOL,
          "true",
          NOT_COMPARED,
          "Transfer leadership away from a nearly full disk, and reject puts unless a quorum"
              + " has disk space.");
  public static final Setting<Integer> LEADER_PRIORITY =
      ROWS.add(
          "leader-priority",
          COUNT,
          "0",
          NOT_COMPARED,
          "A leader transfers leadership to a healthy voting member with a higher priority.");
  public static final Setting<Duration> WARM_UP_TIMEOUT =
      ROWS.add(
          "warm-up-timeout",
          DURATION.nonNegative(),
          "30s",
          NOT_COMPARED,
          "Longest time for which a starting member of a busy cluster warms up while the others"
              + " serve the clients. 0 disables that. An embedded member never warms up.");
  public static final Setting<Boolean> WARM_UP_REFUSE_CLIENTS =
      ROWS.add(
          "warm-up-refuse-clients",
          BOOL,
          "false",
          NOT_COMPARED,
          "Refuses clients during a warm-up, which the first client otherwise ends. Set it only if"
              + " every client can fail over to another member.");
  public static final Setting<Integer> MAX_KEY_BYTES =
      ROWS.add(
          "max-key-bytes",
          COUNT.positive(),
          "32768",
          NOT_COMPARED,
          "Maximum size of a key that can be written. Longer keys that already exist can be"
              + " read and deleted.");
  public static final Setting<String> ETCD_VERSION =
      ROWS.add(
          "kvorum-etcd-version",
          TEXT.check(version -> version.matches("3(\\.[0-9]{1,3}){2}"), "must look like 3.6.5"),
          "3.7.0",
          NOT_COMPARED,
          "etcd version to report to clients.");
  public static final Setting<Long> STORAGE_MEMORY_BYTES =
      ROWS.add(
          "kvorum-storage-memory-bytes",
          memoryBudget(MemoryDefaults::storageBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for the storage engine. 0 means 1/8 of machine or container memory,"
              + " up to 128 MiB on two cores and 512 MiB on eight or more.");
  public static final Setting<Long> READ_MEMORY_BYTES =
      ROWS.add(
          "kvorum-read-memory-bytes",
          memoryBudget(MemoryDefaults::readBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for large in-flight responses, capped at 5/16 of the heap. 0 means 1/8 of"
              + " machine or container memory up to 128 MiB, or 1/16 if that is larger.");
  public static final Setting<Long> NETWORK_MEMORY_BYTES =
      ROWS.add(
          "kvorum-network-memory-bytes",
          memoryBudget(MemoryDefaults::networkBytes),
          "0",
          NOT_COMPARED,
          "Memory budget for requests, watchers and small responses, capped at 1/4 of the"
              + " heap. 0 means 1/16 of machine or container memory, up to 128 MiB.");
  public static final Setting<Boolean> WRITE_THROTTLE =
      ROWS.add(
          "kvorum-write-throttle",
          BOOL,
          "true",
          NOT_COMPARED,
          "Slow down key-value writes while this member is behind in applying them or in sending"
              + " their events.");
  public static final Setting<Integer> MAX_CONNECTIONS =
      ROWS.add(
          "kvorum-max-connections",
          UINT32,
          "0",
          NOT_COMPARED,
          "Maximum number of client connections. 0 derives the limit from the heap size and"
              + " the open file limit.");

  private KvorumSettings() {}

  private static SettingType<Long> memoryBudget(ToLongFunction<MemoryDefaults> share) {
    long min = MemoryDefaults.MIN_BUDGET_BYTES;
    return INT.ifZero(() -> share.applyAsLong(MemoryDefaults.detect()))
        .check(bytes -> bytes >= min, "must be at least " + min);
  }
}
