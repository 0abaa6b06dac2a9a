package io.kvorum.raft.log;

import io.kvorum.raft.Entry;
import io.kvorum.raft.Persist;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/// A member's durable Raft log. Confined to the `log` thread unless a method states otherwise.
public interface LogStore extends AutoCloseable {
  /// Executes storage commands in order, using one write and one sync. All of them are durable on
  /// return (raft-W7).
  ///
  /// After any failure the store rejects all further calls (raft-W8), because only recovery can
  /// determine what is on disk.
  void append(List<Persist> commands) throws IOException;

  /// Reads durable entries in `[fromIndex, toIndexExclusive)`, limited to `maxBytes` of payload but
  /// always at least one. Thread-safe. Performs disk I/O and can block for milliseconds.
  ///
  /// @throws LogCompactedException if the start of the range has been compacted
  List<Entry> read(long fromIndex, long toIndexExclusive, long maxBytes) throws IOException;

  /// Drops entries up to `index`, in whole segments and no further than the latest durable snapshot
  /// record. The state store must have persisted everything up to `index`.
  void dropPrefix(long index) throws IOException;

  /// Begins to erase what the log has stored so far (raft-W15). It starts a segment in a new file,
  /// deletes the spares and the saved torn tails, and will delete the earlier segments instead of
  /// recycling them. No entry is dropped yet.
  ///
  /// @return the last index before the new segment, or empty if the disk has no room for it
  OptionalLong seal() throws IOException;

  /// Returns whether all segments from before the latest [#seal] have been durably deleted.
  boolean hasDeletedSealed() throws IOException;

  /// Durably records a clean shutdown and closes the log.
  @Override
  void close() throws IOException;
}
