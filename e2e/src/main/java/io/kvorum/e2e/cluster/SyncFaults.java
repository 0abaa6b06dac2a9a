package io.kvorum.e2e.cluster;

import io.kvorum.e2e.CLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Makes the disk of one member slow or broken. A library loaded into its process (`syncfault.c`)
/// replaces the system's functions that sync files.
public final class SyncFaults {
  private final Path library;
  private final Path controlFile;

  private SyncFaults(Path library, Path controlFile) {
    this.library = library;
    this.controlFile = controlFile;
  }

  /// Compiles the library with the C compiler `compiler`.
  ///
  /// @param directory the directory for the library, and for the file that tells it what to do
  public static SyncFaults prepare(Path compiler, Path directory) throws IOException {
    return new SyncFaults(
        CLibrary.compile(compiler, "syncfault", directory), directory.resolve("sync-fault"));
  }

  /// The environment variables with which the process must be started. It must use the system's C
  /// library.
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library.toString(), "SYNC_FAULT", controlFile.toString());
  }

  /// Makes every sync take longer by `delay`.
  public void delay(Duration delay) throws IOException {
    Files.writeString(controlFile, "delay " + delay.toMillis());
  }

  /// Makes every sync fail.
  public void fail() throws IOException {
    Files.writeString(controlFile, "fail");
  }

  /// Ends the fault, including the delay of syncs that are in progress.
  public void heal() throws IOException {
    Files.deleteIfExists(controlFile);
  }
}
