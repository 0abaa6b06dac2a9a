package io.kvorum.server;

import static io.kvorum.server.member.MemberThreads.TICK_MILLIS;

import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.proto.health.Finding.Severity;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.feature.Feature;
import io.kvorum.server.feature.FeatureSupervisor;
import io.kvorum.server.feature.MemberExtension;
import io.kvorum.server.health.ClusterReport;
import io.kvorum.server.health.Findings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// The features of a [LocalMember]. Once it has started, the member calls them only through this
/// class, which runs each call under the feature's [FeatureSupervisor]. Thread-safe.
final class MemberFeatures {
  private final List<Attached> attached = new CopyOnWriteArrayList<>();
  private final List<FeatureSupervisor> supervisors = new CopyOnWriteArrayList<>();

  private record Attached(
      Feature feature, MemberExtension extension, FeatureSupervisor supervisor) {}

  /// Creates each feature's extension for this member, in the order of the server's features.
  ///
  /// @param onFatalError stops the member. Only an error of the log or the store is fatal
  void attach(
      KvorumServer server, MemberBackend member, ClientApi api, Consumer<Throwable> onFatalError) {
    for (int i = 0; i < server.features.size(); i++) {
      Feature feature = server.features.get(i);
      var supervisor = new FeatureSupervisor(feature.name(), onFatalError, KvorumServer.CLOCK);
      supervisors.add(supervisor);
      var context = new FeatureContext(server, member, api, this, supervisor);
      attached.add(new Attached(feature, server.extensions.get(i).attach(context), supervisor));
      member.threads().scheduleAtFixedRate(TICK_MILLIS, supervisor::tick);
      member.health().addListener(supervisor::onHealthPoll);
      context
          .meters()
          .gauge(
              "kvorum_feature_failing",
              "1 if the feature's background work is stopped by an unexpected error, or has had one in the last 10 minutes.",
              () -> supervisor.report().isPresent() ? 1 : 0,
              "feature",
              feature.name());
    }
  }

  /// Returns the extensions for the steps of startup, in which an exception fails the start.
  List<MemberExtension> extensions() {
    return attached.stream().map(Attached::extension).toList();
  }

  void addHealth(HealthReport.Builder report) {
    for (Attached it : attached) {
      it.supervisor().run(() -> it.extension().addHealth(report));
      it.supervisor().report().ifPresent(report::addFeatureFailures);
    }
  }

  List<Findings> diagnose(ClusterReport cluster) {
    List<Findings> results = new ArrayList<>();
    for (Attached it : attached) {
      Findings failed = new Findings("features");
      failed.add(
          Severity.WARNING,
          "The checks of the %s feature have failed.".formatted(it.feature().name()),
          "Report the error in the log of the member that was asked.");
      it.feature()
          .diagnosticChecks()
          .forEach(
              check -> results.add(it.supervisor().call(() -> check.diagnose(cluster), failed)));
    }
    return results;
  }

  Optional<String> unavailability() {
    return attached.stream()
        .map(it -> it.supervisor().call(it.extension()::unavailability, Optional.<String>empty()))
        .flatMap(Optional::stream)
        .findFirst();
  }

  long reservedDiskBytes(long storeBytes) {
    return attached.stream()
        .mapToLong(
            it -> it.supervisor().call(() -> it.extension().reservedDiskBytes(storeBytes), 0L))
        .sum();
  }

  void onPurge(long index, PurgeResponse.Builder response) {
    attached.forEach(it -> it.supervisor().run(() -> it.extension().onPurge(index, response)));
  }

  void stop() {
    attached.forEach(it -> it.supervisor().run(it.extension()::stop));
  }

  void flush() {
    attached.forEach(it -> it.supervisor().run(it.extension()::flush));
  }

  void stopBackgroundWork() {
    supervisors.forEach(FeatureSupervisor::stop);
  }
}
