package io.kvorum.raft;

import io.kvorum.common.Invariant;
import java.util.List;
import java.util.Optional;

/// A storage command: an atomic write to the log, acknowledged once it is durable (raft-W4,
/// raft-A1).
///
/// Commands have consecutive sequence numbers and complete in order. The core tracks them by
/// sequence number rather than by (term, index) so that it cannot confuse an overwritten suffix
/// with its replacement (raft-A2). The entries are contiguous and replace any stored entries at or
/// after the first entry's index (raft-W5).
///
/// @param sequence starts at 1 on each process start
public record Persist(
    long sequence,
    Optional<HardState> hardState,
    List<Entry> entries,
    Optional<SnapshotMetadata> snapshot) {
  public Persist {
    Invariant.check(sequence > 0, "invalid storage command sequence %d", sequence);
    entries = List.copyOf(entries);
  }
}
