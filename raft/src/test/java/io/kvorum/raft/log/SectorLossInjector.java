package io.kvorum.raft.log;

import io.kvorum.raft.log.SegmentReader.ReadResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;

/// Simulates the loss of a synced sector, which then reads as zeros.
public final class SectorLossInjector {
  private static final int SECTOR_BYTES = Sectors.DATA_BYTES;

  private record Frame(int offset, int end, long sequence, long syncedSequence) {}

  private SectorLossInjector() {}

  /// Zeros a sector of the latest segment, provided a later batch proves that it was synced.
  /// Otherwise the loss would look like a torn write.
  ///
  /// @return whether a sector was lost
  public static boolean inject(FaultyFiles files, RandomGenerator random) throws IOException {
    long number = LogRecovery.segmentNumbers(files).getLast();
    List<Frame> frames = framesOf(files, number);
    byte[] bytes = files.contents(LogFileNames.segment(number));
    List<Integer> candidates = new ArrayList<>();
    for (Frame frame : frames) {
      int first = Math.ceilDiv(frame.offset(), SECTOR_BYTES) * SECTOR_BYTES;
      for (int at = first; at < frame.end(); at += SECTOR_BYTES) {
        int sectorEnd = at + SECTOR_BYTES;
        boolean isProven =
            frames.stream()
                .anyMatch(later ->
                    later.offset() >= sectorEnd && later.syncedSequence() >= frame.sequence());
        if (isProven
            && !isZero(bytes, LogFixture.position(at), Math.min(SECTOR_BYTES, frame.end() - at))) {
          candidates.add(LogFixture.position(at));
        }
      }
    }
    if (candidates.isEmpty()) {
      return false;
    }
    int lost = candidates.get(random.nextInt(candidates.size()));
    Arrays.fill(bytes, lost, lost + Sectors.BYTES, (byte) 0);
    return true;
  }

  private static List<Frame> framesOf(FaultyFiles files, long segment) throws IOException {
    List<Frame> frames = new ArrayList<>();
    int offset = SegmentHeader.BYTES;
    try (SegmentReader reader = SegmentReader.open(files, segment)) {
      while (reader.readFrame(offset) instanceof ReadResult.Frame found) {
        frames.add(new Frame(offset, (int) found.end(), found.sequence(), found.syncedSequence()));
        offset = (int) found.end();
      }
    }
    return frames;
  }

  private static boolean isZero(byte[] bytes, int from, int length) {
    for (int i = from; i < from + length; i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }
}
