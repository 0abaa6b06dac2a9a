package io.kvorum.server;

import static io.kvorum.server.RunningMember.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.kvorum.common.FileOperations;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A member returns after the others have flushed what it has missed (raft-S10). No flag concerns
/// the log.
@Tag("slow")
class AbsentMemberIT {
  private static final String MEGABYTE = "v".repeat(1_000_000);

  @TempDir private Path directory;

  @Test
  void memberMissesLessThanTheStore_returnsToAnotherLeader_needsNoSnapshot() throws Exception {
    List<RunningMember> members =
        RunningMember.cluster(directory, 3, builder -> builder.set("unsafe-no-fsync", "true"));
    try (RunningMember leader = members.get(0);
        RunningMember successor = members.get(1);
        RunningMember absent = members.get(2)) {
      leader.becomeLeader();
      put(leader, "before/", 100);
      var _ = absent.put("caught up", "");
      absent.stop();
      Path database = absent.database();

      long revision = put(leader, "meanwhile/", 100);
      successor.becomeLeader();
      int retainedSegments = countSegments(leader);
      absent.launch();

      eventually(() -> assertThat(absent.status().getHeader().getRevision()).isEqualTo(revision));
      assertThat(absent.database()).as("a snapshot would replace it").isEqualTo(database);
      eventually(() -> assertThat(countSegments(leader)).isLessThan(retainedSegments));
    }
  }

  private static long put(RunningMember member, String prefix, int megabytes) {
    long revision = 0;
    for (int i = 0; i < megabytes; i++) {
      revision = member.put(prefix + i, MEGABYTE);
    }
    return revision;
  }

  private static int countSegments(RunningMember member) throws IOException {
    return FileOperations.list(member.file("wal")).stream()
        .filter(file -> file.toString().endsWith(".segment"))
        .toList()
        .size();
  }
}
