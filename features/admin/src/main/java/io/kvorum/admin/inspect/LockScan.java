package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseScanner;
import io.kvorum.mvcc.VersionChain;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the locks, elections, and semaphores under a prefix (spec/admin.md §3.6).
///
/// The store does not record them as such. Each client that holds or waits for one, a *contender*,
/// has a key `name/ID` that is attached to the lease with that ID. The scan reads the keys of all
/// leases, and counts those of this form by their *queue*, which is `name/`.
///
/// On request, a second pass reads all keys to find *orphans*: keys that look like contenders, but
/// have no lease. They never expire, so they block the lock until someone deletes them.
///
/// The keys of leases arrive in order of lease ID, not of name, so the scan cannot stop when the
/// response is full. It keeps the names that sort first, and evicts the last one when there are too
/// many. The smallest evicted name tells the caller where the next page starts.
final class LockScan implements StoreScan<LocksResponse> {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final int HEX_RADIX = 16;
  private static final int NAME_OVERHEAD_BYTES = 128;

  /// The length of a lease ID in a key: up to 16 hexadecimal digits, and a minus sign.
  private static final int MAX_ID_BYTES = 17;

  /// Matches a key that ends in 12 to 16 hexadecimal digits, as a generated lease ID does.
  /// Accepting fewer digits would mistake ordinary keys such as `jobs/42` for orphans.
  private static final Pattern GENERATED_ID = Pattern.compile("(?s).*/(-?[1-9a-f][0-9a-f]{11,15})");

  private final LocksRequest request;
  private final LeaseScanner scanner = new LeaseScanner(0);
  private final NavigableMap<ByteString, LockInfo.Builder> locks = new TreeMap<>(ORDER);
  private final ChangedKeys keys = new ChangedKeys();
  private boolean hasReadLeases;

  private long nameBytes;
  private @Nullable ByteString firstOmitted; // null while all names fit

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  LockScan(LocksRequest request) {
    StoreScan.checkLimit(request.getLimit());
    this.request = request;
  }

  @Override
  public KeyRange range() {
    return KeyRange.prefix(request.getPrefix());
  }

  @Override
  public long retainedBytes() {
    return scanner.retainedBytes()
        + keys.heapBytes()
        + nameBytes
        + (firstOmitted == null ? 0 : firstOmitted.size());
  }

  @Override
  public Step<LocksResponse> next(View view) {
    if (!hasReadLeases) {
      hasReadLeases =
          scanner.advance(
              view.txn(),
              (lease, key) -> {
                if (view.isReadable(key)) {
                  queueOf(key, lease.id())
                      .ifPresent(queue ->
                          update(queue, lock -> lock.setContenders(lock.getContenders() + 1)));
                }
                return true;
              });
    } else {
      keys.advance(view, 0, this::countIfOrphan);
    }
    if (!hasReadLeases || (request.getFindOrphans() && !keys.isDone())) {
      return new Step<>(Optional.empty(), false);
    }

    LocksResponse.Builder response = LocksResponse.newBuilder().setHeader(view.header());
    locks.forEach((queue, lock) -> response.addLocks(lock.setPrefix(queue)));
    Optional.ofNullable(firstOmitted).ifPresent(response::setNext);
    return new Step<>(Optional.of(response.build()), true);
  }

  private boolean countIfOrphan(VersionChain chain) {
    if (chain.current().filter(key -> key.lease() == 0 && key.valueSize() == 0).isPresent()) {
      ByteString key = chain.key();
      ByteString end = key.substring(Math.max(0, key.size() - MAX_ID_BYTES - 1));
      Matcher id = GENERATED_ID.matcher(end.toString(StandardCharsets.ISO_8859_1));
      if (id.matches()) {
        ByteString queue = key.substring(0, key.size() - id.group(1).length());
        update(queue, lock -> lock.setOrphans(lock.getOrphans() + 1));
      }
    }
    return true;
  }

  /// Returns `name/` if the key is `name/<lease>`. Like Go's `%x`, a negative ID has a minus sign.
  static Optional<ByteString> queueOf(ByteString key, long lease) {
    ByteString suffix = ByteString.copyFromUtf8("/" + Long.toString(lease, HEX_RADIX));
    return key.endsWith(suffix)
        ? Optional.of(key.substring(0, key.size() - suffix.size() + 1))
        : Optional.empty();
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
