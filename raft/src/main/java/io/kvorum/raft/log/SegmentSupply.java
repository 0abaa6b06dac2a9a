package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Preallocates a spare segment (raft-W6) and maintains a ballast file as a reserve for when the
/// disk is full (raft-W11).
///
/// The spare grows in chunks as the active segment fills, and each chunk is synced separately.
/// Writing a whole segment in one go would saturate the disk and delay the log's own syncs.
///
/// [#keepPace], [#take] and [#close] are called on the `log` thread. Preallocation runs in the
/// background and never touches a live segment. Files are filled with zeros rather than left
/// sparse, so that a full disk is detected here instead of in the middle of a batch.
final class SegmentSupply {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentSupply.class);
  private static final String NEXT = "next" + SegmentName.TEMPORARY;
  private static final String GROWING = SegmentName.SPARE + SegmentName.TEMPORARY;
  private static final int PIECE_BYTES = 1 << 20;
  private static final int ZEROS_BYTES = 256 << 10;

  private final LogFiles files;
  private final LogOptions options;
  private final BackgroundSteps growth;

  /// The most recently requested size of the spare.
  private int askedBytes;

  /// Whether the log is blocked waiting for the spare, in which case the rest is written in one go.
  private volatile boolean isAwaited;

  private volatile boolean isReserveSpent;

  SegmentSupply(LogFiles files, LogOptions options) {
    this.files = files;
    this.options = options;
    this.growth = new BackgroundSteps(options.background());
  }

  /// A zero-filled, synced file. It becomes part of the log when it is renamed to a segment name.
  record Blank(String name, LogFile file, int capacity) {}

  /// Whether a spare found at startup can be reused. It must have the configured size and still be
  /// blank; an interrupted rollover may have written a header and one small frame to it.
  static boolean isUsable(LogFile spare, LogOptions options) throws IOException {
    if (spare.size() != options.segmentBytes()) {
      return false;
    }
    ByteBuffer start = ByteBuffer.allocate(Math.min(PIECE_BYTES, options.segmentBytes()));
    spare.readFully(start, 0);
    return start.flip().equals(ByteBuffer.allocate(start.limit()));
  }

  /// Grows the spare so that it is complete by the time the active segment is half full. Does not
  /// block.
  ///
  /// @param usedShare the fraction of the active segment that is used, from 0 to 1
  void keepPace(double usedShare) {
    double wantedBytes = 2 * usedShare * options.segmentBytes();
    while (askedBytes < options.segmentBytes() && withNextPiece() <= wantedBytes) {
      growTo(withNextPiece());
    }
  }

  /// Throws if preallocation has failed (raft-W8).
  void checkHealthy() throws IOException {
    growth.checkHealthy();
  }

  /// Returns a zero-filled file of at least `neededBytes`. The caller must rename it to a segment
  /// name before the next call. Since the log blocks on this, the rest of the spare is written in
  /// one go.
  Blank take(long neededBytes) throws IOException {
    isAwaited = true;
    growTo(options.segmentBytes());
    growth.await();
    isAwaited = false;
    askedBytes = 0;
    if (!files.list().contains(SegmentName.SPARE)) {
      return fromReserve(neededBytes);
    }
    if (neededBytes > options.segmentBytes()) {
      return make(neededBytes); // keep the spare for later
    }
    return new Blank(SegmentName.SPARE, files.open(SegmentName.SPARE), options.segmentBytes());
  }

  /// The current free space status. Thread-safe.
  LogSpace space() throws IOException {
    boolean isLow = isReserveSpent || files.usableBytes() < options.minimumFreeBytes();
    return isLow ? LogSpace.LOW : LogSpace.AMPLE;
  }

  /// Waits for background work to stop. An incomplete spare is deleted on the next startup.
  void close() {
    growth.close();
  }

  private int withNextPiece() {
    return Math.min(askedBytes + PIECE_BYTES, options.segmentBytes());
  }

  private void growTo(int bytes) {
    askedBytes = bytes;
    growth.add(() -> grow(bytes));
  }

  /// Extends the spare to `bytes` and renames it into place once complete. No spare is kept while
  /// the disk lacks space for a full one.
  private void grow(int bytes) throws IOException {
    if (files.list().contains(SegmentName.SPARE)) {
      return;
    }
    long grownBytes = sizeOf(GROWING);
    long missingReserveBytes = Math.max(0, options.reserveBytes() - sizeOf(SegmentName.BALLAST));
    if (files.usableBytes() < options.segmentBytes() - grownBytes + missingReserveBytes) {
      if (grownBytes > 0) {
        files.delete(GROWING);
      }
      return;
    }
    if (missingReserveBytes > 0) {
      extend(SegmentName.BALLAST, options.reserveBytes());
    }
    isReserveSpent = false;
    int grownTo = isAwaited ? options.segmentBytes() : bytes;
    extend(GROWING, grownTo);
    if (grownTo == options.segmentBytes()) {
      files.rename(GROWING, SegmentName.SPARE);
      files.forceDirectory();
    }
  }

  /// The size of a file, or 0 if it does not exist.
  private long sizeOf(String name) throws IOException {
    if (!files.list().contains(name)) {
      return 0;
    }
    try (LogFile file = files.openToRead(name)) {
      return file.size();
    }
  }

  /// Deletes the ballast file and creates one last small segment in the freed space.
  private Blank fromReserve(long neededBytes) throws IOException {
    if (files.list().contains(SegmentName.BALLAST)) {
      LOG.atError().log("log disk is full, using reserved space");
      files.delete(SegmentName.BALLAST);
      files.forceDirectory();
    }
    isReserveSpent = true;
    return make(Math.max(neededBytes, Math.min(options.reserveBytes(), options.segmentBytes())));
  }

  private Blank make(long neededBytes) throws IOException {
    int capacity = Math.toIntExact(FrameLayout.nextSector(neededBytes));
    return new Blank(NEXT, makeBlank(files, NEXT, capacity), capacity);
  }

  /// Creates a zero-filled, synced file.
  static LogFile makeBlank(LogFiles files, String name, int bytes) throws IOException {
    LogFile file = files.create(name);
    fillWithZeros(file, bytes);
    return file;
  }

  /// Extends a file to `bytes`, creating it if necessary.
  private void extend(String name, int bytes) throws IOException {
    try (LogFile file = files.list().contains(name) ? files.open(name) : files.create(name)) {
      fillWithZeros(file, bytes);
    }
  }

  /// Pads a file with zeros up to `bytes` and syncs it.
  private static void fillWithZeros(LogFile file, int bytes) throws IOException {
    ByteBuffer zeros = ByteBuffer.allocateDirect(Math.min(bytes, ZEROS_BYTES));
    for (long at = file.size(); at < bytes; at += zeros.limit()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - at));
      file.writeFully(zeros, at);
    }
    file.forceAll();
  }
}
