package io.kvorum.mvcc;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import java.util.List;
import java.util.Optional;

/// Moves a store to a later revision without the history in between, optionally with other keys
/// (spec/mvcc.md §11.7).
///
/// A rebase can span any number of batches, and survives restarts. The states between [#begin] and
/// [#finish] are valid, but must not be shown to clients; see [ReadTxn#isRebasing]. An instance is
/// valid while its [ApplyBatch] is open. A batch that has restored keys must not go on to a
/// transaction, which could spill their events.
public final class StoreRebase {
  /// The metadata value that is non-empty during a rebase.
  static final String MARKER = "rebasing";

  private static final long MAX_EVICTED_KEY_BYTES = 1 << 20;

  private final ApplyBatch batch;
  private final ApplierView view;

  StoreRebase(ApplyBatch batch, ApplierView view) {
    this.batch = batch;
    this.view = view;
    view.keyWriter.beginRevision(null);
    if (view.isRebasing) {
      view.keyWriter.resumeRestore(
          requireNonNull(view.rows.lastHistoryEntry(batch.currentRevision())).subRevision() + 1);
    }
  }

  /// Makes `revision`, which must be in the future, both the current and the compacted revision.
  public void begin(long revision) {
    Invariant.check(
        !view.isRebasing && revision > batch.currentRevision(), "cannot rebase to %d", revision);
    view.replaceCache();
    view.keyWriter.beginRestore(revision);
    mark(true);
  }

  /// Removes some of the keys that follow `startAfter`, without creating events.
  ///
  /// @return the last key that was removed, or empty if none was left
  public Optional<ByteString> evict(ByteString startAfter, int maxKeys) {
    checkBegun();
    RangeQuery query =
        RangeQuery.all(KeyRange.all().after(startAfter)).withProjection(Projection.METADATA);
    WriteTxn txn = batch.beginWrite();
    List<StoredKeyValue> keys = txn.cursor(query).next(maxKeys, MAX_EVICTED_KEY_BYTES);
    txn.end();
    keys.forEach(kv -> view.keyWriter.evict(kv.key().toByteArray(), batch.currentRevision()));
    return keys.isEmpty() ? Optional.empty() : Optional.of(keys.getLast().key());
  }

  /// See [BulkLoader#restore].
  public void restore(StoredKeyValue kv) {
    checkRestorable(kv.modRevision());
    view.keyWriter.restore(kv);
  }

  /// See [BulkLoader#restoreDelete].
  public void restoreDelete(ByteString key, long revision) {
    checkRestorable(revision);
    view.keyWriter.restoreDelete(key, revision);
  }

  public void finish() {
    checkBegun();
    mark(false);
  }

  private void checkRestorable(long revision) {
    checkBegun();
    Invariant.check(revision <= batch.currentRevision(), "cannot restore revision %d", revision);
  }

  private void checkBegun() {
    Invariant.check(view.isRebasing, "no rebase has begun");
  }

  private void mark(boolean isRebasing) {
    view.isRebasing = isRebasing;
    batch.putMeta(MARKER, isRebasing ? ByteString.copyFrom(new byte[] {1}) : ByteString.EMPTY);
  }
}
