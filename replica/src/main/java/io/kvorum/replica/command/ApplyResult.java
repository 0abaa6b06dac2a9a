package io.kvorum.replica.command;

import com.google.protobuf.MessageLite;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.Revision;
import java.util.List;

/// The outcome of a command that was applied. It is the same on every member.
public sealed interface ApplyResult {
  /// The command took effect.
  ///
  /// @param response the etcd response without its top-level header. The headers inside a
  ///   transaction's response are set
  /// @param revision the store revision for the header: the new one if the command changed
  ///   something, otherwise the current one
  /// @param late the reads whose results are still missing in the response
  record Applied(MessageLite response, long revision, List<LateRead> late) implements ApplyResult {
    public Applied {
      late = List.copyOf(late);
    }

    public Applied(MessageLite response, long revision) {
      this(response, revision, List.of());
    }
  }

  /// A read whose result is still missing in the response, because it may be large. The member that
  /// answers the client performs it after the command was applied. It reads the state that the
  /// command saw, which may lie between two changes of the same transaction.
  ///
  /// @param operation the operation of the transaction that the read belongs to. Operations are
  ///   counted from 0 in the order of the responses, including those of nested transactions. 0 if
  ///   the command is not a transaction
  /// @param end the first change that the read must not see
  record LateRead(int operation, RangeQuery query, Revision end) {}

  /// The command was refused and changed nothing.
  record Rejected(Rejection rejection) implements ApplyResult {}
}
