package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// The keys that a rollback has yet to write, divided into transactions that stay within the
/// member's limits on operations and bytes. It holds no values, only keys.
final class RollbackQueue {
  /// An upper bound for the encoding of a guard and a write, apart from their key and value.
  private static final int OVERHEAD_BYTES = 64;

  private final int maxOperations;
  private final int maxBytes;
  private final Deque<List<ByteString>> batches = new ArrayDeque<>();
  private long lastBatchBytes;
  private boolean isSplit;

  /// @param maxOperations `--max-txn-ops`
  /// @param maxBytes `--max-request-bytes`
  RollbackQueue(int maxOperations, int maxBytes) {
    this.maxOperations = maxOperations;
    this.maxBytes = maxBytes;
  }

  /// Adds a key to the last transaction, or starts a new one if it does not fit.
  ///
  /// A key and value can be so close to the size limit that their guard does not fit. They then get
  /// a transaction of their own, which may exceed the limit, so that any value that a client could
  /// put can be restored.
  ///
  /// @throws io.grpc.StatusRuntimeException if the key and value alone exceed the limit
  void add(ByteString key, int valueSize) {
    if ((long) key.size() + valueSize > maxBytes) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "kvorum: a key and value of %d bytes cannot be rolled back; raise --max-request-bytes"
                  .formatted((long) key.size() + valueSize))
          .asRuntimeException();
    }
    long bytes = OVERHEAD_BYTES + 2L * key.size() + valueSize; // the guard repeats the key
    if (batches.isEmpty()
        || batches.getLast().size() >= maxOperations
        || lastBatchBytes + bytes > maxBytes) {
      isSplit |= !batches.isEmpty();
      batches.add(new ArrayList<>());
      lastBatchBytes = 0;
    }
    batches.getLast().add(key);
    lastBatchBytes += bytes;
  }

  long heapBytes() {
    return batches.stream()
        .flatMap(List::stream)
        .mapToLong(key -> OVERHEAD_BYTES + key.size())
        .sum();
  }

  /// Returns whether the first transaction has no room for more keys.
  boolean hasFullBatch() {
    return batches.size() > 1;
  }

  /// Returns whether the rollback has needed more than one transaction so far, including those that
  /// have been removed. If so, it is not atomic.
  boolean isSplit() {
    return isSplit;
  }

  boolean isEmpty() {
    return batches.isEmpty();
  }

  /// Returns the keys of the first transaction, if any.
  List<ByteString> peek() {
    return batches.isEmpty() ? List.of() : batches.getFirst();
  }

  /// Removes the first transaction, if any.
  void pop() {
    batches.poll();
  }
}
