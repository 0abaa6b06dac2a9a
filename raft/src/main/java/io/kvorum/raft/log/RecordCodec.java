package io.kvorum.raft.log;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.nio.ByteBuffer;
import java.util.Collection;

/// Encodes log records (raft-W3). See decision 4 for the layout and [RecordReader] for decoding.
final class RecordCodec {
  static final int HEADER_BYTES = 8;
  static final int HARD_STATE = 1;
  static final int ENTRY = 2;
  static final int SNAPSHOT = 3;
  static final int CLEAN_SHUTDOWN = 4;

  static final int HARD_STATE_BYTES = 24;
  static final int ENTRY_ID_BYTES = 16;

  private RecordCodec() {}

  static void putHardState(ByteBuffer target, HardState state) {
    putHeader(target, HARD_STATE, state.termAndVote().vote().isPresent() ? 1 : 0, HARD_STATE_BYTES);
    target.putLong(state.termAndVote().term());
    target.putLong(state.termAndVote().vote().map(MemberId::value).orElse(0L));
    target.putLong(state.commitIndex());
  }

  static int hardStateBytes() {
    return HEADER_BYTES + HARD_STATE_BYTES;
  }

  /// Copies the payload into the buffer. This is the only copy made on the write path.
  static void putEntry(ByteBuffer target, Entry entry) {
    ByteString payload = entry.payload();
    putHeader(target, ENTRY, entry.kind().code(), ENTRY_ID_BYTES + payload.size());
    putId(target, entry.id());
    payload.copyTo(target);
  }

  static long entryBytes(Entry entry) {
    return HEADER_BYTES + ENTRY_ID_BYTES + (long) entry.payload().size();
  }

  static void putSnapshot(
      ByteBuffer target, SnapshotMetadata metadata, LogRecord.SnapshotMode mode) {
    Configuration configuration = metadata.configuration();
    putHeader(target, SNAPSHOT, mode.code(), ENTRY_ID_BYTES + configurationBytes(configuration));
    putId(target, metadata.id());
    target.put((byte) (configuration.autoLeave() ? 1 : 0));
    putMembers(target, configuration.voters());
    putMembers(target, configuration.outgoing());
    putMembers(target, configuration.learners());
    putMembers(target, configuration.learnersNext());
  }

  static int snapshotBytes(SnapshotMetadata metadata) {
    return HEADER_BYTES + ENTRY_ID_BYTES + configurationBytes(metadata.configuration());
  }

  static void putCleanShutdown(ByteBuffer target) {
    putHeader(target, CLEAN_SHUTDOWN, 0, 0);
  }

  private static int configurationBytes(Configuration configuration) {
    int members =
        configuration.voters().size()
            + configuration.outgoing().size()
            + configuration.learners().size()
            + configuration.learnersNext().size();
    return 1 + 4 * Integer.BYTES + members * Long.BYTES;
  }

  private static void putHeader(ByteBuffer target, int kind, int subtype, int bodyBytes) {
    target.put((byte) kind).put((byte) subtype).putShort((short) 0).putInt(bodyBytes);
  }

  private static void putId(ByteBuffer target, EntryId id) {
    target.putLong(id.term()).putLong(id.index());
  }

  private static void putMembers(ByteBuffer target, Collection<MemberId> members) {
    target.putInt(members.size());
    for (MemberId member : members) {
      target.putLong(member.value());
    }
  }
}
