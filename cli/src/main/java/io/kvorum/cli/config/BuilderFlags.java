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
final class BuilderFlags {
  private final FlagValues flagValues;
  private final List<Notice> notices;
  private final KvorumServerBuilder builder = KvorumServer.builder();

  BuilderFlags(FlagValues flagValues, List<Notice> notices) {
    this.flagValues = flagValues;
    this.notices = notices;
  }

  /// Returns the configured builder.
  ///
  /// @param defaultHost the address of this machine's default route, if it has one
  KvorumServerBuilder build(Optional<String> defaultHost) throws Refusal {
    builder.featureGates(featureGates());
    member();
    TlsConfigParser.apply(flagValues, builder, notices);
    UrlConfigParser.apply(flagValues, builder, defaultHost, notices);
    DiscoveryConfigParser.apply(flagValues, builder);
    AuthConfigParser.apply(flagValues, builder, notices);
    CompactionConfigParser.apply(flagValues, builder);
    network();
    consensus();
    storage();
    limits();
    observability();
    return builder;
  }

  private void member() throws Refusal {
    String name = flagValues.getString("name");
    if (!flagValues.isSet("name")) {
      notices.add(
          Notice.warn(
              "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
              Notice.field("name", name)));
    }
    given("name", flagValues::getString, builder::name);
    Optional<Path> dataDir = flagValues.getPath("data-dir");
    builder.dataDir(
        dataDir.isPresent() ? dataDir.get() : FlagValues.toPath("name", name + ".etcd"));
    flagValues.getPath("wal-dir").ifPresent(builder::walDir);
    given("kvorum-etcd-version", flagValues::getString, builder::etcdVersion);
  }

  private void network() {
    given("socket-reuse-port", flagValues::getBoolean, builder::socketReusePort);
    given("enable-grpc-gateway", flagValues::getBoolean, builder::grpcGateway);
    given("cors", flagValues::getList, builder::cors);
    given("host-whitelist", flagValues::getList, builder::hostWhitelist);
    given("grpc-keepalive-min-time", flagValues::getDuration, builder::grpcKeepAliveMinTime);
    given("grpc-keepalive-interval", flagValues::getDuration, builder::grpcKeepAliveInterval);
    given("grpc-keepalive-timeout", flagValues::getDuration, builder::grpcKeepAliveTimeout);
  }

  private void consensus() {
    given("initial-cluster-token", flagValues::getString, builder::initialClusterToken);
    builder.existingCluster(flagValues.getString("initial-cluster-state").equals("existing"));
    given("force-new-cluster", flagValues::getBoolean, builder::forceNewCluster);
    given("heartbeat-interval", flagValues::getMillis, builder::heartbeatInterval);
    given("election-timeout", flagValues::getMillis, builder::electionTimeout);
    given("pre-vote", flagValues::getBoolean, builder::preVote);
    given("strict-reconfig-check", flagValues::getBoolean, builder::strictReconfigCheck);
    given("max-learners", flagValues::getInt, builder::maxLearners);
  }

  private void storage() throws Refusal {
    nonZero("quota-backend-bytes", builder::quotaBackendBytes);
    nonZero("snapshot-count", builder::snapshotCount);
    nonZero("snapshot-catchup-entries", builder::snapshotCatchUpEntries);
    given("unsafe-no-fsync", flagValues::getBoolean, builder::unsafeNoFsync);
    given("corrupt-check-time", flagValues::getDuration, builder::corruptCheckTime);
    given("compact-hash-check-time", flagValues::getDuration, builder::compactHashCheckTime);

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

  private void limits() {
    given("max-request-bytes", flagValues::getInt, builder::maxRequestBytes);
    given("max-txn-ops", flagValues::getInt, builder::maxTxnOps);
    nonZero("max-concurrent-streams", builder::maxConcurrentStreams);
    nonZero(
        "kvorum-max-connections",
        count -> builder.maxConnections(Math.clamp(count, 1, Integer.MAX_VALUE)));
    nonZero("kvorum-storage-memory-bytes", builder::storageMemoryBytes);
    nonZero("kvorum-read-memory-bytes", builder::readMemoryBytes);
    nonZero("kvorum-network-memory-bytes", builder::networkMemoryBytes);
    if (!flagValues.getDuration("watch-progress-notify-interval").isZero()) {
      given(
          "watch-progress-notify-interval",
          flagValues::getDuration,
          builder::watchProgressNotifyInterval);
    }
  }

  private void observability() throws Refusal {
    switch (flagValues.getString("metrics")) {
      case "basic", "" -> {}
      case "extensive" -> builder.extensiveMetrics(true);
      case String other -> throw Refusal.invalid("unknown metrics level \"" + other + "\"");
    }
    given(
        "warning-unary-request-duration",
        flagValues::getDuration,
        builder::warningUnaryRequestDuration);
    given("warning-apply-duration", flagValues::getDuration, builder::warningApplyDuration);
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
  private Map<String, Boolean> featureGates() throws Refusal {
    Map<String, Boolean> gates = new TreeMap<>();
    for (String gate : flagValues.getList("feature-gates")) {
      String[] parts = gate.split("\\s*=\\s*", 2);
      if (parts.length < 2) {
        throw Refusal.invalid("missing bool value for " + gate);
      }
      String error = "invalid value of " + parts[0] + "=" + parts[1] + ", err: parse error";
      gates.put(parts[0], Flag.Kind.parseBool(parts[1]).orElseThrow(() -> Refusal.invalid(error)));
    }
    return gates;
  }

  private <T> void given(String flag, Function<String, T> read, Consumer<T> setter) {
    if (flagValues.isSet(flag)) {
      setter.accept(read.apply(flag));
    }
  }

  private void nonZero(String flag, LongConsumer setter) {
    if (flagValues.isSet(flag) && flagValues.getLong(flag) != 0) {
      setter.accept(flagValues.getLong(flag));
    }
  }
}
