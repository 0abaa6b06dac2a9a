package io.kvorum.server.feature;

import io.grpc.BindableService;
import io.grpc.ServerInterceptor;
import io.kvorum.proto.admin.PurgeResponse;
import io.kvorum.replica.proto.peer.HealthReport;
import io.kvorum.server.member.StartupException;
import java.util.List;
import java.util.Optional;

/// A feature's part in one member. Each step is completed for all features before the next begins:
///
/// ```
/// attach -> (the member catches up) -> prepare -> start -> (it serves, then drains) -> stop -> flush
/// ```
///
/// The steps may block. The other methods must not, and can be called on any thread. An exception
/// from a step of startup fails the start. Afterward, it counts as a failure of the feature's
/// [background work][FeatureSupervisor].
public interface MemberExtension {
  /// Returns the services to expose over gRPC and the JSON gateway. They run on event loops.
  default List<BindableService> services() {
    return List.of();
  }

  /// Returns interceptors for all services, which see calls after they have been admitted.
  default List<ServerInterceptor> interceptors() {
    return List.of();
  }

  /// Adds to the member's health report, from state in memory.
  default void addHealth(HealthReport.Builder report) {}

  /// Returns why the member must fail its readiness check, if it must.
  default Optional<String> unavailability() {
    return Optional.empty();
  }

  /// Returns the free disk space that the feature needs with a store of this size.
  default long reservedDiskBytes(long storeBytes) {
    return 0;
  }

  /// Changes the replicated state before clients and background work depend on it.
  ///
  /// @throws StartupException if the member must not serve
  default void prepare() throws StartupException {}

  /// Starts [background work][MemberContext#supervisor].
  default void start() {}

  /// Replaces the feature's own copies of the store, and reports the outcome in `response`. Called
  /// on a background thread before the member erases its files, and may block.
  ///
  /// @param index a log index at which the member had applied the purge
  default void onPurge(long index, PurgeResponse.Builder response) {}

  /// Stops the work that must end before any feature flushes. Called even if the member has failed,
  /// or has never started.
  default void stop() {}

  /// Finishes pending work within a few seconds. Called only during a graceful shutdown, while
  /// background work still runs.
  default void flush() {}
}
