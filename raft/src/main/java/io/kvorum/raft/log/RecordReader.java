package io.kvorum.raft.log;

import io.kvorum.common.InvariantViolationException;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMetadata;
import io.kvorum.raft.TermAndVote;
import io.kvorum.raft.membership.Configuration;
import io.kvorum.raft.membership.MemberId;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/// Decodes the records of a verified frame. Since the frame's checksum matched, an undecodable
/// record must come from a newer version or a bug. Such records are rejected, never skipped.
final class RecordReader {
  private final String location;
  private final ByteBuffer records;

  /// Reads the remaining bytes of `records`. `location` identifies the frame in error messages.
  RecordReader(ByteBuffer records, String location) {
    this.records = records;
    this.location = location;
  }

  boolean hasNext() {
    return records.hasRemaining();
  }

  LogRecord next() throws UnusableLogException {
    try {
      int kind = records.get();
      int subtype = records.get();
      int reserved = records.getShort();
      int bodyBytes = records.getInt();
      if (reserved != 0 || bodyBytes < 0 || bodyBytes > records.remaining()) {
        throw malformed(kind);
      }
      ByteBuffer body = records.slice(records.position(), bodyBytes);
      records.position(records.position() + bodyBytes);
      LogRecord decoded = decode(kind, subtype, body);
      if (body.hasRemaining()) {
        throw malformed(kind);
      }
      return decoded;
    } catch (BufferUnderflowException e) {
      throw new UnusableLogException(
          UnusableLogException.Reason.CORRUPT, location + ": truncated record", e);
    } catch (InvariantViolationException e) { // thrown by the constructors of the decoded values
      throw new UnusableLogException(
          UnusableLogException.Reason.CORRUPT, location + ": invalid record: " + e.getMessage(), e);
    }
  }

  private LogRecord decode(int kind, int subtype, ByteBuffer body) throws UnusableLogException {
    return switch (kind) {
      case RecordCodec.HARD_STATE -> readHardState(subtype, body);
      case RecordCodec.ENTRY -> readEntry(subtype, body);
      case RecordCodec.SNAPSHOT ->
          new LogRecord.SnapshotRecord(
              new SnapshotMetadata(readId(body), readConfiguration(body)), decodeMode(subtype));
      case RecordCodec.CLEAN_SHUTDOWN -> new LogRecord.CleanShutdown();
      default -> throw unsupported("record kind " + kind);
    };
  }

  private LogRecord readHardState(int subtype, ByteBuffer body) throws UnusableLogException {
    long term = body.getLong();
    MemberId vote = new MemberId(body.getLong());
    long commitIndex = body.getLong();
    if (subtype > 1) {
      throw unsupported("hard state subtype " + subtype);
    }
    Optional<MemberId> votedFor = subtype == 1 ? Optional.of(vote) : Optional.empty();
    return new LogRecord.HardStateRecord(
        new HardState(new TermAndVote(term, votedFor), commitIndex));
  }

  private LogRecord readEntry(int subtype, ByteBuffer body) throws UnusableLogException {
    if (!EntryKind.isValidCode(subtype)) {
      throw unsupported("entry kind " + subtype);
    }
    EntryId id = readId(body);
    ByteBuffer payload = body.slice();
    body.position(body.limit());
    return new LogRecord.EntryRecord(id, EntryKind.fromCode(subtype), payload);
  }

  private LogRecord.SnapshotMode decodeMode(int subtype) throws UnusableLogException {
    return switch (subtype) {
      case 1 -> LogRecord.SnapshotMode.RETAIN;
      case 2 -> LogRecord.SnapshotMode.REPLACE;
      default -> throw unsupported("snapshot mode " + subtype);
    };
  }

  private static EntryId readId(ByteBuffer body) {
    return new EntryId(body.getLong(), body.getLong());
  }

  private static Configuration readConfiguration(ByteBuffer body) {
    boolean autoLeave = body.get() == 1;
    return new Configuration(
        readMembers(body), readMembers(body), readMembers(body), readMembers(body), autoLeave);
  }

  private static NavigableSet<MemberId> readMembers(ByteBuffer body) {
    NavigableSet<MemberId> members = new TreeSet<>();
    int count = body.getInt();
    for (int i = 0; i < count; i++) {
      members.add(new MemberId(body.getLong()));
    }
    return members;
  }

  private UnusableLogException malformed(int kind) {
    return UnusableLogException.corrupt(
        location, "a record of kind " + kind + " has an invalid length");
  }

  private UnusableLogException unsupported(String description) {
    return new UnusableLogException(
        UnusableLogException.Reason.UNSUPPORTED_FORMAT,
        location + ": " + description + " is not supported");
  }
}
