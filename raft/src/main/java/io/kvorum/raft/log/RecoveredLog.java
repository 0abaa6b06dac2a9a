package io.kvorum.raft.log;

import io.kvorum.raft.EntryId;
import io.kvorum.raft.HardState;
import io.kvorum.raft.SnapshotMetadata;
import java.util.List;
import java.util.Optional;

/// The log metadata found by recovery. Entries are read on demand.
///
/// @param hardState the latest hard state, with the highest known commit index (raft-RC2, raft-RC4)
/// @param snapshot the latest snapshot metadata at or below the state store's applied index
/// @param previous the ID preceding the first readable entry
/// @param last the last entry, or `previous` if the log is empty
/// @param termStarts the terms of all entries after `previous`, in index order
/// @param bootEpoch how many times the log has been opened, including this time; already durable
///   (raft-RC7)
/// @param isClosedCleanly whether the last process that wrote to the log also closed it
public record RecoveredLog(
    HardState hardState,
    Optional<SnapshotMetadata> snapshot,
    EntryId previous,
    EntryId last,
    List<EntryId> termStarts,
    long bootEpoch,
    boolean isClosedCleanly) {
  public RecoveredLog {
    termStarts = List.copyOf(termStarts);
  }

  public long firstIndex() {
    return previous.index() + 1;
  }

  public long lastIndex() {
    return last.index();
  }
}
