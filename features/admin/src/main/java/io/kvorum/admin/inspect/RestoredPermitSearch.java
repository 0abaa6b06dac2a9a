package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseScanner;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.StoredVersion;
import io.kvorum.replica.state.RevisionBump;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/// Finds the durable permits that a restore has brought back, in steps of bounded cost. Not
/// thread-safe.
///
/// **The problem.** A permit that was released after the backup was taken is held again, by
/// somebody who will never release it. Nothing indexes such keys, because they have no lease, and
/// reading every key would cost too much in a large store.
///
/// **The idea.** The search reads the first keys of the store once, up to a fixed number, which in
/// most stores is all of them. If there are more, it then keeps cycling through the keys of the
/// leases. A client that waits for a permit has such a key, which leads to the permit's queue.
public final class RestoredPermitSearch {
  /// Reading this many keys takes a fraction of a second, each time that a member starts.
  private static final int MAX_SWEPT_KEYS = 100_000;

  /// The search pauses at this number, and continues once some of the permits are deleted.
  private static final int MAX_PERMITS = 10;

  private final int maxSweptKeys;
  private final NavigableSet<ByteString> permits =
      new TreeSet<>(ByteString.unsignedLexicographicalComparator());
  private Optional<ByteString> nextKey = Optional.of(ByteString.EMPTY); // empty after the last key
  private int sweptKeys;
  private LeaseScanner leases = new LeaseScanner(0);
  private QueueResolver queues = new QueueResolver();

  public RestoredPermitSearch() {
    this(MAX_SWEPT_KEYS);
  }

  RestoredPermitSearch(int maxSweptKeys) {
    this.maxSweptKeys = maxSweptKeys;
  }

  /// Returns whether the next step continues the one-time read of the first keys.
  public boolean isSweeping() {
    return nextKey.isPresent() && sweptKeys < maxSweptKeys && hasRoom();
  }

  /// Returns whether no step can find anything anymore.
  public boolean isFinished() {
    return nextKey.isEmpty() && permits.isEmpty();
  }

  /// Searches some more, and returns the keys of the permits that were found and still exist.
  public List<ByteString> step(ReadTxn txn) {
    permits.removeIf(key -> !isRestoredPermit(txn, key));
    queues.beginStep();
    if (isSweeping()) {
      nextKey =
          txn.versions()
              .scanKeys(
                  new KeyRange(nextKey.orElseThrow(), Optional.empty()),
                  0,
                  chain -> sweep(txn, chain.current()));
    } else if (nextKey.isPresent()
        && hasRoom()
        && leases.advance(txn, (lease, key) -> followWaiter(txn, key, lease.id()))) {
      leases = new LeaseScanner(0);
      queues = new QueueResolver();
    }
    return List.copyOf(permits);
  }

  private boolean sweep(ReadTxn txn, Optional<StoredVersion> version) {
    sweptKeys++;
    version
        .filter(put -> isRestoredPermit(txn, put))
        .map(QueueKey::of)
        .filter(key -> queues.profile(txn, key.grandparent()).hasDurablePermits())
        .ifPresent(key -> permits.add(key.key()));
    return sweptKeys < maxSweptKeys && hasRoom() && queues.hasBudget();
  }

  /// A waiter is `name/ID` if it wants an ordinary permit, and otherwise `name/holder/ID`.
  private boolean followWaiter(ReadTxn txn, ByteString key, long lease) {
    if (QueueKey.isNamedAfter(key, lease)) {
      queues
          .lookUp(txn, key)
          .filter(waiter -> waiter.sessionPermits().isPresent())
          .ifPresent(waiter -> {
            examine(txn, waiter.parent());
            examine(txn, waiter.grandparent());
          });
    }
    return hasRoom() && queues.hasBudget();
  }

  private void examine(ReadTxn txn, ByteString queue) {
    if (queue.isEmpty() || !queues.profile(txn, queue).hasDurablePermits()) {
      return;
    }
    for (QueueKey key : queues.read(txn, queue)) {
      if (hasRoom() && key.isDurablePermit() && isRestoredPermit(txn, key.key())) {
        permits.add(key.key());
      }
    }
  }

  private boolean hasRoom() {
    return permits.size() < MAX_PERMITS;
  }

  private static boolean isRestoredPermit(ReadTxn txn, ByteString key) {
    return txn.versions().chain(key).current().filter(it -> isRestoredPermit(txn, it)).isPresent();
  }

  /// A backup file records no times, so a key without one came from such a file. An archive and a
  /// forced recovery keep the times, but they compact the store at the [floor][RevisionBump] of the
  /// moment of the recovery. The floor rises faster than any cluster writes, so only a later
  /// recovery takes the compacted revision beyond the floor of the moment when the key was written.
  private static boolean isRestoredPermit(ReadTxn txn, StoredVersion put) {
    return put.lease() == 0
        && QueueKey.of(put).isDurablePermit()
        && put.origin()
            .map(origin -> RevisionBump.floor(origin.timeMillis()))
            .map(floor -> put.modRevision() < floor && floor <= txn.compactedRevision())
            .orElse(true);
  }
}
