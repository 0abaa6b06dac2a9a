package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import io.kvorum.common.OwnerThread;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.LogFiles.DirectoryLock;
import io.kvorum.raft.log.LogRecord.SnapshotMode;
import io.kvorum.raft.recovery.TermHistory.Position;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// A Raft log stored as checksummed batches in segment files, with one write and one sync for all
/// pending commands (raft-W1 to raft-W14). See decision 4 for the format.
///
/// Confined to the `log` thread, except that [#read] and [#verify] are thread-safe. A crash during
/// [#append] leaves a possibly empty prefix of the commands in the log; each command is atomic
/// (raft-W4).
public final class SegmentedLog implements LogStore {
  private static final Logger LOG = LoggerFactory.getLogger(SegmentedLog.class);

  /// The maximum size of a frame shared by several commands. Bounded because a frame must be read
  /// in full to be verified.
  private static final long MAX_SHARED_FRAME_BYTES = 1 << 20;

  private static final long SLOW_SYNC_NANOS = 500_000_000L; // raft-W14

  private final OwnerThread owner = new OwnerThread("SegmentedLog");
  private final LogFiles files;
  private final LogOptions options;
  private final DirectoryLock lock;
  private final SegmentPreallocator preallocator;
  private final BackgroundTaskQueue removals;
  private final FrameBuffer buffer = new FrameBuffer();
  private final Deque<SegmentHeader> segments = new ArrayDeque<>();
  private final LogContents contents;
  private final EntryIndex index;
  private ActiveSegment active;
  private volatile LogVerifier.Extent extent;

  /// The segments before this one were [sealed][#seal], and must not be recycled.
  private long firstUnsealedSegment;

  /// Whether the last frame in the log is a clean-shutdown frame.
  private boolean hasShutdownRecord;

  private @Nullable Throwable failureCause;
  private boolean isClosed;

  private SegmentedLog(
      LogFiles files, LogOptions options, DirectoryLock lock, LogRecovery.Result result)
      throws IOException {
    LogScan scan = result.scan();
    this.files = files;
    this.options = options;
    this.lock = lock;
    this.preallocator = new SegmentPreallocator(files, options);
    this.removals = new BackgroundTaskQueue(options.backgroundExecutor());
    this.segments.addAll(result.headers());
    this.contents = scan.contents();
    this.index = scan.index();
    this.hasShutdownRecord = scan.isCleanShutdown();
    SegmentHeader last = scan.lastHeader();
    LogFile file = files.open(LogFileNames.segment(last.number()));
    this.active = ActiveSegment.resume(file, last, buffer, scan.end());
    publish();
  }

  /// Creates a log that starts after `initialSnapshot`, the configuration and empty state shared by
  /// all initial members (raft-M14). The log is durable on return; call [#open] to use it.
  ///
  /// @throws UnusableLogException if a log already exists
  public static void create(
      LogFiles files, LogIdentity identity, LogOptions options, SnapshotMetadata initialSnapshot)
      throws IOException {
    DirectoryLock lock = files.lock(LogFileNames.LOCK);
    try (lock) {
      LogBootstrap.create(files, identity, options, initialSnapshot);
    }
  }

  /// Locks a log directory without opening the log.
  ///
  /// @throws UnusableLogException if the log is in use
  public static DirectoryLock lock(LogFiles files) throws IOException {
    return files.lock(LogFileNames.LOCK);
  }

  /// Returns the boot epoch in which the log was last opened, without advancing it.
  ///
  /// @throws UnusableLogException if the epoch is missing, corrupt, or that of another log
  public static long readBootEpoch(LogFiles files, LogIdentity identity) throws IOException {
    return new BootEpoch(files, identity.logId()).read();
  }

  /// Returns the last entry that a closed log knows to be committed. Reads the whole log, and
  /// changes nothing.
  public static Position readLastCommitted(LogFiles files, LogIdentity identity)
      throws IOException {
    return new LogRecovery(files, identity, LogOptions.defaults(() -> 0)).readLastCommitted();
  }

  /// Returns the last entry of a log that is not open, without changing any file.
  public static EntryId readLast(LogFiles files, LogIdentity identity) throws IOException {
    return new LogRecovery(files, identity, LogOptions.defaults(() -> 0)).readLast();
  }

