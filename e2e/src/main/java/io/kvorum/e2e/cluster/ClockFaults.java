package io.kvorum.e2e.cluster;

import io.kvorum.e2e.CLibrary;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;

/// Shifts one member's wall clock. The preloaded library `clockjump.c` intercepts the time-of-day
/// calls; monotonic clocks are not affected.
public final class ClockFaults {
  private final Path library;
  private final Path controlFile;

  private ClockFaults(Path library, Path controlFile) {
    this.library = library;
    this.controlFile = controlFile;
  }

  /// Compiles the library into `directory`, which also holds its control file.
  public static ClockFaults prepare(Path compiler, Path directory) throws IOException {
    ClockFaults faults =
        new ClockFaults(
            CLibrary.compile(compiler, "clockjump", directory), directory.resolve("clock-jump"));
    Files.write(faults.controlFile, new byte[Long.BYTES]);
    return faults;
  }

  /// Returns the environment to start the process with. The process must be dynamically linked
  /// against libc.
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library.toString(), "CLOCK_JUMP", controlFile.toString());
  }

  /// Sets the member's clock to real time plus `offset`, which may be negative.
  public void setOffset(Duration offset) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    try (RandomAccessFile file = new RandomAccessFile(controlFile.toFile(), "rw")) {
      file.write(
          bytes
              .putLong(offset.toNanos())
              .array()); // Write in place: the process has mapped this file.
    }
  }
}
