package io.kvorum.raft.log;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.Persist;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Constants and helpers shared by the log tests.
final class LogFixture {
  static final MemberId MEMBER_7 = new MemberId(0x7777);
  static final MemberId MEMBER_9 = new MemberId(0x9999);
  static final LogIdentity IDENTITY =
      new LogIdentity(0xc1c2c3c4c5c6c7c8L, MEMBER_7, new UUID(0x1122334455667788L, 0x99aabbccL));

  /// Small segments, preallocated on the calling thread so that the order of operations is
  /// deterministic.
  static final LogOptions OPTIONS =
      LogOptions.defaults(() -> 0).withSegmentBytes(8192).withBackgroundExecutor(Runnable::run);

  static final Configuration CONFIGURATION = Configuration.ofVoters(List.of(MEMBER_7));
  static final SnapshotMetadata BOOTSTRAP_MARKER =
      new SnapshotMetadata(new EntryId(1, 1), CONFIGURATION);

  private LogFixture() {}

  static Entry entry(long term, long index, String payload) {
    return new Entry(new EntryId(term, index), EntryKind.NORMAL, ByteString.copyFromUtf8(payload));
  }

  /// Entries `[first, first + count)` of one term, with different payloads.
  static List<Entry> entries(long term, long first, int count, int payloadBytes) {
    List<Entry> entries = new ArrayList<>();
    for (long index = first; index < first + count; index++) {
      String text = term + "/" + index + ":" + "x".repeat(payloadBytes);
      entries.add(entry(term, index, text.substring(0, Math.max(payloadBytes, 8))));
    }
    return entries;
  }

  static HardState hardState(long term, long commitIndex) {
    return new HardState(new TermAndVote(term, Optional.of(MEMBER_7)), commitIndex);
  }

  static Persist write(HardState state, List<Entry> entries) {
    return new Persist(1, Optional.of(state), entries, Optional.empty());
  }

  static Persist write(HardState state) {
    return write(state, List.of());
  }

  static Persist write(List<Entry> entries) {
    return new Persist(1, Optional.empty(), entries, Optional.empty());
  }

  static Persist mark(long term, long index) {
    return new Persist(
        1,
        Optional.empty(),
        List.of(),
        Optional.of(new SnapshotMetadata(new EntryId(term, index), CONFIGURATION)));
  }

  static FaultyFiles bootstrapped() throws IOException {
    FaultyFiles files = new FaultyFiles();
    SegmentedLog.create(files, IDENTITY, OPTIONS, BOOTSTRAP_MARKER);
    return files;
  }

  static OpenedLog open(LogFiles files) throws IOException {
    return open(files, 1);
  }

  static OpenedLog open(LogFiles files, long storeAppliedIndex) throws IOException {
    return SegmentedLog.open(files, IDENTITY, OPTIONS, () -> storeAppliedIndex);
  }

  static void append(SegmentedLog log, Persist... commands) throws IOException {
    log.append(List.of(commands));
  }

  /// The offsets where the frames of a segment begin, and where the last one ends.
  static List<Integer> frameOffsets(LogFiles files, long segment) throws IOException {
    List<Integer> offsets = new ArrayList<>(List.of(SegmentHeader.BYTES));
    try (SegmentReader reader = SegmentReader.open(files, segment)) {
      while (reader.readFrame(offsets.getLast()) instanceof SegmentReader.ReadResult.Frame frame) {
        offsets.add((int) frame.end());
      }
    }
    return offsets;
  }

  /// The file position of the byte at `offset`.
  static int position(int offset) {
    return (int) Sectors.position(offset);
  }

  /// Every entry that can be read.
  static List<Entry> allEntries(OpenedLog openedLog) throws IOException {
    RecoveredLog reported = openedLog.recoveredLog();
    return openedLog.log().read(reported.firstIndex(), reported.lastIndex() + 1, Long.MAX_VALUE);
  }
}
