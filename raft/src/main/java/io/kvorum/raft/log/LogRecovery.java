package io.kvorum.raft.log;

import io.kvorum.common.Invariant;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.LogTerms;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.log.UnusableLogException.Reason;
import io.kvorum.raft.recovery.TermHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/// Recovers a locked log before first use (spec/raft.md §3.4): deletes temporary files, scans the
/// segments, validates them against the state store, truncates a torn write, and rewrites any
/// frames that might not have reached the disk.
final class LogRecovery {
  private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

  private final LogFiles files;
  private final LogIdentity identity;
  private final LogOptions options;

  LogRecovery(LogFiles files, LogIdentity identity, LogOptions options) {
    this.files = files;
    this.identity = identity;
    this.options = options;
  }

  /// A recovered log, ready for appends.
  ///
  /// @param headers the headers of all segments, in order
  /// @param scan the scan of those segments
  /// @param snapshot the snapshot metadata to pass to the core
  record Result(
      List<SegmentHeader> headers,
      LogScan scan,
      HardState hardState,
      Optional<SnapshotMetadata> snapshot) {}

  Result run(ToLongFunction<LogContents> appliedIndex) throws IOException {
    deleteStaleFiles();
    List<SegmentHeader> headers = readHeaders();
    LogScan scan = LogScan.scanAll(files, headers);
    dropEntryAfterUnknownTerm(scan.contents());
    long storeAppliedIndex = appliedIndex.applyAsLong(scan.contents());
    HardState hardState = validate(scan.contents(), storeAppliedIndex);
    if (needsRewrite(scan)) {
      logRewrite(scan);
      if (scan.hasTornTail()) {
        scan.saveTornTail();
      }
      new TailRewriter(files, options, headers, scan).run();
      headers = readHeaders();
      scan = LogScan.scanAll(files, headers);
      Invariant.check(!needsRewrite(scan), "the log still needs a rewrite after being rewritten");
      dropEntryAfterUnknownTerm(scan.contents());
      HardState revalidated = validate(scan.contents(), storeAppliedIndex);
      Invariant.check(
          hardState.equals(revalidated),
          "rewrite changed the hard state from %s to %s",
          hardState,
          revalidated);
    }
    if (hasUnsyncedFrames(scan)) {
      rewriteShutdownFrame(scan);
    }
    return new Result(
        headers, scan, hardState, findUsableSnapshot(scan.contents(), storeAppliedIndex));
  }

  /// Returns the last entry, without changing any file.
  EntryId readLast() throws IOException {
    LogContents contents = LogScan.scanAll(files, readHeaders()).contents();
    dropEntryAfterUnknownTerm(contents);
    return contents.last();
  }

  /// Returns the last entry that is known to be committed, without changing any file. It has no
  /// checksum if the beginning of its term has been compacted.
  TermHistory.Position readLastCommitted() throws IOException {
    LogScan scan = LogScan.scanAll(files, readHeaders());
    LogContents contents = scan.contents();
    dropEntryAfterUnknownTerm(contents);
    long index = validate(contents, contents.previous().index()).commitIndex();
    long term = new LogTerms(contents.previous(), contents.termStarts()).termAt(index);

    scan.index().publish(contents.firstIndex(), index);
    TermHistory history = TermHistory.EMPTY;
    for (EntryId start : contents.termStarts()) {
      if (start.term() == term) {
        for (long next = start.index(); next <= index && history.last().checksum() == 0; next++) {
          EntryReader reader = new EntryReader(files, scan.index().view());
          history = history.append(reader.read(next, next + 1, Long.MAX_VALUE).getFirst());
        }
      }
    }
    return new TermHistory.Position(new EntryId(term, index), history.last().checksum());
  }

  /// Deletes all temporary files. That must include the spares: an interrupted rollover may have
  /// stamped one for the segment that is created next.
  private void deleteStaleFiles() throws IOException {
    for (String name : files.list()) {
      if (name.endsWith(LogFileNames.TEMP_SUFFIX)) {
        files.delete(name);
      }
    }
  }

  private List<SegmentHeader> readHeaders() throws IOException {
    List<Long> numbers = segmentNumbers(files);
    if (numbers.isEmpty()) {
      throw new UnusableLogException(Reason.MISSING, "no log found in the log directory");
    }
    List<SegmentHeader> headers = new ArrayList<>();
    for (int i = 0; i < numbers.size(); i++) {
      long number = numbers.get(i);
      if (number != numbers.getFirst() + i) {
        throw UnusableLogException.corrupt(
            LogFileNames.segment(numbers.getFirst() + i), "the segment is missing");
      }
      try (SegmentReader reader = SegmentReader.open(files, number)) {
        headers.add(reader.header());
      }
      requireIdentity(headers.getLast());
    }
    return headers;
  }

