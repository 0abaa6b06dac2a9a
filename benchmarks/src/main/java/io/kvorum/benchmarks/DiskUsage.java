package io.kvorum.benchmarks;

import io.kvorum.e2e.Processes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/// The disk usage of a directory, as reported by Linux.
public final class DiskUsage {
  private static final int SECTOR_BYTES = 512; // the unit of the counters, whatever the device
  private static final int SECTORS_WRITTEN_INDEX = 6;

  private DiskUsage() {}

  /// Returns the space allocated to a directory, including preallocated space.
  public static long allocatedBytes(Path directory) throws IOException {
    Process du =
        new ProcessBuilder("du", "-sk", directory.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD) // files are deleted while it runs
            .start();
    String output = new String(du.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return Long.parseLong(output.split("\\s", 2)[0]) << 10;
  }

  /// Flushes the directory's file system and returns the bytes that all processes have written to
  /// its block device. `/proc/PID/io` is no substitute: it counts a whole folio for each dirty
  /// byte, and omits the journal.
  ///
  /// @throws IOException if the directory is not on a block device
  public static long deviceBytesWritten(Path directory) throws IOException {
    Processes.run("sync", "--file-system", directory.toString());
    long device = (Long) Files.getAttribute(directory, "unix:dev");
    long major = (device >> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >> 12) & 0xfff00);
    Path counters = Path.of("/sys/dev/block", major + ":" + minor, "stat");
    if (Files.notExists(counters)) {
      throw new IOException(directory + " is not on a block device");
    }
    String[] fields = Files.readString(counters).strip().split("\\s+", -1);
    return Long.parseLong(fields[SECTORS_WRITTEN_INDEX]) * SECTOR_BYTES;
  }
}
