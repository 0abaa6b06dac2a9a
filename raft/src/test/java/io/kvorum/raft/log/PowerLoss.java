package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;

/// Simulates a power loss on the log directory of a killed process by discarding bytes written
/// after a known sync. For tests with real processes.
public final class PowerLoss {
  private static final int SECTOR_BYTES = 512;

  private PowerLoss() {}

  /// Returns the end of the written data in the latest segment. If the log is idle after an
  /// acknowledgment, everything before it is synced.
  public static SyncedPosition syncedPosition(Path directory) throws IOException {
    Path latest = segments(directory).getLast();
    return new SyncedPosition(latest.getFileName().toString(), writtenBytes(latest));
  }

  /// A log position known to be synced.
  public record SyncedPosition(String segment, long offset) {}

  /// Zeros everything after `end` and deletes later segments, as if none of it had reached the
  /// disk.
  ///
  /// @return how many bytes of the segment were lost
  public static long discardAfter(Path directory, SyncedPosition end) throws IOException {
    for (Path segment : segments(directory)) {
      if (segment.getFileName().toString().compareTo(end.segment()) > 0) {
        Files.delete(segment);
      }
    }
    Path segment = directory.resolve(end.segment());
    long lost = Math.max(0, writtenBytes(segment) - end.offset());
    zero(segment, end.offset(), end.offset() + lost);
    return lost;
  }

  /// Zeros one sector and keeps the others, as if writes had reached the disk out of order. Sector
  /// 0 is the one that contains the first byte after `end`.
  public static void zeroSectorAfter(Path directory, SyncedPosition end, int sector)
      throws IOException {
    long start = (end.offset() / SECTOR_BYTES + sector) * SECTOR_BYTES;
    zero(directory.resolve(end.segment()), Math.max(start, end.offset()), start + SECTOR_BYTES);
  }

  private static List<Path> segments(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files
          .filter(
              file -> LogFileNames.parseSegmentNumber(file.getFileName().toString()).isPresent())
          .sorted()
          .toList();
    }
  }

  private static long writtenBytes(Path segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    long end = bytes.length;
    while (end > 0 && bytes[(int) end - 1] == 0) {
      end--;
    }
    return (end + FrameLayout.ALIGNMENT - 1) / FrameLayout.ALIGNMENT * FrameLayout.ALIGNMENT;
  }

  private static void zero(Path segment, long from, long to) throws IOException {
    try (FileChannel channel = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      ByteBuffer zeros = ByteBuffer.allocate((int) (to - from));
      long at = from;
      while (zeros.hasRemaining()) {
        at += channel.write(zeros, at);
      }
    }
  }
}
