package io.kvorum.benchmarks.cluster;

import io.kvorum.e2e.Directories;
import io.kvorum.e2e.Processes;
import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Path;

/// Saves and restores the data of a stopped cluster, so that every round starts from the same
/// state.
final class DataDirectories {
  private DataDirectories() {}

  static void save(Cluster cluster) throws IOException {
    for (ClusterMember member : cluster.members()) {
      Directories.copy(member.dataDirectory(), backupDirectory(member));
    }
  }

  /// Also flushes the page cache, which would otherwise delay the members' own fsyncs.
  static void restore(Cluster cluster) throws IOException {
    for (ClusterMember member : cluster.members()) {
      Directories.copy(backupDirectory(member), member.dataDirectory());
    }
    Processes.run("sync");
  }

  private static Path backupDirectory(ClusterMember member) {
    return member.directory().resolve("saved");
  }
}
