package io.kvorum.replica.lease;

import io.kvorum.lease.LeaseId;
import io.kvorum.lease.Leases;
import io.kvorum.raft.Entry;
import io.kvorum.replica.command.CommandCodec;
import io.kvorum.replica.command.CommandTraits;
import io.kvorum.replica.kv.LargeCommands;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// Tracks the leases that committed but unpublished entries may revoke, so that all other leases
/// can be renewed without waiting for those entries (decision 19). Each entry is scanned at most
/// once.
///
/// Confined to the `apply` thread.
public final class CommittedAhead {
  private final Leases leases;

  /// Maps each lease to the index of the last entry that revokes it, in ascending index order.
  private final SequencedMap<LeaseId, Long> ending = new LinkedHashMap<>();

  private long index;

  public CommittedAhead(Leases leases) {
    this.leases = leases;
  }

  /// Returns the index of the last scanned or published entry.
  public long index() {
    return index;
  }

  /// Discards the entries up to `published`, which are now visible to readers.
  public void advanceTo(long published) {
    index = Math.max(index, published);
    while (!ending.isEmpty() && ending.firstEntry().getValue() <= published) {
      ending.pollFirstEntry();
    }
  }

  /// Scans entries in index order, skipping those already scanned.
  public void look(List<Entry> entries) {
    for (Entry entry : after(index, entries)) {
      if (CommandTraits.of(CommandCodec.kindOf(entry.payload())).effect()
          == CommandTraits.Effect.ENDED_LEASES) {
        for (LeaseId lease : LargeCommands.endedBy(CommandCodec.decode(entry.payload()))) {
          ending.putLast(lease, entry.index());
        }
      }
      index = entry.index();
    }
  }

  /// Returns the suffix of a list of consecutive entries that follows `index`.
  private static List<Entry> after(long index, List<Entry> entries) {
    long known = entries.isEmpty() ? 0 : index + 1 - entries.getFirst().index();
    return entries.subList(Math.clamp(known, 0, entries.size()), entries.size());
  }

  /// Returns whether the lease exists and no scanned entry revokes it.
  boolean staysAlive(LeaseId lease) {
    return leases.contains(lease) && !ending.containsKey(lease);
  }
}
