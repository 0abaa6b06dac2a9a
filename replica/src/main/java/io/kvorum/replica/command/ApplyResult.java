package io.kvorum.replica.command;

import com.google.protobuf.MessageLite;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.Revision;
import java.util.List;

/// The result of applying a command. It is identical on every member.
public sealed interface ApplyResult {
  /// The command succeeded.
  ///
  /// @param response the etcd response without its top-level header. Headers nested in a
  ///   transaction response are set
  /// @param revision the revision for the header: the new revision if the command modified the
  ///   store, otherwise the current one
  /// @param deferredReads deferred reads whose results are not yet in the response
  /// @param revocations for each lease that the command revoked, the number of keys deleted with it
  record Applied(
      MessageLite response,
      long revision,
      List<DeferredRead> deferredReads,
      List<Integer> revocations)
      implements ApplyResult {
    public Applied {
      deferredReads = List.copyOf(deferredReads);
      revocations = List.copyOf(revocations);
    }

    public Applied(MessageLite response, long revision, List<DeferredRead> deferredReads) {
      this(response, revision, deferredReads, List.of());
    }

    public Applied(MessageLite response, long revision) {
      this(response, revision, List.of());
    }
  }

  /// A read that is deferred until after apply because its result may be large. Only the member
  /// that responds to the client executes it. It sees the same state as the command did, which may
  /// be between two writes of the same transaction.
  ///
  /// @param operationIndex the zero-based index of the transaction operation, in response order and
  ///   including nested transactions; 0 if the command is not a transaction
  /// @param end the first change that is not visible to the read
  record DeferredRead(int operationIndex, RangeQuery query, Revision end) {}

  /// The command was rejected and had no effect.
  record Rejected(Rejection rejection) implements ApplyResult {}
}
