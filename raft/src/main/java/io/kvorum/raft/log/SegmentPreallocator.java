package io.kvorum.raft.log;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Keeps spare files ready for new segments (raft-W6), and maintains a ballast file as a reserve
/// for when the disk is full (raft-W11).
///
/// Most spares are obsolete segments. If there is none, a new file is filled with zeros rather than
/// left sparse, so that a full disk is detected here instead of in the middle of a batch. That file
/// grows in chunks as the active segment fills, and each chunk is synced separately. Writing a
/// whole segment at once would saturate the disk and delay the log's own syncs.
///
/// [#preallocateAhead], [#take], [#deleteRecycled] and [#close] are called on the `log` thread.
/// Preallocation, [#recycle] and [#delete] run in the background and never touch a live segment.
final class SegmentPreallocator {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentPreallocator.class);
  private static final String NEXT_TEMP_FILE = "next" + LogFileNames.TEMP_SUFFIX;
  private static final String SPARE_TEMP_FILE = "spare" + LogFileNames.TEMP_SUFFIX;

  /// Enough to absorb the segments that a flush of the state store makes obsolete at once.
  private static final int MAX_SPARES = 4;

  private static final int CHUNK_BYTES = 1 << 20;
  private static final int ZERO_BUFFER_BYTES = 256 << 10;

  private final LogFiles files;
  private final LogOptions options;
  private final BackgroundTaskQueue tasks;

  /// The names of the files that are ready to be used. Only the `log` thread removes any.
  private final Queue<String> spares = new ConcurrentLinkedQueue<>();

  /// The most recently requested size of the spare.
  private int requestedBytes;

  /// Whether the log is blocked waiting for the spare, in which case the remainder is written in a
  /// single step.
  private volatile boolean isWriterWaiting;

  /// Whether the ballast file is known to be complete.
  private volatile boolean hasBallast;

  SegmentPreallocator(LogFiles files, LogOptions options) {
    this.files = files;
    this.options = options;
    this.tasks = new BackgroundTaskQueue(options.backgroundExecutor());
  }

  /// A fully allocated, synced file. It becomes part of the log when it is renamed to a segment
  /// name.
  record PreallocatedFile(String name, LogFile file, int capacity) {}

  /// Unless a spare is ready, grows a new one so that it is complete by the time the active segment
  /// is half full. Does not block.
  ///
  /// @param usedFraction the fraction of the active segment that is used, from 0 to 1
  void preallocateAhead(double usedFraction) {
    double targetBytes = 2 * usedFraction * options.segmentBytes();
    while (spares.isEmpty()
        && requestedBytes < options.segmentBytes()
        && nextChunkEnd() <= targetBytes) {
      growTo(nextChunkEnd());
    }
  }

  /// Durably removes an obsolete segment from the log, and keeps its file as a spare if one is
  /// needed. If the ballast is missing, the file is deleted to make room for it.
  void recycle(long number) throws IOException {
    String name = LogFileNames.segment(number);
    if (hasBallast && spares.size() < MAX_SPARES && sizeOf(name) == options.segmentBytes()) {
      String spare = LogFileNames.recycled(number);
      files.rename(name, spare);
      files.forceDirectory(); // or a crash could bring back the segment, partly overwritten
      spares.add(spare);
    } else {
      delete(number);
    }
  }

  /// Durably removes an obsolete segment from the log, without keeping its file.
  void delete(long number) throws IOException {
    files.delete(LogFileNames.segment(number));
    files.forceDirectory();
  }

  /// Deletes the spares that once were segments, and still hold their entries. No call of
  /// [#recycle] may be running.
  void deleteRecycled() throws IOException {
    for (String spare : List.copyOf(spares)) {
      if (!spare.equals(SPARE_TEMP_FILE)) {
        spares.remove(spare);
        files.delete(spare);
      }
    }
  }

  /// Throws if preallocation has failed (raft-W8).
  void checkHealthy() throws IOException {
    tasks.checkHealthy();
  }

  /// Returns a file of at least `requiredBytes`, a whole number of sectors. The caller must rename
  /// it to a segment name before the next call. Since the log blocks on this call, the remainder of
  /// the spare is written in a single step.
  PreallocatedFile take(long requiredBytes) throws IOException {
    isWriterWaiting = true;
    if (spares.isEmpty()) {
      growTo(options.segmentBytes());
    }
    tasks.await();
    isWriterWaiting = false;
    requestedBytes = 0;
    if (spares.isEmpty()) {
      return allocateFromReserve(requiredBytes);
    }
    if (requiredBytes > options.segmentBytes()) {
      return allocate(requiredBytes); // keep the spare for later
    }
    String spare = spares.remove();
    return new PreallocatedFile(spare, files.open(spare), options.segmentBytes());
  }

  /// Waits for background work to stop. Spares are deleted on the next startup.
  void close() {
    tasks.close();
  }

  private int nextChunkEnd() {
    return Math.min(requestedBytes + CHUNK_BYTES, options.segmentBytes());
  }

  private void growTo(int bytes) {
    requestedBytes = bytes;
    tasks.submit(() -> grow(bytes));
  }

  /// Extends a new spare to `bytes`, unless one is ready. No partial spare is kept while the disk
  /// lacks space to complete it.
  private void grow(int bytes) throws IOException {
    if (!spares.isEmpty()) {
      return;
    }
    long currentBytes = sizeOf(SPARE_TEMP_FILE);
    long missingReserveBytes = Math.max(0, options.reserveBytes() - sizeOf(LogFileNames.BALLAST));
    if (files.usableBytes() < options.segmentBytes() - currentBytes + missingReserveBytes) {
      if (currentBytes > 0) {
        files.delete(SPARE_TEMP_FILE);
      }
      return;
    }
    if (missingReserveBytes > 0) {
      extend(LogFileNames.BALLAST, options.reserveBytes());
    }
    hasBallast = true;
    int newSize = isWriterWaiting ? options.segmentBytes() : bytes;
    extend(SPARE_TEMP_FILE, newSize);
    if (newSize == options.segmentBytes()) {
      spares.add(SPARE_TEMP_FILE);
    }
  }

  /// The size of a file, or 0 if it does not exist.
  private long sizeOf(String name) throws IOException {
    if (!files.list().contains(name)) {
      return 0;
    }
    try (LogFile file = files.openForRead(name)) {
      return file.size();
    }
  }

  /// Deletes the ballast file and creates one last small segment in the freed space.
  private PreallocatedFile allocateFromReserve(long requiredBytes) throws IOException {
    if (files.list().contains(LogFileNames.BALLAST)) {
      LOG.atError().log("log disk is full, using reserved space");
      files.delete(LogFileNames.BALLAST);
      files.forceDirectory();
    }
    hasBallast = false;
    int capacity = Math.min(options.reserveBytes(), options.segmentBytes());
    return allocate(Math.max(requiredBytes, capacity));
  }

  private PreallocatedFile allocate(long requiredBytes) throws IOException {
    int capacity = Math.toIntExact(requiredBytes);
    return new PreallocatedFile(
        NEXT_TEMP_FILE, createZeroFilled(files, NEXT_TEMP_FILE, capacity), capacity);
  }

  /// Creates a zero-filled, synced file.
  static LogFile createZeroFilled(LogFiles files, String name, int bytes) throws IOException {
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
    ByteBuffer zeros = ByteBuffer.allocateDirect(Math.min(bytes, ZERO_BUFFER_BYTES));
    for (long position = file.size(); position < bytes; position += zeros.limit()) {
      zeros.clear().limit((int) Math.min(zeros.capacity(), bytes - position));
      file.writeFully(zeros, position);
    }
    file.forceAll();
  }
}
