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

/// Moves the wall clock of one member. A library loaded into its process (`clockjump.c`) replaces
/// the system calls that return the time of day. The measurement of durations is not affected.
public final class ClockJumps {
  private final Path library;
  private final Path controlFile;

  private ClockJumps(Path library, Path controlFile) {
    this.library = library;
    this.controlFile = controlFile;
  }

  /// Compiles the library with the C compiler `compiler`.
  ///
  /// @param directory the directory for the library and the file with the clock's offset
  public static ClockJumps prepare(Path compiler, Path directory) throws IOException {
    ClockJumps jumps =
        new ClockJumps(
            CLibrary.compile(compiler, "clockjump", directory), directory.resolve("clock-jump"));
    Files.write(jumps.controlFile, new byte[Long.BYTES]);
    return jumps;
  }

  /// The environment variables with which the process must be started. It must use the system's C
  /// library.
  Map<String, String> environment() {
    return Map.of("LD_PRELOAD", library.toString(), "CLOCK_JUMP", controlFile.toString());
  }

  /// Sets the member's clock ahead of the real time by `ahead`, or behind it if that is negative.
  public void jumpTo(Duration ahead) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
    try (RandomAccessFile file = new RandomAccessFile(controlFile.toFile(), "rw")) {
      file.write(bytes.putLong(ahead.toNanos()).array()); // the process has mapped this file
    }
  }
}
