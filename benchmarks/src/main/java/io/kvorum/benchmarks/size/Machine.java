package io.kvorum.benchmarks.size;

import io.kvorum.benchmarks.emulation.MemoryLimits;
import io.kvorum.e2e.Directories;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Runs the members of one contender, each within its own memory limit. Closing it kills them, and
/// deletes their data, because the disk may not hold two contenders.
final class Machine implements AutoCloseable {
  private static final long MEMORY_BYTES = 1L << 30;
  private static final String QUOTA_FLAG = "--quota-backend-bytes=" + (1L << 40);

  private final Contender contender;
  private final Path directory = Files.createTempDirectory("size");
  private final MemoryLimits limits = new MemoryLimits();
  private final List<Cluster> clusters = new ArrayList<>();

  Machine(Contender contender) throws IOException {
    this.contender = contender;
    System.out.println(contender.label + " in " + directory);
  }

  Path directory() {
    return directory;
  }

  /// Returns a cluster of one member, which has not been started.
  Cluster newCluster() throws IOException {
    Cluster cluster =
        Cluster.builder(directory.resolve("cluster-" + clusters.size()))
            .command(limited(contender.kind.command()))
            .size(1)
            .flags(QUOTA_FLAG)
            .build();
    clusters.add(cluster);
    return cluster;
  }

  /// Adds a learner to a cluster, but does not start it.
  ClusterMember addLearner(Cluster cluster) throws IOException {
    ClusterMember learner = cluster.addLearner("n" + (cluster.members().size() + 1));
    learner.setCommand(limited(contender.kind.command()));
    return learner;
  }

  /// Returns a command that runs `command` within a memory limit of its own, if the contender has
  /// one.
  List<String> limited(List<String> command) throws IOException {
    return contender.isLimited
        ? Stream.concat(limits.newGroup(MEMORY_BYTES).stream(), command.stream()).toList()
        : command;
  }

  @Override
  public void close() throws IOException {
    try (limits) {
      clusters.forEach(Cluster::close);
      Directories.delete(directory);
    }
  }
}
