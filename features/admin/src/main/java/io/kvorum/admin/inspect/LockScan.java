package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseScanner;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Finds the locks, elections, and semaphores under a prefix (spec/admin.md §3.6).
///
/// Each client that holds or waits for one, a *contender*, has a key that is named after its lease
/// ([QueueKey]). The scan reads the keys of all leases, and counts those of this form by their
/// *queue*, which is `name/`.
///
/// On request, a second pass reads all keys to find those that have no lease, and never expire:
/// durable permits, and *orphans*, which block a lock until someone deletes them.
///
/// The keys of leases arrive in order of lease ID, not of name, so the scan cannot stop when the
/// response is full. It keeps the names that sort first, and evicts the last one when there are too
/// many. The smallest evicted name tells the caller where the next page starts.
final class LockScan implements StoreScan<LocksResponse> {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final int NAME_OVERHEAD_BYTES = 128;

  private final LocksRequest request;
  private final LeaseScanner scanner = new LeaseScanner(0);
  private final NavigableMap<ByteString, LockInfo.Builder> locks = new TreeMap<>(ORDER);
  private final ChangedKeys keys = new ChangedKeys();
  private final QueueResolver resolver = new QueueResolver();
  private boolean hasReadLeases;

  private long nameBytes;
  private @Nullable ByteString firstOmitted; // null while all names fit

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  LockScan(LocksRequest request) {
    StoreScan.checkLimit(request.getLimit());
    this.request = request;
  }

  /// Keys outside the requested prefix can tell which queue a key within it is in.
  @Override
  public KeyRange range() {
    return KeyRange.all();
  }

  @Override
  public long retainedBytes() {
    return scanner.retainedBytes()
        + keys.heapBytes()
        + resolver.retainedBytes()
        + nameBytes
        + (firstOmitted == null ? 0 : firstOmitted.size());
  }

  @Override
  public Step<LocksResponse> next(View view) {
    View requested = view.restrictedTo(List.of(KeyRange.prefix(request.getPrefix())));
    if (requested.readable().isEmpty()) {
      throw StoreScan.denied();
    }
    resolver.beginStep();
    if (!hasReadLeases) {
      hasReadLeases =
          scanner.advance(
              view.txn(),
              (lease, key) -> {
                if (requested.isReadable(key) && QueueKey.isNamedAfter(key, lease.id())) {
                  resolver.lookUp(view.txn(), key).ifPresent(it -> countContender(view, it));
                }
                return resolver.hasBudget();
              });
    } else {
      keys.advance(
          requested,
          0,
          chain -> {
            chain
                .current()
                .filter(put -> put.lease() == 0)
                .ifPresent(put -> countIfUnleased(view, QueueKey.of(put)));
            return resolver.hasBudget();
          });
    }
    if (!hasReadLeases || (request.getFindOrphans() && !keys.isDone())) {
      return new Step<>(Optional.empty(), false);
    }

    LocksResponse.Builder response = LocksResponse.newBuilder().setHeader(view.header());
    locks.forEach((queue, lock) -> response.addLocks(lock.setPrefix(queue)));
    Optional.ofNullable(firstOmitted).ifPresent(response::setNext);
    return new Step<>(Optional.of(response.build()), true);
  }

  private void countContender(View view, QueueKey key) {
    update(resolver.queueOf(view, key), lock -> lock.setContenders(lock.getContenders() + 1));
  }

  private void countIfUnleased(View view, QueueKey key) {
    if (key.isOrphan()) {
      update(key.parent(), lock -> lock.setOrphans(lock.getOrphans() + 1));
    } else if (key.isDurablePermit()
        && view.isReadable(KeyRange.prefix(key.grandparent()))
        && resolver.profile(view.txn(), key.grandparent()).hasDurablePermits()) {
      update(key.grandparent(), lock -> lock.setDurablePermits(lock.getDurablePermits() + 1));
    }
  }

  private void update(ByteString queue, Consumer<LockInfo.Builder> count) {
    if (ORDER.compare(queue, request.getStart()) < 0
        || (firstOmitted != null && ORDER.compare(queue, firstOmitted) >= 0)) {
      return;
    }
    if (!locks.containsKey(queue)) {
      nameBytes += queue.size() + NAME_OVERHEAD_BYTES;
    }
    count.accept(locks.computeIfAbsent(queue, name -> LockInfo.newBuilder()));
    while (isOverfull()) {
      firstOmitted = locks.pollLastEntry().getKey();
      nameBytes -= firstOmitted.size() + NAME_OVERHEAD_BYTES;
    }
  }

  private boolean isOverfull() {
    return (request.getLimit() > 0 && locks.size() > request.getLimit())
        || (locks.size() > 1 && nameBytes > TARGET_RESPONSE_BYTES);
  }
}