  static List<Long> segmentNumbers(LogFiles files) throws IOException {
    return files.list().stream()
        .map(LogFileNames::parseSegmentNumber)
        .filter(java.util.OptionalLong::isPresent)
        .map(java.util.OptionalLong::getAsLong)
        .sorted()
        .toList();
  }

  private void requireIdentity(SegmentHeader header) throws UnusableLogException {
    if (!header.identity().equals(identity)) {
      throw new UnusableLogException(
          Reason.IDENTITY_MISMATCH,
          "segment %s belongs to %s, expected %s"
              .formatted(LogFileNames.segment(header.number()), header.identity(), identity));
    }
  }

  private boolean needsRewrite(LogScan scan) {
    return scan.hasTornTail() || (hasUnsyncedFrames(scan) && !scan.isCleanShutdown());
  }

  private boolean hasUnsyncedFrames(LogScan scan) {
    return options.syncMode() == LogOptions.SyncMode.ALWAYS
        && scan.firstUnsynced().sequence() != scan.end().sequence();
  }

  /// Rewrites the clean-shutdown frame in place, since it might exist only in the page cache
  /// (raft-W9). The next frame is appended after it. Rewriting identical bytes is safe even if
  /// interrupted, whereas overwriting them with different bytes could leave a mix that looks like
  /// corruption.
  private void rewriteShutdownFrame(LogScan scan) throws IOException {
    long from = Sectors.position(scan.firstUnsynced().offset());
    ByteBuffer frame =
        ByteBuffer.allocate(Math.toIntExact(Sectors.fileBytes(scan.end().offset()) - from));
    try (LogFile segment = files.open(LogFileNames.segment(scan.lastHeader().number()))) {
      segment.readFully(frame, from);
      segment.writeFully(frame.flip(), from);
      segment.forceData();
    }
  }

  private static void logRewrite(LogScan scan) {
    if (scan.hasTornTail()) {
      LOG.atWarn()
          .addKeyValue("segment", scan.lastHeader().number())
          .addKeyValue("offset", scan.end().offset())
          .addKeyValue("lastEntry", scan.contents().last())
          .log("truncating torn write at the end of the log");
    } else {
      LOG.atInfo()
          .addKeyValue("batches", scan.end().sequence() - scan.firstUnsynced().sequence())
          .addKeyValue("lastEntry", scan.contents().last())
          .log("rewriting unsynced log tail");
    }
  }

  /// A compacted log can start with an entry that overwrote an older one, in which case the term of
  /// the preceding entry is unknown. The first entry is then dropped and serves only as the base
  /// ID.
  private static void dropEntryAfterUnknownTerm(LogContents contents) {
    EntryId previous = contents.previous();
    if (previous.term() == 0 && previous.index() > 0) {
      contents.compactTo(contents.firstIndex());
    }
  }

  /// Validates raft-RC2 to raft-RC4 and checks that there is no gap between the state store and the
  /// log (raft-S10). Returns the hard state with the highest known commit index.
  private static HardState validate(LogContents contents, long storeAppliedIndex)
      throws UnusableLogException {
    HardState stored = contents.hardState();
    EntryId last = contents.last();
    SnapshotMetadata snapshot = contents.snapshot();
    long commitIndex = Math.max(stored.commitIndex(), contents.impliedCommitIndex());
    commitIndex = Math.max(commitIndex, storeAppliedIndex);
    commitIndex = Math.max(commitIndex, snapshot == null ? 0 : snapshot.id().index());
    if (commitIndex > last.index()) {
      throw new UnusableLogException(
          Reason.GAP,
          "entries up to %d are committed or applied, but the log ends at %s"
              .formatted(commitIndex, last));
    }
    if (stored.termAndVote().term() < last.term()) {
      throw UnusableLogException.corrupt(
          "hard state",
          "term %d is lower than the term of entry %s"
              .formatted(stored.termAndVote().term(), last));
    }
    if (storeAppliedIndex < contents.firstIndex() - 1
        && !isBootstrapState(contents, storeAppliedIndex)) {
      throw new UnusableLogException(
          Reason.GAP,
          "the state store has applied %d, but the log starts at %d"
              .formatted(storeAppliedIndex, contents.firstIndex()));
    }
    return new HardState(stored.termAndVote(), commitIndex);
  }

  /// The bootstrap metadata represents an empty state, so it needs no snapshot data (raft-M14).
  private static boolean isBootstrapState(LogContents contents, long storeAppliedIndex) {
    return storeAppliedIndex == 0 && contents.previous().equals(new EntryId(1, 1));
  }

  private static Optional<SnapshotMetadata> findUsableSnapshot(
      LogContents contents, long appliedIndex) {
    return Optional.ofNullable(contents.snapshot())
        .filter(snapshot ->
            snapshot.id().index() <= appliedIndex || isBootstrapState(contents, appliedIndex));
  }
}
