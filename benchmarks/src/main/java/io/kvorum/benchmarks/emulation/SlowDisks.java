package io.kvorum.benchmarks.emulation;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/// Delays the `fsync` and `fdatasync` calls of members, in addition to the time that the real disk
/// takes. See `e2e/links/slowdisk.go`.
public final class SlowDisks {
  private SlowDisks() {}

  /// Gives each member of a cluster that has not been started a disk of its own.
  ///
  /// @param server the command that starts a member
  public static void attach(Cluster cluster, List<String> server, Duration delay)
      throws IOException {
    String program = LinksProgram.build();
    for (ClusterMember member : cluster.members()) {
      List<String> command =
          new ArrayList<>(List.of(program, "--slow-disk", controlFile(member).toString()));
      command.addAll(server);
      member.setCommand(command);
    }
    setDelay(cluster, delay);
  }

  /// Sets the delay of every sync, in whole milliseconds.
  public static void setDelay(Cluster cluster, Duration delay) throws IOException {
    for (ClusterMember member : cluster.members()) {
      write(member, delay.toMillis(), Instant.EPOCH);
    }
  }

  /// Holds back all syncs of a member until `duration` has passed. Returns at once.
  public static void stall(ClusterMember member, Duration duration) throws IOException {
    long delayMillis = Long.parseLong(Files.readAllLines(controlFile(member)).getFirst());
    write(member, delayMillis, Instant.now().plus(duration));
  }

  private static void write(ClusterMember member, long delayMillis, Instant stalledUntil)
      throws IOException {
    Path next = member.directory().resolve("slow-disk.tmp");
    Files.writeString(next, delayMillis + "\n" + stalledUntil.toEpochMilli() + "\n");
    var _ = Files.move(next, controlFile(member), ATOMIC_MOVE);
  }

  private static Path controlFile(ClusterMember member) {
    return member.directory().resolve("slow-disk");
  }
}
