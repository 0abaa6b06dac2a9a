package io.kvorum.cli.config;

import io.kvorum.server.BackupOptions;
import io.kvorum.server.KvorumServer;
import io.kvorum.server.KvorumServerBuilder;
import io.kvorum.server.TracingOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/// Translates flags into calls on a [KvorumServerBuilder], which validates the values and owns the
/// defaults. A setter is called only if its flag is set. As in etcd, many flags also treat 0 as
/// "use the default".
final class BuilderConfigurer {
  private final FlagValues flagValues;
  private final List<Notice> notices;
  private final KvorumServerBuilder builder = KvorumServer.builder();

  BuilderConfigurer(FlagValues flagValues, List<Notice> notices) {
    this.flagValues = flagValues;
    this.notices = notices;
  }

  /// Returns the configured builder.
  ///
  /// @param defaultHost the address of this machine's default route, if it has one
  KvorumServerBuilder build(Optional<String> defaultHost) throws InvalidFlagException {
    builder.featureGates(parseFeatureGates());
    configureMember();
    TlsConfigParser.apply(flagValues, builder, notices);
    UrlConfigParser.apply(flagValues, builder, defaultHost, notices);
    DiscoveryConfigParser.apply(flagValues, builder);
    AuthConfigParser.apply(flagValues, builder, notices);
    CompactionConfigParser.apply(flagValues, builder);
    configureNetwork();
    configureConsensus();
    configureStorage();
    configureLimits();
    configureObservability();
    return builder;
  }

  private void configureMember() throws InvalidFlagException {
    String name = flagValues.getString("name");
    if (!flagValues.isSet("name")) {
      notices.add(
          Notice.warn(
              "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
              Notice.field("name", name)));
    }
    applyIfSet("name", flagValues::getString, builder::name);
    Optional<Path> dataDir = flagValues.getPath("data-dir");
    builder.dataDir(
        dataDir.isPresent() ? dataDir.get() : FlagValues.toPath("name", name + ".etcd"));
    flagValues.getPath("wal-dir").ifPresent(builder::walDir);
    applyIfSet("kvorum-etcd-version", flagValues::getString, builder::etcdVersion);
  }

  private void configureNetwork() {
    applyIfSet("socket-reuse-port", flagValues::getBoolean, builder::socketReusePort);
    applyIfSet("enable-grpc-gateway", flagValues::getBoolean, builder::grpcGateway);
    applyIfSet("console", flagValues::getBoolean, builder::console);
    applyIfSet("cors", flagValues::getList, builder::cors);
    applyIfSet("host-whitelist", flagValues::getList, builder::hostWhitelist);
    applyIfSet("grpc-keepalive-min-time", flagValues::getDuration, builder::grpcKeepAliveMinTime);
    applyIfSet("grpc-keepalive-interval", flagValues::getDuration, builder::grpcKeepAliveInterval);
    applyIfSet("grpc-keepalive-timeout", flagValues::getDuration, builder::grpcKeepAliveTimeout);
  }

  private void configureConsensus() {
    applyIfSet("initial-cluster-token", flagValues::getString, builder::initialClusterToken);
    builder.existingCluster(flagValues.getString("initial-cluster-state").equals("existing"));
    applyIfSet("auto-replace", flagValues::getBoolean, builder::autoReplace);
    applyIfSet("force-new-cluster", flagValues::getBoolean, builder::forceNewCluster);
    applyIfSet("heartbeat-interval", flagValues::getMillis, builder::heartbeatInterval);
    applyIfSet("election-timeout", flagValues::getMillis, builder::electionTimeout);
    applyIfSet("pre-vote", flagValues::getBoolean, builder::preVote);
    applyIfSet("strict-reconfig-check", flagValues::getBoolean, builder::strictReconfigCheck);
    applyIfSet("max-learners", flagValues::getInt, builder::maxLearners);
  }

