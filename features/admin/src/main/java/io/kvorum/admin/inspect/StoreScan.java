package io.kvorum.admin.inspect;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.ReadTxn;
import io.kvorum.mvcc.rocks.KeyUsage;
import io.kvorum.proto.etcd.ResponseHeader;
import io.kvorum.replica.command.AuthError;
import io.kvorum.replica.command.Rejection;
import io.kvorum.server.pipeline.GrpcErrors;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/// A long read, divided into steps that each take a few milliseconds (decision 26).
///
/// A scan can cover the whole store, and its client can be slow to read the results. To hold a
/// thread and a RocksDB snapshot for that long would let a few such calls starve the member.
/// Instead, each step gets a new [View] of the latest state, does a bounded amount of work, and
/// records where the next step resumes. A scan that needs a consistent result picks a revision in
/// its first step, and reads at that revision from then on.
///
/// Steps run one at a time, but not always on the same thread. [ScanStream] schedules them.
///
/// @param <T> the response type
interface StoreScan<T> {
  /// A step ends once its response reaches this size, or [less][View#targetBytes]. A much smaller
  /// size would multiply the handoffs between the pool and the event loop. A much larger one would
  /// increase the memory that every running scan holds.
  int TARGET_RESPONSE_BYTES = 256 << 10;

  /// The keys that the scan covers. Never empty.
  KeyRange range();

  /// Returns the heap that the scan currently keeps between steps, whose peak is charged to the
  /// client. The figure must include every stored key that the scan holds, because a single key can
  /// be as large as a request.
  default long retainedBytes() {
    return 0;
  }

  /// Runs the next step.
  ///
  /// @throws io.grpc.StatusRuntimeException to fail the call
  /// @throws io.kvorum.mvcc.RevisionOutOfRangeException if the revision is not available
  Step<T> next(View view);

  /// Finishes a step on the call's event loop, after its [View] has been closed and before its
  /// response is sent. A scan that writes overrides this to submit the write and wait for its
  /// outcome. It must invoke exactly one of the callbacks, on that loop.
  default void commit(Step<T> step, Consumer<Step<T>> onSuccess, Consumer<Status> onFailure) {
    onSuccess.accept(step);
  }

  /// Validates the `limit` field of a request.
  static void checkLimit(long limit) {
    if (limit < 0) {
      throw invalid("the limit is negative");
    }
  }

  /// Returns the error for an invalid request.
  static StatusRuntimeException invalid(String problem) {
    return Status.INVALID_ARGUMENT.withDescription("kvorum: " + problem).asRuntimeException();
  }

  /// Returns the error for a caller who may not read the keys that it has asked about.
  static StatusRuntimeException denied() {
    return GrpcErrors.toStatus(new Rejection.Auth(AuthError.PERMISSION_DENIED))
        .asRuntimeException();
  }

  /// The state that one step reads. It is valid only during that step.
  ///
  /// @param readable the parts of the scan's range that the caller may currently read, in key order
  /// @param targetBytes the size at which a response with values ends
  record View(
      ReadTxn txn,
      List<KeyRange> readable,
      ResponseHeader header,
      RevisionResolver resolver,
      long targetBytes) {
    boolean isReadable(ByteString key) {
      return readable.stream().anyMatch(part -> part.contains(key));
    }

    /// Returns whether all of a range is readable.
    boolean isReadable(KeyRange range) {
      return readable.stream().anyMatch(part -> part.intersect(range).equals(range));
    }

    /// Returns a view in which only the keys of these ranges are readable.
    ///
    /// @param ranges disjoint, and in key order
    View restrictedTo(List<KeyRange> ranges) {
      List<KeyRange> parts =
          ranges.stream()
              .flatMap(range -> readable.stream().map(range::intersect))
              .filter(part -> !part.isEmpty())
              .toList();
      return new View(txn, parts, header, resolver, targetBytes);
    }

    /// Returns the number and size of the readable keys at the current revision.
    KeyUsage readableUsage() {
      return readable.stream().map(txn::usage).reduce(KeyUsage.ZERO, KeyUsage::plus);
    }
  }

  /// The result of a step.
  ///
  /// @param response empty if the step found nothing to send
  record Step<T>(Optional<T> response, boolean isLast) {}
}
