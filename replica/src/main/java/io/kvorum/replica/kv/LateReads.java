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

/// Performs the reads of one command. It looks up small values immediately and postpones larger
/// reads until the command is applied ([LateRead]). So the thread `apply` is not delayed, and a
/// large answer takes no memory here. If no request waits for the answer, nothing is read.
///
/// Owned by the thread `apply`.
final class LateReads {
  /// The most key and value bytes that the result of a command holds. The first read that does not
  /// fit is postponed, and so are all later ones.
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

  /// Reads a range for the current operation. Returns nothing if the read is postponed.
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

  /// Returns a pair that the current operation has replaced, for the answer. Returns nothing if the
  /// pair has to be read again later.
  ///
  /// @param end the change that replaced the pair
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

  /// Counts a key-value, and returns whether the result may hold it.
  private boolean fits(KeyValue kv) {
    bytesAtOnce += (long) kv.key().size() + kv.value().size();
    return bytesAtOnce <= MAX_BYTES_AT_ONCE;
  }

  /// The current operation has ended. Further reads belong to the next one.
  void operationEnded() {
    operation++;
  }

  List<LateRead> all() {
    return late;
  }
}
