package io.kvorum.e2e.snapshot;

import static io.kvorum.e2e.snapshot.CatchUpWorkload.assertConverges;
import static io.kvorum.e2e.snapshot.CatchUpWorkload.writeExcluding;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests catch-up after follower downtime in a cluster that retains a long log.
@Tag("full")
class LogCatchUpIT {
  /// These writes add up to more than the 16 MiB of log that members cache in memory.
  private static final int WRITES = 250;

  private static final int VALUE_BYTES = 100_000;

  @TempDir private Path directory;

  @Test
  void followerKilled_missesMoreThanEntryCacheHolds_catchesUpFromLog() throws Exception {
    try (Cluster cluster = Cluster.start(directory, "--snapshot-catchup-entries=20000")) {
      ClusterMember follower = cluster.followers().getFirst();
      follower.kill();
      long last = writeExcluding(cluster, follower, WRITES, VALUE_BYTES);

      follower.restart();

      assertConverges(cluster, last);
      assertThat(follower.receivedSnapshots()).isZero();
    }
  }
}
