package io.kvorum.replica.kv;

import io.kvorum.mvcc.KeyRange;
import io.kvorum.mvcc.KeyValue;
import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.Revision;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.replica.command.ApplyResult.LateRead;
import io.kvorum.replica.command.Execution;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Performs the reads of one command. Small lookups run inline; larger reads are deferred until
/// after the command is applied ([LateRead]), so that they neither stall the `apply` thread nor
/// buffer a large response here. Reads are skipped entirely if no request is waiting for the
/// response.
///
/// Confined to the `apply` thread.
final class LateReads {
  /// The maximum key and value bytes held inline in a command's result. The first read that exceeds
  /// it is deferred, as are all later ones.
  static final long MAX_BYTES_AT_ONCE = 64 << 10;

  private final WriteTxn txn;
  private final Execution.Audience audience;
  private final List<LateRead> late = new ArrayList<>();
  private int operation;
  private long bytesAtOnce;

  LateReads(WriteTxn txn, Execution.Audience audience) {
    this.txn = txn;
    this.audience = audience;
  }

  /// Reads a range for the current operation. Returns empty if the read is deferred.
  Optional<RangeResult> read(RangeQuery query, long revision) {
    if (audience == Execution.Audience.NOBODY) {
      return Optional.empty();
    }
    if (query.range().isSingleKey() && bytesAtOnce <= MAX_BYTES_AT_ONCE) {
      RangeResult found = txn.range(query, revision);
      if (found.kvs().stream().allMatch(this::fits)) {
        return Optional.of(found);
      }
    }
    late.add(new LateRead(operation, query, txn.rangeEnd(revision)));
    return Optional.empty();
  }

  /// Returns the key-value that the current operation overwrote, for use in the response. Returns
  /// empty if it has to be reread later.
  ///
  /// @param end the revision of the overwriting change
  Optional<KeyValue> keep(Optional<KeyValue> replaced, Revision end) {
    if (audience == Execution.Audience.NOBODY || replaced.isEmpty()) {
      return Optional.empty();
    }
    if (fits(replaced.get())) {
      return replaced;
    }
    KeyRange key = KeyRange.single(replaced.get().key());
    late.add(new LateRead(operation, RangeQuery.all(key), end));
    return Optional.empty();
  }

  /// Accounts for a key-value and returns whether it fits inline.
  private boolean fits(KeyValue kv) {
    bytesAtOnce += (long) kv.key().size() + kv.value().size();
    return bytesAtOnce <= MAX_BYTES_AT_ONCE;
  }

  /// Advances to the next operation, which subsequent reads are attributed to.
  void operationEnded() {
    operation++;
  }

  List<LateRead> all() {
    return late;
  }
}