  /// Returns whether the files `names` provably hold no entries, because they are at most what
  /// [#create] writes for `identity`, and that log has never been opened.
  public static boolean isUnused(LogFiles files, List<String> names, LogIdentity identity)
      throws IOException {
    try {
      return names.stream()
              .allMatch(
                  name -> name.equals(LogFileNames.LOCK) || name.endsWith(LogFileNames.TEMP_SUFFIX))
          || readBootEpoch(files, identity) == 0;
    } catch (UnusableLogException e) {
      return false;
    }
  }

  /// Recovers an existing log and locks it until [#close]. On return, both its contents and the new
  /// boot epoch are durable (raft-RC7).
  ///
  /// @param storeAppliedIndex supplies the state store's durable applied index. Called after the
  ///   segments have been read, so that the store can be opened concurrently
  /// @throws UnusableLogException if the log cannot be used; its segments are left unchanged
  public static OpenedLog open(
      LogFiles files, LogIdentity identity, LogOptions options, LongSupplier storeAppliedIndex)
      throws IOException {
    return recover(files, identity, options, contents -> storeAppliedIndex.getAsLong());
  }

  static OpenedLog recover(
      LogFiles files,
      LogIdentity identity,
      LogOptions options,
      ToLongFunction<LogContents> storeAppliedIndex)
      throws IOException {
    DirectoryLock lock = files.lock(LogFileNames.LOCK);
    try {
      LogRecovery.Result result = new LogRecovery(files, identity, options).run(storeAppliedIndex);
      long bootEpoch = new BootEpoch(files, identity.logId()).advance();
      SegmentedLog log = new SegmentedLog(files, options, lock, result);
      RecoveredLog metadata =
          new RecoveredLog(
              result.hardState(),
              result.snapshot(),
              log.contents.previous(),
              log.contents.last(),
              log.contents.termStarts(),
              bootEpoch,
              log.hasShutdownRecord);
      return new OpenedLog(log, metadata);
    } catch (Throwable failure) {
      lock.close();
      throw failure;
    }
  }

  @Override
  public void append(List<Persist> commands) throws IOException {
    checkUsable();
    try {
      preallocator.checkHealthy();
      removals.checkHealthy();
      int next = 0;
      while (next < commands.size()) {
        int end = findFrameEnd(commands, next);
        putFrame(commands.subList(next, end));
        next = end;
      }
      write(active);
      sync();
      publish();
      preallocator.preallocateAhead((double) active.end().offset() / active.header().capacity());
    } catch (IOException | RuntimeException e) {
      failureCause = e;
      throw e;
    }
  }

  @Override
  public List<Entry> read(long fromIndex, long toIndexExclusive, long maxBytes) throws IOException {
    EntryIndex.View view = index.view();
    try {
      return new EntryReader(files, view).read(fromIndex, toIndexExclusive, maxBytes);
    } catch (UnusableLogException e) {
      long firstIndex = index.view().firstIndex();
      if (firstIndex != view.firstIndex()) { // the segment may have been deleted or recycled
        throw new LogCompactedException(fromIndex, firstIndex);
      }
      throw e;
    }
  }

  /// Estimates the disk space of the entries after `entryIndex`, without I/O. Thread-safe.
  ///
  /// @return [Long#MAX_VALUE] if some of them have been dropped
  public long bytesAfter(long entryIndex) {
    return Math.max(0, index.view().bytesAfter(entryIndex, options.segmentBytes()));
  }

  /// Reads all segments and verifies their checksums. Thread-safe.
  ///
  /// @param throttle called before each frame; it can wait, or throw to cancel
  /// @throws UnusableLogException if the log is corrupt
  public void verify(Runnable throttle) throws IOException {
    new LogVerifier(files, () -> extent, throttle).run();
  }

  @Override
  public void dropPrefix(long upToIndex) throws IOException {
    checkUsable();
    SnapshotMetadata snapshot = contents.snapshot();
    long limit = snapshot == null ? 0 : Math.min(upToIndex, snapshot.id().index());
    try {
      if (active.hasUnsyncedFrames()) {
        write(active);
        sync(); // the snapshot record must be durable first
      }
      while (segments.size() > 1 && secondSegment().previous().index() <= limit) {
        dropFirstSegment();
      }
    } catch (IOException | RuntimeException e) {
      failureCause = e;
      throw e;
    }
  }

