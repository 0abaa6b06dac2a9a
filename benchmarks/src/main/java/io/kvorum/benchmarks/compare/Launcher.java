package io.kvorum.benchmarks.compare;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterBuilder;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/// Creates the clusters of a [Stage], and decides what their members run on.
@FunctionalInterface
interface Launcher {
  Launcher DIRECT = (builder, server) -> builder.command(server).build();

  /// Returns a cluster that has not been started.
  ///
  /// @param server the command that starts a member
  Cluster create(ClusterBuilder builder, List<String> server) throws IOException;

  /// Returns a launcher that runs the members through a command, such as `nice`.
  default Launcher through(String... prefix) {
    return (builder, server) ->
        create(builder, Stream.concat(Stream.of(prefix), server.stream()).toList());
  }
}
