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
/// defaults. A setter is called only if its flag is given. As in etcd, many flags also treat 0 as
/// "use the default".
final class BuilderFlags {
  private final Settings settings;
  private final List<Notice> notices;
  private final KvorumServerBuilder builder = KvorumServer.builder();

  BuilderFlags(Settings settings, List<Notice> notices) {
    this.settings = settings;
    this.notices = notices;
  }

  /// Returns the configured builder.
  ///
  /// @param defaultHost the address of this machine's default route, if it has one
  KvorumServerBuilder build(Optional<String> defaultHost) throws Refusal {
    builder.featureGates(featureGates());
    member();
    TlsRules.apply(settings, builder, notices);
    UrlRules.apply(settings, builder, defaultHost, notices);
    DiscoveryRules.apply(settings, builder);
    LoginRules.apply(settings, builder, notices);
    CompactionRules.apply(settings, builder);
    network();
    consensus();
    storage();
    limits();
    observability();
    return builder;
  }

  private void member() throws Refusal {
    String name = settings.text("name");
    if (!settings.isGiven("name")) {
      notices.add(
          Notice.warn(
              "it isn't recommended to use default name, please set a value for --name. Note that etcd might run into issue when multiple members have the same default name",
              Notice.field("name", name)));
    }
    given("name", settings::text, builder::name);
    Optional<Path> dataDir = settings.file("data-dir");
    builder.dataDir(dataDir.isPresent() ? dataDir.get() : Settings.path("name", name + ".etcd"));
    settings.file("wal-dir").ifPresent(builder::walDir);
    given("kvorum-etcd-version", settings::text, builder::etcdVersion);
  }

  private void network() {
    given("socket-reuse-port", settings::isOn, builder::socketReusePort);
    given("enable-grpc-gateway", settings::isOn, builder::grpcGateway);
    given("cors", settings::list, builder::cors);
    given("host-whitelist", settings::list, builder::hostWhitelist);
    given("grpc-keepalive-min-time", settings::duration, builder::grpcKeepAliveMinTime);
    given("grpc-keepalive-interval", settings::duration, builder::grpcKeepAliveInterval);
    given("grpc-keepalive-timeout", settings::duration, builder::grpcKeepAliveTimeout);
  }

  private void consensus() {
    given("initial-cluster-token", settings::text, builder::initialClusterToken);
    builder.existingCluster(settings.text("initial-cluster-state").equals("existing"));
    given("force-new-cluster", settings::isOn, builder::forceNewCluster);
    given("heartbeat-interval", settings::millis, builder::heartbeatInterval);
    given("election-timeout", settings::millis, builder::electionTimeout);
    given("pre-vote", settings::isOn, builder::preVote);
    given("strict-reconfig-check", settings::isOn, builder::strictReconfigCheck);
    given("max-learners", settings::smallNumber, builder::maxLearners);
  }

  private void storage() throws Refusal {
    nonZero("quota-backend-bytes", builder::quotaBackendBytes);
    nonZero("snapshot-count", builder::snapshotCount);
    nonZero("snapshot-catchup-entries", builder::snapshotCatchUpEntries);
    given("unsafe-no-fsync", settings::isOn, builder::unsafeNoFsync);
    given("corrupt-check-time", settings::duration, builder::corruptCheckTime);
    given("compact-hash-check-time", settings::duration, builder::compactHashCheckTime);

    // The schedule is validated even if there is no directory, and therefore no backup.
    Optional<Path> directory = settings.file("snapshot-dir");
    BackupOptions backups =
        new BackupOptions(
            directory.orElse(Path.of("")),
            settings.duration("snapshot-interval"),
            settings.smallNumber("snapshot-keep"));
    if (directory.isPresent()) {
      builder.backups(backups);
    }
  }

  private void limits() {
    given("max-request-bytes", settings::smallNumber, builder::maxRequestBytes);
    given("max-txn-ops", settings::smallNumber, builder::maxTxnOps);
    nonZero("max-concurrent-streams", builder::maxConcurrentStreams);
    nonZero(
        "kvorum-max-connections",
        count -> builder.maxConnections(Math.clamp(count, 1, Integer.MAX_VALUE)));
    nonZero("kvorum-storage-memory-bytes", builder::storageMemoryBytes);
    nonZero("kvorum-read-memory-bytes", builder::readMemoryBytes);
    nonZero("kvorum-network-memory-bytes", builder::networkMemoryBytes);
    if (!settings.duration("watch-progress-notify-interval").isZero()) {
      given(
          "watch-progress-notify-interval",
          settings::duration,
          builder::watchProgressNotifyInterval);
    }
  }

  private void observability() throws Refusal {
    switch (settings.text("metrics")) {
      case "basic", "" -> {}
      case "extensive" -> builder.extensiveMetrics(true);
      case String other -> throw Refusal.invalid("unknown metrics detail \"" + other + "\"");
    }
    given(
        "warning-unary-request-duration", settings::duration, builder::warningUnaryRequestDuration);
    given("warning-apply-duration", settings::duration, builder::warningApplyDuration);
    if (settings.isOn("enable-distributed-tracing")) {
      builder.tracing(
          new TracingOptions(
              settings.text("distributed-tracing-address"),
              settings.text("distributed-tracing-service-name"),
              settings.text("distributed-tracing-instance-id"),
              settings.smallNumber("distributed-tracing-sampling-rate")));
    }
  }

  /// Parses `--feature-gates`, such as `Name=true,Other=false`.
  private Map<String, Boolean> featureGates() throws Refusal {
    Map<String, Boolean> gates = new TreeMap<>();
    for (String gate : settings.list("feature-gates")) {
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
    if (settings.isGiven(flag)) {
      setter.accept(read.apply(flag));
    }
  }

  private void nonZero(String flag, LongConsumer setter) {
    if (settings.isGiven(flag) && settings.number(flag) != 0) {
      setter.accept(settings.number(flag));
    }
  }
}
