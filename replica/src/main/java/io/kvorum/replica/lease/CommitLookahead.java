package io.kvorum.replica.lease;

import io.kvorum.lease.LeaseId;
import io.kvorum.lease.LeaseRegistry;
import io.kvorum.raft.Entry;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.kv.LargeCommands;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// Tracks the leases that committed but unpublished entries may revoke, so that all other leases
/// can be renewed without waiting for those entries (decision 9). Each entry is scanned at most
/// once.
///
/// Confined to the `apply` thread.
public final class CommitLookahead {
  private final LeaseRegistry leaseRegistry;

  /// Maps each lease to the index of the last entry that revokes it, in ascending index order.
  private final SequencedMap<LeaseId, Long> pendingRevokes = new LinkedHashMap<>();

  private long index;

  public CommitLookahead(LeaseRegistry leaseRegistry) {
    this.leaseRegistry = leaseRegistry;
  }

  /// Returns the index of the last scanned or published entry.
  public long index() {
    return index;
  }

  /// Discards the entries up to `publishedIndex`, which are now visible to readers.
  public void advanceTo(long publishedIndex) {
    index = Math.max(index, publishedIndex);
    while (!pendingRevokes.isEmpty() && pendingRevokes.firstEntry().getValue() <= publishedIndex) {
      pendingRevokes.pollFirstEntry();
    }
  }

  /// Scans entries in index order, skipping those already scanned.
  public void scan(List<Entry> entries) {
    for (Entry entry : entriesAfter(index, entries)) {
      if (CommandTraits.of(CommandCodec.peekType(entry.payload())).effect()
          == CommandTraits.Effect.REVOKES_LEASES) {
        for (LeaseId lease : LargeCommands.revokedLeases(CommandCodec.decode(entry.payload()))) {
          pendingRevokes.putLast(lease, entry.index());
        }
      }
      index = entry.index();
    }
  }

  /// Returns the suffix of a list of consecutive entries that follows `index`.
  private static List<Entry> entriesAfter(long index, List<Entry> entries) {
    long skipped = entries.isEmpty() ? 0 : index + 1 - entries.getFirst().index();
    return entries.subList(Math.clamp(skipped, 0, entries.size()), entries.size());
  }

  /// Returns whether the lease exists and no scanned entry revokes it.
  boolean remainsValid(LeaseId lease) {
    return leaseRegistry.contains(lease) && !pendingRevokes.containsKey(lease);
  }
}
