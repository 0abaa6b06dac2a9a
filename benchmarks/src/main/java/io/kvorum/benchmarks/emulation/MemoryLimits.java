package io.kvorum.benchmarks.emulation;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/// Creates memory cgroups, like those of containers. A limit includes the page cache, and swap is
/// off. Requires root. Not thread-safe.
public final class MemoryLimits implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final String VERSION_1_ENTRY = ":memory:/";

  private final List<Path> groups = new ArrayList<>();

  /// Creates a cgroup, and returns the words that run a command in it when they precede it.
  public List<String> newGroup(long bytes) throws IOException {
    String name = "kvorum-" + ProcessHandle.current().pid() + "-" + groups.size();
    boolean isVersion2 = Files.exists(ROOT.resolve("cgroup.controllers"));
    // In version 2, a cgroup that contains processes cannot have children with limits.
    Path group = Files.createDirectory((isVersion2 ? ROOT : ownVersion1Group()).resolve(name));
    groups.add(group);
    set(group, isVersion2 ? "memory.max" : "memory.limit_in_bytes", bytes);
    set(group, isVersion2 ? "memory.swap.max" : "memory.swappiness", 0);
    return List.of("sh", "-c", "echo $$ > \"$0/cgroup.procs\" && exec \"$@\"", group.toString());
  }

  private static Path ownVersion1Group() throws IOException {
    try (Stream<String> entries = Files.lines(Path.of("/proc/self/cgroup"))) {
      return entries
          .filter(entry -> entry.contains(VERSION_1_ENTRY))
          .map(entry -> ROOT.resolve("memory").resolve(entry.split(VERSION_1_ENTRY, 2)[1]))
          .findFirst()
          .orElseThrow(() -> new IOException("this machine has no memory cgroups"));
    }
  }

  private static void set(Path group, String file, long value) throws IOException {
    var _ = Files.writeString(group.resolve(file), Long.toString(value));
  }

  /// Deletes the cgroups, whose processes must have exited.
  @Override
  public void close() throws IOException {
    for (Path group : groups) {
      Files.delete(group);
    }
  }
}
