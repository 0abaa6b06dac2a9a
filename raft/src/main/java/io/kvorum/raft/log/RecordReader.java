package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.EntryKind;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMarker;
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
    }
  }

  private LogRecord decode(int kind, int subtype, ByteBuffer body) throws UnusableLogException {
    return switch (kind) {
      case RecordCodec.HARD_STATE -> hardState(subtype, body);
      case RecordCodec.ENTRY -> entry(subtype, body);
      case RecordCodec.MARKER ->
          new LogRecord.Marker(new SnapshotMarker(id(body), configuration(body)), mode(subtype));
      case RecordCodec.CLEAN_SHUTDOWN -> new LogRecord.CleanShutdown();
      default -> throw unknown("record kind " + kind);
    };
  }

  private LogRecord hardState(int subtype, ByteBuffer body) throws UnusableLogException {
    long term = body.getLong();
    MemberId vote = new MemberId(body.getLong());
    long commitIndex = body.getLong();
    if (subtype > 1) {
      throw unknown("hard state subtype " + subtype);
    }
    Optional<MemberId> votedFor = subtype == 1 ? Optional.of(vote) : Optional.empty();
    return new LogRecord.HardStateRecord(
        new HardState(new TermAndVote(term, votedFor), commitIndex));
  }

  private LogRecord entry(int subtype, ByteBuffer body) throws UnusableLogException {
    if (!EntryKind.isValidCode(subtype)) {
      throw unknown("entry kind " + subtype);
    }
    EntryId id = id(body);
    ByteBuffer payload = body.slice();
    body.position(body.limit());
    return new LogRecord.EntryRecord(id, EntryKind.ofCode(subtype), payload);
  }

  private LogRecord.MarkerMode mode(int subtype) throws UnusableLogException {
    return switch (subtype) {
      case 1 -> LogRecord.MarkerMode.RETAIN;
      case 2 -> LogRecord.MarkerMode.REPLACE;
      default -> throw unknown("snapshot mode " + subtype);
    };
  }

  private static EntryId id(ByteBuffer body) {
    return new EntryId(body.getLong(), body.getLong());
  }

  private static Configuration configuration(ByteBuffer body) {
    boolean autoLeave = body.get() == 1;
    return new Configuration(members(body), members(body), members(body), members(body), autoLeave);
  }

  private static NavigableSet<MemberId> members(ByteBuffer body) {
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

  private UnusableLogException unknown(String description) {
    return new UnusableLogException(
        UnusableLogException.Reason.NEWER_FORMAT,
        location + ": " + description + " is not supported");
  }
}
