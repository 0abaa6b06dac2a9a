package io.kvorum.raft.recovery;

import com.google.protobuf.ByteString;
import io.kvorum.raft.Entry;
import io.kvorum.raft.EntryId;
import io.kvorum.raft.RaftMessage.AppendEntries;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/// Where the latest terms begin among a member's applied entries (raft-M18). It outlives the log,
/// so a member can tell whether a peer is merely behind, or has applied other entries.
///
/// Entry IDs alone would not do, because a quorum that was rolled back can reuse a term. A term is
/// therefore recorded twice: at its first entry, and at its first command, with a checksum.
///
/// @param starts in index order; not empty
/// @param lastIndex the applied index
public record TermHistory(List<Position> starts, long lastIndex) {
  public static final TermHistory EMPTY = startingAt(EntryId.NONE);

  static final int MAX_STARTS = 512;
  private static final int POSITION_BYTES = 2 * Long.BYTES + Integer.BYTES;

  /// An applied entry.
  ///
  /// @param checksum that of the first command in its term, or 0 if there was none or it is unknown
  public record Position(EntryId entry, int checksum) {
    public static final Position NONE = of(EntryId.NONE);

    public static Position of(EntryId entry) {
      return new Position(entry, 0);
    }
  }

  public TermHistory {
    starts = List.copyOf(starts);
  }

  /// Returns a history of which only the last entry is known.
  public static TermHistory startingAt(EntryId last) {
    return new TermHistory(List.of(Position.of(last)), last.index());
  }

  /// Returns the history after the next entry has been applied.
  public TermHistory append(Entry entry) {
    Position current = starts.getLast();
    boolean isCommand = !entry.payload().isEmpty();
    if (entry.id().term() == current.entry().term() && (current.checksum() != 0 || !isCommand)) {
      return new TermHistory(starts, entry.index());
    }
    List<Position> next = new ArrayList<>(starts);
    next.add(new Position(entry.id(), isCommand ? checksum(entry.payload()) : 0));
    return new TermHistory(
        next.subList(Math.max(0, next.size() - MAX_STARTS), next.size()), entry.index());
  }

  private static int checksum(ByteString command) {
    CRC32C crc = new CRC32C();
    command.asReadOnlyByteBufferList().forEach(crc::update);
    return (int) crc.getValue() | 1;
  }

  /// Returns the last applied entry.
  public Position last() {
    Position start = starts.getLast();
    return new Position(new EntryId(start.entry().term(), lastIndex), start.checksum());
  }

  /// Returns whether another entry was applied at the index of `other`. False if that index lies
  /// outside this history.
  public boolean conflictsWith(Position other) {
    if (other.entry().index() > lastIndex) {
      return false;
    }
    for (Position start : starts.reversed()) {
      if (start.entry().index() <= other.entry().index()) {
        return start.entry().term() != other.entry().term()
            || (start.checksum() != 0
                && other.checksum() != 0
                && start.checksum() != other.checksum());
      }
    }
    return false;
  }

  /// Returns whether `committed` is not part of this history, and never will be.
  public boolean excludes(Position committed) {
    return committed.entry().index() > lastIndex
        ? committed.entry().term() < last().entry().term()
        : conflictsWith(committed);
  }

  /// Returns whether the leader that sent `append` has other entries than those applied here.
  public boolean conflictsWith(AppendEntries append) {
    return conflictsWith(Position.of(append.previous()))
        || (append.previous().index() < lastIndex
            && append.entries().stream().anyMatch(entry -> conflictsWith(Position.of(entry.id()))));
  }

  /// Encodes each start as `term 8 | index 8 | checksum 4`, big-endian.
  public ByteString encodeStarts() {
    ByteBuffer bytes = ByteBuffer.allocate(starts.size() * POSITION_BYTES);
    for (Position start : starts) {
      bytes.putLong(start.entry().term()).putLong(start.entry().index()).putInt(start.checksum());
    }
    return ByteString.copyFrom(bytes.flip());
  }

  /// The inverse of [#encodeStarts].
  public static TermHistory decode(ByteString encodedStarts, long lastIndex) {
    List<Position> starts = new ArrayList<>();
    ByteBuffer bytes = encodedStarts.asReadOnlyByteBuffer();
    while (bytes.hasRemaining()) {
      starts.add(new Position(new EntryId(bytes.getLong(), bytes.getLong()), bytes.getInt()));
    }
    return new TermHistory(starts, lastIndex);
  }
}