  private void configureStorage() throws InvalidFlagException {
    applyIfNonZero("quota-backend-bytes", builder::quotaBackendBytes);
    applyIfSet("auto-disarm-nospace", flagValues::getBoolean, builder::autoDisarmNoSpace);
    applyIfSet("compact-near-quota", flagValues::getBoolean, builder::compactNearQuota);
    applyIfSet("auto-repair", flagValues::getBoolean, builder::autoRepair);
    applyIfNonZero("snapshot-count", builder::snapshotCount);
    applyIfNonZero("snapshot-catchup-entries", builder::snapshotCatchUpEntries);
    applyIfSet("reserve-disk-space", flagValues::getBoolean, builder::reserveDiskSpace);
    applyIfSet("unsafe-no-fsync", flagValues::getBoolean, builder::unsafeNoFsync);
    applyIfSet("corrupt-check-time", flagValues::getDuration, builder::corruptCheckTime);
    applyIfSet("compact-hash-check-time", flagValues::getDuration, builder::compactHashCheckTime);
    applyIfSet(
        "divergence-check-interval", flagValues::getDuration, builder::divergenceCheckInterval);
    applyIfSet("scrub-interval", flagValues::getDuration, builder::scrubInterval);

    // The schedule is validated even if no directory is set and backups are disabled.
    Optional<Path> directory = flagValues.getPath("snapshot-dir");
    BackupOptions backups =
        new BackupOptions(
            directory.orElse(Path.of("")),
            flagValues.getDuration("snapshot-interval"),
            flagValues.getInt("snapshot-keep"));
    if (directory.isPresent()) {
      builder.backups(backups);
    }
  }

  private void configureLimits() {
    applyIfSet("max-request-bytes", flagValues::getInt, builder::maxRequestBytes);
    applyIfSet("max-txn-ops", flagValues::getInt, builder::maxTxnOps);
    applyIfSet("max-key-bytes", flagValues::getInt, builder::maxKeyBytes);
    applyIfNonZero("max-concurrent-streams", builder::maxConcurrentStreams);
    applyIfNonZero(
        "kvorum-max-connections",
        count -> builder.maxConnections(Math.clamp(count, 1, Integer.MAX_VALUE)));
    applyIfNonZero("kvorum-storage-memory-bytes", builder::storageMemoryBytes);
    applyIfNonZero("kvorum-read-memory-bytes", builder::readMemoryBytes);
    applyIfNonZero("kvorum-network-memory-bytes", builder::networkMemoryBytes);
    if (!flagValues.getDuration("watch-progress-notify-interval").isZero()) {
      applyIfSet(
          "watch-progress-notify-interval",
          flagValues::getDuration,
          builder::watchProgressNotifyInterval);
    }
  }

  private void configureObservability() throws InvalidFlagException {
    switch (flagValues.getString("metrics")) {
      case "basic", "" -> {}
      case "extensive" -> builder.extensiveMetrics(true);
      case String other ->
          throw InvalidFlagException.invalid("unknown metrics level \"" + other + "\"");
    }
    applyIfSet(
        "warning-unary-request-duration",
        flagValues::getDuration,
        builder::warningUnaryRequestDuration);
    applyIfSet("warning-apply-duration", flagValues::getDuration, builder::warningApplyDuration);
    flagValues.getPath("audit-log").ifPresent(builder::auditLog);
    if (flagValues.getBoolean("enable-distributed-tracing")) {
      builder.tracing(
          new TracingOptions(
              flagValues.getString("distributed-tracing-address"),
              flagValues.getString("distributed-tracing-service-name"),
              flagValues.getString("distributed-tracing-instance-id"),
              flagValues.getInt("distributed-tracing-sampling-rate")));
    }
  }

  /// Parses `--feature-gates`, such as `Name=true,Other=false`.
  private Map<String, Boolean> parseFeatureGates() throws InvalidFlagException {
    Map<String, Boolean> gates = new TreeMap<>();
    for (String gate : flagValues.getList("feature-gates")) {
      String[] parts = gate.split("\\s*=\\s*", 2);
      if (parts.length < 2) {
        throw InvalidFlagException.invalid("missing bool value for " + gate);
      }
      String error = "invalid value of " + parts[0] + "=" + parts[1] + ", err: parse error";
      gates.put(
          parts[0],
          Flag.Kind.parseBool(parts[1]).orElseThrow(() -> InvalidFlagException.invalid(error)));
    }
    return gates;
  }

  private <T> void applyIfSet(String flag, Function<String, T> getter, Consumer<T> setter) {
    if (flagValues.isSet(flag)) {
      setter.accept(getter.apply(flag));
    }
  }

  private void applyIfNonZero(String flag, LongConsumer setter) {
    if (flagValues.isSet(flag) && flagValues.getLong(flag) != 0) {
      setter.accept(flagValues.getLong(flag));
    }
  }
}
