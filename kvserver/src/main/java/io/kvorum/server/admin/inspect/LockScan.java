package io.kvorum.server.admin.inspect;

import com.google.protobuf.ByteString;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.LeaseScanner;
import io.kvorum.proto.admin.LockInfo;
import io.kvorum.proto.admin.LocksRequest;
import io.kvorum.proto.admin.LocksResponse;
import java.util.Comparator;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/// Finds the names of locks, elections, and semaphores (spec/admin.md §3.6). It reads only the keys
/// that have a lease. They are not in key order, so it keeps the smallest names that it has seen.
final class LockScan implements Scan<LocksResponse> {
  private static final Comparator<ByteString> ORDER =
      ByteString.unsignedLexicographicalComparator();
  private static final int HEX_RADIX = 16;
  private static final int NAME_OVERHEAD_BYTES = 128;

  private final LocksRequest request;
  private final LeaseScanner scanner = new LeaseScanner(0);
  private final NavigableMap<ByteString, Long> contenders = new TreeMap<>(ORDER);

  private long nameBytes;
  private @Nullable ByteString firstOmitted; // null while all names fit

  /// @throws io.grpc.StatusRuntimeException if the request is invalid
  LockScan(LocksRequest request) {
    Scan.checkLimit(request.getLimit());
    this.request = request;
  }

  @Override
  public KeyRange range() {
    return KeyRange.prefix(request.getPrefix());
  }

  @Override
  public long retainedBytes() {
    return scanner.retainedBytes() + nameBytes + (firstOmitted == null ? 0 : firstOmitted.size());
  }

  @Override
  public Step<LocksResponse> next(View view) {
    boolean isDone =
        scanner.advance(
            view.txn(),
            (lease, key) -> {
              if (view.isReadable(key)) {
                queueOf(key, lease.id()).ifPresent(this::count);
              }
              return true;
            });
    if (!isDone) {
      return new Step<>(Optional.empty(), false);
    }
    LocksResponse.Builder response = LocksResponse.newBuilder().setHeader(view.header());
    contenders.forEach(
        (queue, count) ->
            response.addLocks(LockInfo.newBuilder().setPrefix(queue).setContenders(count)));
    Optional.ofNullable(firstOmitted).ifPresent(response::setNext);
    return new Step<>(Optional.of(response.build()), true);
  }

  /// Returns `name/` if the key is `name/<lease>`. Like Go's `%x`, a negative ID has a minus sign.
  private static Optional<ByteString> queueOf(ByteString key, long lease) {
    ByteString suffix = ByteString.copyFromUtf8("/" + Long.toString(lease, HEX_RADIX));
    return key.endsWith(suffix)
        ? Optional.of(key.substring(0, key.size() - suffix.size() + 1))
        : Optional.empty();
  }

  private void count(ByteString queue) {
    if (ORDER.compare(queue, request.getStart()) < 0
        || (firstOmitted != null && ORDER.compare(queue, firstOmitted) >= 0)) {
      return;
    }
    if (contenders.merge(queue, 1L, Long::sum) == 1) {
      nameBytes += queue.size() + NAME_OVERHEAD_BYTES;
    }
    while (isOverfull()) {
      firstOmitted = contenders.pollLastEntry().getKey();
      nameBytes -= firstOmitted.size() + NAME_OVERHEAD_BYTES;
    }
  }

  private boolean isOverfull() {
    return (request.getLimit() > 0 && contenders.size() > request.getLimit())
        || (contenders.size() > 1 && nameBytes > TARGET_RESPONSE_BYTES);
  }
}
