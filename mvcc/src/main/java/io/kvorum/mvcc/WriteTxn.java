package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.invariant.Invariant;
import io.kvorum.mvcc.LiveKeyScanner.LiveKey;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// The write transaction for one command. Its changes share a main revision and keep the order in
/// which they were made.
///
/// Reads see all earlier writes, including the transaction's own. Confined to the `apply` thread.
/// [#end] must be called exactly once before the [ApplyBatch] can continue.
public final class WriteTxn {
  private final ApplyBatch batch;
  private final KeyWriter keys;
  private final long revision;
  private int changes;
  private boolean ended;

  WriteTxn(ApplyBatch batch, KeyWriter keys, long revision) {
    this.batch = batch;
    this.keys = keys;
    this.revision = revision;
  }

  /// Reads a range. Revision 0 includes this transaction's own writes. An explicit revision is a
  /// historical read and never includes them, even if it is the current revision (spec/mvcc.md §4).
  /// A negative revision is range-checked as is and then treated as the latest (an etcd quirk
  /// inside transactions).
  ///
  /// Throws [RevisionOutOfRangeException] if the revision is compacted or exceeds the revision at
  /// the start of this transaction.
  public RangeResult range(RangeQuery query, long atRevision) {
    Revision end = readBound(atRevision);
    KeySpace space =
        atRevision <= 0 ? batch.currentKeys() : batch.historicalKeys(end, nextRevision());
    return batch.read(() -> RangeReader.read(space, query));
  }

  /// Streams the current keys in a range, including this transaction's own writes.
  public RangeCursor cursor(RangeQuery query) {
    return new RangeCursor(
        query,
        new RangeCursor.Source() {
          @Override
          public <T> T withKeySpace(CachePolicy cachePolicy, Function<KeySpace, T> body) {
            checkOpen();
            return batch.read(() -> body.apply(batch.currentKeys()));
          }
        });
  }

  /// Returns the first change that is currently invisible to [#range] at this revision. Once the
  /// batch is committed, passing it to [ReadTxn#before] reproduces the same result. Throws the same
  /// exceptions as [#range].
  public Revision readBound(long atRevision) {
    checkOpen();
    if (atRevision != 0) {
      batch.checkReadable(atRevision);
    }
    return atRevision <= 0 ? nextRevision() : Revision.endOf(atRevision);
  }

  /// Returns a key's live key-value, including this transaction's own writes.
  public Optional<KeyValue> get(ByteString key) {
    checkOpen();
    StoredRecord live = keys.getLive(key);
    return live == null ? Optional.empty() : Optional.of(KeyValue.of(key, live));
  }

  /// Returns the main revision of this transaction's changes.
  public long revision() {
    return revision;
  }

  public boolean hasChanges() {
    return changes > 0;
  }

  /// Puts a key and attaches it to `lease`, where 0 means no lease. Returns the previous key-value,
  /// if any.
  public Optional<KeyValue> put(ByteString key, ByteString value, long lease) {
    checkOpen();
    byte[] keyBytes = key.toByteArray();
    KeyWriter.PutResult putResult = keys.put(keyBytes, value, lease, nextRevision());
    recordChange(keys.toChange(keyBytes, putResult));
    StoredRecord before = putResult.predecessor();
    return before != null && before.isLive()
        ? Optional.of(KeyValue.of(key, before))
        : Optional.empty();
  }

  /// Deletes the live keys in a range, in ascending order. The result includes the deleted
  /// key-values if `withPrevKv` is set.
  public DeleteResult deleteRange(KeyRange range, boolean withPrevKv) {
    checkOpen();
    List<KeyValue> previous = new ArrayList<>();
    int before = changes;
    if (range.isSingleKey()) {
      StoredRecord live = keys.getLive(range.start());
      if (live != null) {
        delete(new LiveKey(range.startBytes(), live), withPrevKv ? previous : null);
      }
    } else if (!range.isEmpty()) {
      deleteAll(LiveKeyScanner.of(range), withPrevKv ? previous : null);
    }
    return new DeleteResult(changes - before, previous);
  }

  /// Deletes the keys attached to a lease, in ascending order.
  public void deleteAttachedKeys(long lease) {
    checkOpen();
    deleteAll(LiveKeyScanner.attachedTo(lease), null);
  }

  private void deleteAll(LiveKeyScanner.Source source, @Nullable List<KeyValue> previous) {
    LiveKeyScanner scanner = batch.liveKeys(source);
    LiveKeyScanner.Slice slice = scanner.next();
    while (!slice.keys().isEmpty()) {
      slice.keys().forEach(key -> delete(key, previous));
      batch.yieldNow();
      batch.onRangesDeleted(slice.deletedRanges());
      slice = scanner.next();
    }
  }

  private void delete(LiveKey key, @Nullable List<KeyValue> previous) {
    recordChange(keys.delete(key.key(), key.live(), nextRevision()));
    if (previous != null) {
      previous.add(KeyValue.of(key.key(), key.live()));
    }
  }

  private Revision nextRevision() {
    return new Revision(revision, changes);
  }

  private void recordChange(Change change) {
    changes++;
    batch.onChange(change);
  }

  /// Ends the transaction and returns the current revision, which has advanced if anything was
  /// modified.
  public long end() {
    checkOpen();
    ended = true;
    return batch.onTxnEnd(revision, changes);
  }

  private void checkOpen() {
    Invariant.check(!ended, "transaction for revision %d has already ended", revision);
  }
}
