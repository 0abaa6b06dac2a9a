package io.kvorum.e2e.cluster;

import io.kvorum.e2e.CLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Simulates a slow or failing disk for one member. The preloaded library `syncfault.c` intercepts
/// `fsync` and `fdatasync`.
public final class SyncFaults {
  private final Path library;
  private final Path controlFile;

  private SyncFaults(Path library, Path controlFile) {
    this.library = library;
    this.controlFile = controlFile;
  }

  /// Compiles the library into `directory`, which also holds its control file.
  public static SyncFaults prepare(Path compiler, Path directory) throws IOException {
    return new SyncFaults(
        CLibrary.compile(compiler, "syncfault", directory), directory.resolve("sync-fault"));
  }

  /// Returns the environment to start the process with. The process must be dynamically linked
  /// against libc.
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library.toString(), "SYNC_FAULT", controlFile.toString());
  }

  /// Adds `delay` to every sync.
  public void delay(Duration delay) throws IOException {
    Files.writeString(controlFile, "delay " + delay.toMillis());
  }

  /// Makes every sync fail.
  public void fail() throws IOException {
    Files.writeString(controlFile, "fail");
  }

  /// Clears the fault, and releases any syncs that are being delayed.
  public void heal() throws IOException {
    Files.deleteIfExists(controlFile);
  }
}
