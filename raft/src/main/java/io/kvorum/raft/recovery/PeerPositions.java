package io.kvorum.raft.recovery;

import io.kvorum.raft.EntryId;
import java.util.LinkedHashMap;
import java.util.Map;

/// The latest entries that peers had applied when this process dialed them (raft-M17). They are
/// kept by incarnation, because a member that has no ID yet can reach several. Not thread-safe.
public final class PeerPositions {
  @SuppressWarnings("HashCollisions") // only peers that were dialed add keys
  private final Map<Incarnation, EntryId> applied = new LinkedHashMap<>();

  public void record(Incarnation peer, EntryId entry) {
    applied.merge(peer, entry, (one, other) -> one.compareTo(other) >= 0 ? one : other);
  }

  /// Returns the latest entry among the peers that match `own`, and forgets the others.
  public EntryId latestFor(Incarnation own) {
    applied.keySet().removeIf(peer -> own.isCommitted() ? !own.equals(peer) : !own.matches(peer));
    return applied.values().stream().max(EntryId::compareTo).orElse(EntryId.NONE);
  }
}
