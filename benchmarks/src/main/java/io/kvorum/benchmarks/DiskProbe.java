package io.kvorum.benchmarks;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.kvorum.e2e.Processes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/// Measures the disk without a server, to show how much of a request's time is the disk's.
public final class DiskProbe {
  private static final int BLOCK_BYTES = 4096;
  private static final long MIN_FILE_BYTES = 1 << 20;
  private static final int SAMPLES = 500;
  private static final int SAMPLES_PER_FILE = 20;

  private DiskProbe() {}

  /// Returns the median time to read a random block of some files in a directory, after dropping
  /// them from the page cache. Leaves out the log, much of which is allocated but not written. The
  /// result is too low for a file that is mapped, as etcd's is, because that stays in the cache.
  public static double readMillis(Path directory) throws IOException {
    List<Path> files;
    try (Stream<Path> all = Files.walk(directory)) {
      files =
          all.filter(file -> !file.toString().contains("/wal/"))
              .filter(file -> file.toFile().length() > MIN_FILE_BYTES)
              .toList();
    }
    SplittableRandom random = new SplittableRandom();
    List<Double> millis = new ArrayList<>();
    while (millis.size() < SAMPLES) {
      Path file = files.get(random.nextInt(files.size()));
      Processes.run("dd", "if=" + file, "iflag=nocache", "count=0");
      try (FileChannel channel = FileChannel.open(file)) {
        for (int i = 0; i < SAMPLES_PER_FILE; i++) {
          long offset = random.nextLong(channel.size() / BLOCK_BYTES) * BLOCK_BYTES;
          long startNanos = System.nanoTime();
          var _ = channel.read(ByteBuffer.allocate(BLOCK_BYTES), offset);
          millis.add((System.nanoTime() - startNanos) / 1e6);
        }
      }
    }
    return Median.of(millis);
  }

  /// Returns the median time to overwrite and sync one block.
  public static double syncMillis(Path directory) throws IOException {
    List<Double> millis = new ArrayList<>();
    try (FileChannel channel =
        FileChannel.open(directory.resolve("probe"), CREATE_NEW, WRITE, DELETE_ON_CLOSE)) {
      for (int i = 0; i < SAMPLES; i++) {
        long startNanos = System.nanoTime();
        var _ = channel.write(ByteBuffer.allocate(BLOCK_BYTES), 0);
        channel.force(false);
        millis.add((System.nanoTime() - startNanos) / 1e6);
      }
    }
    return Median.of(millis);
  }
}
