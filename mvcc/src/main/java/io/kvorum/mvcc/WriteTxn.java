package io.kvorum.mvcc;

import com.google.protobuf.ByteString;
import io.kvorum.common.Invariant;
import io.kvorum.mvcc.LiveKeyScanner.LiveKey;
import io.kvorum.mvcc.rocks.StoredRecord;
import java.util.Optional;
import java.util.function.Function;

/// The write transaction for one command. Its changes share a main revision and keep the order in
/// which they were made.
///
/// Reads see all earlier writes, including the transaction's own. Confined to the `apply` thread.
/// [#end] must be called exactly once before the [ApplyBatch] can continue.
public final class WriteTxn {
  private final ApplyBatch batch;
  private final KeyWriter keyWriter;
  private final long revision;
  private int changeCount;
  private boolean ended;

  WriteTxn(ApplyBatch batch, KeyWriter keyWriter, long revision) {
    this.batch = batch;
    this.keyWriter = keyWriter;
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
    KeySpace keySpace =
        atRevision <= 0 ? batch.currentKeys() : batch.historicalKeys(end, nextRevision());
    return batch.read(() -> RangeReader.read(keySpace, query));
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
  public Optional<StoredKeyValue> get(ByteString key, Projection projection) {
    checkOpen();
    StoredRecord record = keyWriter.getLive(key);
    return record == null
        ? Optional.empty()
        : Optional.of(batch.currentKeys().project(key.toByteArray(), record, projection));
  }

  /// Returns the main revision of this transaction's changes.
  public long revision() {
    return revision;
  }

  public boolean hasChanges() {
    return changeCount > 0;
  }

  /// Puts a key and attaches it to `lease`, where 0 means no lease.
  public void put(ByteString key, ByteString value, long lease) {
    checkOpen();
    recordChange(keyWriter.put(key.toByteArray(), value, lease, nextRevision()));
  }

  /// Deletes the live keys in a range, in ascending order, and returns their number.
  public int deleteRange(KeyRange range) {
    checkOpen();
    int before = changeCount;
    if (range.isSingleKey()) {
      StoredRecord record = keyWriter.getLive(range.start());
      if (record != null) {
        delete(new LiveKey(range.startBytes(), record));
      }
    } else if (!range.isEmpty()) {
      deleteAll(LiveKeyScanner.forRange(range));
    }
    return changeCount - before;
  }

  /// Deletes the keys attached to a lease, in ascending order, and returns their number.
  public int deleteAttachedKeys(long lease) {
    checkOpen();
    int before = changeCount;
    deleteAll(LiveKeyScanner.forLease(lease));
    return changeCount - before;
  }

  private void deleteAll(LiveKeyScanner.Source source) {
    LiveKeyScanner scanner = batch.liveKeys(source);
    LiveKeyScanner.Batch keyBatch = scanner.next();
    while (!keyBatch.keys().isEmpty()) {
      keyBatch.keys().forEach(this::delete);
      batch.yieldNow();
      batch.onRangesDeleted(keyBatch.deletedRanges());
      keyBatch = scanner.next();
    }
  }

  private void delete(LiveKey key) {
    recordChange(keyWriter.delete(key.key(), key.record(), nextRevision()));
  }

  private Revision nextRevision() {
    return new Revision(revision, changeCount);
  }

  private void recordChange(KeyWriter.Update update) {
    changeCount++;
    batch.onChange(update);
  }

  /// Ends the transaction and returns the current revision, which has advanced if anything was
  /// modified.
  public long end() {
    checkOpen();
    ended = true;
    return batch.onTxnEnd(revision, changeCount);
  }

  private void checkOpen() {
    Invariant.check(!ended, "transaction for revision %d has already ended", revision);
  }
}
