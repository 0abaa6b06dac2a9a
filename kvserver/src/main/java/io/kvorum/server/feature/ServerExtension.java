package io.kvorum.server.feature;

import io.grpc.ServerStreamTracer;
import io.kvorum.raft.log.LogOptions;
import io.kvorum.replica.command.FeatureLevel;
import io.kvorum.replica.data.DataDirectoryException;
import io.kvorum.server.config.MemberConfig;
import io.kvorum.server.http.StaticSite;
import io.kvorum.server.lifecycle.Lifecycle;
import io.kvorum.server.member.bootstrap.BootstrapGuard;
import io.kvorum.server.transport.peer.PeerEndpoint;
import java.util.List;
import java.util.concurrent.Executor;

/// A feature's part in one server, which outlives its members. The methods are called on the thread
/// that starts the server or the member.
@FunctionalInterface
public interface ServerExtension {
  /// Returns the tracers that observe every client call.
  default List<ServerStreamTracer.Factory> tracers() {
    return List.of();
  }

  /// Returns the files to serve over HTTP.
  ///
  /// @param executor for reading them, which an event loop must not do
  default List<StaticSite> sites(Executor executor) {
    return List.of();
  }

  /// Returns the checks that keep an empty data directory from bootstrapping a cluster again.
  default List<BootstrapGuard.Probe> bootstrapProbes() {
    return List.of();
  }

  /// Returns the [FeatureLevel] that the feature needs with these settings. The cluster reaches it
  /// only once all members support it, so the feature must check before it relies on it.
  default int neededFeatureLevel() {
    return FeatureLevel.INITIAL;
  }

  /// Runs before each member opens the data directory. It may block until it is interrupted.
  default void prepareDirectory(
      MemberConfig config, PeerEndpoint peers, Lifecycle lifecycle, LogOptions logOptions)
      throws DataDirectoryException {}

  /// Extends a member that has neither peers nor clients yet. After a repair or a replacement, this
  /// is called again for the new member.
  MemberExtension attach(MemberContext member);
}