  @Override
  public OptionalLong seal() throws IOException {
    checkUsable();
    try {
      if (files.usableBytes() < 2L * options.segmentBytes() + options.reserveBytes()) {
        return OptionalLong.empty(); // the log may depend on its spares
      }
      removals.await(); // a pending removal can add a spare
      preallocator.deleteRecycled();
      for (String name : files.list()) {
        if (name.startsWith(LogFileNames.TORN_PREFIX)) {
          files.delete(name);
        }
      }
      files.forceDirectory();
      rollSegment(0);
      hasShutdownRecord = false;
      firstUnsealedSegment = active.header().number();
      publish();
      return OptionalLong.of(contents.last().index());
    } catch (IOException | RuntimeException e) {
      failureCause = e;
      throw e;
    }
  }

  @Override
  public boolean hasDeletedSealed() throws IOException {
    checkUsable();
    return segments.getFirst().number() >= firstUnsealedSegment && removals.hasSucceeded();
  }

  /// Durably records a clean shutdown (raft-W13), unless the log has failed. Idempotent: once the
  /// first call has returned, further calls from any thread have no effect.
  @Override
  public void close() throws IOException {
    if (isClosed) {
      return;
    }
    owner.check();
    isClosed = true;
    try (lock;
        ActiveSegment segment = active) {
      removals.close();
      preallocator.close();
      if (failureCause == null) {
        failureCause = new IllegalStateException("the log is closed");
        if (segment.hasUnsyncedFrames()) {
          sync();
        }
        if (!hasShutdownRecord) {
          putCleanShutdown(segment);
        }
      }
    }
  }

  private void putCleanShutdown(ActiveSegment segment) throws IOException {
    if (!segment.hasRoomFor(FrameLayout.frameBytes(RecordCodec.HEADER_BYTES))) {
      return; // already synced; recovery only has to rewrite the last frame
    }
    RecordCodec.putCleanShutdown(segment.startFrame(RecordCodec.HEADER_BYTES));
    segment.finishFrame();
    write(segment);
    sync();
  }

  /// Returns the exclusive end of the run of commands that fit in one frame starting at `start`. A
  /// command that truncates the log or contains snapshot metadata always starts a new frame.
  private int findFrameEnd(List<Persist> commands, int start) {
    long last = contents.last().index();
    long bytes = 0;
    int end = start;
    while (end < commands.size()) {
      Persist command = commands.get(end);
      bytes += recordBytes(command);
      if (end > start && (bytes > MAX_SHARED_FRAME_BYTES || requiresNewFrame(command, last))) {
        break;
      }
      if (!command.entries().isEmpty()) {
        last = command.entries().getLast().index();
      }
      end++;
    }
    return end;
  }

  private static boolean requiresNewFrame(Persist command, long lastIndex) {
    return command.snapshot().isPresent()
        || (!command.entries().isEmpty() && command.entries().getFirst().index() <= lastIndex);
  }

  private static long recordBytes(Persist command) {
    long bytes = command.snapshot().map(RecordCodec::snapshotBytes).orElse(0);
    for (Entry entry : command.entries()) {
      bytes += RecordCodec.entryBytes(entry);
    }
    return bytes + (command.hardState().isPresent() ? RecordCodec.hardStateBytes() : 0);
  }

  private void putFrame(List<Persist> commands) throws IOException {
    long recordBytes = 0;
    Optional<HardState> state = Optional.empty();
    for (Persist command : commands) {
      recordBytes += recordBytes(command);
      if (command.hardState().isPresent()) {
        recordBytes -= state.isPresent() ? RecordCodec.hardStateBytes() : 0;
        state = command.hardState();
      }
    }
    if (recordBytes == 0) {
      return;
    }
    if (!active.hasRoomFor(FrameLayout.frameBytes(recordBytes))) {
      rollSegment(FrameLayout.frameBytes(recordBytes));
    }
    ByteBuffer records = active.startFrame(Math.toIntExact(recordBytes));
    long firstEntry = 0;
    for (Persist command : commands) {
      putSnapshotAndEntries(records, command);
      applyHardState(command.hardState());
      if (firstEntry == 0 && !command.entries().isEmpty()) {
        firstEntry = command.entries().getFirst().index();
      }
    }
    state.ifPresent(latest -> RecordCodec.putHardState(records, latest));
    EntryIndex.FrameLocation location = active.finishFrame();
    hasShutdownRecord = false;
    if (firstEntry > 0) {
      index.add(location, firstEntry, contents.last().index());
    }
  }

