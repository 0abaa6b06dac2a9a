package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/// The keys that a rollback has yet to write, divided into transactions. It holds no values.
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

  /// Adds a key. If the key and value fit in a request by themselves, but not with their guard,
  /// they get a transaction of their own, which exceeds the limit by that guard.
  ///
  /// @throws io.grpc.StatusRuntimeException if no client could put this value either
  void add(ByteString key, int valueSize) {
    if ((long) key.size() + valueSize > maxBytes) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "kvorum: a key and value of %d bytes cannot be rolled back; raise --max-request-bytes"
                  .formatted((long) key.size() + valueSize))
          .asRuntimeException();
    }
    long bytes = OVERHEAD_BYTES + 2L * key.size() + valueSize;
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

  /// Returns the memory to reserve for the first transaction.
  long nextBatchBytes() {
    return batches.isEmpty() ? 0 : maxBytes;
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

  /// Returns whether the keys added so far need more than one transaction.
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
