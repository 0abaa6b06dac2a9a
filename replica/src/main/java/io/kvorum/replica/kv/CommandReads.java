package io.kvorum.replica.kv;

import io.kvorum.mvcc.RangeQuery;
import io.kvorum.mvcc.RangeResult;
import io.kvorum.mvcc.StoredKeyValue;
import io.kvorum.mvcc.WriteTxn;
import io.kvorum.replica.command.ApplyContext;
import io.kvorum.replica.command.ApplyResult.DeferredRead;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Performs the reads of one command. Small lookups run inline; larger reads are deferred until
/// after the command is applied ([DeferredRead]), so that they neither stall the `apply` thread nor
/// buffer a large response here. Reads are skipped entirely if no request is waiting for the
/// response.
///
/// Confined to the `apply` thread.
final class CommandReads {
  /// The maximum key and value bytes held inline in a command's result. The first read that exceeds
  /// it is deferred, as are all later ones.
  static final long MAX_INLINE_BYTES = 64 << 10;

  private final WriteTxn txn;
  private final ApplyContext.ResponseMode responseMode;
  private final List<DeferredRead> deferred = new ArrayList<>();
  private int operationIndex;
  private long inlineBytes;

  CommandReads(WriteTxn txn, ApplyContext.ResponseMode responseMode) {
    this.txn = txn;
    this.responseMode = responseMode;
  }

  /// Reads a range for the current operation. Returns empty if the read is deferred.
  Optional<RangeResult> read(RangeQuery query, long revision) {
    if (responseMode == ApplyContext.ResponseMode.DISCARDED) {
      return Optional.empty();
    }
    if (query.range().isSingleKey() && inlineBytes <= MAX_INLINE_BYTES) {
      RangeResult result = txn.range(query, revision);
      if (result.kvs().stream().allMatch(this::tryInline)) {
        return Optional.of(result);
      }
    }
    deferred.add(new DeferredRead(operationIndex, query, txn.readBound(revision)));
    return Optional.empty();
  }

  /// Adds a key-value to the inline byte count and returns whether it fits.
  private boolean tryInline(StoredKeyValue kv) {
    inlineBytes += (long) kv.key().size() + kv.value().size();
    return inlineBytes <= MAX_INLINE_BYTES;
  }

  /// Advances to the next operation. Subsequent reads are attributed to it.
  void nextOperation() {
    operationIndex++;
  }

  List<DeferredRead> deferredReads() {
    return deferred;
  }
}