  private void putSnapshotAndEntries(ByteBuffer records, Persist command) {
    if (command.snapshot().isPresent()) {
      SnapshotMetadata snapshot = command.snapshot().get();
      SnapshotMode mode = contents.snapshotMode(snapshot);
      if (mode == SnapshotMode.REPLACE) {
        index.clear();
      }
      requireValid(contents.apply(snapshot, mode));
      RecordCodec.putSnapshot(records, snapshot, mode);
    }
    for (Entry entry : command.entries()) {
      requireValid(contents.apply(entry.id(), entry.kind()));
      RecordCodec.putEntry(records, entry);
    }
  }

  private void applyHardState(Optional<HardState> state) {
    if (state.isPresent()) {
      requireValid(contents.apply(state.get()));
    }
  }

  private static void requireValid(@Nullable String error) {
    Invariant.check(error == null, "invalid storage command: %s", error);
  }

  private void write(ActiveSegment segment) throws IOException {
    long start = options.nanoClock().getAsLong();
    int bytes = segment.write();
    if (bytes > 0) {
      options.listener().onWrite(bytes, options.nanoClock().getAsLong() - start);
    }
  }

  private void sync() throws IOException {
    if (options.syncMode() == LogOptions.SyncMode.NEVER) {
      return;
    }
    long start = options.nanoClock().getAsLong();
    active.force();
    long nanos = options.nanoClock().getAsLong() - start;
    options.listener().onSync(nanos);
    if (nanos > SLOW_SYNC_NANOS) {
      LOG.atWarn().addKeyValue("millis", nanos / 1_000_000).log("slow log fsync");
    }
  }

  /// Rolls over to a new segment, which starts with a synced preamble frame (decision 4).
  private void rollSegment(long requiredBytes) throws IOException {
    write(active);
    if (active.hasUnsyncedFrames()) {
      sync();
    }
    long preambleBytes = FrameLayout.frameBytes(SegmentPreamble.payloadBytes(contents));
    SegmentPreallocator.PreallocatedFile preallocated =
        preallocator.take(Sectors.fileBytes(SegmentHeader.BYTES + preambleBytes + requiredBytes));
    LogScan.Position end = active.end();
    SegmentHeader header =
        new SegmentHeader(
            active.header().identity(),
            preallocated.capacity(),
            active.header().number() + 1,
            contents.last(),
            end.sequence(),
            end.sequence(),
            new SegmentHeader.Boundary(Math.toIntExact(end.offset()), end.chainChecksum()));
    active.close();
    active = ActiveSegment.create(preallocated.file(), header, buffer);
    SegmentPreamble.put(active, contents);
    active.publish(files, preallocated.name());
    segments.addLast(header);
  }

  private SegmentHeader secondSegment() {
    var iterator = segments.iterator();
    iterator.next();
    return iterator.next();
  }

  /// Drops the first segment. The file is recycled or deleted in the background because that can be
  /// slow. Files are removed durably, one at a time and oldest first, since a gap between segments
  /// would be treated as corruption. If the process crashes before a removal, the segment simply
  /// reappears in the log after recovery.
  private void dropFirstSegment() {
    EntryId newBase = secondSegment().previous();
    long number = segments.removeFirst().number();
    contents.compactTo(newBase.index());
    index.dropSegmentsBelow(number + 1);
    publish();
    if (number < firstUnsealedSegment) {
      removals.submit(() -> preallocator.delete(number));
    } else {
      removals.submit(() -> preallocator.recycle(number));
    }
  }

  /// Makes what has been written visible to other threads, and what has been dropped invisible.
  private void publish() {
    index.publish(contents.firstIndex(), contents.last().index());
    extent =
        new LogVerifier.Extent(
            segments.getFirst().number(), active.header().number(), active.end().offset());
  }

  private void checkUsable() throws IOException {
    owner.check();
    if (failureCause != null) {
      throw new IOException("the log is unusable after an earlier failure", failureCause);
    }
  }
}
