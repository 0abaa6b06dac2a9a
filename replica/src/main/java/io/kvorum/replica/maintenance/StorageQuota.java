package io.kvorum.replica.maintenance;

import com.google.protobuf.ByteString;
import io.kvorum.proto.etcd.LeaseGrantRequest;
import io.kvorum.proto.etcd.PutRequest;
import io.kvorum.proto.etcd.RequestOp;
import io.kvorum.proto.etcd.TxnRequest;
import io.kvorum.replica.kv.TxnCommand;
import io.kvorum.replica.proto.command.LogCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/// Limits the size of this member's store (`--quota-backend-bytes`). The quota is local; only the
/// alarm raised when it is exceeded is replicated. In-flight proposals count against it.
/// Thread-safe.
public final class StorageQuota {
  /// Used when the flag is 0.
  public static final long DEFAULT_BYTES = 2L << 30;

  private static final long PUT_OVERHEAD_BYTES = 256;
  private static final long LEASE_BYTES = 64;

  private final long quotaBytes;
  private final LongSupplier storedBytes;
  private final AtomicLong inFlightBytes = new AtomicLong();
  private final GrowthEstimator growth = new GrowthEstimator();

  /// Creates a quota from the flag value: 0 selects the default, and a negative value disables the
  /// quota.
  public StorageQuota(long configuredBytes, LongSupplier storedBytes) {
    this.quotaBytes = configuredBytes == 0 ? DEFAULT_BYTES : configuredBytes;
    this.storedBytes = storedBytes;
  }

  /// Estimates the bytes that a request adds to the store, using etcd's formula (spec/api.md §3.6).
  public static long cost(PutRequest request) {
    return PUT_OVERHEAD_BYTES + request.getKey().size() + request.getValue().size();
  }

  public static long cost(LeaseGrantRequest request) {
    return LEASE_BYTES;
  }

  /// Returns the cost of the more expensive branch, including nested transactions. The recursion is
  /// safe because the parser limits the depth.
  public static long cost(TxnRequest request) {
    return sum(request, StorageQuota::cost);
  }

  /// Returns the cost of a command, without the values that it retains.
  public static long cost(LogCommand.Builder command) {
    return command.hasLeaseGrant()
        ? cost(command.getLeaseGrant())
        : sum(command, StorageQuota::cost);
  }

  /// Returns whether a command can write a stored value again, with `ignore_value`.
  public static boolean retainsValues(LogCommand.Builder command) {
    return sum(command, put -> put.getIgnoreValue() ? 1 : 0) > 0;
  }

  /// Returns the size of the stored values that a command writes again, which its cost omits.
  public static long retainedBytes(
      LogCommand.Builder command, ToLongFunction<ByteString> valueSizes) {
    LongAccumulator limit = new LongAccumulator(Math::max, TxnCommand.MAX_RETAINED_VALUE_BYTES);
    long bytes =
        sum(
            command,
            put -> {
              long size = put.getIgnoreValue() ? valueSizes.applyAsLong(put.getKey()) : 0;
              limit.accumulate(size);
              return size;
            });
    // The applier rejects a transaction that retains more than its limit, except in a single value.
    return Math.min(bytes, limit.get());
  }

  private static long sum(LogCommand.Builder command, ToLongFunction<PutRequest> measure) {
    if (command.hasPut()) {
      return measure.applyAsLong(command.getPut());
    }
    return command.hasTxn() ? sum(command.getTxn(), measure) : 0;
  }

  private static long sum(TxnRequest txn, ToLongFunction<PutRequest> measure) {
    return Math.max(sum(txn.getSuccessList(), measure), sum(txn.getFailureList(), measure));
  }

  private static long sum(List<RequestOp> operations, ToLongFunction<PutRequest> measure) {
    long total = 0;
    for (RequestOp operation : operations) {
      if (operation.hasRequestPut()) {
        total += measure.applyAsLong(operation.getRequestPut());
      } else if (operation.hasRequestTxn()) {
        total += sum(operation.getRequestTxn(), measure);
      }
    }
    return total;
  }

  /// Reserves space for a write if it fits. The caller must [#release] it once the write completes.
  public boolean tryReserve(long costBytes) {
    long reservedBytes = inFlightBytes.addAndGet(costBytes);
    if (quotaBytes >= 0 && storedBytes.getAsLong() + reservedBytes >= quotaBytes) {
      release(costBytes);
      return false;
    }
    return true;
  }

  public void release(long costBytes) {
    inFlightBytes.addAndGet(-costBytes);
  }

  /// Samples the size of the store for [#timeUntilFull]. Called every few seconds or more often.
  public void tick(long nowNanos) {
    growth.sample(nowNanos, storedBytes.getAsLong());
  }

  /// Returns when the quota will be reached at the rate of growth of the last hour. Empty if there
  /// is no quota, the store is not growing, or the member started less than a minute ago.
  public Optional<Duration> timeUntilFull() {
    return quotaBytes < 0
        ? Optional.empty()
        : growth.timeToGrow(Math.max(0, quotaBytes - storedBytes.getAsLong()));
  }

  /// Returns the effective quota, or a negative value if it is disabled.
  public long quotaBytes() {
    return quotaBytes;
  }
}
