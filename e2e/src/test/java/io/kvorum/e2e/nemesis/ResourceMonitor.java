package io.kvorum.e2e.nemesis;

import io.kvorum.e2e.cluster.Cluster;
import io.kvorum.e2e.cluster.ClusterMember;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// Samples what the members use into a CSV file, which `e2e/plot-soak` draws.
final class ResourceMonitor implements AutoCloseable {
  private static final List<String> RESOURCES =
      List.of(
          "Resident memory (MiB)",
          "Data directory (MiB)",
          "Archive (MiB)",
          "Threads",
          "File descriptors");
  private static final int INTERVAL_SECONDS = 10;
  private static final double MAX_GROWTH = 1.05;

  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final List<List<Long>> firstMemberSamples = new CopyOnWriteArrayList<>();
  private final long startNanos = System.nanoTime();
  private final Cluster cluster;
  private final Path archive;
  private final Path csv;

  ResourceMonitor(Cluster cluster, Path archive, Path csv) throws IOException {
    this.cluster = cluster;
    this.archive = archive;
    this.csv = csv;
    Files.writeString(csv, "Member,Seconds," + String.join(",", RESOURCES) + "\n");
    var _ =
        timer.scheduleAtFixedRate(
            () -> cluster.members().forEach(this::sample), 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  private void sample(ClusterMember member) {
    try {
      List<Long> sample =
          List.of(
              member.process().residentBytes() >> 20,
              bytes(member.dataDirectory().toFile()) >> 20,
              bytes(archive.resolve(member.name()).toFile()) >> 20,
              member.process().threads(),
              member.process().openFiles());
      String values = sample.stream().map(String::valueOf).collect(Collectors.joining(","));
      Files.writeString(
          csv, "%s,%d,%s%n".formatted(member.name(), seconds(), values), StandardOpenOption.APPEND);
      if (member.equals(cluster.member(0))) {
        firstMemberSamples.add(sample);
      }
    } catch (IOException | UncheckedIOException _) {
      // The member is down.
    }
  }

  private long seconds() {
    return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startNanos);
  }

  /// Unlike [Files#walk], this tolerates files that are deleted meanwhile.
  private static long bytes(File file) {
    File[] children = file.listFiles();
    return children == null
        ? file.length()
        : Stream.of(children).mapToLong(ResourceMonitor::bytes).sum();
  }

  /// Returns the resources of which the first member has used more, on average, in the last third
  /// of the run than in the second. The first third must be long enough for them to level off.
  List<String> violations() {
    int third = firstMemberSamples.size() / 3;
    if (third == 0 || firstMemberSamples.size() < seconds() / INTERVAL_SECONDS - 1) {
      return List.of("samples are missing from " + csv);
    }
    List<String> violations = new ArrayList<>();
    for (int resource = 0; resource < RESOURCES.size(); resource++) {
      double before = mean(resource, third, third);
      double after = mean(resource, 2 * third, third);
      if (after > MAX_GROWTH * before) {
        violations.add(
            "%s grew from %.0f to %.0f".formatted(RESOURCES.get(resource), before, after));
      }
    }
    return List.copyOf(violations);
  }

  private double mean(int resource, int from, int count) {
    return firstMemberSamples.stream()
        .skip(from)
        .limit(count)
        .collect(Collectors.averagingLong(sample -> sample.get(resource)));
  }

  @Override
  public void close() {
    timer.close();
  }
}
