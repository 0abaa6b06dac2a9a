package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.rocks.BlockCounts;
import io.kvorum.mvcc.rocks.SnapshotView;
import io.kvorum.mvcc.rocks.StateDb;
import io.kvorum.mvcc.rocks.StateRecord;
import io.kvorum.mvcc.rocks.StateView;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.NavigableMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// A reference-counted snapshot of a published state. It is otherwise immutable. Releasing the last
/// reference closes the underlying view.
final class PinnedState {
  private final StateRecord state;
  private final RecentWrites.Version version;
  private final SnapshotView view;
  private final BlockCounts counts;
  private final RecordCache cache;
  private final PastCounts pastCounts;
  private final ScanStarts.Snapshot scanStarts;
  private final DecodedAuth auth;
  private final long metadataHash;
  private final EventHashSums.Snapshot eventHashes;
  private final boolean isRebasing;
  private final AtomicInteger refCount = new AtomicInteger(1);

  PinnedState(
      StateRecord state,
      RecentWrites.Version version,
      SnapshotView view,
      BlockCounts counts,
      RecordCache cache,
      PastCounts pastCounts,
      ScanStarts.Snapshot scanStarts,
      DecodedAuth auth,
      long metadataHash,
      EventHashSums.Snapshot eventHashes,
      boolean isRebasing) {
    this.state = state;
    this.version = version;
    this.view = view;
    this.counts = counts;
    this.cache = cache;
    this.pastCounts = pastCounts;
    this.scanStarts = scanStarts;
    this.auth = auth;
    this.metadataHash = metadataHash;
    this.eventHashes = eventHashes;
    this.isRebasing = isRebasing;
  }

  /// Increments the reference count. Returns false if it has already dropped to zero, in which case
  /// the caller must retry with a newer state.
  boolean tryRetain() {
    int current = refCount.get();
    while (current > 0) {
      if (refCount.compareAndSet(current, current + 1)) {
        return true;
      }
      current = refCount.get();
    }
    return false;
  }

  void release() {
    if (refCount.decrementAndGet() == 0) {
      view.close();
    }
  }

  StateRecord state() {
    return state;
  }

  RecentWrites.Version version() {
    return version;
  }

  /// Returns a key's latest record or tombstone in this state, if it is in the record cache.
  @Nullable StoredRecord findCached(byte[] key) {
    return cache.find(key, state.currentRevision());
  }

  boolean isRebasing() {
    return isRebasing;
  }

  SnapshotView view() {
    return view;
  }

  BlockCounts counts() {
    return counts;
  }

  /// Returns the sum of the [MetadataHash] as the applier computed it.
  long metadataHash() {
    return metadataHash;
  }

  EventHashSums.Snapshot eventHashes() {
    return eventHashes;
  }

  /// Returns the database that holds this state.
  StateDb database() {
    return view.database();
  }

  DecodedAuth auth() {
    return auth;
  }

  <T> T auth(Function<NavigableMap<ByteString, ByteString>, T> decoder) {
    return auth.get(decoder, view);
  }

  CurrentKeySpace currentKeys(CachePolicy cachePolicy) {
    return switch (cachePolicy) {
      case FILL -> currentKeys(view);
      case NO_FILL -> currentKeys(view.withoutCacheFill());
    };
  }

  CurrentKeySpace currentKeys(StateView rows) {
    return new CurrentKeySpace(scanStarts.applyTo(rows), counts, cache, state.currentRevision());
  }

  HistoricalKeySpace historicalKeys(Revision end, CachePolicy cachePolicy) {
    return historicalKeys(end, currentKeys(cachePolicy));
  }

  HistoricalKeySpace historicalKeys(Revision end, CurrentKeySpace currentKeys) {
    return new HistoricalKeySpace(
        currentKeys,
        end,
        Revision.endOf(state.currentRevision()),
        state.lastDeleteRevision(),
        pastCounts);
  }
}
