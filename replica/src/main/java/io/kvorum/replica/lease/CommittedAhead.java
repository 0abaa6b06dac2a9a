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

/// Tracks which leases the committed but unpublished entries may end, so that all other leases can
/// be renewed without waiting for these entries (decision 19). Each entry is examined at most once.
///
/// Owned by the thread `apply`.
public final class CommittedAhead {
  private final Leases leases;

  /// The index of the last entry that ends each lease, in ascending order.
  private final SequencedMap<LeaseId, Long> ending = new LinkedHashMap<>();

  private long index;

  public CommittedAhead(Leases leases) {
    this.leases = leases;
  }

  /// The index of the last entry that was examined or published.
  public long index() {
    return index;
  }

  /// Forgets the entries up to `published`, whose effects readers now see.
  public void advanceTo(long published) {
    index = Math.max(index, published);
    while (!ending.isEmpty() && ending.firstEntry().getValue() <= published) {
      ending.pollFirstEntry();
    }
  }

  /// Examines further entries, in index order. It skips those that it has already examined.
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

  /// Returns the part of a list of consecutive entries that comes after `index`.
  private static List<Entry> after(long index, List<Entry> entries) {
    long known = entries.isEmpty() ? 0 : index + 1 - entries.getFirst().index();
    return entries.subList(Math.clamp(known, 0, entries.size()), entries.size());
  }

  /// Whether the lease exists and none of the examined entries ends it.
  boolean staysAlive(LeaseId lease) {
    return leases.contains(lease) && !ending.containsKey(lease);
  }
}
